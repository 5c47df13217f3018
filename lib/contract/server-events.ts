import * as z from "zod";
import { count, epochMs } from "./numbers";

/** Something that happened to servers and can take keys away. Nodes to which it happened within seconds share one event. */
export const serverEventSchema = z.strictObject({
  id: z.string(),
  kind: z.enum(["restart", "failover", "flush", "eviction"]),
  nodes: z.array(z.string()),
  /** Evictions are a period, which grows while they go on. */
  at: epochMs,
  until: epochMs,
  /** How many holds of confirmed locks are known to have been lost in it. */
  lost: count,
  /** The first of those. */
  holds: z.array(z.strictObject({ id: z.string(), resource: z.string(), fingerprint: z.string().nullable() })),
});

export type ServerEvent = z.infer<typeof serverEventSchema>;
