import type { Rule } from "@/lib/contract";
import { globMatcher } from "@/lib/masters/layouts";

/** One element of a glob pattern: an escaped character, a class, or any other character. */
const ELEMENT = /\\.|\[(?:\\.|[^\]])*\]?|./gs;

/** The rules of one cluster, in memory. */
export class LockRules {
  #all: readonly Rule[] = [];
  #matchers: readonly { readonly rule: Rule; readonly matches: (resource: string) => boolean }[] = [];
  readonly #listeners = new Set<() => void>();
  #isLoaded = false;

  /** @param rules null while the stored rules are unknown */
  constructor(rules: readonly Rule[] | null = []) {
    if (rules !== null) this.replace(rules);
  }

  /** While false, a name without a match may still have a rule. */
  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  /** Most specific first. */
  get all(): readonly Rule[] {
    return this.#all;
  }

  /** The most specific rule for a name. One that only confirms it gives way to a wider "locks" rule with settings. */
  match(resource: string): Rule | null {
    let confirmation: Rule | null = null;
    for (const { rule, matches } of this.#matchers) {
      if (!matches(resource)) continue;
      if (rule.kind === "not_locks") return confirmation ?? rule;
      if (hasSettings(rule)) return rule;
      confirmation ??= rule;
    }
    return confirmation;
  }

  /** The rules that take the place of one with settings, for some of the names that it matches. */
  listOverrides(wider: Rule): Rule[] {
    const isOverride = (rule: Rule): boolean => rule.kind !== wider.kind || hasSettings(rule);
    const narrower = this.#all.slice(0, this.#all.indexOf(wider));
    return narrower.filter((rule) => isOverride(rule) && isPatternWithin(rule.pattern, [wider.pattern]));
  }

  /** The runbook of the first lock that has one. */
  findRunbook(locks: readonly { readonly resource: string }[]): string | undefined {
    return locks.flatMap(({ resource }) => this.match(resource)?.runbookUrl ?? [])[0];
  }

  /** Listeners are called only if something differs. */
  replace(rules: readonly Rule[]): void {
    const sorted = rules.toSorted(compareSpecificity);
    if (this.#isLoaded && JSON.stringify(sorted) === JSON.stringify(this.#all)) return;
    this.#isLoaded = true;
    this.#all = sorted;
    this.#matchers = sorted.map((rule) => ({ rule, matches: globMatcher(rule.pattern) }));
    for (const listener of this.#listeners) listener();
  }

  /** @returns unsubscribes */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

function hasSettings({ expectedHoldMs, runbookUrl, intent }: Rule): boolean {
  return (expectedHoldMs ?? runbookUrl ?? intent) !== undefined;
}

/**
 * More literal characters win, then more single-character wildcards, then fewer stars. In a tie "locks" wins, because
 * hiding a lock is the worse mistake.
 */
function compareSpecificity(a: Rule, b: Rule): number {
  const [first, second] = [splitPattern(a.pattern), splitPattern(b.pattern)];
  const compare = (isCounted: (element: string) => boolean): number =>
    first.filter(isCounted).length - second.filter(isCounted).length;
  return (
    -compare((element) => !isWildcard(element)) ||
    -compare((element) => element !== "*") ||
    compare((element) => element === "*") ||
    Number(b.kind === "locks") - Number(a.kind === "locks") ||
    (a.pattern < b.pattern ? -1 : 1)
  );
}

/** Whether one of `outer` matches every name that `pattern` matches. False when that cannot be shown. */
export function isPatternWithin(pattern: string, outer: readonly string[]): boolean {
  const inner = splitPattern(pattern);
  return outer.some((each) => {
    // reached[n]: the elements so far cover the first n of `inner`.
    let reached = [true, ...inner.map(() => false)];
    for (const element of splitPattern(each)) {
      const first = reached.indexOf(true);
      if (first === -1) return false;
      reached = reached.map((_, n, before) =>
        element === "*" ? n >= first : before[n - 1] === true && coversElement(element, inner[n - 1] ?? ""),
      );
    }
    return reached[inner.length];
  });
}

function coversElement(outer: string, inner: string): boolean {
  if (!isWildcard(inner)) return globMatcher(outer)(inner.slice(-1));
  return inner !== "*" && (outer === "?" || outer === inner);
}

function splitPattern(pattern: string): readonly string[] {
  return pattern.match(ELEMENT) ?? [];
}

function isWildcard(element: string): boolean {
  return "*?[".includes(element.charAt(0));
}
