import * as z from "zod";
import { PURPOSE_KINDS } from "../../logic/locks/purposes";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { gapsSchema } from "../cluster/gaps";
import { EVIDENCE_KINDS } from "../history/past";
import { holderClientSchema } from "../holders/clients";
import { holderConnectionSchema } from "../holders/holder-connection";
import { certaintyCountFields } from "../locks/certainty";
import { VERDICTS } from "../locks/inputs";
import { epochMs, remainingMs } from "../numbers";
import { adviceSchema, STILL_BLOCKED_KINDS } from "./advice";
import { severitySchema, waitingSchema } from "./impact";

// What needs an operator's attention, grouped: one cause may concern hundreds of locks. Times are those of answers.ts.

/** Causes in the order in which an operator should see to them. */
export const CAUSE_KINDS = [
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

/** What is wrong with the nodes of a cause, worst first. */
export const NODE_TROUBLES = ["down", "loading", "quarantined", "drained", "not_voting", "slow", "faulty"] as const;

const holderSummarySchema = z.enum(["disconnected", "unresponsive", "stopped_renewing", "renewing", "connected"]);

export const HOLDER_STATE_LABELS: Readonly<Record<z.infer<typeof holderSummarySchema>, string>> = {
  disconnected: "holder disconnected",
  unresponsive: "holder unresponsive",
  stopped_renewing: "holder stopped renewing",
  renewing: "holder keeps renewing",
  connected: "holder still connected",
};

export const causeSchema = z.strictObject({
  /** The same as long as the cause lasts. */
  id: z.string(),
  kind: z.enum(CAUSE_KINDS),
  severity: severitySchema,
  /** Its locks keep others waiting, but none of them is stuck. */
  blocking: z.literal(true).optional(),
  /** Set if the kind is `stuck`, but its locks only have the status `suspect`. */
  suspect: z.literal(true).optional(),
  /** When this console first observed it. */
  since: epochMs,
  /** For an issue about earlier holds: when it last happened, and when it ends unless it happens again. */
  past: z.strictObject({ lastAt: epochMs, clearsInMs: remainingMs }).optional(),
  /** Of all its locks together; null where waiters are unknown. */
  waiting: waitingSchema.nullable(),
  /** Number of locks. */
  locks: z.number().int().nonnegative(),
  /** The same by verdict. */
  counts: z.record(z.enum(VERDICTS), z.number().int().nonnegative()),
  /** Further locks that its nodes affect, and that belong to other causes; left out when there are none. */
  locksListedSeparately: z.number().int().positive().optional(),
  /** Locks that are still held, but whose keys have gone from its nodes, as in an empty restart; left out when there are none. */
  lostVotes: z
    .strictObject({
      locks: z.number().int().positive(),
      /** How many of them lose their quorum with the next key. */
      withoutSpare: z.number().int().nonnegative(),
      summary: z.string(),
      nextStep: z.string(),
      /** The first of them, those with the fewest spare votes first. `nodes` have lost the key. */
      items: z.array(
        z.strictObject({
          ...LOCK_IDS,
          resource: z.string(),
          votes: z.number().int().nonnegative(),
          spare: z.number().int().nonnegative(),
          nodes: z.array(z.string()),
        }),
      ),
    })
    .optional(),
  /** The name of the only lock, a pattern such as `orders:*`, or for `deadlock` and `client` a list of these; null for a cause that is about nodes. */
  names: z.string().nullable(),
  /** Host and process of the one holder; null when there are several, or its client does not name it. */
  holder: z.string().nullable(),
  /** The one holder, where it is an identified client. */
  client: holderClientSchema.optional(),
  /** Set if all its locks are held over this one connection. */
  connection: holderConnectionSchema.optional(),
  /** For the kinds `stuck`, `client` and `no_expiry`, if it is known and the same for all its locks. */
  holderState: holderSummarySchema.optional(),
  /** For a `client` issue with several processes of one name. */
  service: z.strictObject({ name: z.string(), processes: z.number().int().positive() }).optional(),
  /** Advice for its locks, or for the first item of a deadlock; null for a cause that is about nodes. */
  advice: adviceSchema.nullable(),
  /** What is unusual about the locks, each on at least one of them. */
  evidence: z.array(z.enum(EVIDENCE_KINDS)),
  /** That of all its locks, if they have the same. */
  purpose: z.enum(PURPOSE_KINDS).optional(),
  /** Its locks share their evidence, such as one absent holder, so one action may cover them all. */
  sharesEvidence: z.literal(true).optional(),
  /** When the last of the locks becomes free by itself; null = never, or not known. */
  freeFromMs: remainingMs.nullable(),
  /** The nodes that have the problem. */
  nodes: z.array(z.string()),
  /** The worst state among the nodes. */
  trouble: z.enum(NODE_TROUBLES).nullable(),
  /** The nodes by state, worst first; left out when all have the same. */
  troubles: z.array(z.strictObject({ trouble: z.enum(NODE_TROUBLES), nodes: z.array(z.string()) })).optional(),
  /** The outage is not certain, because the missing nodes may be replicas. */
  unconfirmed: z.literal(true).optional(),
  /** The headline for a Redis Cluster with unread shards. */
  shardOutage: z.string().optional(),
  /** Its locks were force-expired, but some nodes still have their keys. */
  forceExpireUnfinished: z.literal(true).optional(),
  /** A search that finds its locks with `GET /locks`, and perhaps others. */
  search: z.string(),
  /** The latest note on one of the `items`; left out when there is none. */
  note: z.string().optional(),
  /** From the rule of the first of the `items` that has one. */
  runbookUrl: z.string().optional(),
  /** The first of its locks, worst first. */
  items: z.array(
    z.strictObject({
      ...LOCK_IDS,
      resource: z.string(),
      /** Null where no single holder is known. */
      fingerprint: z.string().nullable(),
    }),
  ),
});

/** What became of locks that an operator took from their holders. */
const followedSchema = z.strictObject({
  /** Of the entry in the record. */
  id: z.string(),
  at: epochMs,
  action: z.enum(["lock.force_expired", "lock.revoked"]),
  actor: z.string(),
  reason: z.string().nullable(),
  /** Number of locks. */
  locks: z.number().int().positive(),
  /** The first of them. */
  resource: z.string(),
  /** How many of them another client has held since. */
  taken: z.number().int().nonnegative(),
  /** How many of them are held with the removed value again. */
  returned: z.number().int().positive().optional(),
  /** Why the others may still be blocked although their keys are gone: the kinds of the action's warnings. */
  stillBlocked: z.array(z.enum(STILL_BLOCKED_KINDS)).optional(),
  /** Time from the action to the first of these holders, milliseconds; null without one, or when unknown. */
  firstAfterMs: remainingMs.nullable(),
});

export const causeListSchema = z.strictObject({
  readAt: epochMs,
  /** Most urgent first. */
  causes: z.array(causeSchema),
  /** Number of causes, listed or not. */
  total: z.number().int().nonnegative(),
  ...certaintyCountFields,
  gaps: gapsSchema,
  /** Actions of the last minute, newest first. */
  followed: z.array(followedSchema),
  /** The database did not return the notes in time. */
  notesUnavailable: z.literal(true).optional(),
  rulesUnavailable: z.literal(true).optional(),
});

export type Cause = z.infer<typeof causeSchema>;
export type IssueKind = Cause["kind"];
export type Followed = z.infer<typeof followedSchema>;
export type CauseList = z.infer<typeof causeListSchema>;
