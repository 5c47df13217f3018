import * as z from "zod";
import { severitySchema, statusCountSchema } from "../issues/impact";
import { lockSchema } from "../locks/answers";
import { idListSchema } from "../locks/inputs";
import { lockStatusSchema, purposeSchema } from "../locks/states";
import { count, epochMs } from "../numbers";

/** Locks that are returned of an open family. */
export const FAMILY_LOCKS_MAX = 5;
/** The length of `minutes`. */
export const FAMILY_MINUTES = 15;

export const familiesQuerySchema = z.strictObject({
  q: z.string().max(1000).default("").describe("A part of the family's name."),
  limit: z.coerce.number().int().min(1).max(1000).default(50),
  open: idListSchema.describe("Comma-separated IDs of the families whose first locks are included."),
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
  formerHolder: true,
  holder: true,
  votes: true,
  fullMs: true,
  nodes: true,
});

const familySummarySchema = z
  .strictObject({
    id: z.string().describe("Family ID, for the `open` parameter."),
    family: z.string(),
    held: count.describe("Number of locks that are held now, or were when their nodes could last be read."),
    unconfirmed: count.optional().describe("Number of the `held` locks that too few nodes can confirm now."),
    heldBeforeOutage: count
      .optional()
      .describe("Number of locks that were held when the current outage began; absent unless it exceeds `held`."),
    problems: count.describe("Number of locks with an issue, including free ones."),
    status: lockStatusSchema.describe("Status of the family's worst lock; `free` without a lock."),
    severity: severitySchema.nullable().describe("Severity of the family's worst lock; null without an issue."),
    worst: count.describe("Number of locks that have the family's `status`."),
    statuses: z.array(statusCountSchema).optional().describe("Its listed locks by status, worst first."),
    oldestSince: epochMs
      .nullable()
      .describe("When the oldest current hold was first seen (Unix time in ms); null if none is known."),
    isAgeLowerBound: lockSchema.shape.isAgeLowerBound.describe(
      "The oldest current hold may be much older than `oldestSince`.",
    ),
    oldest: oldestLockSchema
      .optional()
      .describe("Votes and validity of the oldest current hold, or of the next if it has just ended."),
    worstLock: oldestLockSchema
      .optional()
      .describe(
        "The oldest listed lock that has the family's `status`; only without `oldest`, or with an issue that it does not have.",
      ),
    library: lockSchema.shape.layout
      .unwrap()
      .pick({ id: true, label: true, confidence: true })
      .nullable()
      .describe("The library, recognized by the form of a key; null if none was read."),
    purpose: purposeSchema,
    perSecond: z.number().nonnegative().nullable().describe("Recent acquires per second; null while unknown."),
    averagedOverMs: z
      .number()
      .positive()
      .optional()
      .describe("The observed time that `perSecond` averages, rounded to minutes (ms); absent for a minute or less."),
    minutes: z
      .array(z.number().nonnegative().nullable())
      .describe("Holds ended per second in each of the last 15 minutes, oldest first; null for an unobserved minute."),
    partial: z.boolean().describe("Short holds could not be counted, so the rates may be too low."),
    typicalMs: count
      .nullable()
      .describe("Median length of normal holds, or of recent holds until those are known (ms); null if unknown."),
    estimated: z.boolean().describe("The figures include inferred short holds or a Redisson RedLock's holds."),
    lastHeldAt: epochMs
      .nullable()
      .describe(
        "When one of the locks was last held, to about a minute (Unix time in ms); null if not seen in the last day.",
      ),
    locks: z
      .array(lockSchema)
      .optional()
      .describe("The locks with the worst issues, then the oldest; only for a family in `open`."),
  })
  .meta({ title: "Family" });

export const familyListSchema = z
  .strictObject({
    readAt: epochMs,
    families: z
      .array(familySummarySchema)
      .describe("Families with issues first, then by name. Beyond the limit, the least busy are left out."),
    matches: count.describe("Number of families that match `q`."),
    total: z
      .strictObject({
        families: count.describe("Number of families."),
        held: count.describe("Number of locks that are held now, or may be."),
        unconfirmed: familySummarySchema.shape.unconfirmed,
        heldBeforeOutage: familySummarySchema.shape.heldBeforeOutage,
        perSecond: z.number().nonnegative().nullable().describe("Recent acquires per second; null while unknown."),
      })
      .describe("Totals of all families."),
    historyUnavailable: z
      .literal(true)
      .optional()
      .describe("The database did not respond, so free families and past figures may be missing."),
  })
  .meta({ title: "FamilyList" });

export type FamiliesQuery = z.infer<typeof familiesQuerySchema>;
export type FamilySummary = z.infer<typeof familySummarySchema>;
export type FamilyList = z.infer<typeof familyListSchema>;
