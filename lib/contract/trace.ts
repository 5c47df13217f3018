import * as z from "zod";

export const TRACE_MS_MAX = 30_000;
export const TRACE_MS_DEFAULT = 5000;
export const TRACE_BYTES_MAX = 64 * 2 ** 20;

/** Shown before a trace starts. */
export const TRACE_COST = `A trace runs MONITOR on one node. This raises its CPU load and can halve the throughput of a busy server. The node sends every command, including its data, to the console until the trace ends or reaches ${TRACE_BYTES_MAX / 2 ** 20} MiB. Only addresses, client names and counts are kept.`;

export const traceSchema = z.strictObject({
  /** Connections that used the lock's key: holders first, then waiters. */
  clients: z.array(
    z.strictObject({
      address: z.string(),
      /** From CLIENT SETNAME. */
      name: z.string().nullable(),
      role: z.enum(["holder", "waiter", "other"]),
      commands: z.number().int(),
    }),
  ),
  node: z.string(),
  /** How long MONITOR ran. */
  durationMs: z.number(),
  endedBy: z.enum(["duration", "byte_limit", "cancelled", "connection_lost"]),
  /** What the result may be missing, and why. */
  notes: z.array(z.string()),
});
export type Trace = z.infer<typeof traceSchema>;
