import { globMatcher, isHelperKey } from "@/lib/masters/layouts";
import type { DeclaredRules } from "../interest";

/**
 * Matchers for the patterns that confirm the keys they match as locks. A pattern of only wildcards and colons is left
 * out, since it says nothing about a name.
 */
export function listConfirmingMatchers(patterns: readonly string[]): ((key: string) => boolean)[] {
  return patterns.filter((pattern) => /[^*?:]/.test(pattern)).map(globMatcher);
}

/** Which keys the inventory keeps, and which patterns no key has matched yet. */
export class Patterns {
  readonly all: readonly string[];
  readonly #matchers: readonly ((key: string) => boolean)[];
  readonly #matchesAll: boolean;
  readonly #confirming: readonly ((key: string) => boolean)[];
  readonly #unmatched: Map<string, (key: string) => boolean>;
  readonly #rules: DeclaredRules | undefined;

  constructor(patterns: readonly string[], rules?: DeclaredRules) {
    this.#rules = rules;
    this.all = patterns;
    this.#matchesAll = patterns.includes("*");
    this.#matchers = patterns.map(globMatcher);
    this.#confirming = listConfirmingMatchers(patterns);
    this.#unmatched = new Map(patterns.map((pattern) => [pattern, globMatcher(pattern)]));
  }

  /**
   * Whether a name matches a pattern and is neither a helper key nor excluded by a rule. A helper key is an additional
   * key that a lock client keeps beside its locks.
   *
   * @param isThere some node has the key, so the patterns that it matches are no longer `unmatched`
   */
  keeps(resource: string, isThere: boolean): boolean {
    if (isHelperKey(resource) || !(this.#matchesAll || this.#matchers.some((matches) => matches(resource))))
      return false;
    if (isThere && this.#unmatched.size > 0)
      for (const [pattern, matches] of this.#unmatched) if (matches(resource)) this.#unmatched.delete(pattern);
    return !this.isMarkedAs("not_locks", resource);
  }

  isMarkedAs(kind: "locks" | "not_locks", resource: string): boolean {
    return this.#rules?.match(resource)?.kind === kind;
  }

  /** Whether a rule or a configured pattern confirms the name. */
  confirms(resource: string): boolean {
    return this.isMarkedAs("locks", resource) || this.#confirming.some((matches) => matches(resource));
  }

  /** Patterns that no key has matched since the start. */
  get unmatched(): readonly string[] {
    return [...this.#unmatched.keys()];
  }

  /** No key has matched any pattern. */
  get areAllUnmatched(): boolean {
    return this.#unmatched.size === this.#matchers.length;
  }
}
