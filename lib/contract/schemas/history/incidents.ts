import * as z from "zod";
import { atLeast, formatDuration, formatUpperBound } from "../../helpers/duration";
import { codedIdOf, STORED_LOCK_IDS } from "../../logic/names/resource-id";
import { clientIdentitySchema } from "../holders/clients";
import { epochMs } from "../numbers";

const incidentLockSchema = z
  .strictObject({ ...STORED_LOCK_IDS, resource: z.string() })
  .meta({ title: "IncidentLock" })
  .describe("The affected lock.");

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
  label: z.string().nullable().describe("Name of the holder; null unless the token shows it."),
  heldFrom: epochMs.describe("When the token was first seen on a majority (Unix time in ms)."),
  heldUntil: epochMs
    .optional()
    .describe("When the holder's keys vanished (Unix time in ms); absent if that was not seen."),
  releasedAt: epochMs
    .optional()
    .describe("When the holder released, if that was after its keys had vanished (Unix time in ms)."),
  client: clientIdentitySchema.optional().describe("The holder; absent unless it is an identified client."),
});

export const doubleHolderSchema = z
  .strictObject({
    id: z.string().describe("Incident ID."),
    kind: z
      .literal("double_holder")
      .describe("A second client acquired the lock while the first may still have relied on it."),
    at: epochMs.describe("When the second token was first seen on a majority (Unix time in ms)."),
    lock: incidentLockSchema,
    first: claimSchema
      .extend({
        promisedUntil: epochMs
          .nullable()
          .describe("Latest expiry that the token had on a majority of nodes (Unix time in ms); null without a TTL."),
      })
      .describe("The earlier hold."),
    second: claimSchema.describe("The later hold."),
    successors: z
      .number()
      .int()
      .positive()
      .optional()
      .describe(
        "Number of holds seen to begin while the first holder could rely on the lock. " +
          "`second` is the first of them, or the first with a proven overlap.",
      ),
    updatedAt: epochMs
      .optional()
      .describe(
        "When the incident last changed (Unix time in ms). " +
          "It changes until both holds are over, so keep the latest report.",
      ),
    overlapMs: z
      .number()
      .int()
      .nonnegative()
      .nullable()
      .describe(
        "How long both may have relied on the lock: from the second start until either hold was over (ms); " +
          "null if there is no end.",
      ),
    isLowerBound: z
      .boolean()
      .optional()
      .describe("`overlapMs` is the proven part: the start or the end of a hold was not observed."),
    oldHolderActiveAt: epochMs
      .optional()
      .describe(
        "When the first holder renewed, reported or released its lock after another one had taken the " +
          "lock (Unix time in ms). Absent unless that is proven.",
      ),
    cause: z
      .strictObject({
        kind: z
          .enum([...INCIDENT_CAUSES, "outlasted_ttl", "different_masters"])
          .describe(
            "Type of cause. `outlasted_ttl`: the first holder reported that it released after the second " +
              "one had acquired. `different_masters`: each had a quorum in its own list.",
          ),
        text: z.string(),
        nextStep: z.string(),
      })
      .describe("What made the overlap possible."),
    nodes: z
      .array(
        z.strictObject({
          node: z.string(),
          fate: z
            .enum(["kept", "released", "expired", "silent", ...INCIDENT_CAUSES])
            .describe(
              "What happened to the first token on this node. `kept`: still there when it was read again. " +
                "`released`: gone, and only a release explains it.",
            ),
          at: epochMs
            .nullable()
            .describe("When that happened to the token (Unix time in ms); null if no time is known."),
        }),
      )
      .describe("What happened to the first token on each node."),
    timeline: z
      .array(z.strictObject({ at: epochMs, text: z.string(), fingerprint: z.string().nullable() }))
      .describe("Events of both holds, oldest first."),
  })
  .meta({ title: "OverlapIncident" });

/** Too few nodes could vote, so no lock could be acquired. */
const outageSchema = z
  .strictObject({
    id: z.string().describe("Incident ID."),
    kind: z.literal("outage").describe("Too few nodes could vote, so no lock could be acquired."),
    at: epochMs.describe("When the outage began (Unix time in ms)."),
    until: epochMs.nullable().describe("When the outage ended (Unix time in ms); null while it lasts."),
    isEndKnown: z.boolean(),
    voting: z.number().int().nonnegative().describe("The smallest number of nodes that could vote."),
    n: z.number().int().positive(),
    nodes: z.array(z.string()).describe("IDs of the nodes that could not vote at some time during the outage."),
  })
  .meta({ title: "OutageIncident" });

/** A queue ran a job again after its lock had expired. */
export const rerunSchema = z
  .strictObject({
    id: z.string().describe("Incident ID."),
    kind: z.literal("rerun").describe("A queue locked a job again after its lock had expired."),
    at: epochMs.describe("When the second hold began (Unix time in ms)."),
    expiredAt: epochMs.describe("When the first hold expired (Unix time in ms)."),
    lock: incidentLockSchema,
    family: z.string(),
  })
  .meta({ title: "RerunIncident" });

export const incidentsQuerySchema = z.object({
  include: z
    .enum(["reruns"])
    .optional()
    .describe("Also lists jobs that a queue locked again after their lock had expired."),
});

export const incidentListSchema = z
  .strictObject({
    readAt: epochMs,
    incidents: z
      .array(z.discriminatedUnion("kind", [doubleHolderSchema, outageSchema, rerunSchema]))
      .describe("Up to 200 incidents of each kind, newest first."),
    historyUnavailable: z
      .literal(true)
      .optional()
      .describe("The database cannot be read: only overlaps seen by this console are listed, and no outages."),
    since: epochMs.describe("Since when incidents are known (Unix time in ms)."),
  })
  .meta({ title: "IncidentList" });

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
