// Compares the facts that a lock's page tells with what really happened. An unknown fact is never wrong.

import { fingerprintOf } from "@/lib/engine/redis";
import type { Detail } from "./observe";
import type { Simulation } from "./simulation";

/** Texts round down to a second, and from an hour on to a minute. A polled change is dated by its reading. */
const toleranceMs = (ms: number): number => (ms < 3_600_000 ? 2000 : 62_000);
const UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

export function readFirstTimeMs(text: string): number {
  const [time = ""] = text.match(/(?:[\d.]+(?:ms|[smhd])\b ?)+/) ?? [];
  const parts = [...time.matchAll(/([\d.]+)(\w+)/g)];
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * (UNITS_MS[unit ?? ""] ?? 0), 0);
}

export function findFalseFacts(detail: Detail, simulation: Simulation): string[] {
  const { facts, resource, holder, verdict } = detail;
  if (facts === undefined) return ["facts: missing"];
  const now = simulation.trueTime();
  const holds = simulation.truth.filter((hold) => hold.resource === resource);
  const isHeld = verdict === "held" || verdict === "at_risk";
  const same = isHeld ? holds.filter(({ token }) => fingerprintOf(token) === holder?.fingerprint) : [];
  const current = same.at(-1);
  const hasKey = simulation.masters.some((master) => master.isUp && master.remainingMs(resource) > 0);
  const isNear = (text: string, trueMs: number) => Math.abs(readFirstTimeMs(text) - trueMs) <= toleranceMs(trueMs);
  const isAtMost = (text: string, trueMs: number) => readFirstTimeMs(text) <= trueMs + toleranceMs(trueMs);
  const checks: Record<keyof typeof facts, (text: string) => boolean> = {
    value: (text) =>
      (text === "No key") !== hasKey && !holds.some(({ token }) => token.length > 8 && text.includes(token)),
    held(text) {
      if (current === undefined) return true;
      if (text.startsWith("Written"))
        return isAtMost(text.slice(text.indexOf("not seen free")), now - (holds[0]?.startedAt ?? now));
      return (text.startsWith("At least") ? isAtMost : isNear)(text, now - current.startedAt);
    },
    renewed(text) {
      if (current === undefined || text === "No TTL") return current === undefined || detail.noExpiry;
      const sinceMs = now - (current.renewedAt ?? current.startedAt);
      if (text.startsWith("Not in")) return isAtMost(text, sinceMs);
      if (text.startsWith("Its value was replaced")) return isNear(text, now - current.startedAt);
      return (current.renewedAt !== undefined || text.startsWith("TTL reset")) && isNear(text, sinceMs);
    },
    holder: (text) => current === undefined || !text.includes("PID") || text.includes(`PID ${current.pid} `),
    waiting: (text) => !text.includes("waiting for") || isAtMost(text, simulation.longestWaitMs(resource)),
    previousHold(text) {
      if (holds.length === 0) return true;
      if (text.startsWith("Expired"))
        return holds.some(({ expiresAt, releasedAt }) => expiresAt <= (releasedAt ?? now) + 1000);
      return !text.startsWith("Released") || holds.some(({ releasedAt }) => releasedAt !== null) || / or /.test(text);
    },
  };
  return Object.entries(checks).flatMap(([name, isTrue]) => {
    const { text, isKnown } = facts[name as keyof typeof facts];
    return (isKnown ? isTrue(text) : text.startsWith("Unknown")) ? [] : `facts: ${name} of ${resource} is "${text}"`;
  });
}
