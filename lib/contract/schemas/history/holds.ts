import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { clientIdentitySchema } from "../holders/clients";
import { holderConnectionSchema } from "../holders/holder-connection";
import { conclusionSchema } from "../holders/trace";
import { severitySchema } from "../issues/impact";
import { momentSchema } from "../locks/inputs";
import { lockStatusSchema, purposeSchema, verdictSchema } from "../locks/states";
import { count, epochMs } from "../numbers";
import { overlapAnswerSchema } from "./overlap-answer";
import { evidenceKindSchema } from "./past";
import { serverEventSchema } from "./server-events";

// A hold is the time from one acquire to its end.

/** `released` includes a deletion that nothing tells from a release. `lost`: the keys went without their holder. `unknown`: the readings cannot tell. */
const HOLD_ENDS = ["released", "expired", "force_expired", "revoked", "lost", "unknown"] as const;

const lossCauseSchema = z.enum(["restart", "failover", "flush", "eviction", "deletion"]).meta({ title: "LossCause" });

export type LossCause = z.infer<typeof lossCauseSchema>;

export const LOSS_LABELS: Readonly<Record<LossCause, string>> = {
  restart: "lost in a restart",
  failover: "lost in a failover",
  flush: "lost in a flush",
  eviction: "evicted",
  deletion: "deleted by another client",
};

export const holdSchema = z
  .strictObject({
    fingerprint: z.string().nullable(),
    client: clientIdentitySchema.nullable().describe("The holder; null unless it uses this engine."),
    connection: holderConnectionSchema
      .optional()
      .describe("The holder's connection; absent unless a trace saw it acquire or renew the lock."),
    label: z
      .string()
      .nullable()
      .describe(
        "The host or process that the token names, or for operators the name in any other value; null if none.",
      ),
    startedAt: epochMs.describe("When the hold began, or was first seen if `isStartExact` is false (Unix time in ms)."),
    isStartExact: z.boolean().describe("False if the lock was already held when the console found it."),
    endedAt: epochMs
      .nullable()
      .describe(
        "When the hold ended, or was last seen if `end` is `unknown` (Unix time in ms); null for the current hold.",
      ),
    end: z
      .enum(HOLD_ENDS)
      .meta({ title: "HoldEnd" })
      .nullable()
      .describe(
        "How the hold ended; null for the current hold. `released` includes deletions that look like a release. " +
          "`lost`: the keys vanished without the holder's doing.",
      ),
    overwrite: z
      .enum(["rewritten", "replaced"])
      .optional()
      .describe(
        "With the end `released`: the key was written without being seen free, so it may not have been released. " +
          "`rewritten`: only a time, a count or its TTL changed. `replaced`: it got any other value.",
      ),
    lostBy: lossCauseSchema
      .nullable()
      .describe("What removed the keys of a `lost` hold; null for other holds, and after a jump of a server's clock."),
    mayBeLostBy: lossCauseSchema
      .nullable()
      .describe("An event that could also explain a `released` or `unknown` end; null if none."),
    validUntil: epochMs
      .nullable()
      .describe(
        "Until when the holder may rely on the lock (Unix time in ms); null if endless. " +
          "After a loss, force-expire or revoke, it is later than `endedAt`.",
      ),
    ttlMs: count.nullable().describe("TTL of the hold (ms); null without one."),
    isTtlLowerBound: z
      .boolean()
      .optional()
      .describe("The TTL was at least `ttlMs`: the console found the lock, or read it too late to tell."),
    renewals: count.describe("Number of observed renewals."),
    releasedAt: epochMs
      .nullable()
      .describe("When the holder released, if that was after its keys had vanished (Unix time in ms); otherwise null."),
    provenFrom: epochMs
      .nullable()
      .optional()
      .describe("Latest possible start of the hold, as its holder saw it (Unix time in ms); null if unproven."),
    provenUntil: epochMs
      .nullable()
      .optional()
      .describe("Earliest possible end of the hold, as its holder saw it (Unix time in ms); null if unproven."),
    holderLostAt: epochMs
      .nullable()
      .describe(
        "When the holder was found disconnected without having closed its connections (Unix time in ms); " +
          "null if it was not.",
      ),
    purpose: purposeSchema.optional().describe("What the lock is for; absent for a mutex."),
    isEstimated: z
      .boolean()
      .optional()
      .describe("The hold was too short to read and is inferred from tracking messages, so it has no holder or TTL."),
    conclusions: z.array(conclusionSchema).optional().describe("What traces have concluded about the hold."),
    waits: z
      .array(
        z
          .strictObject({
            client: clientIdentitySchema.nullable().describe("The waiting client; null for a library's queue."),
            count: count.describe("Number of waiters."),
            from: epochMs,
            until: epochMs,
          })
          .meta({ title: "HoldWait" }),
      )
      .describe("Known waiters, sampled once a second."),
    conditions: z
      .array(
        z
          .strictObject({
            evidence: z.array(evidenceKindSchema),
            verdict: verdictSchema,
            status: lockStatusSchema,
            severity: severitySchema,
            from: epochMs,
            until: epochMs.nullable().describe("End of the period (Unix time in ms); null while it lasts."),
          })
          .meta({ title: "HoldCondition" }),
      )
      .describe("Periods in which the lock had an issue."),
    actions: z
      .array(
        z
          .strictObject({
            action: z.enum(["force_expire", "revoke", "request_release"]).describe("What the operator did."),
            at: epochMs,
            actor: z.string(),
            reason: z.string().nullable().describe("Reason that the user gave; null if none."),
            nodes: z
              .array(z.string())
              .optional()
              .describe("IDs of the nodes on which a force-expire or revoke removed the token."),
          })
          .meta({ title: "HoldAction" }),
      )
      .describe("What operators did to the hold."),
  })
  .meta({ title: "Hold" });

const rangeFields = {
  from: momentSchema
    .optional()
    .describe(
      "Start of the range, in ISO 8601 or as Unix time in ms. " +
        "By default, statistics cover one hour and holds have no limit.",
    ),
  to: momentSchema.optional().describe("End of the range, in ISO 8601 or as Unix time in ms; now by default."),
};

const isInOrder = ({ from = 0, to = from }: { from?: number; to?: number }): boolean => from <= to;
const OUT_OF_ORDER = { path: ["from"], message: "must not be later than to" };

/** Without a range, the latest holds. */
export const holdsQuerySchema = z
  .strictObject({
    ...rangeFields,
    limit: z.coerce.number().int().min(1).max(1000).default(200),
  })
  .refine(isInOrder, OUT_OF_ORDER);

/** What the figures or the list may lack. */
const coverageFields = {
  sampled: z
    .boolean()
    .describe("Holds may be missing: a server was polled, or a family had more holds than are stored one by one."),
  notes: z.array(z.string()).describe("Sentences on what was not observed."),
};

const shareSchema = z.number().min(0).max(1);

export const holdListSchema = z
  .strictObject({
    readAt: epochMs,
    pattern: z.string().describe("The lock's family, as `pattern` in `GET /stats`."),
    saturation: z
      .strictObject({
        busyShare: shareSchema.describe("Share of the observed time for which the lock was held, 0 to 1."),
        holds: count.describe("Number of holds in the observed time."),
        observedMs: count.describe("Length of the observed time (ms)."),
      })
      .optional()
      .describe("Set if changing holders have held the lock over 80% of the last minutes, whatever the range."),
    holds: z.array(holdSchema).describe("Holds that overlap the range, newest first."),
    overlaps: z
      .array(overlapAnswerSchema)
      .optional()
      .describe("Why a job may have run twice in the range, the best-supported answer first."),
    succession: overlapAnswerSchema
      .optional()
      .describe("The two holds that followed each other most closely; only if `overlaps` is empty."),
    serverEvents: z
      .array(serverEventSchema.omit({ lost: true, fates: true, gap: true }))
      .optional()
      .describe(
        "Restarts, failovers, flushes and evictions in the same time as `gaps`, whether or not they " +
          "affected this lock. Their `holds` are those of this lock.",
      ),
    hasMore: z.boolean().describe("The range has older holds than `limit` allowed."),
    gaps: z
      .array(
        z
          .strictObject({
            from: epochMs,
            until: epochMs,
            reason: z.string().optional().describe("Why holds may be missing; absent if no console was observing."),
            deleted: z
              .literal(true)
              .optional()
              .describe(
                "Stored holds of this time were deleted, or may have been. Such a gap can precede the oldest listed hold.",
              ),
            unfinishedAction: z
              .string()
              .optional()
              .describe(
                "The `correlationId` of a force-expire or revoke of this lock that began at `until`, and has no " +
                  "outcome in the audit log.",
              ),
          })
          .meta({ title: "HoldGap" }),
      )
      .describe("Periods whose holds may be missing, since the start of the range or of the oldest listed hold."),
    ...coverageFields,
  })
  .meta({ title: "HoldList" });

/** The last hour by default. With `pattern`, only that one, with its examples. */
export const statsQuerySchema = z
  .strictObject({
    ...rangeFields,
    pattern: z.string().max(1000).optional().describe("Only this family, with examples and hold times for each step."),
    trim: z.literal("true").optional().describe("Begins the range with its first observed step."),
  })
  .refine(isInOrder, OUT_OF_ORDER);

/** The row for the locks beyond `PATTERNS_MAX` patterns. */
export const OTHER_PATTERNS = "*";
export const PATTERNS_MAX = 200;

const exampleSchema = z
  .strictObject({
    ...LOCK_IDS,
    resource: z.string(),
    startedAt: epochMs.describe("When the hold began (Unix time in ms)."),
    heldMs: count.describe("Length of the hold (ms)."),
  })
  .meta({ title: "HoldExample" });

/** The family of a name, or the present family of a stored pattern. */
export type FamilyOf = (name: string) => string;

const holdMsSchema = z
  .strictObject({
    p50: count.nullable().describe("Median hold time (ms); null if no hold was observed from start to end."),
    p99: count
      .nullable()
      .describe("99th percentile of hold times (ms); null if no hold was observed from start to end."),
  })
  .meta({ title: "HoldTimes" })
  .describe("Hold times in milliseconds.");

const patternStatsSchema = z
  .strictObject({
    pattern: z.string().describe("The locks' family, such as `order:*:lock`."),
    holds: count.describe("Number of holds that ended in the range."),
    expired: count.describe("Number of holds that expired without a release."),
    holdMs: holdMsSchema,
    estimated: z
      .boolean()
      .describe("The figures include inferred short holds or a Redisson RedLock's holds, or are partial."),
    partial: z
      .boolean()
      .describe(
        "Short holds could not be counted for some of the range: `holds` and `busyShare` may be too " +
          "low, and `holdMs` too high.",
      ),
    busyShare: shareSchema
      .nullable()
      .describe("Share of the observed time for which the busiest lock was held, 0 to 1; null if not measured."),
    saturated: z.boolean().describe("The busiest lock was held over 80% of the time and kept changing hands."),
    ttlMs: count.nullable().describe("The most common TTL (ms); null without one, and if only lower bounds are known."),
    waitMs: count.nullable().describe("The total of known waiting (ms); null where waiters are unknown."),
    durations: z
      .array(
        z.strictObject({
          upToMs: count.describe("Upper bound of the bucket (ms)."),
          holds: count.describe("Number of holds in the bucket."),
        }),
      )
      .describe("Holds by duration, shortest first, without empty ranges. Each range ends about 9% above its start."),
    holders: z
      .array(
        z.strictObject({
          name: z.string().describe("Client name."),
          holds: count.describe("Number of the client's holds."),
          heldMs: count.describe("Total length of the client's holds (ms)."),
        }),
      )
      .describe(
        "Known holders by client name, longest total time first. Empty if most of the time has no known holder.",
      ),
    steps: z
      .array(
        z.strictObject({
          at: epochMs.describe("Start of the step (Unix time in ms)."),
          holds: count.describe("Number of holds that ended in the step."),
          expired: count.describe("Number of holds that expired in the step."),
          waitMs: count.nullable().describe("Total known waiting in the step (ms); null if waiters are unknown."),
          holdMs: holdMsSchema.optional(),
        }),
      )
      .describe(
        "Steps of `stepMs` in which something was observed, oldest first. `holdMs` only for a requested pattern.",
      ),
    examples: z
      .strictObject({
        longest: z.array(exampleSchema).describe("The longest holds."),
        expired: z.array(exampleSchema).describe("Holds that expired without a release."),
      })
      .optional()
      .describe("Example holds; only if the request has `pattern`."),
  })
  .meta({ title: "FamilyStats" });

export const statsSchema = z
  .strictObject({
    from: epochMs.describe("Start of the range, widened to whole steps (Unix time in ms)."),
    to: epochMs.describe("End of the range, widened to whole steps (Unix time in ms)."),
    stepMs: count.describe("Length of each step (ms)."),
    observed: z
      .array(
        z.strictObject({
          at: epochMs.describe("Start of the step (Unix time in ms)."),
          ms: count.describe("Observed time in the step (ms)."),
        }),
      )
      .describe("How long a console was observing in each step. A missing step was not observed."),
    deleted: z
      .literal(true)
      .optional()
      .describe("Statistics of this range were deleted, or may have been. `notes` says which."),
    patterns: z.array(patternStatsSchema).describe("Statistics by family: most waiting first, then most holds."),
    ...coverageFields,
  })
  .meta({ title: "Stats" });

export type Hold = z.infer<typeof holdSchema>;
export type HoldList = z.infer<typeof holdListSchema>;
export type Stats = z.infer<typeof statsSchema>;
export type PatternStats = Stats["patterns"][number];

/** Whether the hold may have lasted longer than its record. */
export function isLengthLowerBound({ isStartExact, end }: Pick<Hold, "isStartExact" | "end">): boolean {
  return !isStartExact || end === "unknown";
}
