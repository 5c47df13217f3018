import { NodeLimits } from "@/lib/engine/redis/connection/node-limits";
import type { Outlook } from "@/lib/engine/redis/health/condition";
import { NO_FACTS } from "@/lib/engine/redis/health/facts";

/** What is known of a node with which all is well. */
export function healthyOutlook(over: Partial<Outlook> = {}): Outlook {
  const open = { isOpen: true, silentForMs: 0, cause: { code: "other", text: "" } } as const;
  return {
    locks: open,
    reads: open,
    lastAnswerMsAgo: 1,
    facts: { ...NO_FACTS, role: "master" },
    roundTripMs: 1,
    limits: new NodeLimits(),
    isGuarded: true,
    twin: null,
    sentinelDoubt: null,
    missingRights: null,
    missingForFair: null,
    denial: null,
    standing: { kind: "admitted" },
    clockDeviationMs: 0,
    clockToleranceMs: 500,
    areFencesDoubtful: false,
    ...over,
  };
}
