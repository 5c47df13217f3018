import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { epochMs, remainingMs } from "../numbers";

const dependentLockSchema = z
  .strictObject({
    ...LOCK_IDS,
    resource: z.string().describe("Resource name."),
    isPossible: z.boolean().describe("It is only a possible lock, so the key may be other data."),
    nodes: z.array(z.string()).describe("The nodes that have its key."),
    keysLeft: z
      .number()
      .int()
      .nonnegative()
      .describe("Its keys on the other nodes, without those that expire well before the lock."),
    remainingMs: remainingMs.nullable().describe("TTL left on the checked node (ms); null without a TTL."),
  })
  .meta({ title: "DependentLock" });

const restartCheckSchema = z
  .strictObject({
    node: z.string().describe("Node ID."),
    answer: z
      .enum(["yes", "not_yet", "unknown"])
      .meta({ title: "RestartAnswer" })
      .describe("Whether the node can be restarted now. `unknown`: a node or some keys were not read."),
    summary: z.string().describe("The answer and its reasons, for display."),
    notes: z.array(z.string()).describe("What a `yes` does not cover, as sentences."),
    lockCount: z
      .number()
      .int()
      .nonnegative()
      .describe(
        "Number of known locks that would be lost with the node's data, including those hidden from the caller.",
      ),
    locks: z.array(dependentLockSchema).describe("Up to ten of those locks, the longest TTL first."),
  })
  .meta({ title: "RestartCheck" });

export const restartChecksSchema = z
  .strictObject({
    readAt: epochMs,
    n: z.number().int().positive().describe("Number of independent nodes."),
    nodes: z.array(restartCheckSchema).describe("One check for each node, assuming that only that node restarts."),
  })
  .meta({ title: "RestartChecks" });

export type DependentLock = z.infer<typeof dependentLockSchema>;
export type RestartCheck = z.infer<typeof restartCheckSchema>;
export type RestartChecks = z.infer<typeof restartChecksSchema>;
