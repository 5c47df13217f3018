import * as z from "zod";
import {
  AppError,
  endpoint,
  hasRole,
  hasWildcard,
  mayLackLocks,
  maySeePattern,
  RULES_MAX,
  type Rule,
  type RuleList,
  type RulePreview,
  readableKey,
  refusedField,
  ruleBodySchema,
  ruleListSchema,
  rulePreviewQuerySchema,
  rulePreviewSchema,
} from "@/lib/contract";
import { findDataKeys, isPatternWithin, LockRules, maskSessionsFor } from "@/lib/locks";
import { globMatcher, hasDataWord, hasLockWord, isHelperKey } from "@/lib/masters/layouts";
import { createConcurrencyLimit } from "../concurrency-limit";
import { type ActionContext, type Caller, type ClusterServices, keyFilterOf } from "../context";
import { recorded, reportUnconfirmed } from "../record";
import { previewHiddenLocks, undoesCycles } from "./hidden-locks";

const EXAMPLES_MAX = 5;
/** A rule changes a pattern, not named locks: `checkPattern` checks the permission. */
const BY_PATTERN = { names: (): string[] => [] };
const NO_EFFECT = "A rule has no effect on a lock library's helper keys";
const limitPreviews = createConcurrencyLimit(3, "rule previews");

export const listRules = endpoint("GET /rules", {
  summary: "List rules that mark matching names as locks or not locks",
  answer: ruleListSchema,
  async run(_, context: ActionContext) {
    const { cluster } = context;
    // Fails during an outage: an empty list would claim that there are no rules.
    if (!cluster.rules.isLoaded) await cluster.storedRules.load();
    return describeRules(context);
  },
});

export const previewRule = endpoint("GET /rules/preview", {
  summary: "Preview the locks that a rule would match, with warnings",
  errors: ["too_many_requests"],
  query: rulePreviewQuerySchema,
  answer: rulePreviewSchema,
  async run({ query }, context: ActionContext) {
    return limitPreviews(context.console, () => buildPreview(query, context));
  },
});

export const saveRule = endpoint("POST /rules", {
  summary: "Add a rule, or replace the one with the same pattern",
  role: "admin",
  changes: BY_PATTERN,
  body: ruleBodySchema,
  answer: ruleListSchema,
  async run({ body: { pattern, kind, expectedHoldMs = null, runbookUrl = null, intent } }, context: ActionContext) {
    const { cluster, caller } = context;
    checkPattern(pattern, caller);
    const details = { id: cluster.newId(), pattern, kind, expectedHoldMs, runbookUrl, ...(intent && { intent }) };
    return recorded(context, { action: "rule.saved", target: pattern, details }, async () => {
      const rule = { ...details, author: caller.actor, time: Math.round(cluster.wallClock()) };
      if (!(await cluster.storedRules.save(rule).catch(reportUnconfirmed("rule")))) {
        throw refusedField("body", "pattern", pattern, `a cluster can have ${RULES_MAX} rules; remove one first`);
      }
      return { answer: describeRules(context), outcome: "saved", details };
    });
  },
});

export const removeRule = endpoint("DELETE /rules/{rule}", {
  summary: "Remove a rule",
  role: "admin",
  changes: BY_PATTERN,
  errors: ["not_found"],
  params: z.object({ rule: z.string().max(64).describe("Rule ID, from `GET /rules`.") }),
  answer: ruleListSchema,
  async run({ params }, context: ActionContext) {
    const { cluster, caller } = context;
    // Another console may have added it since the last poll.
    await cluster.storedRules.load().catch(reportUnconfirmed("rule"));
    const rule = cluster.rules.all.find(({ id }) => id === params.rule) ?? reportMissing();
    checkPattern(rule.pattern, caller);
    return recorded(context, { action: "rule.removed", target: rule.pattern, details: rule }, async () => {
      if (!(await cluster.storedRules.remove(rule.id).catch(reportUnconfirmed("rule")))) reportMissing();
      return { answer: describeRules(context), outcome: "removed", details: rule };
    });
  },
});

async function buildPreview(query: Pick<Rule, "pattern" | "kind">, context: ActionContext): Promise<RulePreview> {
  const { cluster } = context;
  const { pattern, kind } = query;
  const replaces = cluster.rules.all.find((rule) => rule.pattern === pattern) ?? null;
  // The query has no settings, so one is assumed: the draft then also applies where a rule only confirms.
  const expectedHoldMs = kind === "locks" ? 1 : null;
  const draft: Rule = { id: "", pattern, kind, expectedHoldMs, runbookUrl: null, author: "", time: 0 };
  const rules = new LockRules([draft, ...cluster.rules.all.filter((rule) => rule !== replaces)]);
  const matches = globMatcher(pattern);
  const confirmed: string[] = [];
  const possible: string[] = [];
  // Brings the list up to date on a console that nobody is watching.
  const { scan } = await cluster.inventory.list({ q: "", sort: "verdict", limit: 1 });
  const maySee = keyFilterOf(context);
  // Matches with a session's ID would reveal it letter by letter.
  const isReadable = (name: string): boolean => maySee(name) && maskSessionsFor(context.caller.person, name) === name;
  const applies = (name: string): boolean => matches(name) && rules.match(name) === draft && isReadable(name);
  const overrides = new Set(rules.listOverrides(draft));
  let overridden = 0;
  for (const { resource, confirmedBy } of cluster.inventory.names.listNames()) {
    if (!matches(resource) || !isReadable(resource)) continue;
    const rule = rules.match(resource) ?? draft;
    if (rule !== draft) {
      overrides.add(rule);
      overridden += 1;
    } else (confirmedBy === null || undoesCycles(draft, resource, context) ? possible : confirmed).push(resource);
  }
  const overriding = [...overrides].map((rule) => rule.pattern).filter((each) => maySeePattern(each, maySee));
  const listed = new Set([...confirmed, ...possible]);
  const isUnlisted = (name: string): boolean => !listed.has(name) && rules.match(name) === draft;
  // A pattern without wildcards matches one key, so there is nothing more to find.
  const isFullyListed = listed.size > 0 && !hasWildcard(pattern);
  const unlisted = kind === "locks" && !isFullyListed ? await checkUnlistedKeys(pattern, isUnlisted, context) : null;
  const hidden =
    kind === "not_locks" ? await previewHiddenLocks({ draft, applies, confirmed, possible }, context) : null;
  const dataNames = kind === "locks" ? possible.filter((name) => hasDataWord(name, pattern)) : [];
  // Keys in other databases or outside the key patterns are not listed, with or without the rule.
  const mayMatchMore = !isFullyListed && mayLackLocks(scan, ["out_of_scope"]);
  const notes = [
    ...(overriding.length > 0 ? [`More specific rules override this one, such as ${formatExamples(overriding)}.`] : []),
    ...(unlisted?.notes ?? []),
    ...(kind === "locks" && mayMatchMore ? ["The list is incomplete, so more locks may match."] : []),
  ];
  const escaped = listed.size + overridden === 0 ? suggestEscaping(pattern) : undefined;
  const warnings = [
    dataNames.length > 0 &&
      `This rule would confirm ${dataNames.length} ${dataNames.length === 1 ? "key whose name suggests" : "keys whose names suggest"} application data, such as ${formatExamples(dataNames)}.`,
    ...(unlisted?.warnings ?? []),
    escaped && `No listed lock matches. ${escaped.reason}, use ${escaped.pattern} as the pattern.`,
    ...(hidden?.warnings ?? []),
    !/[\p{L}\p{N}]/u.test(pattern.replace(/\[[^\]]*\]/g, "")) &&
      `This pattern is very broad: ${kind === "locks" ? "matching sessions and cache entries become confirmed locks too" : "it also hides locks that are acquired later"}.`,
    kind === "not_locks" && mayMatchMore && "The list is incomplete, so this may hide locks that are not listed yet.",
    warnIfIneffective(query, cluster),
  ].filter((warning) => typeof warning === "string");
  // Those whose certainty changes most come first.
  const examples = (kind === "locks" ? possible.concat(confirmed) : confirmed.concat(possible)).slice(0, EXAMPLES_MAX);
  return {
    ...hidden,
    confirmed: confirmed.length,
    possible: possible.length,
    overridden,
    examples,
    replaces,
    warnings,
    notes,
    escapedPattern: escaped?.pattern,
  };
}

/** A name that is pasted as a pattern may contain glob syntax. Nobody escapes a letter on purpose, so such backslashes belong to the name. */
function suggestEscaping(pattern: string): { readonly reason: string; readonly pattern: string } | undefined {
  if (/\\[\p{L}\d_]/u.test(pattern.replaceAll("\\\\", "")) || /^[^\\]*[A-Z]\w*\\\*$/.test(pattern))
    return {
      reason: "A backslash escapes the next character; to match the backslashes",
      pattern: pattern.replace(/\\\\|\\(?![[\]?])/g, "\\\\"),
    };
  if (!/^[^\\*]*\[[^\\*]*$/.test(pattern)) return undefined;
  return {
    reason: "Brackets are a character class; to match this exact name",
    pattern: pattern.replace(/[?[\]]/g, "\\$&"),
  };
}

function formatExamples(names: readonly string[]): string {
  return names
    .slice(0, EXAMPLES_MAX)
    .map((name) => readableKey(name).slice(0, 200))
    .join(", ");
}

function describeRules(context: ActionContext): RuleList {
  const { cluster } = context;
  const maySee = keyFilterOf(context);
  const visible = cluster.rules.all.filter(({ pattern }) => maySeePattern(pattern, maySee));
  const rules = visible.map((rule) => ({ ...rule, warning: warnIfIneffective(rule, cluster) }));
  return { rules, warning: cluster.storedRules.warning };
}

/** A "locks" rule also confirms keys that are not listed yet. */
async function checkUnlistedKeys(
  pattern: string,
  accepts: (resource: string) => boolean,
  { cluster, caller }: ActionContext,
): Promise<Pick<RulePreview, "warnings" | "notes">> {
  const permitted = (caller.person.patterns ?? ["*"]).map(globMatcher);
  // This searches key names, so it needs the same role as `GET /keys`.
  const { names, helper, gap, hasFailed } = hasRole(caller.person, "operator")
    ? await findDataKeys(cluster, pattern, (name) => accepts(name) && permitted.some((matches) => matches(name)))
    : { names: [], helper: undefined, gap: "searching keys requires the operator role", hasFailed: true };
  const warnings: string[] = [];
  if (names.length > 0) {
    const count = `${gap === null ? "" : "at least "}${names.length} ${names.length === 1 ? "key that does not look like a lock" : "keys that do not look like locks"}`;
    warnings.push(`This rule would also confirm ${count}, such as ${formatExamples(names)}.`);
  }
  const notes = helper === undefined ? [] : [`${NO_EFFECT}, such as ${formatExamples([helper])}.`];
  if (gap === null) return { warnings, notes };
  const text = `Not all keys could be checked (${gap}). Any matching session or cache entry counts as a confirmed lock under this rule.`;
  // A scan that reached its limit is still a sample of the keyspace, and a lock word keeps most data out.
  const isRisky = !hasLockWord(pattern) && (hasFailed || hasDataWord(pattern));
  return isRisky ? { warnings: [...warnings, text], notes } : { warnings, notes: [...notes, text] };
}

function warnIfIneffective(
  { pattern, kind }: Pick<Rule, "pattern" | "kind">,
  { patternsRead }: ClusterServices,
): string | null {
  if (kind !== "locks") return null;
  // A wildcard in the last segment of `uniquejobs:*` also matches the locks among those keys.
  const isOpenEnded = hasWildcard(pattern.slice(pattern.lastIndexOf(":") + 1));
  if (isHelperKey(pattern) && (!isOpenEnded || isHelperKey(`${pattern}:LOCKED`)))
    return `${NO_EFFECT}, and this pattern matches only those.`;
  if (isPatternWithin(pattern, patternsRead)) return null;
  return `This pattern reaches outside REDLOCK_KEY_PATTERNS (${patternsRead.join(" ")}), and keys outside it are not listed. Add the pattern to that setting, or to the saved connection.`;
}

function checkPattern(pattern: string, { person: { patterns } }: Caller): void {
  if (patterns === null || isPatternWithin(pattern, patterns)) return;
  throw new AppError("forbidden", `You may only change rules within ${patterns.join(", ")}.`);
}

function reportMissing(): never {
  throw new AppError("not_found", "Rule not found. It may have been replaced or removed.");
}
