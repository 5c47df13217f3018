import { crc32 } from "node:zlib";
import type { FamilyOf, HoldList } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { END_DELAY_MS, findBusyShare, findReportedMs, isSaturated, sumBusyLocks } from "./busy-locks";
import { readSteps } from "./stats-rows";

const MINUTE_MS = 60_000;

/**
 * Reads how busy a lock was in this and the previous minute; undefined unless it was saturated. It is for CLI commands,
 * which observe no holds themselves and so use the statistics that a console stored.
 */
export async function readSaturation(
  store: Store,
  resource: string,
  now: number,
  familyOf: FamilyOf,
): Promise<HoldList["saturation"]> {
  const from = (Math.floor(now / MINUTE_MS) - 1) * MINUTE_MS;
  const steps = await readSteps(store, { from, to: now }, MINUTE_MS, { family: familyOf(resource), familyOf });
  const figures = steps.flatMap((step) => [...step.figures.values()]);
  // `busy` lists a pattern's busiest locks, each under the CRC-32 of its name.
  const id = crc32(resource);
  const own = sumBusyLocks(figures.flatMap(({ busy }) => busy)).find(([each]) => each === id);
  if (own === undefined) return undefined;
  const [, heldMs, holds, longestMs] = own;
  const usage = { heldMs, holds, longestMs };
  // A hold is reported up to `END_DELAY_MS` after its end. If the family was in use just now, `findReportedMs`
  // therefore leaves the last seconds out of the observed time.
  const quietMs = now - Math.max(...figures.map(({ busyUntil }) => busyUntil));
  const observedMs = Math.round(
    findReportedMs(
      steps.reduce((sum, step) => sum + step.observedMs, 0),
      quietMs,
    ),
  );
  if (observedMs <= END_DELAY_MS || !isSaturated(usage, observedMs)) return undefined;
  return { busyShare: findBusyShare(usage, observedMs), holds, observedMs };
}
