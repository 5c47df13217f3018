import { checkOptions, formatDuration, GUARDED_TTL_MS, quarantineFor, TTL_MS_MAX } from "@/lib/engine/core";
import { isFullMode } from "./guard/guard";
import { warnOfOption } from "./option-warning";
import type { RedlockSettings } from "./settings";

/** The ID under which `checkOptions` reports a replaced `guard.maxTtlMs`. */
const LIMIT_WARNING = "guard guard.maxTtlMs";

/**
 * The options of `new Redlock()` as they apply: valid, and with a guard that covers every TTL up to `maxTtlMs`.
 *
 * @throws RangeError or TypeError that names the option
 */
export function checkSettings(given: RedlockSettings): RedlockSettings {
  const settings = checkOptions("client", given, warnOfOption);
  if (settings.guard === undefined) return settings;
  const { maxTtlMs } = settings;
  const { mode } = settings.guard;
  const longestTtlMs = isFullMode(mode) ? longestTtlToCover(maxTtlMs) : 0;
  const warnings = new Map<string, string>();
  const collect = (id: string, message: string): void => void warnings.set(id, message);
  const guard = { ...checkOptions("guard", settings.guard, collect, { longestTtlMs }), mode };
  if (guard.maxTtlMs === undefined && longestTtlMs > GUARDED_TTL_MS) {
    guard.maxTtlMs = longestTtlMs;
    collect(
      LIMIT_WARNING,
      `Redlock options of guard: guard.maxTtlMs must cover the longest TTL that maxTtlMs allows, but its default is ${GUARDED_TTL_MS}. Using ${longestTtlMs}.`,
    );
  }
  for (const [id, message] of warnings) {
    const isAboutQuarantine = id === LIMIT_WARNING && isFullMode(mode);
    warnOfOption(id, isAboutQuarantine ? `${message} ${describeQuarantine(guard.maxTtlMs)}` : message);
  }
  // With the full guard there is always a limit: a node that restarts has no vote for as long as the longest lock can live.
  return { ...settings, guard, maxTtlMs: maxTtlMs ?? guard.maxTtlMs ?? (isFullMode(mode) ? TTL_MS_MAX : undefined) };
}

function describeQuarantine(ttlMs = GUARDED_TTL_MS): string {
  return (
    `A node that restarts then cannot vote for ${formatDuration(quarantineFor(ttlMs))}. The nodes remember this limit: ` +
    'to lower it, see "Shorten the quarantine" in docs/restart-guard.md.'
  );
}

/** The largest `maxTtlMs` means no limit, and a quarantine of that length would never end. */
function longestTtlToCover(maxTtlMs = 0): number {
  return maxTtlMs === Number.MAX_SAFE_INTEGER ? TTL_MS_MAX : maxTtlMs;
}
