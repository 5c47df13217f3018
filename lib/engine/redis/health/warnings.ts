import type { NodeWarning } from "@/lib/engine/core";
import { formatDuration } from "@/lib/engine/core";
import { isCrossSlot, isDenied } from "../connection/denial";
import { performance } from "../timers";
import type { Facts } from "./facts";

/** How long an eviction is reported, milliseconds. */
const REPORTED_FOR_MS = 10 * 60 * 1000;

export function mayEvict({ memoryMax, evictionPolicy }: Facts): boolean {
  return (memoryMax ?? 0) > 0 && evictionPolicy !== null && evictionPolicy !== "noeviction";
}

/** For a node on which the guard mode auto cannot keep its marker. */
export function warnOfNoGuard(reason: string): NodeWarning {
  return {
    code: "unguarded",
    message: `It votes without the restart guard, so it may grant a lock that it has lost: ${reason}.`,
  };
}

/** @param error the server's reply to a script with the marker's key */
export function describeMarkerError(error: string): string {
  if (isCrossSlot(error)) return "the server is sharded";
  return isDenied(error) ? "grant its user the keys ~redlock:{guard}:*" : error;
}

/** Risks of a node that votes without the full restart guard. */
export class Warnings {
  #evictedAt = Number.NEGATIVE_INFINITY;

  /** Compares two consecutive readings: the server's counter alone does not say when it evicted keys. */
  learn(before: Facts, now: Facts): void {
    if (before.evictedKeys === null || now.evictedKeys === null || before.runId !== now.runId) return;
    if (now.evictedKeys > before.evictedKeys) this.#evictedAt = performance.now();
  }

  /**
   * @param clockOffsetMs difference from the other nodes; 0 when it is within the tolerance
   * @param unavailable the checks that cannot be made
   */
  list(facts: Facts, clockOffsetMs: number, unavailable: readonly string[]): readonly NodeWarning[] {
    const warnings: NodeWarning[] = [];
    if (mayEvict(facts)) {
      warnings.push({
        code: "eviction_policy",
        message: `maxmemory-policy is ${facts.evictionPolicy}, so locks may be evicted when memory is full. Keep memory below maxmemory, or keep locks on a server with noeviction.`,
      });
    }
    if (performance.now() - this.#evictedAt < REPORTED_FOR_MS) {
      warnings.push({
        code: "keys_evicted",
        message: `The server recently evicted keys (evicted_keys: ${facts.evictedKeys}). If a lock was among them, two clients may hold it. Raise maxmemory or reduce memory use.`,
      });
    }
    if (facts.isCluster) {
      warnings.push({
        code: "cluster_mode",
        message:
          "Cluster mode is on: this node can only lock resources in its own hash slots, and a failover may lose locks. The restart guard cannot check it.",
      });
    }
    if (clockOffsetMs !== 0) {
      warnings.push({
        code: "clock_offset",
        message: `Its clock is ${describeClockOffset(clockOffsetMs)}. Correct it gradually (NTP slew): a step changes when its locks expire.`,
      });
    }
    if (unavailable.length > 0) {
      warnings.push({ code: "check_unavailable", message: `Unavailable checks: ${unavailable.join("; ")}.` });
    }
    return warnings;
  }
}

/** `10s ahead of the other nodes`. Rounded first, so that a measured 9,998ms does not read 9.9s. */
export function describeClockOffset(offsetMs: number): string {
  const ms = Math.abs(offsetMs);
  const roundedMs = ms < 1000 ? Math.round(ms) : Math.round(ms / 100) * 100;
  return `${formatDuration(roundedMs)} ${offsetMs > 0 ? "ahead of" : "behind"} the other nodes`;
}
