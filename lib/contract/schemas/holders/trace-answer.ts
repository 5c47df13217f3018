// What a trace of one lock found, in words.

import * as z from "zod";

export const FINDING_LEVELS = ["harm", "fault", "guess", "remark"] as const;

export const lockFindingSchema = z
  .strictObject({
    kind: z.string().describe("What was found, such as `deleted_by_other`. Later versions can add kinds."),
    level: z
      .enum(FINDING_LEVELS)
      .meta({ title: "FindingLevel" })
      .describe(
        "`harm`: holds overlapped, a holder lost its keys, or attempts cannot reach a quorum. `fault`: another mistake. " +
          "`guess`: a healthy program can look the same. `remark`: a fact that may need no action.",
      ),
    text: z.string().describe("What was seen."),
    fix: z.string().describe("What to change; may be empty."),
    clients: z
      .array(z.string())
      .describe("The labels of the clients that cause it; empty where they are unknown or withheld."),
    nodes: z.array(z.string()).describe("The IDs of the nodes that it concerns; may be empty."),
    names: z.array(z.string()).optional().describe("The other locks that it names."),
  })
  .meta({ title: "LockFinding" });
export type LockFinding = z.infer<typeof lockFindingSchema>;

export const traceAnswerSchema = z
  .strictObject({
    findings: z.array(lockFindingSchema).describe("Up to three, the most important first."),
    summary: z.string().nullable().describe("Who had the lock, and who was refused; null if a finding leads."),
    warnings: z.array(z.string()).describe("What the trace may have missed, and why."),
    details: z.array(z.string()).describe("Further explanations, which do not change what to do."),
  })
  .meta({ title: "TraceAnswer" })
  .describe("The one answer of the trace. `conclusions` are derived from its findings.");
export type TraceAnswer = z.infer<typeof traceAnswerSchema>;

export const traceWarningSchema = z
  .strictObject({
    ...lockFindingSchema.pick({ kind: true, text: true, fix: true }).shape,
    at: z.number().int().nonnegative().describe("When the trace ended (Unix time in ms)."),
  })
  .meta({ title: "TraceWarning" })
  .describe("The first harmful finding of a trace in the last hour, unless a later trace has disproved it.");
export type TraceWarning = z.infer<typeof traceWarningSchema>;
