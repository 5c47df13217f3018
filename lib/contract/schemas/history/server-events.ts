import * as z from "zod";
import { STORED_LOCK_IDS } from "../../logic/names/resource-id";
import { count, epochMs } from "../numbers";

/** Something that happened to servers and can take keys away. Nodes to which it happened within seconds share one event. */
export const serverEventSchema = z.strictObject({
  id: z.string(),
  kind: z.enum(["restart", "failover", "flush", "eviction"]),
  nodes: z.array(z.string()),
  /** Evictions are a period, which grows while they go on. */
  at: epochMs,
  until: epochMs,
  /** Of a Sentinel failover: the time in which two masters may have accepted locks, while the console read only one. */
  gap: z.strictObject({ from: epochMs, until: epochMs }).optional(),
  /** How many holds of confirmed locks are known to have been lost in it. */
  lost: count,
  /** The first of those. */
  holds: z.array(z.strictObject({ ...STORED_LOCK_IDS, resource: z.string(), fingerprint: z.string().nullable() })),
});

export type ServerEvent = z.infer<typeof serverEventSchema>;

/** The time that covers the gaps of several nodes or consoles in one event. */
export function joinGaps(all: readonly ServerEvent["gap"][]): ServerEvent["gap"] {
  const gaps = all.filter((gap) => gap !== undefined);
  if (gaps.length === 0) return undefined;
  return { from: Math.min(...gaps.map(({ from }) => from)), until: Math.max(...gaps.map(({ until }) => until)) };
}
