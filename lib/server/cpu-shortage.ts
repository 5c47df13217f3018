import { performance } from "node:perf_hooks";

const SAMPLE_MS = 1000;
/** The event loop was busy for this share of a sample. Time in which the system does not run a busy process counts as busy. */
const BUSY_SHARE = 0.75;
/** A shortage lasts this long after such a sample, because the work that then waits makes the loop look idle. */
const LASTS_MS = 10_000;

/** @returns a function that tells whether this process is short of CPU; it must be called every second or so */
export function watchCpuShortage(): () => boolean {
  let [sampledAt, sample] = [performance.now(), performance.eventLoopUtilization()];
  let shortUntil = 0;
  return () => {
    const now = performance.now();
    if (now - sampledAt >= SAMPLE_MS) {
      if (performance.eventLoopUtilization(sample).utilization >= BUSY_SHARE) shortUntil = now + LASTS_MS;
      [sampledAt, sample] = [now, performance.eventLoopUtilization()];
    }
    return now < shortUntil;
  };
}
