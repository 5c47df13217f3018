import * as z from "zod";
import { LOCK_STATUSES } from "../../logic/locks/lock-status";
import { PURPOSE_KINDS } from "../../logic/locks/purposes";
import { severitySchema } from "../issues/impact";
import { lockSchema } from "../locks/answers";
import { idListSchema } from "../locks/inputs";
import { count, epochMs } from "../numbers";

/** Locks that are returned of an open family. */
export const FAMILY_LOCKS_MAX = 5;
/** The length of `minutes`. */
export const FAMILY_MINUTES = 15;

export const familiesQuerySchema = z.strictObject({
  /** A part of the family's name. */
  q: z.string().max(1000).default(""),
  limit: z.coerce.number().int().min(1).max(1000).default(50),
  /** Comma-separated IDs of the families whose first locks are included. */
  open: idListSchema,
});

const oldestLockSchema = lockSchema.pick({
  resource: true,
  readAt: true,
  firstSeenAt: true,
  isAgeLowerBound: true,
  verdict: true,
  status: true,
  severity: true,
  heldForAtLeastMs: true,
  holderValidityMs: true,
  fullMs: true,
  nodes: true,
});

const familySummarySchema = z.strictObject({
  /** As the ID of a lock with this name. */
  id: z.string(),
  /** Such as `order:*:lock`. A name without a varying part is its own family. */
  family: z.string(),
  /** Locks that are held now, or may be. */
  held: count,
  /** Locks with an issue, also free ones. */
  problems: count,
  /** Those of its worst lock; `free` and null without a lock. */
  status: z.enum(LOCK_STATUSES),
  severity: severitySchema.nullable(),
  /** Locks with that status. */
  worst: count,
  /** When the oldest current hold was first seen. */
  oldestSince: epochMs.nullable(),
  /** That of the oldest current hold. */
  isAgeLowerBound: lockSchema.shape.isAgeLowerBound,
  /** The votes and validity of that hold, or of the next if it has just ended. */
  oldest: oldestLockSchema.optional(),
  /** Recognized by the form of a key; null if none was read. */
  library: lockSchema.shape.layout.unwrap().pick({ id: true, label: true, confidence: true }).nullable(),
  purpose: z.enum(PURPOSE_KINDS),
  /** Acquires in a second, lately; null while that is unknown. */
  perSecond: z.number().nonnegative().nullable(),
  /** Holds that ended in a second, for each of the last minutes, oldest first; null for one that was not observed. */
  minutes: z.array(z.number().nonnegative().nullable()),
  /** Short holds could not be counted, so the rates may be too low. */
  partial: z.boolean(),
  /** The median of its normal holds; until those are known, of the holds of these minutes or of the last day. */
  typicalMs: count.nullable(),
  /** The figures include short holds that were inferred from tracking messages. */
  estimated: z.boolean(),
  /** When one of its locks was last held, within the last day, to about a minute. */
  lastHeldAt: epochMs.nullable(),
  /** Of an open family: its locks with the worst issues, then the oldest. */
  locks: z.array(lockSchema).optional(),
});

export const familyListSchema = z.strictObject({
  readAt: epochMs,
  /** Those with issues first, then by name. Beyond the limit, the least busy are left out. */
  families: z.array(familySummarySchema),
  /** The families that match `q`. */
  matches: count,
  /** Of all families together. */
  total: z.strictObject({ families: count, held: count, perSecond: z.number().nonnegative().nullable() }),
  /** The database did not respond, so free families and past figures may be missing. */
  historyUnavailable: z.literal(true).optional(),
});

export type FamiliesQuery = z.infer<typeof familiesQuerySchema>;
export type FamilySummary = z.infer<typeof familySummarySchema>;
export type FamilyList = z.infer<typeof familyListSchema>;
