import {
  EVERY_KEY,
  type FamilyOf,
  formatDuration,
  type KeyFilter,
  lockIdsOf,
  maskIds,
  OTHER_PATTERNS,
  PATTERNS_MAX,
  type PatternStats,
  type Stats,
} from "@/lib/contract";
import type { Store } from "@/lib/database";
import { describeDeletion, readDeleted } from "../past/deleted";
import type { Range } from "../past/timelines";
import { findBusiest, findBusyShare, findReportedMs, isSaturated, sumBusyLocks } from "./busy-locks";
import {
  type Figures,
  findBucketEndMs,
  findHoldMs,
  listDurations,
  rankHolders,
  selectVisibleFigures,
  sumFigures,
} from "./figures";
import { type FamilyFilter, MINUTES_KEPT_MS, readSteps, type Slice, STEPS_MS } from "./stats-rows";

/** The shortest step length is chosen that divides the range into at most this many steps. */
const STEPS_MAX = 75;
/**
 * Less unobserved time gets no note: starting and stopping take a moment, and the latest seconds are not written yet.
 */
const UNOBSERVED_MS_MIN = 20_000;

type Entry = { readonly at: number; readonly figures: Figures };

/**
 * The statistics of each family in a range, which is widened to whole steps. Stored patterns are grouped by their
 * present family. Families are ranked by waiting time and then by holds, and those beyond `PATTERNS_MAX` are added up
 * as `OTHER_PATTERNS`. The notes say what is missing from the figures.
 *
 * @param only a family, or a pattern that has merged into one. The result is limited to it, and also has examples and
 * the hold times of each step.
 */
export async function readStats(
  store: Store,
  range: Range & {
    /** Starts the result at the first observed step instead of at `from`. */
    readonly isTrimmed?: boolean;
  },
  now: number,
  only?: string,
  maySee: KeyFilter = EVERY_KEY,
  familyOf: FamilyOf = maskIds,
): Promise<Stats> {
  // The first step length, one minute, is used only while those rows are still kept for the start of the range.
  const fits = (step: number, index: number): boolean =>
    (range.to - range.from) / step <= STEPS_MAX && (index > 0 || now - range.from < MINUTES_KEPT_MS);
  const stepMs = STEPS_MS.find(fits) ?? Math.max(...STEPS_MS);
  const [from, to] = [
    Math.floor(range.from / stepMs) * stepMs,
    Math.max(Math.floor(range.from / stepMs) + 1, Math.ceil(range.to / stepMs)) * stepMs,
  ];
  const steps = await readSteps(
    store,
    { from, to: to - 1 },
    stepMs,
    only === undefined ? undefined : { family: only && familyOf(only), familyOf },
  );
  const stored = new Set(steps.flatMap(({ figures }) => [...figures.keys()]));
  const families = new Map([...stored].map((pattern) => [pattern, familyOf(pattern)]));
  const entries = steps.flatMap(({ at, figures }) =>
    [...selectVisibleFigures(figures, maySee)].map(([pattern, each]) => ({ at, pattern, figures: each })),
  );
  const ranked = [...Map.groupBy(entries, ({ pattern }) => families.get(pattern) ?? pattern)]
    .map(([pattern, own]) => ({ own, stats: summarize(pattern, own, steps, now, only !== undefined) }))
    .sort(
      ({ stats: a }, { stats: b }) =>
        (b.waitMs ?? 0) - (a.waitMs ?? 0) || b.holds - a.holds || (a.pattern < b.pattern ? -1 : 1),
    );
  const named = new Set(ranked.filter(({ stats }) => stats.pattern !== OTHER_PATTERNS).slice(0, PATTERNS_MAX));
  const rest = ranked.flatMap((each) => (named.has(each) ? [] : each.own));
  const patterns = [...named].map(({ stats }) => stats);
  const start = range.isTrimmed ? (steps.find(({ observedMs }) => observedMs > 0)?.at ?? from) : from;
  const deleted = await readDeleted(store, range, ({ what }) => what === "measurements");
  const deletedHolds = await readDeleted(
    store,
    range,
    // Asking for a hidden family must not reveal that it exists.
    ({ what, pattern }) =>
      what === "holds" && (pattern === undefined || patterns.some((each) => each.pattern === familyOf(pattern))),
  );
  // Time whose measurements were deleted has a note of its own, so it is not also counted as unobserved.
  const keptFrom = Math.max(start, ...deleted.map(({ until }) => until));
  const { sampled, notes } = describeCoverage(steps, Math.min(to, now) - keptFrom);
  const stillCounted = deleted.length === 0 ? " The statistics still count them." : "";
  return {
    from: start,
    to,
    stepMs,
    observed: steps.flatMap(({ at, observedMs }) =>
      observedMs > 0 ? { at, ms: Math.min(stepMs, Math.round(observedMs)) } : [],
    ),
    patterns:
      rest.length === 0 ? patterns : [...patterns, summarize(OTHER_PATTERNS, rest, steps, now, only !== undefined)],
    ...(deleted.length > 0 && { deleted: true }),
    sampled,
    notes: [
      ...deleted.map((each) => describeDeletion(each)),
      ...notes,
      ...deletedHolds.map((each) => describeDeletion(each) + stillCounted),
    ],
  };
}

function summarize(
  pattern: string,
  entries: readonly Entry[],
  observed: readonly Slice[],
  now: number,
  isDetailed: boolean,
): PatternStats {
  const sum = sumFigures(entries.map(({ figures }) => figures));
  const byStep = Map.groupBy(entries, ({ at }) => at);
  const toExamples = (examples: Figures["longest"]) =>
    examples.map(([resource, startedAt, heldMs]) => ({ ...lockIdsOf(resource), resource, startedAt, heldMs }));
  const steps = [...byStep].map(([at, own]) => {
    const step = own.length === 1 ? own[0].figures : sumFigures(own.map(({ figures }) => figures));
    const { holds, expired, waitMs } = step;
    return { at, holds, expired, waitMs, holdMs: isDetailed ? findHoldMs(step) : undefined };
  });
  return {
    pattern,
    holds: sum.holds,
    expired: sum.expired,
    holdMs: findHoldMs(sum),
    estimated: sum.inferred > 0 || sum.isPartial || sum.isAssumed === true,
    partial: sum.isPartial,
    ...measureBusiest(byStep, observed, now - sum.busyUntil),
    ttlMs: sum.ttls[0]?.[0] ?? null,
    waitMs: sum.waitMs,
    durations: listDurations(sum).map(([range, holds]) => ({ upToMs: findBucketEndMs(range), holds })),
    holders: rankHolders(sum),
    steps: steps.sort((a, b) => a.at - b.at),
    examples: isDetailed ? { longest: toExamples(sum.longest), expired: toExamples(sum.lastExpired) } : undefined,
  };
}

/**
 * The share of the observed time for which a family's busiest lock was held, and whether it was saturated. A step's
 * *busy locks* are the locks whose held time it stores. A step in which the family has no figures counts as idle time.
 * A step with figures but no busy locks, as earlier versions wrote them, is left out.
 *
 * @param quietMs the time since the family's last counted use
 */
function measureBusiest(
  byStep: ReadonlyMap<number, readonly Entry[]>,
  steps: readonly Slice[],
  quietMs: number,
): Pick<PatternStats, "busyShare" | "saturated"> {
  const busy = new Map([...byStep].map(([at, own]) => [at, sumBusyLocks(own.flatMap(({ figures }) => figures.busy))]));
  const measured = steps.filter(({ at, observedMs }) => observedMs > 0 && busy.get(at)?.length !== 0);
  if (!measured.some(({ at }) => busy.has(at))) return { busyShare: null, saturated: false };
  const observedMs = findReportedMs(
    measured.reduce((sum, step) => sum + step.observedMs, 0),
    quietMs,
  );
  const busiest = findBusiest(measured.map(({ at }) => busy.get(at) ?? []));
  return { busyShare: findBusyShare(busiest, observedMs), saturated: isSaturated(busiest, observedMs) };
}

/** @param rangeMs the time that should have been observed; 0 where gaps are listed separately */
function describeCoverage(steps: readonly Slice[], rangeMs: number): Pick<Stats, "sampled" | "notes"> {
  const total = (count: (step: Slice) => number): number => steps.reduce((sum, step) => sum + count(step), 0);
  const unobservedMs = rangeMs - total(({ observedMs }) => observedMs);
  const polledMs = total((step) => step.polledMs);
  const all = steps.flatMap(({ figures }) => [...figures.values()]);
  const skipped = all.reduce((sum, each) => sum + each.skipped, 0);
  const isPartial = all.some((each) => each.isPartial);
  const notes = [
    "Only confirmed locks are recorded.",
    all.some(({ inferred }) => inferred > 0) &&
      "Short holds are estimated from the servers' change notifications. They have no holder, and are listed only for families with up to 30 a minute.",
    all.some(({ isAssumed }) => isAssumed) &&
      "The holds of a Redisson RedLock are estimated: attempts that split the nodes, or that timed out, can count too.",
    isPartial && "Short holds could not always be counted. Figures marked partial leave them out.",
    unobservedMs >= UNOBSERVED_MS_MIN &&
      `No observations are on record for ${formatDuration(unobservedMs)} of this range.`,
    polledMs > 0 &&
      `Short holds may be missing for ${formatDuration(polledMs)} of this range, when a server sent no change notifications.`,
    skipped > 0 && `${skipped.toLocaleString("en-US")} holds of busy families are counted, but not stored one by one.`,
  ];
  return { sampled: polledMs > 0 || isPartial || skipped > 0, notes: notes.filter((note) => note !== false) };
}

/** The start of the oldest step; null without one. Before it, a console may have run that recorded no holds. */
export async function findRecordStart({ database, ownRows }: Store): Promise<number | null> {
  const starts: number[] = [];
  for (const step of STEPS_MS.slice(0, 2)) {
    const rows = database.selectFrom("hold_stats").select("at").where(ownRows()).where("step", "=", step);
    starts.push((await rows.orderBy("at").limit(1).executeTakeFirst())?.at ?? Number.POSITIVE_INFINITY);
  }
  const [minute = 0, longer = 0] = starts;
  // The oldest minute is the more exact start, if it lies within the oldest ten-minute step. If it is later, the
  // minutes before it have been deleted, and the start of that step is used.
  return Number.isFinite(longer) ? (minute < longer + STEPS_MS[1] ? minute : longer) : null;
}

/** Whether a family's stored holds in a range are incomplete, with notes that say why. */
export async function readCoverage(
  store: Store,
  range: Range,
  only: FamilyFilter,
): Promise<Pick<Stats, "sampled" | "notes">> {
  const stepMs = STEPS_MS.find((step, index) => index > 0 && (range.to - range.from) / step <= STEPS_MAX);
  return describeCoverage(await readSteps(store, range, stepMs ?? Math.max(...STEPS_MS), only), 0);
}
