// The table `hold_stats`: the figures of each pattern, in steps of several lengths, so that a week is read as quickly as an hour.

import type { Transaction } from "kysely";
import type { FamilyOf } from "@/lib/contract";
import { addRows, type Store, type Tables } from "@/lib/database";
import type { Range } from "../past/timelines";
import { selectStoredLocks, sumBusyLocks } from "./busy-locks";
import { addFigures, createFigures, decodeFigures, type Figures } from "./figures";

const MINUTE_MS = 60_000;
export const STEPS_MS = [MINUTE_MS, 10 * MINUTE_MS, 30 * MINUTE_MS, 180 * MINUTE_MS] as const;
/** The shortest steps are deleted after this time. */
export const MINUTES_KEPT_MS = 26 * 60 * MINUTE_MS;
/** The `pattern` of the row that holds a step's `Coverage`. */
const COVERAGE = "";
const EXAMPLES_PER_ROW = 3;
/** The most stored patterns read for one family, to stay within the limit on query parameters. */
const MERGED_PATTERNS_MAX = 20_000;

/** How long a console was reading the nodes, and for how much of that it polled one of them. */
export interface Coverage {
  observedMs: number;
  polledMs: number;
}

/** The figures by pattern, and the coverage, of one minute or one stored step that begins at `at`. */
export interface Slice extends Coverage {
  readonly at: number;
  readonly figures: Map<string, Figures>;
}

/** Adds `other` to `slice`. */
export function addSlice(slice: Slice, other: Slice): Slice {
  slice.observedMs += other.observedMs;
  slice.polledMs += other.polledMs;
  for (const [pattern, figures] of other.figures) {
    const sum = addFigures(slice.figures.get(pattern) ?? createFigures(), figures, EXAMPLES_PER_ROW);
    sum.busy = sumBusyLocks([...sum.busy, ...figures.busy]);
    slice.figures.set(pattern, sum);
  }
  return slice;
}

export function createSlice(at: number): Slice {
  return { at, observedMs: 0, polledMs: 0, figures: new Map() };
}

/** Adds slices to the stored steps. Call `lockHolds` in the transaction first, so that consoles write in turn. */
export async function writeSlices(
  transaction: Transaction<Tables>,
  cluster: string,
  slices: readonly Slice[],
): Promise<void> {
  for (const step of STEPS_MS) {
    for (const [at, parts] of Map.groupBy(slices, (slice) => Math.floor(slice.at / step) * step)) {
      const sum = parts.reduce(addSlice, createSlice(at));
      const stored = await transaction
        .deleteFrom("hold_stats")
        .where((build) => build.and({ cluster, step, at }))
        .where("pattern", "in", [COVERAGE, ...sum.figures.keys()])
        .returning(["pattern", "figures"])
        .execute();
      const { observedMs, polledMs, figures } = [sum, decodeStep(at, stored)].reduce(addSlice, createSlice(at));
      for (const [pattern, each] of figures)
        each.busy = selectStoredLocks(each.busy, sum.figures.get(pattern)?.busy ?? []);
      const rows = [[COVERAGE, { observedMs, polledMs }] as const, ...figures];
      await addRows(
        transaction,
        "hold_stats",
        rows.map(([pattern, each]) => ({ cluster, step, at, pattern, figures: JSON.stringify(each) })),
      );
    }
  }
}

/** One family, with the stored patterns that have since merged into it. */
export interface FamilyFilter {
  readonly family: string;
  readonly familyOf: FamilyOf;
}

/** The steps that overlap a range, oldest first, with their patterns as they were stored. */
export async function readSteps(
  { database, ownRows }: Store,
  { from, to }: Range,
  stepMs: number,
  only?: FamilyFilter,
): Promise<Slice[]> {
  const selectSteps = (step: number) =>
    database
      .selectFrom("hold_stats")
      .where(ownRows())
      .where("step", "=", step)
      .where("at", ">", from - step)
      .where("at", "<=", to);
  let query = selectSteps(stepMs).select(["at", "pattern", "figures"]).orderBy("at");
  if (only !== undefined) {
    // The longest steps have the same patterns in the fewest rows.
    const stored = await selectSteps(Math.max(...STEPS_MS))
      .select("pattern")
      .distinct()
      .execute();
    const merged = stored.map(({ pattern }) => pattern).filter((pattern) => only.familyOf(pattern) === only.family);
    query = query.where("pattern", "in", [COVERAGE, only.family, ...merged.slice(0, MERGED_PATTERNS_MAX)]);
  }
  return [...Map.groupBy(await query.execute(), ({ at }) => at)].map(([at, rows]) => decodeStep(at, rows));
}

function decodeStep(at: number, rows: readonly { readonly pattern: string; readonly figures: string }[]): Slice {
  const slice = createSlice(at);
  for (const { pattern, figures } of rows) {
    if (pattern === COVERAGE) Object.assign(slice, JSON.parse(figures));
    else slice.figures.set(pattern, decodeFigures(figures));
  }
  return slice;
}
