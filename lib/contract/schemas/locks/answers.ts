import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { nodeScanSchema } from "../cluster/cluster-answer";
import { gapsSchema } from "../cluster/gaps";
import { lockServersSchema } from "../cluster/servers";
import { holdSchema } from "../history/holds";
import { evidenceSchema, lockEventSchema, usualSchema } from "../history/past";
import { blockingSchema } from "../holders/blocking";
import { holderClientSchema, holdingSchema, waitingClientSchema } from "../holders/clients";
import { holderConnectionSchema, refusalsSchema, unknownHolderSchema } from "../holders/holder-connection";
import { holderStateSchema } from "../holders/holder-state";
import { lastTraceSchema } from "../holders/trace";
import { traceWarningSchema } from "../holders/trace-answer";
import { adviceSchema, diagnosisSchema, pendingAlertSchema } from "../issues/advice";
import { severitySchema, waitingSchema } from "../issues/impact";
import { epochMs, remainingMs } from "../numbers";
import { ruleSchema } from "../recognition/rules";
import { certaintyCountFields, certaintySchema, confirmationSchema } from "./certainty";
import { keyFactsSchema } from "./key-facts";
import { missedKeysSchema } from "./situation";
import { lockStatusSchema, purposeSchema, verdictCountsSchema, verdictSchema } from "./states";

// Schemas of the API's answers. Strict, so that tests find fields that are not documented.
// Times are remaining milliseconds as of `readAt` (epoch ms of the server); null = never by itself. An absolute time would be wrong in a
// browser whose clock is wrong.

const readingSchema = z
  .strictObject({
    node: z.string(),
    server: z.string().optional().describe("In a Redis Cluster: address of the primary of the key's shard."),
    reading: z
      .enum(["token", "free", "unknown", "foreign"])
      .describe(
        "What the node has: a `token`, no key (`free`), or a key that no lock client writes (`foreign`). " +
          "`unknown`: it could not be read.",
      ),
    fingerprint: z.string().nullable(),
    remainingMs: remainingMs
      .nullable()
      .describe("TTL left on this node (ms); null without a key or a TTL, or if unknown."),
    type: z.string().nullable().describe("Redis type of the key; null when there is none or nothing is known."),
    reason: z.string().nullable().describe("Why nothing is known, or what is unusual; otherwise null."),
    quarantined: z.boolean().describe("The node is in quarantine."),
    roundTripMs: z.number().nonnegative().nullable(),
    isEnough: z
      .literal(true)
      .optional()
      .describe(
        "This key alone is enough to hold the lock; for an unknown node, its last known key. " +
          "Absent where a majority is needed.",
      ),
    notCounted: z
      .string()
      .optional()
      .describe("Why the node may not vote, so that its key is ignored in the verdict. Absent where it may vote."),
  })
  .meta({ title: "NodeReading" });

const layoutSchema = z
  .strictObject({
    id: z.string().describe("Layout ID, for the `layout` filter."),
    label: z.string().describe("Display name of the library or layout."),
    confidence: z
      .enum(["certain", "probable", "possible"])
      .meta({ title: "LayoutConfidence" })
      .describe("How sure the recognition is."),
    isOneServer: z
      .literal(true)
      .optional()
      .describe("These clients lock on one server: the lock is held where its key is, without a majority."),
    locksOn: z
      .enum(["one_server", "majority", "either"])
      .optional()
      .describe(
        "Where its clients take a lock. `either`: the key does not show which, so the lock counts as " +
          "held wherever the key is.",
      ),
  })
  .meta({ title: "Layout" });

const actionSchema = z
  .strictObject({
    allowed: z.boolean().describe("Whether the lock's state and layout permit the action."),
    reason: z.string().nullable().describe("Why the action is not allowed; null if it is."),
  })
  .meta({ title: "ActionAvailability" });
const actionsSchema = z
  .strictObject({
    force_expire: actionSchema.describe("Whether the lock's keys can be deleted."),
    revoke: actionSchema.describe("Whether the lock's token can be replaced, keeping its TTL."),
    request_release: actionSchema.describe("Whether the holder can be asked to release."),
  })
  .meta({ title: "LockActions" });

export const lockSchema = z
  .strictObject({
    ...LOCK_IDS,
    resource: z.string(),
    family: z.string().optional(),
    readAt: epochMs,
    layout: layoutSchema.nullable().describe("How the lock's library stores it; null if not recognized."),
    certainty: certaintySchema,
    confirmedBy: confirmationSchema.nullable().describe("What confirms that the key is a lock; null if nothing does."),
    resemblance: z
      .enum(["token", "lock_word"])
      .meta({ title: "Resemblance" })
      .optional()
      .describe(
        "What makes a possible lock look like one: a token as its value, or a lock word in its name; " +
          "absent if neither.",
      ),
    verdict: verdictSchema,
    status: lockStatusSchema,
    severity: severitySchema.nullable().describe("Severity of the lock's issue; null without one."),
    waiting: waitingSchema.nullable().describe("Clients that wait for the lock; null means unknown, not none."),
    actions: actionsSchema.describe("What can be done to this lock. Roles are checked separately."),
    advisedAction: adviceSchema.shape.action
      .optional()
      .describe(
        "The action of the advice, if the lock has an issue. " +
          "Read the lock for the reason and the check before acting.",
      ),
    holder: z
      .strictObject({
        fingerprint: z
          .string()
          .describe("Short hash of the holder's token. Send it to force-expire, revoke or request a release."),
        label: z.string().nullable().describe("Name of the holder, as its value shows it; null if none."),
        shortLabel: z
          .string()
          .nullable()
          .optional()
          .describe(
            "The host or process in `label`, without times and counts; null if it names none. " +
              "Absent if `label` needs no shortening.",
          ),
        isValue: z
          .literal(true)
          .optional()
          .describe("`label` is the lock's value, with random parts masked. Only operators get it."),
        client: holderClientSchema
          .nullable()
          .optional()
          .describe("The holder's process; null or absent unless it is an identified client of this engine."),
        connection: holderConnectionSchema
          .nullable()
          .optional()
          .describe(
            "The holder's connection; null or absent unless a trace saw it acquire or renew the lock, and " +
              "if `client` is set.",
          ),
      })
      .meta({ title: "Holder" })
      .nullable()
      .describe(
        "Owner of the token that holds the lock, may hold it or was left over; null if there is no single such token.",
      ),
    holderState: holderStateSchema
      .nullable()
      .optional()
      .describe("What the holder is doing; null unless a client holds the lock."),
    owners: z
      .array(
        z.strictObject({
          node: z.string().describe("Node ID."),
          label: z.string().describe("The client and thread that own the node's key."),
        }),
      )
      .optional()
      .describe(
        "Set if the token may be several holders: its Redisson owners share only a thread number, and their keys " +
          "were written or renewed more than a second apart.",
      ),
    votes: z
      .number()
      .int()
      .nonnegative()
      .describe("Number of nodes that have the holder's token, or else the most common token."),
    margin: z
      .number()
      .int()
      .nullable()
      .describe(
        "Number of nodes that must lose the key before a quorum of nodes lacks it. Another client can acquire " +
          "the lock then only if those nodes have no other key. Null without a holder, or if one key is enough.",
      ),
    heldForAtLeastMs: remainingMs
      .nullable()
      .describe(
        "Time left for which the keys keep the lock held, less clock drift (ms). This is not the hold's age. " +
          "0 if not held; null if it never expires.",
      ),
    holderValidityMs: remainingMs
      .nullable()
      .describe(
        "The longest time for which a holder that has not released may still rely on the lock, " +
          "whatever the nodes show (ms). 0 if none; null if unknown or endless.",
      ),
    formerHolder: holdSchema
      .pick({ fingerprint: true, client: true, label: true, end: true, lostBy: true })
      .extend({
        validityMs: remainingMs
          .nullable()
          .describe("Time left for which the former holder may rely on the lock (ms); null if endless."),
      })
      .meta({ title: "FormerHolder" })
      .optional()
      .describe(
        "A holder whose keys were lost or removed, and who may still rely on the lock; absent if none is known.",
      ),
    missedKeys: missedKeysSchema
      .optional()
      .describe(
        "Keys that an earlier force-expire missed. To delete them, send their `fingerprint` and `oldKeysOnly`.",
      ),
    unclearKeys: missedKeysSchema
      .optional()
      .describe(
        "Keys with a force-expired value on nodes that the action missed. They may be a new holder's, " +
          "since they have another expiry or none.",
      ),
    freeFromMs: remainingMs
      .nullable()
      .describe(
        "Time left until another client can acquire the lock, unless it is renewed (ms); null if never or unknown.",
      ),
    noExpiry: z.boolean().describe("At least one of the lock's keys has no TTL."),
    purpose: purposeSchema,
    firstSeenAt: epochMs
      .nullable()
      .describe("When the console first saw the current token (Unix time in ms); null if unknown or there is none."),
    notFreeSince: epochMs
      .optional()
      .describe(
        "Since when the key was not seen free although it was written (Unix time in ms). " +
          "That is one long hold, or many in a row. Absent for an ordinary hold.",
      ),
    isAgeLowerBound: z
      .literal(true)
      .optional()
      .describe("The acquire was not observed, so the hold may be much older than `firstSeenAt`."),
    renewals: z.number().int().nonnegative().describe("Number of observed extensions."),
    lastRenewedAt: epochMs
      .nullable()
      .optional()
      .describe(
        "When the current token was last renewed (Unix time in ms); null if the console saw no renewal, " +
          "or found the last one only after a gap.",
      ),
    progress: z
      .strictObject({
        at: epochMs.describe("When progress was last reported (Unix time in ms)."),
        note: z.string().nullable().describe("What the holder said with that report; null if nothing."),
        isRecent: z.boolean().describe("The work counts as progressing."),
        mayBeEarlier: z.boolean().describe("An earlier holder may have reported it."),
      })
      .optional()
      .describe("Present if the holder reports progress."),
    fullMs: remainingMs.nullable().describe("Longest remaining TTL observed for this token (ms); null if none was."),
    usualHoldMs: z
      .strictObject({ p50: z.number(), p99: z.number() })
      .meta({ title: "UsualHoldTimes" })
      .nullable()
      .describe("Typical hold times for this name or its family (ms); null until they are known."),
    revoked: z
      .boolean()
      .describe("The value was set by an operator's revoke: it has no holder and only keeps other clients out."),
    evidence: z.array(evidenceSchema).describe("What is unusual about the lock."),
    nodes: z.array(readingSchema).describe("The lock's key on each node."),
  })
  .meta({ title: "Lock" });

export const scanSchema = z
  .strictObject({
    gaps: gapsSchema,
    complete: z.number().int().nonnegative().describe("Number of nodes whose keys were all read."),
    n: z.number().int().positive(),
    nodes: z.array(nodeScanSchema).describe("Scan state of each node."),
    unjudged: z
      .number()
      .int()
      .positive()
      .optional()
      .describe(
        "Number of locks with new readings but no new verdict yet; absent if there are few. " +
          "At least 1 while a `failure` affects locks.",
      ),
    failure: z.string().optional().describe("Describes an internal error of the console; absent without one."),
  })
  .meta({ title: "Scan" });

const exactKeySchema = z
  .strictObject({
    ...LOCK_IDS,
    resource: z.string(),
    nodes: z.array(z.string()).describe("The nodes that replied and have the key."),
    remainingMs: remainingMs
      .nullable()
      .describe("Longest TTL left on the nodes that have the key (ms); null without a TTL."),
  })
  .meta({ title: "ExactKey" });

export const lockListSchema = z
  .strictObject({
    readAt: epochMs,
    locks: z.array(lockSchema).describe("The matching locks, up to the limit."),
    total: z.number().int().nonnegative().describe("Number of locks that match the filter, on all pages."),
    counts: verdictCountsSchema.describe("Number of locks by verdict, regardless of the filter."),
    ...certaintyCountFields,
    confirmedCounts: verdictCountsSchema.describe("Number of confirmed locks by verdict, regardless of the filter."),
    noExpiry: z
      .number()
      .int()
      .nonnegative()
      .describe("Number of confirmed locks without a TTL, regardless of the filter."),
    possibleNoExpiry: z
      .number()
      .int()
      .nonnegative()
      .optional()
      .describe("Number of possible locks without a TTL, regardless of the filter."),
    problems: z.number().int().nonnegative().describe("Number of locks that need attention, regardless of the filter."),
    leftovers: z
      .number()
      .int()
      .nonnegative()
      .optional()
      .describe("Number of locks that match `is:leftover`, regardless of the filter."),
    likeData: z
      .number()
      .int()
      .positive()
      .optional()
      .describe("Number of possible locks that match `is:like_data`, regardless of the filter; absent if none."),
    freeWithIssues: z
      .number()
      .int()
      .positive()
      .optional()
      .describe(
        "With `include=free`: number of free locks with an issue, which no other count includes; absent if none.",
      ),
    exactKey: exactKeySchema
      .optional()
      .describe(
        "On the first page: the key whose name is exactly `q`, even if it is no lock. " +
          "It adds nothing to `locks` or a count.",
      ),
    excluded: z
      .array(
        z.strictObject({
          term: z.string().describe("A term of `exclude`."),
          count: z
            .number()
            .int()
            .nonnegative()
            .describe("Number of otherwise matching locks that the term leaves out."),
        }),
      )
      .optional()
      .describe("With `count=excluded`: how many locks that match otherwise each term of `exclude` leaves out."),
    nextCursor: z.string().nullable(),
    scan: scanSchema.describe(
      "How completely the nodes were read. " +
        "An empty list proves that there are no locks only if `scan.gaps` is empty.",
    ),
  })
  .meta({ title: "LockList" });

export const lockDetailSchema = lockSchema
  .extend({
    facts: keyFactsSchema.optional().describe("What was observed of the key, whatever its status."),
    looksLikeData: z
      .literal(true)
      .optional()
      .describe(
        "Its value, its name, a trace or a rule suggests that the key is not a lock. The advice then removes nothing.",
      ),
    mayMarkAsLock: z
      .literal(true)
      .optional()
      .describe(
        "The value is a number, so a removal needs a rule, and the name does not suggest data or a credential.",
      ),
    dataWarning: z.string().optional().describe("Why the key may not be a lock, for those who are about to remove it."),
    undo: z
      .strictObject({
        undoId: z.string().describe("Names the removal."),
        removedAt: epochMs.describe("When the key was removed (Unix ms)."),
      })
      .optional()
      .describe("Present if this console can restore the key for the caller."),
    diagnosis: diagnosisSchema.describe("What is known about the lock, for display."),
    advice: adviceSchema.describe("What an operator should do."),
    rulesUnavailable: z
      .literal(true)
      .optional()
      .describe("The rules are not loaded, so one may apply although `rule` is null."),
    watchedSince: epochMs
      .optional()
      .describe("Since when the console has watched this hold without a gap (Unix time in ms); absent if it has not."),
    forceExpireUnfinished: z
      .literal(true)
      .optional()
      .describe("An operator force-expired this unique token, and keys that were not renewed since remain."),
    blocking: blockingSchema
      .nullable()
      .optional()
      .describe("What the holder waits for, down to the root blocker; null if nothing is known."),
    holding: holdingSchema
      .nullable()
      .optional()
      .describe("What the holder reports about the lock; null without `holder.client`."),
    identityNote: z
      .string()
      .nullable()
      .optional()
      .describe(
        "What the console cannot find out about the holder and waiters, and how to grant it; " +
          "null if there is nothing to report.",
      ),
    unknownHolder: unknownHolderSchema.optional().describe("How to find a holder that is not known."),
    refusals: refusalsSchema.optional().describe("Attempts on the current hold that a trace saw fail."),
    sharers: z
      .array(
        z.strictObject({
          fingerprint: z.string(),
          label: z.string().nullable().describe("Name of the holder; null if unknown."),
          firstSeenAt: epochMs.describe("When the console first saw this holder (Unix time in ms)."),
        }),
      )
      .optional()
      .describe(
        "The holders of a shared lock, oldest first; empty if there are too many to read. " +
          "Absent where the key does not list them.",
      ),
    stuck: z.boolean().describe("Whether `status` is `stuck`."),
    lastRenewedAt: epochMs
      .nullable()
      .describe("When the console last saw the current token renewed (Unix time in ms); null if it never did."),
    hasBaseline: z
      .boolean()
      .describe("Whether typical hold times are known. Without them, a lack of evidence is no all-clear."),
    rule: ruleSchema.nullable().optional().describe("The rule that applies to the lock's name; null if none."),
    mayNotBeLock: z.boolean().describe("The key exists and is only a possible lock."),
    oldHolderMayActForMs: remainingMs
      .nullable()
      .optional()
      .describe(
        "Validity left to the old holder of a revoked lock (ms); null if no end is known. Its work may go on longer.",
      ),
    unfinishedWarning: z
      .string()
      .optional()
      .describe("Names the nodes that a force-expire missed, while its key remains or may remain there."),
    traceWarning: traceWarningSchema.optional(),
    pendingAlert: pendingAlertSchema.optional().describe("Present if the lock has a warning."),
    restartWarning: z
      .string()
      .optional()
      .describe("Sentences about tokens on a minority that may have lost their quorum in a recent restart."),
    servers: lockServersSchema
      .optional()
      .describe("The replicas behind the lock's nodes, and what their state or a failover means for it."),
    timeline: z.array(lockEventSchema).describe("Recent events of the lock."),
    hints: z
      .array(z.string())
      .describe("Sentences for the operator: what blocks the lock, and whether it ends by itself."),
    alsoHeld: z
      .string()
      .optional()
      .describe(
        "A hint that the name is also held in another database or with another prefix. Its absence proves nothing.",
      ),
    related: z
      .strictObject({
        locks: z
          .array(z.string())
          .describe("Locks that have this key's name with a prefix or suffix, such as `NAME.lock`."),
        sameValue: z.array(z.string()).describe("A few other listed locks with this token, if every role sees them."),
        sameValueCount: z
          .int()
          .nullable()
          .describe("Number of other listed keys with this token that the caller may see; null if no list was read."),
        isSameValuePartial: z
          .literal(true)
          .optional()
          .describe("The list may lack keys, so `sameValueCount` is a lower bound."),
      })
      .optional()
      .describe(
        "Other keys that may belong to the same work; no action includes them. Absent if the value identifies no holder, and no such lock was found.",
      ),
    obstacles: z
      .array(
        z.strictObject({
          node: z.string(),
          canAcquire: z
            .boolean()
            .nullable()
            .describe("Whether a client could acquire the lock on this node now; null if unknown."),
          reason: z.string().describe("Why the node would or would not grant the lock."),
          freeInMs: remainingMs
            .nullable()
            .describe("Time left until the node can grant the lock (ms); null if never by itself, or unknown."),
        }),
      )
      .describe("Whether each node would grant the lock now."),
    nextChance: z
      .strictObject({
        inMs: remainingMs
          .nullable()
          .describe("Time left until an acquire could succeed (ms); null if never by itself, or unknown."),
        text: z.string(),
      })
      .describe("When an acquire could next succeed."),
    usual: z
      .strictObject({
        resource: usualSchema.nullable().describe("Typical times for this name; null with too few observations."),
        pattern: usualSchema.nullable().describe("Typical times for the family; null with too few observations."),
        expiry: z
          .strictObject({
            name: z.string().describe("Pattern of the similar names."),
            locks: z.number().int().positive().describe("Number of locks that the figure is based on."),
            ms: remainingMs.describe("TTL that such locks usually do not exceed (ms)."),
          })
          .nullable()
          .optional()
          .describe("The usual TTL of locks with similar names; null with too few observations."),
      })
      .describe("Typical times for this name and its family."),
    waiters: z
      .strictObject({
        visible: z.boolean().describe("Whether the console can see waiters. If false, there may still be some."),
        count: z.number().int().nonnegative().nullable().describe("Number of waiters; null if unknown."),
        atMost: z.boolean().describe("`count` is an upper bound: some of the clients may wait for something else."),
        order: z.array(z.string()).nullable().describe("The first waiters in the queue; null if unknown."),
        note: z.string().describe("What is known about waiters, for display."),
        clients: z
          .array(waitingClientSchema)
          .optional()
          .describe("Waiting calls that clients of the engine report, longest wait first."),
      })
      .describe("Clients that wait for the lock, where their library shows that."),
    trace: lastTraceSchema
      .nullable()
      .optional()
      .describe("The latest trace of the current hold, or else the latest with a conclusion; null if none."),
    traceMs: remainingMs.optional().describe("The default duration of a trace of this lock (ms)."),
    ownedByConsole: z
      .strictObject({
        keepAlive: z.boolean(),
        resources: z.array(z.string()),
        note: z.string().nullable().describe("Note given with the acquire; null if none."),
        keepAliveEndsInMs: remainingMs
          .optional()
          .describe("Time left until the console stops extending the lock (ms); absent without such a limit."),
        extensionFailing: z.literal(true).optional().describe("The latest extension was not confirmed by a quorum."),
        renewal: z
          .strictObject({
            fingerprint: z.string().describe("Short hash of the token that the console extends."),
            validityMs: remainingMs.describe("Time left for which its holder may rely on the lock (ms)."),
          })
          .meta({ title: "ConsoleRenewal" })
          .optional()
          .describe("The hold that the console extends; absent without `keepAlive`."),
      })
      .nullable()
      .describe("Details of a lock that this console holds itself; otherwise null."),
    quorum: z.number().int().positive(),
    n: z.number().int().positive(),
  })
  .meta({ title: "LockDetail" });

export const auditEntrySchema = z
  .strictObject({
    id: z.string().describe("Entry ID."),
    correlationId: z.string().describe("ID that the intent and the outcome of one action share."),
    at: epochMs,
    phase: z
      .enum(["intent", "outcome"])
      .describe("An `intent` is written before the action, and an `outcome` after it."),
    actor: z.string(),
    action: z.string().describe("Name of the action, such as `lock.force_expired`."),
    target: z.string(),
    reason: z.string().nullable().describe("Reason that the user gave; null if none."),
    outcome: z.string().nullable().describe("Result of the action; null in an intent."),
    details: z.unknown().describe("Further data, whose form depends on the action."),
  })
  .meta({ title: "AuditEntry" });

export const auditListSchema = z
  .strictObject({
    entries: z.array(auditEntrySchema).describe("Matching entries, newest first."),
    nextCursor: z.string().nullable(),
    unreadable: z
      .strictObject({
        lines: z.number().int().positive().describe("Number of unreadable lines."),
        firstByte: z.number().int().nonnegative().describe("Byte offset of the first unreadable line in the file."),
        begins: z.string().describe("Beginning of the first unreadable line."),
      })
      .optional()
      .describe("Lines of the audit log that cannot be parsed and are not listed; absent if none."),
  })
  .meta({ title: "AuditList" });

export const errorBodySchema = z.strictObject({
  error: z
    .strictObject({
      code: z.string().describe("Stable error code. After `not_recorded`, the action was done: do not repeat it."),
      message: z.string(),
      requestId: z.string().describe("ID of the request, to find it in the console's log."),
      details: z.unknown().optional().describe("Further data, whose form depends on `code`."),
    })
    .describe("Why the request failed."),
});

export type Reading = z.infer<typeof readingSchema>;
export type LockState = z.infer<typeof lockSchema>;
export type LockActions = z.infer<typeof actionsSchema>;
export type LockDetail = z.infer<typeof lockDetailSchema>;
export type ExactKey = z.infer<typeof exactKeySchema>;
export type LockList = z.infer<typeof lockListSchema>;
export type Scan = z.infer<typeof scanSchema>;
export type AuditEntry = z.infer<typeof auditEntrySchema>;
export type AuditList = z.infer<typeof auditListSchema>;
export type ErrorBody = z.infer<typeof errorBodySchema>;
