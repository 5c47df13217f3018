// The fields that the responses of force-expire and revoke share.

import * as z from "zod";
import { holderConnectionSchema, serverFindingSchema, situationSchema } from "@/lib/contract";
import { activeHolderSchema } from "./active-holder";
import { mayBeDataSchema } from "./may-be-data";

const warningSchema = z
  .strictObject({
    kind: z
      .enum([
        "may_not_be_lock",
        "holder_not_notified",
        "no_ttl",
        "unchecked_release",
        "may_return",
        "waiters_not_woken",
        "queue_blocked",
        "connection_open",
        "connection_unknown",
        "failover",
        "key_back",
      ])
      .describe("Type of risk."),
    text: z.string(),
  })
  .meta({ title: "RemovalWarning" });
export type Warning = z.infer<typeof warningSchema>;

const remainingMs = z.number().nonnegative();

const nodeResultSchema = z
  .strictObject({
    node: z.string(),
    server: z.string().optional().describe("In a Redis Cluster: address of the primary of the key's shard."),
    result: z
      .enum(["deleted", "revoked", "changed", "gone", "unreachable"])
      .describe(
        "What happened on the node, or would in a dry run. " +
          "`changed`: the key no longer matches and was left alone. `gone`: there was no key. " +
          "`unreachable`: the key may still be there.",
      ),
    remainingMs: remainingMs
      .nullable()
      .describe("TTL left on this node (ms); null if the key is gone, has no TTL, or its TTL is unknown."),
    reason: z.string().nullable().describe("Why the node was not changed; null if there is nothing to add."),
    isRefused: z
      .literal(true)
      .optional()
      .describe(
        "With `unreachable`: the node was reached, but refuses the change, for example because of an ACL. " +
          "See `reason`.",
      ),
    isKept: z
      .literal(true)
      .optional()
      .describe("The key still has the token, but the preview did not show it, or it was written since."),
    isSpared: z
      .literal(true)
      .optional()
      .describe("The preview showed no key of this hold on the node, so nothing is left to finish there."),
    isReplyLost: z
      .literal(true)
      .optional()
      .describe("With `unreachable`: the change was sent, and may have been made."),
  })
  .meta({ title: "RemovalNodeResult" });
/** What an action did, or would do, on one node. */
export type NodeResult = z.infer<typeof nodeResultSchema>;

const undoOfferSchema = z
  .enum(["available", "no_copy"])
  .optional()
  .describe(
    "`available`: this console keeps the value for an undo. `no_copy`: a console would, but a command does not.",
  );
export type UndoOffer = { readonly undo?: z.infer<typeof undoOfferSchema>; readonly undoId?: string };

export const removalAnswerFields = {
  dryRun: z.boolean().describe("True if this is only a preview, and nothing was changed."),
  situation: situationSchema
    .optional()
    .describe("What the console saw of the targeted token, and what to check. Only in a dry run."),
  oldHolderMayActForMs: remainingMs
    .nullable()
    .describe("Validity left to the old holder, at most (ms); null if no end is known. Its work may go on longer."),
  freeFromMs: remainingMs
    .nullable()
    .describe(
      "Time left after the action until another client can acquire the lock (ms); " +
        "null if never by itself, or unknown.",
    ),
  nodes: z.array(nodeResultSchema).describe("Result on each node."),
  warnings: z.array(warningSchema).optional().describe("Risks of the action. They do not block it."),
  serverFindings: z
    .array(serverFindingSchema)
    .optional()
    .describe("What the primaries and replicas behind the nodes mean for this lock; absent if nothing."),
  check: z
    .string()
    .nullable()
    .optional()
    .describe(
      "What to verify first: `advice.check` of the lock before the action, or else whether its holder has stopped.",
    ),
  expiry: z
    .string()
    .optional()
    .describe("The expiry times that a dry run saw. An action without a `holdId` needs them."),
  holdId: z.string().optional().describe("Identifies the hold that a dry run saw. Always send it with the action."),
  activeHolder: activeHolderSchema
    .optional()
    .describe('Only in a dry run: the action needs `expiry: "any"`, and the other fields assume it.'),
  mayBeData: mayBeDataSchema.optional().describe("Only in a dry run: the action needs `isLock: true`."),
  undo: undoOfferSchema,
  undoId: z.string().optional().describe("Names this removal for an undo. Not in a dry run."),
  family: z.string().optional().describe("The lock's family. Only in a dry run."),
  connection: holderConnectionSchema
    .optional()
    .describe("The holder's connection before the action, if a trace has shown it."),
  mayBeConnected: z
    .literal(true)
    .optional()
    .describe(
      "Holder identification is on, and the holder may be running: only a closed connection with a " +
        "missed renewal counts against that.",
    ),
};
