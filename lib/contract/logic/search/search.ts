import { readDuration } from "../../helpers/duration";
import type { Evidence } from "../../schemas/history/past";
import type { LockState } from "../../schemas/locks/answers";
import type { VERDICTS } from "../../schemas/locks/inputs";
import { OWN_LIBRARY } from "../locks/library-name";
import { showsStatus } from "../locks/lock-status";
import { type HolderMarks, mayContainToken, readHolderText } from "./holder-search";
import {
  createExcludedNameTest,
  createGlobTest,
  createNameTest,
  isFilterWord,
  type SearchWord,
  searchWords,
  spelledValues,
  splitExclusions,
} from "./search-words";
import { parseState, type SearchedState } from "./state-filter";

/** What a search reads of a lock; `At` is what the lock needs to compute its times. */
export interface Searched<At> {
  readonly resource: string;
  readonly verdict: LockState["verdict"];
  readonly status: LockState["status"];
  readonly severity: LockState["severity"];
  readonly certainty: LockState["certainty"];
  readonly holder: LockState["holder"];
  /** The holder's name before it was masked for `holder`. */
  readonly unmaskedLabel?: string | undefined;
  /** The name in its value, which not everybody may search. */
  readonly holderName?: string | null;
  /** The host of its holder's connection, which not everybody may search either. */
  readonly holderHost?: string | null;
  readonly layout: Pick<NonNullable<LockState["layout"]>, "id" | "label"> | null;
  readonly noExpiry: boolean;
  readonly revoked: boolean;
  readonly isOlderThanConsole?: boolean;
  readonly isLikeData?: boolean;
  readonly evidence: readonly Pick<Evidence, "kind">[];
  /** Not everybody may search by this either. */
  hasKeyOf?(holder: HolderMarks): boolean;
  /** @param name of the node, in any letter case if only one node matches */
  hasKeyOn(name: string): boolean;
  /** Longest remaining time on any node that answers, milliseconds; infinite without an expiry. */
  remainingMs(at: At): number;
  /** The age that the lock's page shows, milliseconds. */
  ageMs(at: At): number;
}

/** The words that a lock must fit, and those that it must not. */
interface Search {
  readonly q: string;
  readonly exclude?: string | undefined;
}

type Test = <At>(lock: Searched<At>, at: At) => boolean;

/** Verdicts in the order of a list: worst first. */
export const SEVERITY = [
  "split",
  "possibly_held",
  "at_risk",
  "leftover",
  "held",
  "free",
] as const satisfies readonly (typeof VERDICTS)[number][];

/**
 * The test that a search text means: all words of `q` must fit, and none of `exclude`.
 *
 * `verdict:held,at_risk` (or as the page shows them: `verdict:at risk`), `holder:8f3a` (beginning of a fingerprint, or part of a
 * holder's name), `node:c` (that node has the key), `client:redisson` (the library), `process:billing` (part of a client's name, or its
 * ID or PID), `host:web-1`, `ttl<5s` and `ttl>5s` (longest remaining time), `age>1h` and
 * `age<1h` (as on the lock's page), `no-expiry`, `revoked`, `evidence:uneven` (beginning of a kind), `is:problem`, `is:stuck` (or any status), `is:confirmed`,
 * `is:possible`, `is:older_than_console`; everything else, also in quotes, is part of the resource's name. An unknown qualifier is part of a name as well, since names often contain colons.
 * A word with `*` or `?` also fits the names that it matches as a glob, and a filter also fits the lock with exactly that name.
 * An exclusion has every possible reading, since an action deletes what it misses: text, glob, filter, and a list with commas.
 *
 * @param maySeeValue where it does, plain text and `holder:` also match the name in a lock's value, and a full token or client ID
 * @param deriveMarks hashes a token, which only the server can
 */
export function searchedTest(
  { q, exclude = "" }: Search,
  maySeeValue: (resource: string) => boolean = () => false,
  deriveMarks?: (text: string) => HolderMarks,
): Test {
  const toTest = (word: SearchWord): Test => {
    const [fitsWord, folded] = [wordTest(word), word.text.toLowerCase()];
    const fitsName =
      createGlobTest(word.text) ??
      ((name: string) => name.length === word.text.length && name.toLowerCase() === folded);
    const test: Test = (lock, at) => fitsWord(lock, at) || fitsName(lock.resource);
    if (word.qualifier === "host:")
      return (lock, at) =>
        test(lock, at) ||
        (`host:${lock.holderHost}` === folded && Boolean(lock.holderHost) && maySeeValue(lock.resource));
    if (isFilterWord(word) && word.qualifier !== "holder:") return test;
    const part = readHolderText(word);
    const marks = word.qualifier === "holder:" || mayContainToken(part) ? deriveMarks?.(part) : undefined;
    const fitsValue: Test = (lock) =>
      contains(lock.holderName ?? null, part) || (marks !== undefined && lock.hasKeyOf?.(marks) === true);
    return (lock, at) => test(lock, at) || (fitsValue(lock, at) && maySeeValue(lock.resource));
  };
  const [wanted, unwanted] = [searchWords(q).map(toTest), listExcluded(exclude).map(toTest)];
  const keepsName = searchedName({ q: "", exclude });
  return (lock, at) =>
    wanted.every((test) => test(lock, at)) && keepsName(lock.resource) && !unwanted.some((test) => test(lock, at));
}

/** The test for a lock of which only the name is known. Filters on its state are ignored. */
export function searchedName({ q, exclude = "" }: Search): (resource: string) => boolean {
  const wanted = searchWords(q).flatMap((word) => (isFilterWord(word) ? [] : createNameTest(word.text)));
  const unwanted = listExcluded(exclude).map(({ text }) => createExcludedNameTest(text));
  return (resource) => wanted.every((test) => test(resource)) && !unwanted.some((test) => test(resource));
}

/** Empty quotes are part of every name, and would exclude everything. */
function listExcluded(exclude: string): readonly SearchWord[] {
  // A comma may also be part of a name.
  const unsplit = searchWords(exclude).filter(({ text }) => text.includes(","));
  return [...splitExclusions(exclude).flatMap(searchWords), ...unsplit].filter(({ text }) => text !== "");
}

const STATES_WITH_KEY: readonly SearchedState[] = [
  "confirmed",
  "possible",
  "stuck",
  "held",
  "older_than_console",
  "like_data",
];

/** Whether a list also has the locks that have an issue and no key. */
export function includesFree({ q, include }: Search & { readonly include?: "free" | undefined }): boolean {
  const states = searchWords(q).flatMap(({ qualifier, value }) => (qualifier === "is:" && parseState(value)) || []);
  return include === "free" || states.some((state) => !STATES_WITH_KEY.includes(state));
}

/** Whether time alone can change which locks fit the search. */
export function dependsOnTime({ q, exclude = "" }: Search): boolean {
  return /(?:^|[\s,])(?:ttl|age)[<>]/i.test(`${q} ${exclude}`);
}

/** How long the lock had been known when it was read, milliseconds, by the server's clock alone. */
export function seenForMs(lock: LockState): number {
  return lock.firstSeenAt === null ? 0 : Math.max(0, lock.readAt - lock.firstSeenAt);
}

/** Whether a word looks like a filter, but has a value that no filter takes. */
export function isInvalidFilter({ qualifier, value }: SearchWord): boolean {
  if (qualifier === "is:") return parseState(value) === undefined;
  return /^(ttl|age)[<>]$/.test(qualifier) && durationOf(value) === null;
}

function wordTest({ text: word, qualifier, value, isQuoted }: SearchWord): Test {
  if (isQuoted) return nameTest(word);
  const limitMs = durationOf(value);
  switch (qualifier) {
    case "verdict:": {
      const verdicts = spelledValues(value);
      return (lock) => verdicts.includes(lock.verdict);
    }
    case "holder:":
      return (lock) =>
        lock.holder !== null &&
        (startsWith(lock.holder.fingerprint, value) ||
          contains(lock.unmaskedLabel ?? lock.holder.label ?? lock.holder.client?.name ?? null, value));
    case "process:":
      return orName(word, ({ holder }) => {
        const client = holder?.client;
        return (
          client != null &&
          (contains(client.name, value) || client.id === value.toLowerCase() || String(client.pid) === value)
        );
      });
    case "host:":
      return orName(word, ({ holder }) => contains(holder?.client?.host ?? null, value));
    case "node:":
      return (lock) => lock.hasKeyOn(value);
    case "client:":
      if (value === OWN_LIBRARY.name) return (lock) => lock.layout?.id === OWN_LIBRARY.id;
      return (lock) => lock.layout !== null && (contains(lock.layout.id, value) || contains(lock.layout.label, value));
    case "evidence:": {
      const [beginning = ""] = spelledValues(value);
      return ({ evidence }) => evidence.some(({ kind }) => startsWith(kind, beginning));
    }
    case "is:": {
      const state = parseState(value);
      return state === undefined ? nameTest(word) : stateTest(state);
    }
    case "ttl<":
      return limitMs === null ? nameTest(word) : (lock, at) => lock.remainingMs(at) < limitMs;
    case "ttl>":
      return limitMs === null ? nameTest(word) : (lock, at) => lock.remainingMs(at) > limitMs;
    case "age<":
      return limitMs === null ? nameTest(word) : (lock, at) => lock.ageMs(at) < limitMs;
    case "age>":
      return limitMs === null ? nameTest(word) : (lock, at) => lock.ageMs(at) > limitMs;
    default:
      return flagTest(word);
  }
}

function stateTest(state: SearchedState): Test {
  if (state === "problem") return (lock) => lock.severity !== null;
  if (state === "like_data") return (lock) => lock.isLikeData === true;
  if (state === "older_than_console") return (lock) => lock.isOlderThanConsole === true;
  if (state === "confirmed" || state === "possible") return (lock) => lock.certainty === state;
  return (lock) => showsStatus(lock, state);
}

/** `host:db-1` and `process:42` are also common in the names of locks. */
function orName(word: string, test: Test): Test {
  const hasName = nameTest(word);
  return (lock, at) => test(lock, at) || hasName(lock, at);
}

function flagTest(word: string): Test {
  const flag = word.toLowerCase();
  if (flag === "no-expiry" || flag === "no_expiry") return (lock) => lock.noExpiry;
  if (flag === "revoked") return (lock) => lock.revoked;
  return nameTest(word);
}

function nameTest(part: string): Test {
  const folded = part.toLowerCase();
  return (lock) => lock.resource.toLowerCase().includes(folded);
}

/** `5s`, `250ms`, `1.5h`; a bare number is seconds. */
function durationOf(text: string): number | null {
  const read = readDuration(text, "s");
  return "ms" in read ? read.ms : null;
}

function contains(text: string | null, part: string): boolean {
  return text?.toLowerCase().includes(part.toLowerCase()) ?? false;
}

function startsWith(text: string, part: string): boolean {
  return text.startsWith(part.toLowerCase());
}
