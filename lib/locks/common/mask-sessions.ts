// Whoever knows a session's ID can act as its user, and a lock on a session has that ID in its name. Output gets a short
// hash in its place, so that names stay distinct: `PHPREDIS_SESSION:hidden-3f2a9c1b77d0_LOCK`.

import { hash } from "node:crypto";
import {
  codedIdOf,
  maskIds,
  maySeeEveryKey,
  maySeeKey,
  type Reader,
  replaceSessionIds,
  resourceIdOf,
  resourceOfId,
} from "@/lib/contract";
import { isScrambled } from "@/lib/masters/layouts";

/** Spares most text the work. `~` begins an ID in base64url. */
const MAY_NAME_SESSION = /sess|sid[:%]|_LOCK|~|\*\S{16}/i;
/** `sess:`, `userSession` and `PHPSESSID`, but not `assessment`. */
const SESSION_WORD = /(?:(?<![A-Za-z])|%3A|PHP|php|J)(?:sess|SESS|sid:|SID:)|Sess/;
/** phpredis appends `_LOCK` to a session's ID, whatever prefix is configured. */
const PHP_SESSION_LOCK = /[A-Za-z\d,-]{22}_LOCK(?![A-Za-z\d])/;
/** A pattern, alone or as a silence's cause, whose first wildcard may stand for a session's prefix. No family begins so. */
const OPEN_START = /^(?:pattern:)?\*(?=[A-Za-z\d+/])/;
const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i;
const ID_LENGTH_MIN = 16;
/** The characters of session IDs. A run can include words of the name, as in `session_lock_ID`. */
const RUN = /[\w+,-]{16,}/g;
const LEADING_WORDS = /^(?:(?:[A-Z]?[a-z]{2,15}|[A-Z]{2,15})?[_-]){0,12}/;
const TRAILING_WORDS = /(?:[_-](?:[A-Z]?[a-z]{2,15}|[A-Z]{2,15})){0,4},?$/;
const WORDS = /^(?:[A-Z]?[a-z]{2,15})(?:[A-Z][a-z]{2,15})*$/;
const MASKED = /hidden-[\da-f]{12}/;
/** A lock's ID, alone or in a link. */
const ID_OR_LINK = /^(.*\/locks\/)?([\w.~!*'()%-]+)(\?.*)?$/;

/** These identify another lock, or must come back unchanged, so they keep an ID that only a session's name reveals. */
const IDENTIFIERS: ReadonlySet<string> = new Set(["id", "ids", "pathId", "resource", "target", "removed", "page"]);
/** A cursor is opaque. A runbook's address is an admin's, and names no lock. */
const NEVER_MASKED: ReadonlySet<string> = new Set(["nextCursor", "runbookUrl"]);

type MaySee = (name: string) => boolean;
type Hide = (id: string) => string;

/**
 * Masks session IDs in plain data: first in names, lock IDs and links, and then the same IDs in every other text, such
 * as a note or a label. Parts without one keep their identity.
 *
 * @param about the names of locks that the data is about, in case it does not have them
 * @param maySee accepts the names that stay readable
 */
export function maskSessions<Data>(data: Data, about: readonly unknown[] = [], maySee: MaySee = () => false): Data {
  /** The masks by the first characters of their IDs, which also finds an ID that was truncated. */
  const found = new Map<string, string>();
  const hide = (id: string): string => {
    if (MASKED.test(id)) return id;
    const hidden = `hidden-${hash("sha256", id).slice(0, 12)}`;
    for (const form of [encodeURIComponent(id), findCore(id).core, id]) found.set(form.slice(0, ID_LENGTH_MIN), hidden);
    return hidden;
  };
  const maskNames = (text: string): string =>
    MAY_NAME_SESSION.test(text) ? text.replace(/\S{17,}/g, (word) => maskWord(word, maySee, hide)) : text;
  mapTexts(about, maskNames);
  const masked = mapTexts(data, maskNames);
  if (found.size === 0) return masked;
  return mapTexts(masked, (text, field) => (IDENTIFIERS.has(field) ? text : maskKnownIds(text, found)));
}

function maskWord(word: string, maySee: MaySee, hide: Hide): string {
  const [, path = "", id = "", query = ""] = ID_OR_LINK.exec(word) ?? [];
  const name = /^~|%/.test(id) ? resourceOfId(id) : null;
  if (name === null) return maskName(word, maySee, hide);
  const masked = name.replace(/\S+/g, (part) => maskName(part, maySee, hide));
  if (masked === name) return word;
  return path + (id.startsWith("~") ? codedIdOf(masked) : resourceIdOf(masked)) + query;
}

function maskName(name: string, maySee: MaySee, hide: Hide): string {
  if (maySee(name)) return name;
  const start = OPEN_START.exec(name)?.[0];
  if (start) return maskName(name.replace(start, "sess:"), () => false, hide).replace("sess:", start);
  const masked = replaceSessionIds(name, hide);
  const isSession = SESSION_WORD.test(name) || (PHP_SESSION_LOCK.test(name) && !UUID.test(name));
  const wildcardAt = masked.indexOf("*");
  if (!isSession && wildcardAt < 0) return masked;
  return masked.replace(RUN, (run, at: number) => {
    const { start, core } = findCore(run);
    const isRandom = UUID.test(core) || isScrambled(core) || (/[a-z\d]{12}/i.test(core) && !WORDS.test(core));
    // After any other wildcard, only what no family would keep: the words of its names must stay readable.
    if (!isSession && (at < wildcardAt || maskIds(core) === core)) return run;
    if (core.length < ID_LENGTH_MIN || !isRandom || MASKED.test(run)) return run;
    return run.slice(0, start) + hide(core) + run.slice(start + core.length);
  });
}

/** Masks from the start of an ID to the end of its run, since several IDs may begin alike. */
function maskKnownIds(text: string, found: ReadonlyMap<string, string>): string {
  return text.replace(/[\w+/=,%-]{15,}[\w+/=%-]/g, (run) => {
    for (let start = 0; start + ID_LENGTH_MIN <= run.length; start += 1) {
      const hidden = found.get(run.slice(start, start + ID_LENGTH_MIN));
      if (hidden !== undefined) return run.slice(0, start) + hidden;
    }
    return run;
  });
}

/** A run without the words around it. */
function findCore(run: string): { readonly start: number; readonly core: string } {
  const start = LEADING_WORDS.exec(run)?.[0].length ?? 0;
  const core = run.slice(start).replace(TRAILING_WORDS, "");
  // A group of a UUID can have only letters.
  const uuid = UUID.test(core) ? null : UUID.exec(run);
  return uuid === null ? { start, core } : { start: uuid.index, core: uuid[0] };
}

function mapTexts<Data>(data: Data, change: (text: string, field: string) => string, field = ""): Data {
  if (typeof data === "string") return NEVER_MASKED.has(field) ? data : (change(data, field) as Data);
  if (typeof data !== "object" || data === null) return data;
  if (Array.isArray(data)) {
    const items = data.map((item: unknown) => mapTexts(item, change, field));
    return items.every((item, index) => item === data[index]) ? data : (items as Data);
  }
  if (Object.getPrototypeOf(data) !== Object.prototype) return data;
  let result = data;
  for (const [name, value] of Object.entries(data)) {
    const changed: unknown = mapTexts(value, change, name);
    if (!Object.is(changed, value)) result = { ...result, [name]: changed };
  }
  return result;
}

/** Data as one reader may see it. */
export function maskSessionsFor<Data>(reader: Reader | undefined, data: Data, about?: readonly unknown[]): Data {
  if (reader === undefined || maySeeEveryKey(reader)) return data;
  return maskSessions(data, about, (name) => maySeeKey(reader, name));
}

/** A holder's name in statistics. These have no lock's name, so in a family of sessions any random part may be an ID. */
export function maskFamilyHolder(reader: Reader, family: string, name: string): string {
  if (!SESSION_WORD.test(family) && !family.includes("*_LOCK")) return name;
  const possibleNames = name.match(/[\w+/=,-]{16,}/g)?.map((run) => `sess:${run}`);
  return maskSessionsFor(reader, name, possibleNames);
}

export function isMaskedName(name: string): boolean {
  return MASKED.test(name);
}

/** The part of a name before its session ID; null if the reader sees the whole name. */
export function findReadableStart(reader: Reader | undefined, name: string): string | null {
  const masked = maskSessionsFor(reader, name);
  return masked === name ? null : masked.slice(0, masked.search(MASKED));
}
