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
  if (!MAY_NAME_SESSION.test(text)) return text;
  const masked = text.replace(/\S{20,}/g, (word) => maskWord(word, maySee));
  if (masked === text) return text;
  // The same ID may also stand alone.
  return masked.replace(RUN, (run) => {
    const { core } = findCore(run);
    return masked.includes(hideId(core)) ? run.replace(core, hideId(core)) : run;
  });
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
  const { start, core } = findCore(run);
  const isRandom = UUID.test(core) || isScrambled(core) || (/[a-z\d]{12}/i.test(core) && !WORDS.test(core));
  if (core.length < RANDOM_LENGTH_MIN || !isRandom) return run;
  return `${run.slice(0, start)}${hideId(core)}${run.slice(start + core.length)}`;
}

/** A run without the words around it. */
function findCore(run: string): { readonly start: number; readonly core: string } {
  const start = LEADING_WORDS.exec(run)?.[0].length ?? 0;
  return { start, core: run.slice(start).replace(TRAILING_WORDS, "") };
}

function hideId(id: string): string {
  return `hidden-${hash("sha256", id).slice(0, 12)}`;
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
  let result = withoutBareIds(data, maySee);
  for (const [field, value] of Object.entries(result)) {
    // A cursor is opaque, and must come back unchanged. A runbook's address is an admin's, and names no lock.
    const masked: unknown = field === "nextCursor" || field === "runbookUrl" ? value : maskSessionsIn(value, maySee);
    if (!Object.is(masked, value)) result = { ...result, [field]: masked };
  }
  return result;
}

/** Masks the ID of an action's target in its other texts too, such as the reason, where no word shows what it is. */
function withoutBareIds<Data extends object>(data: Data, maySee?: MaySee): Data {
  const { target, resource = target } = data as { readonly target?: unknown; readonly resource?: unknown };
  if (typeof resource !== "string" || maskSessions(resource, maySee) === resource) return data;
  const ids = (resource.match(RUN) ?? []).flatMap((run) => (maskRun(run) === run ? [] : findCore(run).core));
  const hide = (_: string, value: unknown): unknown =>
    typeof value === "string" ? ids.reduce((text, id) => text.replaceAll(id, hideId(id)), value) : value;
  return JSON.parse(JSON.stringify(data, hide));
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
