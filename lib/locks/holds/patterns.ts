import { namePatternOf, OTHER_PATTERNS, PATTERNS_MAX } from "@/lib/contract";

/** A UUID, a number, or a longer word with a digit. `v2`, `2fa` and `oauth2` are names. */
const ID =
  /(?<![a-z\d])(?:[a-f\d]{8}(?:-[a-f\d]{4}){3}-[a-f\d]{12}|(?=[a-z]*\d)(?:\d+|[a-f\d]{4,}|[a-z\d]{8,}))(?![a-z\d])/gi;
const LENGTH_MAX = 200;
/** More names than this that differ only in their last part are IDs without digits, such as user names. */
const SIBLINGS_MAX = 20;
/** A pattern without a hold for this long makes room for another. */
const UNUSED_MS = 60 * 60_000;

/** `order:42:lock` is one of `order:*:lock`. A name without an ID is its own pattern. */
export function maskIds(resource: string): string {
  const masked = resource
    .slice(0, 4 * LENGTH_MAX)
    .replace(ID, "*")
    .replace(/\*(?:[-_.:]\*)+/g, "*");
  return masked.length > LENGTH_MAX || masked === "" ? `${masked.slice(0, LENGTH_MAX)}*` : masked;
}

/** Assigns locks to a bounded number of name patterns. */
export class HoldPatterns {
  /** When each was last used, monotonic milliseconds. */
  readonly #usedAt = new Map<string, number>();
  #prunedAt = Number.NEGATIVE_INFINITY;

  assign(resource: string, now: number): string {
    if (now - this.#prunedAt > UNUSED_MS / 10) {
      this.#prunedAt = now;
      for (const [pattern, at] of this.#usedAt) if (now - at > UNUSED_MS) this.#usedAt.delete(pattern);
    }
    const pattern = this.find(resource);
    if (pattern !== OTHER_PATTERNS) this.#usedAt.set(pattern, now);
    return pattern;
  }

  /** What `assign` would return. */
  find(resource: string): string {
    const own = maskIds(resource);
    if (this.#usedAt.has(own)) return own;
    const parent = namePatternOf(own);
    const hasRoom = this.#usedAt.size < PATTERNS_MAX;
    const pattern = parent !== null && (!hasRoom || this.#countBelow(parent) >= SIBLINGS_MAX) ? parent : own;
    return hasRoom || this.#usedAt.has(pattern) ? pattern : OTHER_PATTERNS;
  }

  #countBelow(parent: string): number {
    const prefix = parent.slice(0, -1);
    let count = 0;
    for (const pattern of this.#usedAt.keys())
      if (pattern.startsWith(prefix) && namePatternOf(pattern) === parent) count += 1;
    return count;
  }
}
