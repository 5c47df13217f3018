/** A job as its process saw it. Times are milliseconds. */
export interface TrueJob {
  readonly pattern: string;
  readonly resource: string;
  readonly waitMs: number;
  readonly heldMs: number;
  /** It outlasted the run, so it only counts as busy time. */
  readonly isRunning?: boolean;
}

export type Figures = Readonly<Record<"holds" | "p50Ms" | "p99Ms" | "waitMs" | "busyShare", number | null>>;

/** By nearest rank, as in Insights. */
function percentile(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] ?? Number.NaN;
}

/** What Insights should show for these jobs of one family. */
export function summarizeJobs(jobs: readonly TrueJob[], durationMs: number): Figures {
  const lengths = jobs.flatMap(({ heldMs, isRunning }) => (isRunning ? [] : heldMs));
  const heldByLock = new Map<string, number>();
  for (const { resource, heldMs } of jobs) heldByLock.set(resource, (heldByLock.get(resource) ?? 0) + heldMs);
  return {
    holds: lengths.length,
    p50Ms: Math.round(percentile(lengths, 0.5)),
    p99Ms: Math.round(percentile(lengths, 0.99)),
    waitMs: Math.round(jobs.reduce((sum, { waitMs }) => sum + waitMs, 0)),
    busyShare: percentile([...heldByLock.values()], 1) / durationMs,
  };
}
