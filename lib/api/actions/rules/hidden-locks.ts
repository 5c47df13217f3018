// The locks that a "not locks" rule would hide, and the rules that spare them.

import {
  countOf,
  escapeGlob,
  maySeeEveryKey,
  type Rule,
  type RulePreview,
  readableKey,
  suggestPattern,
} from "@/lib/contract";
import { isDatabaseFailure } from "@/lib/database";
import { readRecentHolds } from "@/lib/history";
import { findDataKeys, isPatternWithin, LockRules } from "@/lib/locks";
import { globMatcher } from "@/lib/masters/layouts";
import type { ActionContext } from "../context";

const NAMED_MAX = 5;
const EXCEPTIONS_MAX = 20;

interface Matches {
  readonly draft: Rule;
  /** Whether the draft would be the rule of a name that the caller may see. */
  readonly applies: (resource: string) => boolean;
  /** The listed locks that it applies to. */
  readonly confirmed: readonly string[];
  readonly possible: readonly string[];
}

/** Whether a rule just takes back what the console concluded from a lock's cycles, which needs no warning. */
export function undoesCycles(
  { kind, pattern }: Rule,
  resource: string,
  { cluster: { inventory } }: ActionContext,
): boolean {
  if (kind !== "not_locks" || !inventory.names.isConfirmedByCycles(resource)) return false;
  return [
    escapeGlob(resource),
    suggestPattern(resource),
    suggestPattern(resource, inventory.familyOf(resource)),
  ].includes(pattern);
}

/** Includes recorded locks, since a scheduled task's mutex is free most of the time. */
export async function previewHiddenLocks(
  matches: Matches,
  context: ActionContext,
): Promise<Pick<RulePreview, "warnings" | "exceptions">> {
  const { inventory, rules, store } = context.cluster;
  const { draft, applies, confirmed, possible } = matches;
  const warnings: string[] = [];
  const stored = await readRecentHolds(store).catch((error: unknown) => {
    if (!isDatabaseFailure(error)) throw error;
    warnings.push("The database cannot be read, so this may hide recorded locks that are free now.");
    return [];
  });
  const listed = new Set([...confirmed, ...possible]);
  const free = new Set<string>();
  for (const { resource, observedBy } of [...inventory.names.listRecentNames(), ...stored]) {
    if (listed.has(resource) || !applies(resource)) continue;
    const rule = rules.match(resource);
    if (rule === null && undoesCycles(draft, resource, context)) continue;
    // A rule that was removed confirms nothing, and what another rule hides stays hidden.
    const isLock = rule === null || rule.pattern === draft.pattern ? observedBy !== "rule" : false;
    if (isLock || rule?.kind === "locks") free.add(resource);
  }
  if (confirmed.length > 0)
    warnings.push(
      `This hides ${countOf(confirmed.length, "confirmed lock")} from the list, issues and alerts: ${formatNames(confirmed)}.`,
    );
  if (free.size > 0) warnings.push(`This hides recorded locks that are free now: ${formatNames([...free])}.`);
  const hidden = [...confirmed, ...free];
  const exceptions = await suggestExceptions(hidden, matches, context);
  if (exceptions.length === 0) return { warnings };
  const matchers = exceptions.map(({ pattern }) => globMatcher(pattern));
  const left = hidden.filter((name) => !matchers.some((spares) => spares(name)));
  if (left.length > 0) warnings.push(`The suggested rules do not spare ${formatNames(left)}.`);
  return { warnings, exceptions };
}

/** One rule for each family, or for each name where the family's pattern would confirm other keys too. */
async function suggestExceptions(
  hidden: readonly string[],
  { draft, possible }: Matches,
  { cluster, caller }: ActionContext,
): Promise<NonNullable<RulePreview["exceptions"]>> {
  const isException = (pattern: string): boolean =>
    pattern !== draft.pattern && new LockRules([draft, { ...draft, pattern, kind: "locks" }]).all[0] !== draft;
  const choosePattern = (name: string): string => {
    // The length of the hash tells Laravel's scheduler mutex from its onOneServer marker.
    const [hash] = /(?<![a-z\d])[a-f\d]{32,64}$/.exec(name) ?? [];
    if (hash !== undefined) return suggestPattern(name.slice(0, -hash.length)) + "?".repeat(hash.length);
    const learned = suggestPattern(name, cluster.inventory.familyOf(name));
    return learned === draft.pattern ? suggestPattern(name) : learned;
  };
  // A rule for just the pattern of a lock is meant to hide it.
  const unintended = hidden.filter((name) => suggestPattern(name) !== draft.pattern);
  const families = [...Map.groupBy(unintended, choosePattern)].slice(0, EXCEPTIONS_MAX);
  if (families.length === 0) return [];
  const matchers = families.map(([pattern]) => globMatcher(pattern));
  const locks = new Set(hidden);
  const data = maySeeEveryKey(caller.person)
    ? await findDataKeys(
        cluster,
        draft.pattern,
        (name) => !locks.has(name) && matchers.some((matches) => matches(name)),
      )
    : { names: [], hasFailed: true };
  const others = [...possible, ...data.names];
  const toRule = (pattern: string, name: string): Omit<Rule, "id" | "author" | "time"> => {
    // Only the most specific rule counts, so the new one takes over the settings.
    const { expectedHoldMs = null, runbookUrl = null, intent } = cluster.rules.match(name) ?? {};
    return { pattern, kind: "locks", expectedHoldMs, runbookUrl, ...(intent && { intent }) };
  };
  return families
    .map(([pattern, names]) => {
      const isSafe = !data.hasFailed && isPatternWithin(pattern, [draft.pattern]) && !others.some(globMatcher(pattern));
      if (isSafe && isException(pattern)) return [toRule(pattern, names[0])];
      return names.slice(0, EXCEPTIONS_MAX).map((name) => toRule(escapeGlob(name), name));
    })
    .sort((a, b) => a.length - b.length)
    .flat()
    .filter(({ pattern }) => isException(pattern))
    .slice(0, EXCEPTIONS_MAX);
}

/** One of each pattern first, so that a stream of jobs does not crowd out a rare lock. */
function formatNames(names: readonly string[]): string {
  const firsts = Array.from(Map.groupBy(names, (name) => suggestPattern(name)).values(), ([first]) => first);
  const named = [...new Set([...firsts, ...names])].slice(0, NAMED_MAX).map((name) => readableKey(name).slice(0, 200));
  return named.join(", ") + (names.length > named.length ? " and others" : "");
}
