import * as z from "zod";
import { atLeast, formatDuration, formatUpperBound } from "../../helpers/duration";
import { codedIdOf, STORED_LOCK_IDS } from "../../logic/names/resource-id";
import { clientIdentitySchema } from "../holders/clients";
import { epochMs } from "../numbers";

// Two kinds of incidents: a second client held a lock before the time of the first holder was over, and a time without a quorum.

/** What made a second holder possible, the likeliest cause first. */
export const INCIDENT_CAUSES = [
  "forced",
  "failover",
  "restarted",
  "flushed",
  "clock",
  "shortened",
  "evicted",
  "deleted",
] as const;

const claimSchema = z.strictObject({
  fingerprint: z.string(),
  /** Name of the holder, if the token shows it. */
  label: z.string().nullable(),
  /** First seen on a majority. */
  heldFrom: epochMs,
  /** When its keys went; left out while it has them. */
  heldUntil: epochMs.optional(),
  /** When its holder released after that. */
  releasedAt: epochMs.optional(),
  client: clientIdentitySchema.optional(),
});

export const doubleHolderSchema = z.strictObject({
  id: z.string(),
  kind: z.literal("double_holder"),
  /** When the second token was first seen on a majority. */
  at: epochMs,
  lock: z.strictObject({ ...STORED_LOCK_IDS, resource: z.string() }),
  /** `promisedUntil`: the latest end that its token had on a majority of nodes; null = no expiry. */
  first: claimSchema.extend({ promisedUntil: epochMs.nullable() }),
  second: claimSchema,
  /** How many holds were seen to begin while the first holder could rely on the lock. `second` is the first of them, or the first with a proven overlap. Earlier versions stored an incident for each. */
  successors: z.number().int().positive().optional(),
  /** An incident changes until both holds are over. Of several reports, the latest is right. */
  updatedAt: epochMs.optional(),
  /** How long both may have relied on the lock: from the second start until either hold was over, milliseconds; null = no end. */
  overlapMs: z.number().int().nonnegative().nullable(),
  /** `overlapMs` is the proven part: the start or the end of a hold was not observed. */
  isLowerBound: z.boolean().optional(),
  /** When the first holder renewed, reported or released its lock after another one had taken the lock. Absent unless that is proven. */
  oldHolderActiveAt: epochMs.optional(),
  cause: z.strictObject({
    /** `outlasted_ttl`: the first holder reported that it released after the second one had acquired. `different_masters`: each had a quorum in its own list. */
    kind: z.enum([...INCIDENT_CAUSES, "outlasted_ttl", "different_masters"]),
    text: z.string(),
    nextStep: z.string(),
  }),
  /** What happened to the first token on each node. */
  nodes: z.array(
    z.strictObject({
      node: z.string(),
      /** kept: still there when it was read again. released: gone, and only a release explains it. */
      fate: z.enum(["kept", "released", "expired", "silent", ...INCIDENT_CAUSES]),
      at: epochMs.nullable(),
    }),
  ),
  timeline: z.array(z.strictObject({ at: epochMs, text: z.string(), fingerprint: z.string().nullable() })),
});

/** Too few nodes could vote, so no lock could be acquired. */
const outageSchema = z.strictObject({
  id: z.string(),
  kind: z.literal("outage"),
  at: epochMs,
  /** Null while it lasts. */
  until: epochMs.nullable(),
  /** False when no console was running at its end, so that it may have lasted longer. */
  isEndKnown: z.boolean(),
  /** The smallest number of nodes that could vote. */
  voting: z.number().int().nonnegative(),
  n: z.number().int().positive(),
  /** Nodes that could not vote at some time of it. */
  nodes: z.array(z.string()),
});

/** A queue ran a job again after its lock had expired. */
export const rerunSchema = z.strictObject({
  id: z.string(),
  kind: z.literal("rerun"),
  /** When the second hold began, and when the first had expired. */
  at: epochMs,
  expiredAt: epochMs,
  lock: z.strictObject({ ...STORED_LOCK_IDS, resource: z.string() }),
  family: z.string(),
});

export const incidentsQuerySchema = z.object({ include: z.enum(["reruns"]).optional() });

export const incidentListSchema = z.strictObject({
  readAt: epochMs,
  /** Newest first, the latest 200 of each kind at most. */
  incidents: z.array(z.discriminatedUnion("kind", [doubleHolderSchema, outageSchema, rerunSchema])),
  /** The database cannot be read: only overlaps seen by this console are listed, and no outages. */
  historyUnavailable: z.literal(true).optional(),
  /** Since when incidents are known. */
  since: epochMs,
});

export type DoubleHolder = z.infer<typeof doubleHolderSchema>;
export type Rerun = z.infer<typeof rerunSchema>;
export type Outage = z.infer<typeof outageSchema>;
export type IncidentCause = (typeof INCIDENT_CAUSES)[number];
export type IncidentList = z.infer<typeof incidentListSchema>;

/** The first holder is not known to have been active after the second one acquired. */
export function isPossibleOverlap({ oldHolderActiveAt }: DoubleHolder): boolean {
  return oldHolderActiveAt === undefined;
}

/** A possible overlap after an operator removed the lock. That is the normal result for a dead holder, so it raises no alert. */
export function isExpectedOverlap(incident: DoubleHolder): boolean {
  return incident.cause.kind === "forced" && isPossibleOverlap(incident);
}

/**
 * With what is known of its precision; null without a known end. Holders on different masters are found only after both have begun, and until their
 * last reports. `overlapMs` covers only the second hold, so it is no upper bound if further holds followed.
 */
export function describeOverlapLength(incident: DoubleHolder): string | null {
  const { overlapMs, cause, isLowerBound, first, at, successors = 1 } = incident;
  if (overlapMs === null) return null;
  if (isLowerBound || cause.kind === "different_masters") return atLeast(formatDuration(overlapMs));
  const hasMore = successors > 1 && overlapMs > 0;
  if (isReportedOverlap(incident)) return hasMore ? atLeast(formatDuration(overlapMs)) : formatDuration(overlapMs);
  const until = hasMore ? (first.releasedAt ?? first.promisedUntil) : at;
  return until === null ? null : `up to ${formatUpperBound(Math.max(overlapMs, until - at))}`;
}

export function addPathId(incident: DoubleHolder): DoubleHolder {
  return { ...incident, lock: { ...incident.lock, pathId: codedIdOf(incident.lock.resource) } };
}

/** The time of the first holder's release is known, so `overlapMs` is measured. Otherwise it is an upper bound. */
export function isReportedOverlap(incident: DoubleHolder): boolean {
  const { first, nodes, overlapMs } = incident;
  if (isPossibleOverlap(incident) && first.releasedAt !== undefined) return overlapMs === 0;
  return first.releasedAt !== undefined || (first.heldUntil === undefined && nodes.length === 0);
}
