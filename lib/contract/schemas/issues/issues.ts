import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { gapsSchema } from "../cluster/gaps";
import { serverFindingSchema } from "../cluster/servers";
import { evidenceKindSchema } from "../history/past";
import { holderClientSchema } from "../holders/clients";
import { holderConnectionSchema } from "../holders/holder-connection";
import { traceWarningSchema } from "../holders/trace-answer";
import { certaintyCountFields } from "../locks/certainty";
import { purposeSchema, verdictCountsSchema } from "../locks/states";
import { epochMs, remainingMs } from "../numbers";
import { adviceSchema, pendingAlertSchema, STILL_BLOCKED_KINDS } from "./advice";
import { severitySchema, statusCountSchema, waitingSchema } from "./impact";

// What needs an operator's attention, grouped: one issue may concern hundreds of locks. Times are those of answers.ts.

/** The kinds of issues, in the order in which an operator should see to them. */
export const ISSUE_KINDS = [
  /** So few nodes vote that no lock can be acquired. */
  "no_quorum",
  /** Two clients with different lists of masters hold one lock; as a warning, they may. */
  "two_holders",
  /** The keys are gone, but their holders may still rely on the locks. It also lasts while a lock has no key, or a new holder. */
  "lost",
  /** Clients of one family have quorums that need not intersect. It lasts between their holds too. */
  "different_masters",
  /** Several clients have a part of the nodes each. */
  "split",
  /** Stuck locks whose holders wait for each other: a possible deadlock. */
  "deadlock",
  /** The stuck locks of one disconnected or unresponsive client; as a warning, of all such clients of one name. */
  "client",
  /** The holders of a lock keep dying soon after they start. It lasts between their holds too. */
  "crash_loop",
  /** Other stuck locks, and those that block others. */
  "stuck",
  "no_expiry",
  /** A leader's lock stays free. */
  "no_leader",
  /** Too few nodes answer to know the holder, for a reason other than a node's failure. */
  "unclear",
  /** Nodes that do not vote, or are slow. */
  "nodes",
  /** A key that its client left on too few nodes, or that outlived a force-expire. */
  "leftover",
  /** Holds of a lock or pattern keep expiring without a release. It lasts between them too. */
  "expiring",
  /** Held on just enough nodes. */
  "at_risk",
  /** Its TTL is unusually long, longer than allowed, or differs between the nodes. */
  "expiry",
] as const;

/** What is wrong with the nodes of an issue, worst first. */
export const NODE_TROUBLES = ["down", "loading", "quarantined", "drained", "not_voting", "slow", "faulty"] as const;

const holderSummarySchema = z.enum([
  "disconnected",
  "unresponsive",
  "stopped_renewing",
  "renewing",
  "late",
  "connected",
]);

export const issueSchema = z
  .strictObject({
    id: z.string().describe("Issue ID, which stays the same while the issue lasts."),
    kind: z
      .enum(ISSUE_KINDS)
      .describe(
        "Type of issue. `stuck` also covers locks that only block others or may be stuck, `client` " +
          "the locks of a disconnected or unresponsive client, and `expiry` unusual TTLs.",
      ),
    severity: severitySchema,
    blocking: z.literal(true).optional().describe("The issue's locks keep others waiting, but none of them is stuck."),
    suspect: z
      .literal(true)
      .optional()
      .describe("Set if the kind is `stuck`, but its locks only have the status `suspect`."),
    statuses: z
      .array(statusCountSchema)
      .optional()
      .describe("The locks of an issue of the kind `stuck` by status, worst first; only if they have several."),
    since: epochMs.describe("When this console first observed the issue (Unix time in ms)."),
    past: z
      .strictObject({
        lastAt: epochMs.describe("When the problem last happened (Unix time in ms)."),
        clearsInMs: remainingMs.describe("Time left until the issue ends, unless the problem happens again (ms)."),
      })
      .optional()
      .describe("Present if the issue is about earlier holds."),
    pendingAlert: pendingAlertSchema.optional().describe("For a warning about locks: the first of their alerts."),
    waiting: waitingSchema.nullable().describe("Waiters for all of the issue's locks; null means unknown, not none."),
    locks: z.number().int().nonnegative().describe("Number of locks."),
    counts: verdictCountsSchema.describe("Number of the issue's locks by verdict."),
    locksListedSeparately: z
      .number()
      .int()
      .positive()
      .optional()
      .describe(
        "Number of further locks that the issue's nodes affect, and that belong to other issues; absent if none.",
      ),
    exposed: z
      .strictObject({
        locks: z.number().int().positive().describe("Number of such locks."),
        items: z.array(z.strictObject({ ...LOCK_IDS, resource: z.string() })).describe("The first of them, by name."),
      })
      .optional()
      .describe(
        "The locks that a second client can acquire when the issue's nodes return, while their holders may still " +
          "rely on them; absent if none.",
      ),
    lostVotes: z
      .strictObject({
        locks: z.number().int().positive().describe("Number of locks that lost a vote."),
        withoutSpare: z
          .number()
          .int()
          .nonnegative()
          .describe("Number of locks that lose their quorum with the next key."),
        summary: z.string().describe("The loss and its risk, for display."),
        nextStep: z.string(),
        items: z
          .array(
            z.strictObject({
              ...LOCK_IDS,
              resource: z.string(),
              votes: z.number().int().nonnegative().describe("Number of nodes that still have the token."),
              spare: z.number().int().nonnegative().describe("Number of votes beyond the quorum."),
              nodes: z.array(z.string()).describe("IDs of the nodes that lost the key."),
            }),
          )
          .describe("The first of the affected locks, fewest spare votes first."),
      })
      .optional()
      .describe(
        "Locks that are still held, but whose keys have gone from its nodes, as in an empty restart; " +
          "absent when there are none.",
      ),
    names: z
      .string()
      .nullable()
      .describe(
        "The name of the only lock, a pattern such as `orders:*`, or for `deadlock` and `client` a list of these; " +
          "null for an issue that is about nodes.",
      ),
    holder: z
      .string()
      .nullable()
      .describe("Host and process of the one holder; null when there are several, or its client does not name it."),
    client: holderClientSchema.optional().describe("The one holder, where it is an identified client."),
    connection: holderConnectionSchema
      .optional()
      .describe("The holder's connection; absent unless all of the issue's locks are held over it."),
    holderState: holderSummarySchema
      .optional()
      .describe(
        "What the holder is doing; only for the kinds `stuck`, `client` and `no_expiry`, if it is " +
          "known and the same for all locks.",
      ),
    service: z
      .strictObject({
        name: z.string().describe("Client name that the processes share."),
        processes: z.number().int().positive().describe("Number of processes."),
      })
      .optional()
      .describe("Present for a `client` issue with several processes of one name."),
    advice: adviceSchema
      .nullable()
      .describe("Advice for its locks, or for the first item of a deadlock; null for an issue that is about nodes."),
    evidence: z.array(evidenceKindSchema).describe("What is unusual about the locks, each on at least one of them."),
    partialEvidence: z
      .array(evidenceKindSchema)
      .optional()
      .describe("The `evidence` that only some of the locks have."),
    purpose: purposeSchema
      .optional()
      .describe("What the issue's locks are for; absent unless they all have the same purpose."),
    sharesEvidence: z
      .literal(true)
      .optional()
      .describe("The issue's locks share their evidence, such as one absent holder, so one action may cover them all."),
    freeFromMs: remainingMs
      .nullable()
      .describe("Time left until the last of the locks becomes free by itself (ms); null if never or unknown."),
    nodes: z.array(z.string()).describe("The nodes that have the problem."),
    trouble: z
      .enum(NODE_TROUBLES)
      .meta({ title: "NodeTrouble" })
      .nullable()
      .describe("The worst state among the issue's nodes; null if none applies."),
    troubles: z
      .array(
        z.strictObject({
          trouble: z.enum(NODE_TROUBLES).meta({ title: "NodeTrouble" }).describe("What is wrong with the nodes."),
          nodes: z.array(z.string()).describe("IDs of the nodes in that state."),
        }),
      )
      .optional()
      .describe("The nodes by state, worst first; absent when all have the same."),
    unconfirmed: z
      .literal(true)
      .optional()
      .describe("The outage is not certain, because the missing nodes refuse the login, or may be replicas."),
    isPaused: z
      .literal(true)
      .optional()
      .describe("The nodes that are down are embedded ones, which an operator has paused."),
    isEmptied: z
      .literal(true)
      .optional()
      .describe("The trouble `quarantined` stands for the default guard's wait after a restart without data."),
    fault: z.string().optional().describe("For the trouble `faulty`: the fault, if all nodes have the same."),
    serverFinding: serverFindingSchema.optional().describe("Set if the issue is about a node's primaries or replicas."),
    shardOutage: z.string().optional().describe("The headline for a Redis Cluster with unread shards."),
    forceExpireUnfinished: z
      .literal(true)
      .optional()
      .describe("The issue's locks were force-expired, but some nodes still have their keys."),
    search: z.string().describe("Value for `q` in `GET /locks` that finds the issue's locks, and perhaps others."),
    note: z.string().optional().describe("The latest note on one of the `items`; absent when there is none."),
    runbookUrl: z.string().optional().describe("Runbook link of the first of `items` whose rule has one."),
    items: z
      .array(
        z.strictObject({
          ...LOCK_IDS,
          resource: z.string(),
          fingerprint: z.string().nullable(),
        }),
      )
      .describe("The first of the issue's locks, worst first."),
  })
  .meta({ title: "Issue" });

/** What became of locks that an operator took from their holders. */
const followedSchema = z
  .strictObject({
    id: z.string().describe("ID of the action in the audit log."),
    at: epochMs,
    action: z.enum(["lock.force_expired", "lock.revoked"]).describe("What the operator did."),
    actor: z.string(),
    reason: z.string().nullable().describe("Reason that the user gave; null if none."),
    locks: z.number().int().positive().describe("Number of locks."),
    resource: z.string().describe("Name of the action's first lock."),
    taken: z.number().int().nonnegative().describe("Number of the locks that another client has held since."),
    unfinished: z
      .number()
      .int()
      .positive()
      .optional()
      .describe("Number of the locks whose key may remain on a node that the force-expire missed; absent if none."),
    oldKeysOnly: z.literal(true).optional().describe("The action finished an earlier force-expire."),
    returned: z
      .number()
      .int()
      .positive()
      .optional()
      .describe("Number of the locks that are held with the removed value again; absent if none."),
    stillBlocked: z
      .array(z.enum(STILL_BLOCKED_KINDS))
      .optional()
      .describe("Why clients may still be blocked although the keys are gone."),
    firstAfterMs: remainingMs
      .nullable()
      .describe("Time from the action to the first new holder (ms); null if there is none or it is unknown."),
  })
  .meta({ title: "RecentRemoval" });

export const issueListSchema = z
  .strictObject({
    readAt: epochMs,
    causes: z.array(issueSchema).describe("Issues, most urgent first."),
    total: z.number().int().nonnegative().describe("Number of issues, listed or not."),
    ...certaintyCountFields,
    olderThanConsole: z
      .number()
      .int()
      .nonnegative()
      .optional()
      .describe(
        "Number of confirmed locks that have been held since before this console started, except those of leaders " +
          "and those that are left to expire. That is no issue. The search `is:older_than_console` lists them.",
      ),
    traceWarnings: z
      .array(
        z.strictObject({
          ...traceWarningSchema.shape,
          resource: z.string().nullable().describe("Name of the lock; null if it is hidden, or stored only as a hash."),
        }),
      )
      .optional()
      .describe("The harm that traces found in the last hour, newest first. It is not in `total`, and sends no alert."),
    gaps: gapsSchema,
    followed: z
      .array(followedSchema)
      .describe(
        "Force-expires and revokes of the last minute, and older ones that may still block clients, newest first.",
      ),
    notesUnavailable: z.literal(true).optional().describe("The database did not return the notes in time."),
    rulesUnavailable: z
      .literal(true)
      .optional()
      .describe("The rules are not loaded, so the issues do not reflect them."),
  })
  .meta({ title: "IssueList" });

export type Issue = z.infer<typeof issueSchema>;
export type IssueKind = Issue["kind"];
export type Followed = z.infer<typeof followedSchema>;
export type IssueList = z.infer<typeof issueListSchema>;
