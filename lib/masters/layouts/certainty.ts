import type { Bytes } from "./bytes";
import { globMatcher } from "./glob";
import type { Confidence, LocksOn } from "./layout";
import { REVOKED_LAYOUT_ID } from "./operator";
import { alphabetTokens, hexTokens, uuidTokens } from "./random-tokens";

/** A key on all nodes. A lock of the HTTP API has this shape. */
export interface ObservedKey {
  readonly resource: string;
  readonly layout: { readonly id: string; readonly confidence: Confidence; readonly locksOn?: LocksOn } | null;
  /** `notCounted` is set for a node that is not an independent master, such as a replica. */
  readonly nodes: readonly { readonly fingerprint: string | null; readonly notCounted?: string }[];
}

const RANDOM_TOKENS = [...hexTokens, ...alphabetTokens, ...uuidTokens];

/** Layouts that only show that the value is a token. API keys, session IDs and cached hashes look the same. */
const TOKEN_LAYOUTS: ReadonlySet<string> = new Set([
  ...RANDOM_TOKENS.map(({ id }) => id),
  "laravel",
  "python-redis-lock",
  "redlock-universal-metadata",
  REVOKED_LAYOUT_ID,
]);

/** Parts that differ between holders, in a value of unknown format. */
const UNIQUE_PARTS: readonly RegExp[] = [
  /[0-9a-f]{16}/i,
  /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-/i, // UUID
  /\d{13}|\d{10}\.\d{3}|:\d\d:\d\d\.\d{3}/, // time with milliseconds
  /^(?=.*\d)(?=.*[a-z])(?=(?:[^A-Z]*[A-Z]){4})[A-Za-z0-9+/]{16,64}={0,2}$/, // base64
];

const LOCK_WORD = /^(?:(?:red)?locks?|mutex(?:es)?|semaphores?)$/i;
const WORD_BOUNDARY = /\P{L}+|(?<=\p{Ll})(?=\p{Lu})|(?<=\p{Lu})(?=\p{Lu}\p{Ll})/u;

/**
 * Whether nothing confirms that a key is a lock. It is confirmed by configuration, by a layout specific to one library, by the same token on
 * independent masters, or by a lock word in its name together with a token as its value.
 *
 * @param patterns the configured key patterns; one that matches every name confirms nothing
 */
export function mayNotBeLock(key: ObservedKey, patterns: readonly string[]): boolean {
  const { resource, layout } = key;
  if (layout !== null && layout.id !== "number") {
    if (isLibrarySpecific(layout) || isOnIndependentMasters(key)) return false;
    if (TOKEN_LAYOUTS.has(layout.id) && hasLockWord(resource)) return false;
  }
  return !patterns.some((pattern) => /[^*?:]/.test(pattern) && globMatcher(pattern)(resource));
}

/**
 * Whether a value identifies one holder. `1`, `locked` or a host name does not: the next holder may write the same.
 *
 * @param layoutId the layout that recognised the key, if any
 */
export function isUniqueToken(value: Bytes, layoutId: string | undefined): boolean {
  return (layoutId !== undefined && TOKEN_LAYOUTS.has(layoutId)) || UNIQUE_PARTS.some((part) => part.test(value));
}

function isLibrarySpecific({ id, confidence }: NonNullable<ObservedKey["layout"]>): boolean {
  // Any string can be revoked, and a replica has the same value as its master.
  if (id === REVOKED_LAYOUT_ID || id === "redlock-unknown") return false;
  return confidence === "certain" || (confidence === "probable" && !TOKEN_LAYOUTS.has(id));
}

function isOnIndependentMasters({ layout, nodes }: ObservedKey): boolean {
  // `either` becomes `majority` once the token was seen on several masters, even if only one still has it.
  const isUndecidedByFormat = RANDOM_TOKENS.some(({ id, locksOn }) => id === layout?.id && locksOn === "either");
  if (isUndecidedByFormat && layout?.locksOn === "majority") return true;
  const tokens = nodes.flatMap(({ fingerprint, notCounted }) => (notCounted === undefined ? (fingerprint ?? []) : []));
  return new Set(tokens).size < tokens.length;
}

/** Whole words in any naming convention: `job:lock`, `JOB_LOCK` and `jobLock`, but not `sherlock` or `locked`. */
function hasLockWord(resource: string): boolean {
  return resource.split(WORD_BOUNDARY).some((word) => LOCK_WORD.test(word));
}
