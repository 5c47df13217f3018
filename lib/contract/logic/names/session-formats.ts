// Names whose format says which part is a session's ID. By its look alone, a part of a base64 ID can pass for a word.

/** phpredis's own prefix. The ID ends with the name, or before `_LOCK`. */
const PHP_SESSION = /(?<=PHPREDIS_(?:CLUSTER_)?SESSION:\{?)(?:[\w+/=,-]+(?=\}?_LOCK)|[\w+/=,-]{21,}[\w+/=-](?![\w*]))/g;
/** `sess`, `PHPSESSID`, `session_lock` and `userSession`, but not `assessment`. */
const SESSION_WORD =
  /(?:(?:(?<![A-Za-z])|PHP|php|J)(?:sess|SESS)|Sess)(?:ions?|IONS?)?(?:[_.-]?(?:id|Id|ID|lock|Lock|LOCK))?/;
/** After such a word or `sid:`, and up to three short segments, as in `sess:user:7:ID`. */
const AFTER_WORD = String.raw`(?<=(?:${SESSION_WORD.source}[:/._-]|\b(?:sid|SID):)(?:\w{1,15}:){0,3}\{?)(?!(?:id|lock|ID|LOCK)[_/-])[\w+/=,-]{16,}`;
/** Between any prefix and phpredis's suffix. A slash is part of a path, unless padding follows. */
const BEFORE_SUFFIX = /(?<![\w+/=,-])(?:[\w+=,-]{22,}|[\w+/]{22,}==?)_LOCK/;
const OTHER_SESSION = new RegExp(`${AFTER_WORD}|${BEFORE_SUFFIX.source}`, "g");
const SUFFIX = /(?:[_/-](?:lock|mutex))?,?$/i;
const WORD = /^(?:[A-Z]{0,15}|[A-Z][a-z]|(?:[A-Z]?[a-z]{2,15})(?:[A-Z][a-z]{2,15})*)\d{0,15}$/;
/** Such an ID is told by its look, so that the words beside it stay readable. */
const HEXADECIMAL = /[\da-f]{8}-[\da-f]{4}-|[\da-f]{16}/i;

/** Replaces the session IDs that a name has in a known position. */
export function replaceSessionIds(name: string, replace: (id: string) => string): string {
  if (!/sess|sid:|_LOCK/i.test(name)) return name;
  return name.replace(PHP_SESSION, replace).replace(OTHER_SESSION, (run) => {
    const id = run.replace(SUFFIX, "");
    const isBase64 = /[a-z]/.test(id) && /[A-Z]/.test(id) && !HEXADECIMAL.test(id);
    const isWords = id.split(/[_+/=,-]/).every((part) => WORD.test(part));
    return isBase64 && !isWords && id.length >= 16 ? replace(id) + run.slice(id.length) : run;
  });
}
