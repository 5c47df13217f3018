// Whoever knows a session's ID can act as its user, and a lock on a session has that ID in its name. Output gets a short
// hash in its place, so that names stay distinct: `PHPREDIS_SESSION:hidden-3f2a9c1b77d0_LOCK`.

import { hash } from "node:crypto";
import { codedIdOf, maySeeEveryKey, maySeeKey, type Reader, resourceIdOf, resourceOfId } from "@/lib/contract";
import { isScrambled } from "@/lib/masters/layouts";

/** Spares most text the work. `~` begins an ID in base64url. */
const MAY_NAME_SESSION = /sess|sid[:%]|_LOCK|~/i;
/** `sess:`, `userSession` and `PHPSESSID`, but not `assessment`. */
const SESSION_WORD = /(?:(?<![A-Za-z])|%3A|PHP|php|J)(?:sess|SESS|sid:|SID:)|Sess/;
/** phpredis appends `_LOCK` to a session's ID, whatever prefix is configured. */
const PHP_SESSION_LOCK = /[A-Za-z\d,-]{22}_LOCK(?![A-Za-z\d])/;
const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i;
const RANDOM_LENGTH_MIN = 16;
/** The characters of session IDs. A run can include words of the name, as in `session_lock_ID`. */
const RUN = /[\w+,-]{16,}/g;
const LEADING_WORDS = /^(?:(?:[A-Z]?[a-z]{2,15}|[A-Z]{2,15})?[_-]){0,12}/;
const TRAILING_WORDS = /(?:[_-](?:[A-Z]?[a-z]{2,15}|[A-Z]{2,15})){0,4},?$/;
const WORDS = /^(?:[A-Z]?[a-z]{2,15})(?:[A-Z][a-z]{2,15})*$/;
const MASKED = /hidden-[\da-f]{12}/;
/** A lock's ID, alone or in a link. */
const ID_OR_LINK = /^(.*\/locks\/)?([\w.~!*'()%-]+)(\?.*)?$/;

type MaySee = (name: string) => boolean;

/**
 * Masks the session IDs in a name, a lock's ID, a link or a sentence.
 *
 * @param maySee accepts the names that stay readable
 */
export function maskSessions(text: string, maySee: MaySee = () => false): string {
  return MAY_NAME_SESSION.test(text) ? text.replace(/\S{20,}/g, (word) => maskWord(word, maySee)) : text;
}

function maskWord(word: string, maySee: MaySee): string {
  const [, path = "", id = "", query = ""] = ID_OR_LINK.exec(word) ?? [];
  const name = /^~|%/.test(id) ? resourceOfId(id) : null;
  if (name === null) return maskName(word, maySee);
  const masked = name.replace(/\S+/g, (part) => maskName(part, maySee));
  if (masked === name) return word;
  return path + (id.startsWith("~") ? codedIdOf(masked) : resourceIdOf(masked)) + query;
}

function maskName(name: string, maySee: MaySee): string {
  const isSession = SESSION_WORD.test(name) || (PHP_SESSION_LOCK.test(name) && !UUID.test(name));
  return isSession && !maySee(name) ? name.replace(RUN, maskRun) : name;
}

function maskRun(run: string): string {
  if (MASKED.test(run)) return run;
  const start = LEADING_WORDS.exec(run)?.[0].length ?? 0;
  const core = run.slice(start).replace(TRAILING_WORDS, "");
  const isRandom = UUID.test(core) || isScrambled(core) || (/[a-z\d]{12}/i.test(core) && !WORDS.test(core));
  if (core.length < RANDOM_LENGTH_MIN || !isRandom) return run;
  return `${run.slice(0, start)}hidden-${hash("sha256", core).slice(0, 12)}${run.slice(start + core.length)}`;
}

/** `maskSessions` for every text in plain data. Parts without a session's name keep their identity. */
export function maskSessionsIn<Data>(data: Data, maySee?: MaySee): Data {
  if (typeof data === "string") return maskSessions(data, maySee) as Data;
  if (typeof data !== "object" || data === null) return data;
  if (Array.isArray(data)) {
    const items = data.map((item: unknown) => maskSessionsIn(item, maySee));
    return items.every((item, index) => item === data[index]) ? data : (items as Data);
  }
  if (Object.getPrototypeOf(data) !== Object.prototype) return data;
  let result = data;
  for (const [field, value] of Object.entries(data)) {
    // A cursor is opaque, and must come back unchanged.
    const masked: unknown = field === "nextCursor" ? value : maskSessionsIn(value, maySee);
    if (!Object.is(masked, value)) result = { ...result, [field]: masked };
  }
  return result;
}

/** Data as one reader may see it. */
export function maskSessionsFor<Data>(reader: Reader | undefined, data: Data): Data {
  if (reader === undefined || maySeeEveryKey(reader)) return data;
  return maskSessionsIn(data, (name) => maySeeKey(reader, name));
}

export function isMaskedName(name: string): boolean {
  return MASKED.test(name);
}

/** The part of a name before its session ID; null if the reader sees the whole name. */
export function findReadableStart(reader: Reader | undefined, name: string): string | null {
  const masked = maskSessionsFor(reader, name);
  return masked === name ? null : masked.slice(0, masked.search(MASKED));
}
