import * as z from "zod";

/** A warning is shown. A critical issue also sends an alert. */
export const severitySchema = z.enum(["warning", "critical"]);
export type Severity = z.infer<typeof severitySchema>;

/** Waiters, and the longest time that one of them has spent behind the current holder. */
export const waitingSchema = z.strictObject({
  count: z.number().int().nonnegative(),
  longestMs: z.number().nonnegative(),
});
export type Waiting = z.infer<typeof waitingSchema>;
