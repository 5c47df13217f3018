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

export const lockEventSchema = z.strictObject({
  at: epochMs,
  kind: z.enum(LOCK_EVENT_KINDS),
  text: z.string(),
  fingerprint: z.string().nullable(),
});

/** What can be unusual about a lock. */
export const EVIDENCE_KINDS = [
  /** A holder's keys are gone, and it may still rely on the lock. */
  "lost",
  /** Held much longer than is usual for the name. */
  "held_long",
  /** Held for long without an extension. Only in what earlier versions stored. */
  "never_renewed",
  /** Extended at intervals until now, and the next extension is overdue. */
  "stopped_renewing",
  "no_expiry",
  /** Too few nodes have the key for a majority. */
  "minority",
  /** The keys of the holder end at different times: an extension reached only some nodes. */
  "uneven_expiry",
  /** Its remaining time is longer than the operator allows. */
  "above_max_ttl",
  /** A much longer TTL than is usual for the pattern or than before a renewal, or one of over a year. */
  "long_expiry",
  /** Clients have been waiting behind the same holder for too long. */
  "queue_stalled",
  /** The holder has no connection to any node. It may still be running. */
  "holder_disconnected",
  /** The holder is connected but does not reply. */
  "holder_unresponsive",
  /** Part of a lasting cycle of clients that wait for each other. */
  "deadlock",
  /** A token that an operator took away holds the lock again. */
  "token_returned",
  /** A trace found clients that kept failing to take it. */
  "clients_refused",
  /** Some client keeps reading or retrying the key. */
  "accessed",
  /** An unidentified holder has renewed it for minutes, and no hold time is known. */
  "renewed_long",
  /** Several holders died soon after their processes started. */
  "crash_loop",
  /** A leader's lock stays free. */
  "no_leader",
  /** Several recent holds expired without a release. */
  "expiring",
  /** Two clients report the lock, or a minority's token is renewed beside another's quorum. */
  "two_holders",
  /** Clients of its family have quorums that need not intersect. */
  "different_masters",
  /** The connection of its holder closed unexpectedly. The holder may still be running. */
  "connection_closed",
] as const;

/** One sign, with its numbers by name; those in milliseconds end in `Ms`. */
export const evidenceSchema = z.strictObject({
  kind: z.enum(EVIDENCE_KINDS),
  text: z.string(),
  numbers: z.record(z.string(), z.number()),
});

const quantilesSchema = z.strictObject({ p50: z.number().nonnegative(), p99: z.number().nonnegative() });

/** Typical times, from the latest normal holds. */
export const usualSchema = z.strictObject({
  /** The resource, or a pattern of names such as `orders:*`. */
  name: z.string(),
  holds: z.number().int().positive(),
  holdMs: quantilesSchema,
  /** The longest normal hold, which present holds are compared with. 0 if all were too short to be read. */
  longestMs: z.number().nonnegative().optional(),
  renewals: quantilesSchema,
});

/** How long locks with similar names were held, for those that ended in the ten minutes from `at` on. */
export const holdTrendSchema = z.strictObject({
  /** A pattern such as `orders:*`; null for a name without one. */
  name: z.string().nullable(),
  times: z.array(
    z.strictObject({
      at: epochMs,
      holds: z.number().int().positive(),
      /** Milliseconds. */
      p50: z.number().nonnegative(),
      p99: z.number().nonnegative(),
    }),
  ),
});

export type HoldTrend = z.infer<typeof holdTrendSchema>;
export type LockEvent = z.infer<typeof lockEventSchema>;
export type Evidence = z.infer<typeof evidenceSchema>;
export type Usual = z.infer<typeof usualSchema>;
