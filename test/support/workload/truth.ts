import { percentile } from "../../bench/support/bench";

/** A finished job as its process saw it. Times are milliseconds. */
export interface TrueJob {
  readonly pattern: string;
  readonly resource: string;
  readonly waitMs: number;
  readonly heldMs: number;
}

export type Figures = Readonly<Record<"holds" | "p50Ms" | "p99Ms" | "waitMs" | "busyShare", number | null>>;

/** What Insights should show for these jobs of one family. */
export function summarizeJobs(jobs: readonly TrueJob[], durationMs: number): Figures {
  const lengths = jobs.map(({ heldMs }) => heldMs);
  const heldByLock = new Map<string, number>();
  for (const { resource, heldMs } of jobs) heldByLock.set(resource, (heldByLock.get(resource) ?? 0) + heldMs);
  return {
    holds: jobs.length,
    p50Ms: Math.round(percentile(lengths, 0.5)),
    p99Ms: Math.round(percentile(lengths, 0.99)),
    waitMs: Math.round(jobs.reduce((sum, { waitMs }) => sum + waitMs, 0)),
    busyShare: percentile([...heldByLock.values()], 1) / durationMs,
  };
}
