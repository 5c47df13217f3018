const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** `250ms`, `4.5s`, `30s`, `9m 44s`: at most two units, rounded down. A negative duration counts as zero. */
export function formatDuration(ms: number): string {
  if (ms >= 1 && ms < SECOND) return `${Math.floor(ms)}ms`;
  return formatCountdown(ms).replace(".0s", "s");
}

/** Like `formatDuration`, but `30.0s` and no milliseconds, so that a running timer keeps its width. */
export function formatCountdown(ms: number): string {
  const left = Math.max(0, ms);
  if (left < MINUTE) return `${(Math.floor(left / 100) / 10).toFixed(1)}s`;
  if (left < HOUR) return twoUnits(left, MINUTE, "m", SECOND, "s");
  if (left < DAY) return twoUnits(left, HOUR, "h", MINUTE, "m");
  return twoUnits(left, DAY, "d", HOUR, "h");
}

function twoUnits(ms: number, large: number, largeUnit: string, small: number, smallUnit: string): string {
  const rest = Math.floor((ms % large) / small);
  const head = `${Math.floor(ms / large)}${largeUnit}`;
  return rest === 0 ? head : `${head} ${rest}${smallUnit}`;
}
