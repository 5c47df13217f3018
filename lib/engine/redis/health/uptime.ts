/** An uptime is the difference of two times in whole seconds, so it can be wrong by a second. */
export const UPTIME_ERROR_MS = 1000;

/** The time by which a server had certainly started, if it had this uptime at `at`. An unknown uptime gives `at`. */
export function findLatestStart(uptimeMs: number | null | undefined, at: number): number {
  return at - Math.max(0, (uptimeMs ?? 0) - UPTIME_ERROR_MS);
}
