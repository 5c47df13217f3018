import * as z from "zod";
import { LOCK_STATUSES } from "../../logic/locks/lock-status";
import { PURPOSE_KINDS } from "../../logic/locks/purposes";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { clientIdentitySchema } from "../holders/clients";
import { holderConnectionSchema } from "../holders/holder-connection";
import { conclusionSchema } from "../holders/trace";
import { severitySchema } from "../issues/impact";
import { momentSchema, VERDICTS } from "../locks/inputs";
import { count, epochMs } from "../numbers";
import { overlapAnswerSchema } from "./overlap-answer";
import { EVIDENCE_KINDS } from "./past";
import { serverEventSchema } from "./server-events";

// A hold is the time from one acquire to its end.

/** `released` includes a deletion that nothing tells from a release. `lost`: the keys went without their holder. `unknown`: the readings cannot tell. */
const HOLD_ENDS = ["released", "expired", "force_expired", "revoked", "lost", "unknown"] as const;

const lossCauseSchema = z.enum(["restart", "failover", "flush", "eviction", "deletion"]);

export type LossCause = z.infer<typeof lossCauseSchema>;

export const LOSS_LABELS: Readonly<Record<LossCause, string>> = {
  restart: "lost in a restart",
  failover: "lost in a failover",
  flush: "lost in a flush",
  eviction: "evicted",
  deletion: "deleted by another client",
};

export const holdSchema = z.strictObject({
  fingerprint: z.string().nullable(),
  /** Null unless the holder uses the engine. */
  client: clientIdentitySchema.nullable(),
  /** Left out unless a trace saw it acquire or renew the lock. */
  connection: holderConnectionSchema.optional(),
  /** The host or process that another library's token names. For operators, also the name in any other value. */
  label: z.string().nullable(),
  startedAt: epochMs,
  /** False if the lock was already held when the console found it. */
  isStartExact: z.boolean(),
  /** Both null for the current hold. With the end `unknown`, the time is when the hold was last seen. */
  endedAt: epochMs.nullable(),
  end: z.enum(HOLD_ENDS).nullable(),
  /** Null unless the end is `lost`, and after a jump of a server's clock. */
  lostBy: lossCauseSchema.nullable(),
  /** With the end `released` or `unknown`: an event that would look the same, as in "released or evicted". */
  mayBeLostBy: lossCauseSchema.nullable(),
  /** Until when its holder may rely on it; null = no end. After a loss, a force-expire or a revoke, this is later than `endedAt`. */
  validUntil: epochMs.nullable(),
  /** Null without a TTL. */
  ttlMs: count.nullable(),
  /** The TTL was at least `ttlMs`: the console found the lock, or read it too late to tell. */
  isTtlLowerBound: z.boolean().optional(),
  renewals: count,
  /** When the holder released, if that was after the end. */
  releasedAt: epochMs.nullable(),
  /** Its latest possible start and its earliest possible end, as its holder saw them; null where nothing proves one. */
  provenFrom: epochMs.nullable().optional(),
  provenUntil: epochMs.nullable().optional(),
  /** When the holder was found disconnected without having closed its connections. */
  holderLostAt: epochMs.nullable(),
  /** Left out for a mutex. */
  purpose: z.enum(PURPOSE_KINDS).optional(),
  /** It was too short to be read, so it is inferred from tracking messages, and has no holder or TTL. */
  isEstimated: z.boolean().optional(),
  /** What traces have concluded about it. */
  conclusions: z.array(conclusionSchema).optional(),
  /** Known waiters, sampled once a second. `client` is null for a library's queue. */
  waits: z.array(z.strictObject({ client: clientIdentitySchema.nullable(), count, from: epochMs, until: epochMs })),
  /** The periods in which the lock had an issue. `until` is null while one lasts. */
  conditions: z.array(
    z.strictObject({
      evidence: z.array(z.enum(EVIDENCE_KINDS)),
      verdict: z.enum(VERDICTS),
      status: z.enum(LOCK_STATUSES),
      severity: severitySchema,
      from: epochMs,
      until: epochMs.nullable(),
    }),
  ),
  actions: z.array(
    z.strictObject({
      action: z.enum(["force_expire", "revoke", "request_release"]),
      at: epochMs,
      actor: z.string(),
      reason: z.string().nullable(),
      /** Those on which a force-expire or a revoke took the token away. */
      nodes: z.array(z.string()).optional(),
    }),
  ),
});

const rangeFields = { from: momentSchema.optional(), to: momentSchema.optional() };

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
  /** A server was polled, or a pattern had more holds than are stored one by one. */
  sampled: z.boolean(),
  /** Sentences on what was not observed. */
  notes: z.array(z.string()),
};

const shareSchema = z.number().min(0).max(1);

export const holdListSchema = z.strictObject({
  readAt: epochMs,
  /** The lock's row in `GET /stats`. */
  pattern: z.string(),
  /** Set if changing holders have held the lock over 80 % of the last minutes, whatever the range. */
  saturation: z.strictObject({ busyShare: shareSchema, holds: count, observedMs: count }).optional(),
  /** Those that overlap the range, newest first. */
  holds: z.array(holdSchema),
  /** Why a job may have run twice in the range, the best-supported answer first. */
  overlaps: z.array(overlapAnswerSchema).optional(),
  /** Without such an answer: the two holds that followed each other most closely. */
  succession: overlapAnswerSchema.optional(),
  /** Restarts, failovers, flushes and evictions in the same time as `gaps`, whether or not they affected this lock. */
  serverEvents: z.array(serverEventSchema.omit({ lost: true, holds: true, gap: true })).optional(),
  /** The range has older holds than `limit` allowed. */
  hasMore: z.boolean(),
  /** Times of which holds may be missing, since the start of the range or of the oldest listed hold. Without a `reason`, no console was running. */
  gaps: z.array(
    z.strictObject({
      from: epochMs,
      until: epochMs,
      reason: z.string().optional(),
      /** Stored holds of this time were deleted, or may have been. Such a gap can precede the oldest listed hold. */
      deleted: z.literal(true).optional(),
    }),
  ),
  ...coverageFields,
});

/** The last hour by default. With `pattern`, only that one, with its examples. */
export const statsQuerySchema = z
  .strictObject({
    ...rangeFields,
    pattern: z.string().max(1000).optional(),
    /** Begins the range with its first observed step. */
    trim: z.literal("true").optional(),
  })
  .refine(isInOrder, OUT_OF_ORDER);

/** The row for the locks beyond `PATTERNS_MAX` patterns. */
export const OTHER_PATTERNS = "*";
export const PATTERNS_MAX = 200;

const exampleSchema = z.strictObject({ ...LOCK_IDS, resource: z.string(), startedAt: epochMs, heldMs: count });

/** The family of a name, or the present family of a stored pattern. */
export type FamilyOf = (name: string) => string;

/** Null unless the start and end of some hold were observed. */
const holdMsSchema = z.strictObject({ p50: count.nullable(), p99: count.nullable() });

const patternStatsSchema = z.strictObject({
  /** The locks' family, such as `order:*:lock`. */
  pattern: z.string(),
  /** Holds that ended in the range. */
  holds: count,
  expired: count,
  holdMs: holdMsSchema,
  /** The figures include short holds that were inferred from tracking messages, or are partial. */
  estimated: z.boolean(),
  /** Short holds could not be counted for some of the range: `holds` and `busyShare` may be too low, and `holdMs` too high. */
  partial: z.boolean(),
  /** The share of the observed time for which its busiest lock was held; null if that was not measured. */
  busyShare: shareSchema.nullable(),
  /** That share is over 80 %, and the lock kept changing hands. */
  saturated: z.boolean(),
  /** The most common TTL; null without one, and if only lower bounds are known. */
  ttlMs: count.nullable(),
  /** The total of known waiting; null where waiters are unknown. */
  waitMs: count.nullable(),
  /** Holds by duration, shortest first, without empty ranges. Each range ends about 9 % above its start. */
  durations: z.array(z.strictObject({ upToMs: count, holds: count })),
  /** Known holders by client name, longest total time first. Inferred holds have no holder. */
  holders: z.array(z.strictObject({ name: z.string(), holds: count, heldMs: count })),
  /** Steps of `stepMs` in which something was observed, oldest first. `holdMs` only for a requested pattern. */
  steps: z.array(
    z.strictObject({
      at: epochMs,
      holds: count,
      expired: count,
      waitMs: count.nullable(),
      holdMs: holdMsSchema.optional(),
    }),
  ),
  /** Only for a requested pattern. */
  examples: z.strictObject({ longest: z.array(exampleSchema), expired: z.array(exampleSchema) }).optional(),
});

export const statsSchema = z.strictObject({
  /** The requested range, widened to whole steps. */
  from: epochMs,
  to: epochMs,
  stepMs: count,
  /** How long a console was observing in each step. A missing step was not observed. */
  observed: z.array(z.strictObject({ at: epochMs, ms: count })),
  /** Statistics of this range were deleted, or may have been. `notes` says which. */
  deleted: z.literal(true).optional(),
  /** Most waiting first, then most holds. */
  patterns: z.array(patternStatsSchema),
  ...coverageFields,
});

export type Hold = z.infer<typeof holdSchema>;
export type HoldList = z.infer<typeof holdListSchema>;
export type Stats = z.infer<typeof statsSchema>;
export type PatternStats = Stats["patterns"][number];

/** Whether the hold may have lasted longer than its record. */
export function isLengthLowerBound({ isStartExact, end }: Pick<Hold, "isStartExact" | "end">): boolean {
  return !isStartExact || end === "unknown";
}
