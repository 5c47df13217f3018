import {
  EVERY_KEY,
  formatDuration,
  groupedBy,
  type HoldTrend,
  type KeyFilter,
  OTHER_PATTERNS,
  PATTERNS_MAX,
  type PatternStats,
  resourceIdOf,
  type Stats,
} from "@/lib/contract";
import type { Store } from "@/lib/database";
import type { Range } from "../past/timelines";
import {
  addFigures,
  createFigures,
  type Figures,
  findQuantileMs,
  findRangeEndMs,
  listDurations,
  selectVisibleFigures,
} from "./figures";
import { COVERAGE, decodeStep, MINUTES_KEPT_MS, type Slice, STEPS_MS } from "./stats-rows";

/** The shortest step is chosen that gives at most this many. */
const STEPS_MAX = 75;
const EXAMPLES_MAX = 10;
const TREND_MS = 7 * 24 * 60 * 60_000;
/** Starting and stopping take a moment, and the latest seconds are not written yet. */
const UNOBSERVED_MS_MIN = 20_000;

/** @param pattern only this one */
async function readSteps(
  { database, owner }: Store,
  { from, to }: Range,
  stepMs: number,
  pattern?: string,
): Promise<Slice[]> {
  const rows = await database
    .selectFrom("hold_stats")
    .select(["at", "pattern", "figures"])
    .where("cluster", "=", owner.cluster)
    .where("step", "=", stepMs)
    .where("at", ">", from - stepMs)
    .where("at", "<=", to)
    .$if(pattern !== undefined, (query) => query.where("pattern", "in", [COVERAGE, pattern ?? COVERAGE]))
    .orderBy("at")
    .execute();
  return [...groupedBy(rows, ({ at }) => at)].map(([at, ofStep]) => decodeStep(at, ofStep));
}

/** The figures of each pattern in a range. */
export async function readStats(
  store: Store,
  range: Range,
  now: number,
  only?: string,
  maySee: KeyFilter = EVERY_KEY,
): Promise<Stats> {
  const fits = (step: number, index: number): boolean =>
    (range.to - range.from) / step <= STEPS_MAX && (index > 0 || now - range.from < MINUTES_KEPT_MS);
  const stepMs = STEPS_MS.find(fits) ?? Math.max(...STEPS_MS);
  const [from, to] = [
    Math.floor(range.from / stepMs) * stepMs,
    Math.max(Math.floor(range.from / stepMs) + 1, Math.ceil(range.to / stepMs)) * stepMs,
  ];
  const steps = await readSteps(store, { from, to: to - 1 }, stepMs, only);
  const entries = steps.flatMap(({ at, figures }) =>
    [...selectVisibleFigures(figures, maySee)].map(([pattern, each]) => ({ at, pattern, figures: each })),
  );
  const ranked = [...groupedBy(entries, ({ pattern }) => pattern)]
    .map(([pattern, own]) => ({ own, stats: summarize(pattern, own, only !== undefined) }))
    .sort(
      ({ stats: a }, { stats: b }) =>
        (b.waitMs ?? 0) - (a.waitMs ?? 0) || b.holds - a.holds || (a.pattern < b.pattern ? -1 : 1),
    );
  const named = new Set(ranked.filter(({ stats }) => stats.pattern !== OTHER_PATTERNS).slice(0, PATTERNS_MAX));
  const rest = ranked.flatMap((each) => (named.has(each) ? [] : each.own));
  const patterns = [...named].map(({ stats }) => stats);
  return {
    ...{ from, to, stepMs },
    observed: steps.flatMap(({ at, observedMs }) =>
      observedMs > 0 ? { at, ms: Math.min(stepMs, Math.round(observedMs)) } : [],
    ),
    patterns: rest.length === 0 ? patterns : [...patterns, summarize(OTHER_PATTERNS, rest, only !== undefined)],
    ...describeCoverage(steps, Math.min(to, now) - from),
  };
}

function summarize(
  pattern: string,
  entries: readonly { readonly at: number; readonly figures: Figures }[],
  hasExamples: boolean,
): PatternStats {
  const add = (sum: Figures, { figures }: (typeof entries)[number]): Figures => addFigures(sum, figures, EXAMPLES_MAX);
  const sum = entries.reduce(add, createFigures());
  const toExamples = (examples: Figures["longest"]) =>
    examples.map(([resource, startedAt, heldMs]) => ({ id: resourceIdOf(resource), resource, startedAt, heldMs }));
  const steps = [...groupedBy(entries, ({ at }) => at)].map(([at, own]) => {
    const { holds, expired, waitMs } = (own.length === 1 && own[0]?.figures) || own.reduce(add, createFigures());
    return { at, holds, expired, waitMs };
  });
  return {
    pattern,
    holds: sum.holds,
    expired: sum.expired,
    holdMs: { p50: findQuantileMs(sum, 0.5), p99: findQuantileMs(sum, 0.99) },
    ttlMs: sum.ttls[0]?.[0] ?? null,
    waitMs: sum.waitMs,
    durations: listDurations(sum).map(([range, holds]) => ({ upToMs: findRangeEndMs(range), holds })),
    holders: sum.holders.map(([name, holds]) => ({ name, holds })),
    steps: steps.sort((a, b) => a.at - b.at),
    examples: hasExamples ? { longest: toExamples(sum.longest), expired: toExamples(sum.lastExpired) } : undefined,
  };
}

/** @param rangeMs the time that should have been observed; 0 where gaps are listed separately */
function describeCoverage(steps: readonly Slice[], rangeMs: number): Pick<Stats, "sampled" | "notes"> {
  const total = (count: (step: Slice) => number): number => steps.reduce((sum, step) => sum + count(step), 0);
  const unobservedMs = rangeMs - total(({ observedMs }) => observedMs);
  const polledMs = total((step) => step.polledMs);
  const skipped = total(({ figures }) => [...figures.values()].reduce((sum, each) => sum + each.skipped, 0));
  const notes = [
    "Only confirmed locks are recorded. Holds shorter than half a second are often missed.",
    unobservedMs >= UNOBSERVED_MS_MIN && `No console was recording for ${formatDuration(unobservedMs)} of this range.`,
    polledMs > 0 &&
      `A server was polled for ${formatDuration(polledMs)}, so holds of several seconds may be missing too.`,
    skipped > 0 && `${skipped.toLocaleString("en-US")} holds of busy patterns are counted, but not stored one by one.`,
  ];
  return { sampled: polledMs > 0 || skipped > 0, notes: notes.filter((note) => note !== false) };
}

/** The start of the oldest step; null without one. Before it, a console may have run that recorded no holds. */
export async function findRecordStart({ database, owner }: Store): Promise<number | null> {
  const starts: number[] = [];
  for (const step of STEPS_MS.slice(0, 2)) {
    const rows = database
      .selectFrom("hold_stats")
      .select("at")
      .where((build) => build.and({ cluster: owner.cluster, step }));
    starts.push((await rows.orderBy("at").limit(1).executeTakeFirst())?.at ?? Number.POSITIVE_INFINITY);
  }
  const [minute = 0, longer = 0] = starts;
  // The oldest minutes are deleted first.
  return Number.isFinite(longer) ? (minute < longer + STEPS_MS[1] ? minute : longer) : null;
}

/** What the stored holds of a pattern lack in a range. */
export async function readCoverage(
  store: Store,
  range: Range,
  pattern: string,
): Promise<Pick<Stats, "sampled" | "notes">> {
  const stepMs = STEPS_MS.find((step, index) => index > 0 && (range.to - range.from) / step <= STEPS_MAX);
  return describeCoverage(await readSteps(store, range, stepMs ?? Math.max(...STEPS_MS), pattern), 0);
}

/** Hold times over the last seven days. @param oldName the lock's pattern in `hold_times`, which earlier versions wrote */
export async function readHoldTrend(
  store: Store,
  pattern: string,
  oldName: string | null,
  now: number,
): Promise<HoldTrend> {
  const from = now - TREND_MS;
  const old = await store.database
    .selectFrom("hold_times")
    // Of several consoles the longer times: each may have missed some holds.
    .select(({ fn }) => ["at", fn.sum<number>("holds").as("holds"), fn.max("p50").as("p50"), fn.max("p99").as("p99")])
    .where("cluster", "=", store.owner.cluster)
    .where("name", "=", oldName ?? "")
    .where("at", ">=", from)
    .groupBy("at")
    .orderBy("at")
    .execute();
  const times = (await readSteps(store, { from, to: now }, STEPS_MS[1], pattern)).flatMap(({ at, figures }) => {
    const own = figures.get(pattern) ?? createFigures();
    const [p50, p99] = [findQuantileMs(own, 0.5), findQuantileMs(own, 0.99)];
    return p50 === null || p99 === null ? [] : { at, holds: own.holds, p50, p99 };
  });
  const name = times.length > 0 ? pattern : oldName;
  return {
    name,
    times: [...(name === oldName ? old : []).map((row) => ({ ...row, holds: Number(row.holds) })), ...times],
  };
}
