import type { Interval } from "@/lib/lab";
import type { InflictedFault, Violation } from "./checker";
import type { Exception, JudgedOverlap } from "./exceptions";
import type { FencedGrant } from "./fence-checker";

/** Faults from so long before a violation are shown with it. */
const AROUND_MS = 3000;

/** What a run saw. */
export interface RunSummary {
  readonly violations: number;
  readonly grants: number;
  readonly faults: number;
  readonly seed: number;
}

/** The line a run ends with. */
export function closingLine({ violations, grants, faults, seed }: RunSummary): string {
  return `violations ${violations}, grants ${grants}, faults ${faults}, seed ${seed}`;
}

/** The overlaps that the default guard does not promise to prevent, counted by cause. */
export function describeExcepted(excepted: readonly JudgedOverlap[]): string {
  const count = (cause: Exception): number => excepted.filter(({ exception }) => exception === cause).length;
  return [
    "Overlaps that only --guard full prevents:",
    `  ${count("no_key")} when no node that answered had the first holder's key`,
  ].join("\n");
}

/** Why a run proves nothing although it found nothing; null when it may count. */
export function whyBlind(
  { grants, faults }: RunSummary,
  { seconds, hasNemeses }: { readonly seconds: number; readonly hasNemeses: boolean },
): string | null {
  const grantsMin = Math.max(3, seconds);
  const faultsMin = hasNemeses ? Math.max(3, Math.floor(seconds / 2)) : 0;
  if (grants < grantsMin) return `Inconclusive run: ${grants} grants, at least ${grantsMin} required.`;
  if (faults >= faultsMin) return null;
  return `Inconclusive run: ${faults} faults, at least ${faultsMin} required.`;
}

/** One violation in words, with the faults around it. */
export function describeViolation(violation: Violation, faults: readonly InflictedFault[], startMs: number): string {
  const at = (ms: number): string => `${(ms - startMs).toFixed(1)} ms`;
  const show = ({ id, fromMs, untilMs }: Interval): string => `  ${id}: from ${at(fromMs)} until ${at(untilMs)}`;
  const showFenced = ({ id, askedMs, atMs, fence }: FencedGrant): string =>
    `  ${id}: fence ${fence}, asked for at ${at(askedMs)}, on record at ${at(atMs)}`;
  const around = (fromMs: number, untilMs: number): readonly string[] =>
    faults
      .filter((fault) => fault.fromMs <= untilMs && fault.untilMs >= fromMs - AROUND_MS)
      .sort((a, b) => a.fromMs - b.fromMs)
      .map((fault) => `    ${at(fault.fromMs)} to ${at(fault.untilMs)} ${fault.what}`);
  switch (violation.kind) {
    case "overlap": {
      const { first, second, overlapMs } = violation;
      const title = `overlap of ${overlapMs.toFixed(1)} ms on ${first.resource}:`;
      const lines = around(first.fromMs, Math.max(first.untilMs, second.untilMs));
      const facts =
        "keyOn" in violation
          ? [`  the first key was on nodes [${violation.keyOn}], and [${violation.answered}] answered`]
          : [];
      return [title, show(first), show(second), ...facts, "  faults around it:", ...lines].join("\n");
    }
    case "expired_grant": {
      const { interval, validityMs } = violation;
      const title = `${interval.resource} was handed out with ${validityMs.toFixed(1)} ms of validity:`;
      return [title, `  ${interval.id} at ${at(interval.fromMs)}`, ...around(interval.fromMs, interval.fromMs)].join(
        "\n",
      );
    }
    case "revived": {
      const { interval, lateMs } = violation;
      const title = `${interval.resource} was extended ${lateMs.toFixed(1)} ms after it had ended:`;
      return [title, show(interval), ...around(interval.fromMs, interval.untilMs)].join("\n");
    }
    case "fence_duplicate":
    case "fence_order": {
      const { kind, first, second } = violation;
      const title =
        kind === "fence_duplicate"
          ? `two locks of ${first.resource} have the fence ${first.fence}:`
          : `a later lock of ${first.resource} has a lower fence, by ${first.fence - second.fence}:`;
      const lines = around(Math.min(first.askedMs, second.askedMs), Math.max(first.atMs, second.atMs));
      return [title, showFenced(first), showFenced(second), "  faults around it:", ...lines].join("\n");
    }
    case "not_live":
      return `${violation.id} could not acquire ${violation.resource} after all faults had ended`;
    default:
      return violation satisfies never;
  }
}
