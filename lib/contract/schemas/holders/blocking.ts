import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { holderClientSchema } from "./clients";

/** One lock of a blocking tree. Its children are the locks that its holder waits for. */
const blockerSchema = z
  .strictObject({
    ...LOCK_IDS,
    resource: z.string(),
    depth: z
      .number()
      .int()
      .nonnegative()
      .describe("0 for the lock that was asked for. The parent is the closest earlier entry with a smaller depth."),
    client: holderClientSchema.nullable().describe("The holder; null when it is not identified."),
    waitingMs: z
      .number()
      .nonnegative()
      .nullable()
      .describe("How long the parent's holder has waited for this lock (ms); null at depth 0."),
    state: z
      .enum(["waiting", "root", "cycle", "repeated"])
      .describe(
        "`waiting`: the holder waits for other locks. `root`: it is not known to wait for any. " +
          "`cycle`: it also holds an ancestor. `repeated`: its children are listed earlier.",
      ),
  })
  .meta({ title: "Blocker" });

export const blockingSchema = z
  .strictObject({
    locks: z.array(blockerSchema).describe("The lock itself, then the locks that each holder waits for, depth first."),
    truncated: z.boolean().describe("The tree has more locks than are listed."),
  })
  .meta({ title: "BlockingTree" });

export type Blocking = z.infer<typeof blockingSchema>;
export type Blocker = z.infer<typeof blockerSchema>;
