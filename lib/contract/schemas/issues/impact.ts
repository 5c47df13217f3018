import * as z from "zod";

export const severitySchema = z
  .enum(["warning", "critical"])
  .meta({ title: "Severity" })
  .describe("Severity of the issue. A warning is shown; a critical issue also sends an alert.");
export type Severity = z.infer<typeof severitySchema>;

export const waitingSchema = z
  .strictObject({
    count: z.number().int().nonnegative().describe("Number of waiters."),
    longestMs: z
      .number()
      .nonnegative()
      .describe("Longest time that a waiter has spent behind the current holder (ms)."),
  })
  .meta({ title: "Waiting" });
export type Waiting = z.infer<typeof waitingSchema>;
