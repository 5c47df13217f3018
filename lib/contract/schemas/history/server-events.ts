import * as z from "zod";
import { STORED_LOCK_IDS } from "../../logic/names/resource-id";
import { count, epochMs } from "../numbers";

/** Worst first. */
export const HOLD_FATES = ["lost", "gone", "back", "kept"] as const;

const eventHoldSchema = z.strictObject({
  ...STORED_LOCK_IDS,
  resource: z.string(),
  fingerprint: z.string().nullable(),
  fate: z
    .enum(HOLD_FATES)
    .meta({ title: "HoldFate" })
    .optional()
    .describe(
      "`lost`: gone while an engine client relied on it. `gone`: a release cannot be ruled out. `back`: it had " +
        "ended, and its key returned. `kept`: held afterward. Absent if the event has no `fates`: the hold was lost.",
    ),
  followedAfterMs: count.optional().describe("Time until another holder acquired the lock within its TTL (ms)."),
});

export type EventHold = z.infer<typeof eventHoldSchema>;

/** Something that happened to servers and can take keys away. Nodes to which it happened within seconds share one event. */
export const serverEventSchema = z
  .strictObject({
    id: z.string().describe("Event ID."),
    kind: z
      .enum(["restart", "failover", "flush", "eviction"])
      .meta({ title: "ServerEventKind" })
      .describe("What happened to the servers."),
    nodes: z.array(z.string()).describe("IDs of the affected nodes."),
    at: epochMs.describe("When the event began (Unix time in ms)."),
    until: epochMs.describe("When the event ended (Unix time in ms). It advances while evictions continue."),
    gap: z
      .strictObject({ from: epochMs, until: epochMs })
      .optional()
      .describe(
        "Of a Sentinel failover: the time in which two masters may have accepted locks, while the " +
          "console read only one.",
      ),
    primaries: z
      .array(z.strictObject({ from: z.string(), to: z.string() }))
      .optional()
      .describe("Of a failover in a Redis Cluster or behind Sentinel: addresses of the old and the new primaries."),
    lost: count.describe("Number of holds of confirmed locks that are known to have been lost in the event."),
    fates: z
      .strictObject({
        lost: count.describe("Gone while an engine client relied on them."),
        gone: count.describe("Gone, and a release cannot be ruled out."),
        back: count.describe("Had ended, and their keys returned."),
        kept: count.describe("Held afterward."),
      })
      .optional()
      .describe("Of a restart or failover: the number of holds with each fate. Very short holds may be missing."),
    holds: z.array(eventHoldSchema).describe("Up to 500 holds, worst first. Without `fates`, only lost ones."),
  })
  .meta({ title: "ServerEvent" });

export type ServerEvent = z.infer<typeof serverEventSchema>;

/** Those that another holder followed come first, and then the worse fates. */
export function compareEventHolds(a: EventHold, b: EventHold): number {
  const rank = ({ fate = "lost", followedAfterMs }: EventHold): number =>
    HOLD_FATES.indexOf(fate) + (followedAfterMs === undefined ? HOLD_FATES.length : 0);
  return rank(a) - rank(b);
}

/** The distinct changes of primary that several steps or consoles report of one event. */
export function joinPrimaries(all: readonly ServerEvent["primaries"][]): ServerEvent["primaries"] {
  const changes = new Map(all.flatMap((each) => each ?? []).map((each) => [`${each.from} ${each.to}`, each]));
  return changes.size === 0 ? undefined : [...changes.values()];
}

/** The time that covers the gaps of several nodes or consoles in one event. */
export function joinGaps(all: readonly ServerEvent["gap"][]): ServerEvent["gap"] {
  const gaps = all.filter((gap) => gap !== undefined);
  if (gaps.length === 0) return undefined;
  return { from: Math.min(...gaps.map(({ from }) => from)), until: Math.max(...gaps.map(({ until }) => until)) };
}
