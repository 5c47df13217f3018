import * as z from "zod";
import { epochMs } from "../numbers";

// The past of a lock: its events, typical times, and signs that it is stuck.

/** Kinds of events in the timeline of a resource. */
const LOCK_EVENT_KINDS = [
  "seen",
  "renewed",
  "handed_over",
  /** Gone before its expiry: released by its holder, or deleted. */
  "released",
  /** Gone at its expiry. */
  "expired",
  /** Force-expired through this console, according to the record of actions. */
  "forced",
  "revoked",
  "verdict",
] as const;

export const lockEventSchema = z
  .strictObject({
    at: epochMs,
    kind: z
      .enum(LOCK_EVENT_KINDS)
      .describe(
        "Type of event. `released`: the key vanished before its expiry, by a release or a deletion. " +
          "`forced`: an operator force-expired it.",
      ),
    text: z.string(),
    fingerprint: z.string().nullable(),
  })
  .meta({ title: "LockEvent" });

/** What can be unusual about a lock. */
export const EVIDENCE_KINDS = [
  "lost",
  "held_long",
  "never_renewed",
  "stopped_renewing",
  "no_expiry",
  "minority",
  "uneven_expiry",
  "above_max_ttl",
  "long_expiry",
  "queue_stalled",
  "holder_disconnected",
  "holder_unresponsive",
  "deadlock",
  "token_returned",
  "clients_refused",
  "accessed",
  "renewed_long",
  "crash_loop",
  "no_leader",
  "expiring",
  "two_holders",
  "different_masters",
  "connection_closed",
  "no_progress",
] as const;

export const evidenceKindSchema = z
  .enum(EVIDENCE_KINDS)
  .meta({ title: "EvidenceKind" })
  .describe(
    "Type of condition.\n" +
      "- `lost`: A holder's keys are gone, and it may still rely on the lock.\n" +
      "- `held_long`: Held much longer than is usual for the name.\n" +
      "- `never_renewed`: Held for long without an extension. Only in what earlier versions stored.\n" +
      "- `stopped_renewing`: Extended at intervals until now, and the next extension is overdue.\n" +
      "- `no_expiry`: The key has no TTL.\n" +
      "- `minority`: Too few nodes have the key for a majority.\n" +
      "- `uneven_expiry`: The keys of the holder end at different times: an extension reached only some nodes.\n" +
      "- `above_max_ttl`: Its remaining time is longer than the operator allows.\n" +
      "- `long_expiry`: A much longer TTL than is usual for the pattern or than before a renewal, " +
      "or one of over a year.\n" +
      "- `queue_stalled`: Clients have been waiting behind the same holder for too long.\n" +
      "- `holder_disconnected`: The holder has no connection to any node. It may still be running.\n" +
      "- `holder_unresponsive`: The holder is connected but does not reply.\n" +
      "- `deadlock`: Part of a lasting cycle of clients that wait for each other.\n" +
      "- `token_returned`: A token that an operator took away holds the lock again.\n" +
      "- `clients_refused`: A trace found clients that kept failing to take it.\n" +
      "- `accessed`: Some client keeps reading or retrying the key.\n" +
      "- `renewed_long`: An unidentified holder has renewed it for minutes, and no hold time is known.\n" +
      "- `crash_loop`: Several holders died soon after their processes started.\n" +
      "- `no_leader`: A leader's lock stays free.\n" +
      "- `expiring`: Several recent holds expired without a release.\n" +
      "- `two_holders`: Two clients report the lock, or a minority's token is renewed beside another's quorum.\n" +
      "- `different_masters`: Clients of its family have quorums that need not intersect.\n" +
      "- `connection_closed`: The connection of its holder closed unexpectedly. The holder may still be running.\n" +
      "- `no_progress`: Its holder has stopped reporting progress.",
  );

/** One sign, with its numbers by name; those in milliseconds end in `Ms`. */
export const evidenceSchema = z
  .strictObject({
    kind: evidenceKindSchema,
    text: z.string(),
    numbers: z
      .record(z.string(), z.number())
      .describe("The measurements behind the condition, by name. Names that end in `Ms` are in milliseconds."),
  })
  .meta({ title: "Evidence" });

const quantilesSchema = z
  .strictObject({ p50: z.number().nonnegative(), p99: z.number().nonnegative() })
  .meta({ title: "Quantiles" });

/** Typical times, from the latest normal holds. */
export const usualSchema = z
  .strictObject({
    name: z.string().describe("The resource, or a pattern of names such as `orders:*`."),
    holds: z.number().int().positive().describe("Number of normal holds that the figures are based on."),
    holdMs: quantilesSchema.describe("Typical hold times (ms)."),
    longestMs: z
      .number()
      .nonnegative()
      .optional()
      .describe(
        "The longest normal hold, which present holds are compared with (ms). 0 if all were too short to be read.",
      ),
    renewals: quantilesSchema.describe("Typical number of renewals per hold."),
  })
  .meta({ title: "Baseline" });

export type LockEvent = z.infer<typeof lockEventSchema>;
export type Evidence = z.infer<typeof evidenceSchema>;
export type Usual = z.infer<typeof usualSchema>;
