import { checkOptions, GUARDED_TTL_MS, TTL_MS_MAX } from "@/lib/engine/core";
import { warnOfOption } from "./option-warning";
import type { RedlockSettings } from "./settings";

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
  const longestTtlMs = mode === "off" ? 0 : longestTtlToCover(maxTtlMs);
  const entry = maxTtlMs === undefined ? "guard" : "guardWithLimit";
  const guard = { ...checkOptions(entry, settings.guard, warnOfOption, { longestTtlMs }), mode };
  if (guard.maxTtlMs === undefined && longestTtlMs > GUARDED_TTL_MS) {
    guard.maxTtlMs = longestTtlMs;
    warnOfOption(
      "guard guard.maxTtlMs",
      `Redlock options of guard: guard.maxTtlMs must cover the longest TTL that maxTtlMs allows, but its default is ${GUARDED_TTL_MS}. Using ${longestTtlMs}.`,
    );
  }
  // With the guard there is always a limit: a node that restarts has no vote for as long as the longest lock can live.
  return { ...settings, guard, maxTtlMs: maxTtlMs ?? guard.maxTtlMs ?? (mode === "off" ? undefined : TTL_MS_MAX) };
}

/** The largest `maxTtlMs` means no limit, and a quarantine of that length would never end. */
function longestTtlToCover(maxTtlMs = 0): number {
  return maxTtlMs === Number.MAX_SAFE_INTEGER ? TTL_MS_MAX : maxTtlMs;
}
