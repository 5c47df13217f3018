import { type FamilyOf, type HoldTrend, maskIds } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { findHoldMs, sumFigures } from "./figures";
import { readSteps, STEPS_MS } from "./stats-rows";

const TREND_MS = 7 * 24 * 60 * 60_000;
/** Groups of characters that separate the parts of a name. The first group that occurs in a name is used. */
const SEPARATORS: readonly string[] = [":/|#", ".", "-_"];

/** The hold times of a lock's family over the last seven days. */
export async function readHoldTrend(
  store: Store,
  resource: string,
  now: number,
  familyOf: FamilyOf = maskIds,
): Promise<HoldTrend> {
  const [family, oldName] = [familyOf(resource), namePatternOf(resource)];
  const from = now - TREND_MS;
  const old = await store.database
    .selectFrom("hold_times")
    // With rows from several consoles, the longest times count: each may have missed some holds.
    .select(({ fn }) => ["at", fn.sum<number>("holds").as("holds"), fn.max("p50").as("p50"), fn.max("p99").as("p99")])
    .where(store.ownRows())
    .where("name", "=", oldName ?? "")
    .where("at", ">=", from)
    .groupBy("at")
    .orderBy("at")
    .execute();
  const steps = await readSteps(store, { from, to: now }, STEPS_MS[1], { family, familyOf });
  const times = steps.flatMap(({ at, figures }) => {
    const sum = sumFigures([...figures.values()]);
    const { p50, p99 } = findHoldMs(sum);
    return p50 === null || p99 === null ? [] : { at, holds: sum.holds, p50, p99 };
  });
  // Rows from earlier versions are shown if their name belongs to the same family, or if there are no newer rows.
  const earlier = times.length === 0 || familyOf(oldName ?? "") === family ? old : [];
  return {
    name: times.length > 0 ? family : oldName,
    times: [...earlier.map((row) => ({ ...row, holds: Number(row.holds) })), ...times],
  };
}

/** A lock's name in `hold_times`, which earlier versions wrote: everything up to the last separator, and a star. */
function namePatternOf(resource: string): string | null {
  for (const characters of SEPARATORS) {
    const last = Math.max(...[...characters].map((character) => resource.lastIndexOf(character)));
    if (last > 0) return `${resource.slice(0, last + 1)}*`;
  }
  return null;
}
