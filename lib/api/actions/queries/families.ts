import {
  endpoint,
  type FamiliesQuery,
  type FamilyList,
  type FamilySummary,
  familiesQuerySchema,
  familyListSchema,
  type LockState,
  OTHER_PATTERNS,
  resourceIdOf,
} from "@/lib/contract";
import type { HeldFamily } from "@/lib/locks";
import { type ActionContext, share } from "../context";

const FREE: Omit<HeldFamily, "family"> = {
  ...{ held: 0, problems: 0, worst: 0, statuses: [], status: "free", severity: null, oldestSince: null },
  ...{ library: null, purpose: "mutex", resources: [], normalMs: null, oldestResource: undefined },
};
/** Created on first use, since loading its locale data would delay each command. */
let collator: Intl.Collator | undefined;

function byName(a: string, b: string): number {
  collator ??= new Intl.Collator("en", { numeric: true });
  return collator.compare(a, b);
}

export const listFamilies = endpoint("GET /families", {
  summary: "List families of confirmed locks with their current locks, rate, typical hold and worst status",
  query: familiesQuerySchema,
  answer: familyListSchema,
  run: ({ query }, context: ActionContext) =>
    share(context, ["families", query], () => readFamilies(query, context, true)),
});

/** @param isFresh see `Inventory.issues` */
export async function readFamilies(
  { q, limit, open }: FamiliesQuery,
  { cluster: { inventory, recorder, wallClock }, caller }: ActionContext,
  isFresh: boolean,
): Promise<FamilyList> {
  const { byFamily, quiet, isStored } = await recorder.trends.read(Math.round(wallClock()));
  const listed = new Map((await inventory.listFamilies(isFresh)).map((each) => [each.family, each]));
  const readAt = Math.round(wallClock());
  // What a viewer may not see is no confirmed lock, so it is left out for everybody.
  const isLock = inventory.names.createKeyFilter({ role: "viewer", patterns: null });
  const all = [...new Set([...listed.keys(), ...byFamily.keys()])].flatMap((family): FamilySummary[] => {
    const { resources, normalMs, oldestResource: _, ...now } = listed.get(family) ?? { ...FREE, family };
    const isListed = resources.length + now.problems + (now.heldBeforeOutage ?? 0) > 0;
    if (!isListed && !(byFamily.has(family) && isLock(family))) return [];
    const trend = byFamily.get(family) ?? quiet;
    const typicalMs = normalMs === null ? trend.typicalMs : Math.round(normalMs);
    return [
      { id: resourceIdOf(family), ...now, ...trend, typicalMs, lastHeldAt: now.held > 0 ? readAt : trend.lastHeldAt },
    ];
  });
  // The statistics of the names beyond their limit count only towards the total.
  const named = all.filter(({ family }) => family !== OTHER_PATTERNS || listed.has(family));
  const matches = named.filter(({ family }) => family.toLowerCase().includes(q.toLowerCase()));
  const isOpen = ({ family }: FamilySummary): boolean => open.includes(family);
  const shown = matches
    .sort((a, b) => rankIssue(a) - rankIssue(b) || Number(isOpen(b)) - Number(isOpen(a)) || compareBusiest(a, b))
    .slice(0, limit)
    .sort((a, b) => rankIssue(a) - rankIssue(b) || byName(a.family, b.family));
  const listLocks = ({ family }: FamilySummary) =>
    inventory.findListed(listed.get(family)?.resources ?? [], caller.person);
  const findOldest = ({ family }: FamilySummary): FamilySummary["oldest"] => {
    const { oldestResource, resources = [] } = listed.get(family) ?? {};
    for (const resource of oldestResource === undefined ? [] : [oldestResource, ...resources]) {
      const [lock] = inventory.findListed([resource], caller.person);
      if (lock && ["held", "at_risk", "possibly_held"].includes(lock.verdict)) return summarizeLock(lock);
    }
    return undefined;
  };
  const findExamples = (family: FamilySummary): Pick<FamilySummary, "oldest" | "worstLock"> => {
    const oldest = findOldest(family);
    if ((family.severity === null && oldest !== undefined) || oldest?.status === family.status) return { oldest };
    const worst = listLocks(family).find(({ status }) => status === family.status);
    return { oldest, worstLock: worst && summarizeLock(worst) };
  };
  const rates = all.flatMap(({ perSecond }) => perSecond ?? []);
  const totalHeld = named.reduce((sum, { held }) => sum + held, 0);
  const totalBefore = named.reduce((sum, { held, heldBeforeOutage = held }) => sum + heldBeforeOutage, 0);
  return {
    readAt,
    families: shown.map((each) => ({
      ...each,
      ...findExamples(each),
      ...(isOpen(each) && { locks: listLocks(each) }),
    })),
    matches: matches.length,
    total: {
      families: named.length,
      held: totalHeld,
      ...(totalBefore > totalHeld && { heldBeforeOutage: totalBefore }),
      unconfirmed: named.reduce((sum, { unconfirmed = 0 }) => sum + unconfirmed, 0),
      perSecond: rates.length === 0 ? null : Number(rates.reduce((sum, rate) => sum + rate, 0).toPrecision(3)),
    },
    ...(!isStored && { historyUnavailable: true as const }),
  };
}

function summarizeLock(lock: LockState): FamilySummary["oldest"] {
  const { resource, readAt, verdict, status, severity, heldForAtLeastMs, fullMs, nodes } = lock;
  const { firstSeenAt, isAgeLowerBound, holderValidityMs, formerHolder, holder, votes } = lock;
  return {
    resource,
    readAt,
    firstSeenAt,
    isAgeLowerBound,
    verdict,
    status,
    severity,
    heldForAtLeastMs,
    holderValidityMs,
    formerHolder,
    holder,
    votes,
    fullMs,
    nodes,
  };
}

function rankIssue({ severity }: FamilySummary): number {
  return severity === "critical" ? 0 : severity === "warning" ? 1 : 2;
}

/** By the order of magnitude, so that the choice does not change with every lock. */
function compareBusiest(a: FamilySummary, b: FamilySummary): number {
  const rate = ({ held, perSecond }: FamilySummary): number => Math.ceil(Math.log10(1 + held + 60 * (perSecond ?? 0)));
  return rate(b) - rate(a) || byName(a.family, b.family);
}
