// The fields that the responses of force-expire and revoke share.

import * as z from "zod";
import { holderConnectionSchema } from "@/lib/contract";

const warningSchema = z.strictObject({
  kind: z.enum([
    "may_not_be_lock",
    "constant_value",
    "holders_indistinguishable",
    "not_watched",
    "holder_not_notified",
    "no_ttl",
    "unchecked_release",
    "waiters_not_woken",
    "queue_blocked",
    "connection_open",
    "connection_unknown",
  ]),
  text: z.string(),
});
export type Warning = z.infer<typeof warningSchema>;

const remainingMs = z.number().nonnegative();

const nodeResultSchema = z.strictObject({
  node: z.string(),
  /** With `dryRun` what would happen. unreachable: the key may still be there. */
  result: z.enum(["deleted", "revoked", "changed", "gone", "unreachable"]),
  /** When the key on this node expires, milliseconds; null = never or not known. */
  remainingMs: remainingMs.nullable(),
  reason: z.string().nullable(),
  /** With `unreachable`: the node was reached, but refuses the change, for example because of an ACL. See `reason`. */
  isRefused: z.literal(true).optional(),
});
/** What an action did, or would do, on one node. */
export type NodeResult = z.infer<typeof nodeResultSchema>;

export const removalAnswerFields = {
  dryRun: z.boolean(),
  /** How long the old holder may still rely on the lock, at most; null = no end known. */
  oldHolderMayActForMs: remainingMs.nullable(),
  freeFromMs: remainingMs.nullable(),
  nodes: z.array(nodeResultSchema),
  warnings: z.array(warningSchema).optional(),
  /** What to verify first: `advice.check` of the lock before the action, or else whether its holder has stopped. */
  check: z.string().nullable().optional(),
  /** Identifies the holder of a lock without a unique token. Send it with the action that follows a dry run. */
  expiry: z.string().optional(),
  /** Identifies the hold that a dry run saw. Send it with the action. */
  holdId: z.string().optional(),
  /** A later hold may have the same value. */
  mayRepeat: z.literal(true).optional(),
  /** The lock's family. Only in a dry run. */
  family: z.string().optional(),
  /** The holder's connection before the action, if a trace has shown it. */
  connection: holderConnectionSchema.optional(),
  /**
   * Identify holders* is on, and the holder may be running: only a closed connection with a missed renewal counts
   * against that. An action on all matches counts such holds apart.
   */
  mayBeConnected: z.literal(true).optional(),
};
