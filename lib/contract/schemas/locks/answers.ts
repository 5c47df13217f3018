import * as z from "zod";
import { LOCK_STATUSES } from "../../logic/locks/lock-status";
import { PURPOSE_KINDS } from "../../logic/locks/purposes";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { nodeScanSchema } from "../cluster/cluster-answer";
import { gapsSchema } from "../cluster/gaps";
import { holdSchema } from "../history/holds";
import { evidenceSchema, lockEventSchema, usualSchema } from "../history/past";
import { blockingSchema } from "../holders/blocking";
import { holderClientSchema, holdingSchema, waitingClientSchema } from "../holders/clients";
import { holderConnectionSchema, refusalsSchema, unknownHolderSchema } from "../holders/holder-connection";
import { holderStateSchema } from "../holders/holder-state";
import { lastTraceSchema } from "../holders/trace";
import { adviceSchema, diagnosisSchema } from "../issues/advice";
import { severitySchema, waitingSchema } from "../issues/impact";
import { epochMs, remainingMs } from "../numbers";
import { ruleSchema } from "../recognition/rules";
import { CERTAINTIES, certaintyCountFields, confirmationSchema } from "./certainty";
import { VERDICTS } from "./inputs";
import { keyFactsSchema } from "./key-facts";

// Schemas of the API's answers. Strict, so that tests find fields that are not documented.
// Times are remaining milliseconds as of `readAt` (epoch ms of the server); null = never by itself. An absolute time would be wrong in a
// browser whose clock is wrong.

const readingSchema = z.strictObject({
  node: z.string(),
  reading: z.enum(["token", "free", "unknown", "foreign"]),
  fingerprint: z.string().nullable(),
  remainingMs: remainingMs.nullable(),
  /** Redis type of the key; null when there is none or nothing is known. */
  type: z.string().nullable(),
  /** Why nothing is known, or what is unusual. */
  reason: z.string().nullable(),
  quarantined: z.boolean(),
  roundTripMs: z.number().nonnegative().nullable(),
  /** This key alone is enough to hold the lock; for an unknown node, its last known key. Left out where a majority is needed. */
  isEnough: z.literal(true).optional(),
  /** Why the node may not vote, so that its key is ignored in the verdict. Left out where it may vote. */
  notCounted: z.string().optional(),
});

const layoutSchema = z.strictObject({
  id: z.string(),
  label: z.string(),
  confidence: z.enum(["certain", "probable", "possible"]),
  /** These clients lock on one server: the lock is held where its key is, without a majority. */
  isOneServer: z.literal(true).optional(),
  /** Where its clients take a lock. `either`: the key does not show which, so the lock counts as held wherever the key is. */
  locksOn: z.enum(["one_server", "majority", "either"]).optional(),
});

const actionSchema = z.strictObject({ allowed: z.boolean(), reason: z.string().nullable() });
const actionsSchema = z.strictObject({
  force_expire: actionSchema,
  revoke: actionSchema,
  request_release: actionSchema,
});

export const lockSchema = z.strictObject({
  ...LOCK_IDS,
  resource: z.string(),
  /** Its name with the varying parts masked. */
  family: z.string().optional(),
  /** Epoch ms of the server when the nodes were read. */
  readAt: epochMs,
  layout: layoutSchema.nullable(),
  /** `possible`: nothing confirms that the key is a lock, so it raises no issue or alert. */
  certainty: z.enum(CERTAINTIES),
  confirmedBy: confirmationSchema.nullable(),
  /** What makes a possible lock look like one; left out if it has neither. */
  resemblance: z.enum(["token", "lock_word"]).optional(),
  verdict: z.enum(VERDICTS),
  /** Its worst condition, otherwise its verdict. */
  status: z.enum(LOCK_STATUSES),
  /** Of its issue; null without one. */
  severity: severitySchema.nullable(),
  /** Null where waiters are unknown. */
  waiting: waitingSchema.nullable(),
  /** What can be done to this lock. Roles are checked separately. */
  actions: actionsSchema,
  /** The action of the advice, if the lock has an issue. Read the lock for the reason and the check before acting. */
  advisedAction: adviceSchema.shape.action.optional(),
  holder: z
    .strictObject({
      fingerprint: z.string(),
      label: z.string().nullable(),
      /** The host or process in `label`, without times and counts; null if it names none. Left out if `label` needs no shortening. */
      shortLabel: z.string().nullable().optional(),
      /** `label` is the lock's value, with random parts masked. Only operators get it. */
      isValue: z.literal(true).optional(),
      client: holderClientSchema.nullable().optional(),
      /** Null unless a trace saw it acquire or renew the lock, and for a `client`. */
      connection: holderConnectionSchema.nullable().optional(),
    })
    .nullable(),
  /** Null unless a client holds the lock. */
  holderState: holderStateSchema.nullable().optional(),
  /** Nodes that hold the holder's token. */
  votes: z.number().int().nonnegative(),
  margin: z.number().int().nullable(),
  heldForAtLeastMs: remainingMs.nullable(),
  /** The longest time for which a holder that has not released may still rely on the lock, whatever the nodes show. 0 if none; null if unknown or endless. */
  holderValidityMs: remainingMs.nullable(),
  /** A holder whose keys were lost or taken away, and who may still rely on the lock for `validityMs` (null = no end). */
  formerHolder: holdSchema
    .pick({ fingerprint: true, client: true, label: true, end: true, lostBy: true })
    .extend({ validityMs: remainingMs.nullable() })
    .optional(),
  freeFromMs: remainingMs.nullable(),
  noExpiry: z.boolean(),
  /** From its holder, a rule or its layout. */
  purpose: z.enum(PURPOSE_KINDS),
  firstSeenAt: epochMs.nullable(),
  /** The acquire was not observed, so the hold may be much older than `firstSeenAt`. */
  isAgeLowerBound: z.literal(true).optional(),
  /** Number of observed extensions. */
  renewals: z.number().int().nonnegative(),
  lastRenewedAt: epochMs.nullable().optional(),
  /** Largest observed remaining time of this token, milliseconds: the full length of the bar on the page. */
  fullMs: remainingMs.nullable(),
  usualHoldMs: z.strictObject({ p50: z.number(), p99: z.number() }).nullable(),
  /** The value was set by an operator's revoke: it has no holder and only keeps other clients out. */
  revoked: z.boolean(),
  /** What is unusual about it. */
  evidence: z.array(evidenceSchema),
  nodes: z.array(readingSchema),
});

export const scanSchema = z.strictObject({
  gaps: gapsSchema,
  /** Nodes whose keys were all read. */
  complete: z.number().int().nonnegative(),
  n: z.number().int().positive(),
  nodes: z.array(nodeScanSchema),
  /** Locks with new readings but without a new verdict; left out when there are few. At least 1 while a `failure` affects locks. */
  unjudged: z.number().int().positive().optional(),
  /** Present while a part of the console fails with an internal error. */
  failure: z.string().optional(),
});

const exactKeySchema = z.strictObject({
  ...LOCK_IDS,
  resource: z.string(),
  /** The nodes that replied and have the key. */
  nodes: z.array(z.string()),
  /** The longest TTL on these nodes. */
  remainingMs: remainingMs.nullable(),
});

export const lockListSchema = z.strictObject({
  readAt: epochMs,
  locks: z.array(lockSchema),
  /** How many match the filter, and how many there are by verdict without it. */
  total: z.number().int().nonnegative(),
  counts: z.record(z.enum(VERDICTS), z.number().int().nonnegative()),
  ...certaintyCountFields,
  /** `counts` without possible locks. */
  confirmedCounts: z.record(z.enum(VERDICTS), z.number().int().nonnegative()),
  /** Without the filter: confirmed locks that never expire, and those that need attention. */
  noExpiry: z.number().int().nonnegative(),
  /** Possible locks without a TTL. */
  possibleNoExpiry: z.number().int().nonnegative().optional(),
  problems: z.number().int().nonnegative(),
  /** With `include=free`: the free locks with an issue, which no other count has. Left out if there are none. */
  freeWithIssues: z.number().int().positive().optional(),
  /** On the first page: the key whose name is exactly `q`, even if it is no lock. It adds nothing to `locks` or a count. */
  exactKey: exactKeySchema.optional(),
  /** With `count=excluded`: how many locks that match otherwise each term of `exclude` leaves out. */
  excluded: z.array(z.strictObject({ term: z.string(), count: z.number().int().nonnegative() })).optional(),
  nextCursor: z.string().nullable(),
  scan: scanSchema,
});

export const lockDetailSchema = lockSchema.extend({
  /** A console before 0.7 sends none. */
  facts: keyFactsSchema.optional(),
  /** Its value, its name, a trace or a rule suggests that the key is not a lock. The advice then removes nothing. */
  looksLikeData: z.literal(true).optional(),
  diagnosis: diagnosisSchema,
  advice: adviceSchema,
  /** The rules are not loaded, so one may apply although `rule` is null. */
  rulesUnavailable: z.literal(true).optional(),
  /** An operator force-expired this unique token, and keys that were not renewed since remain. */
  forceExpireUnfinished: z.literal(true).optional(),
  /** What the holder waits for, down to the root blocker. */
  blocking: blockingSchema.nullable().optional(),
  /** Null without `holder.client`. */
  holding: holdingSchema.nullable().optional(),
  /** What the console cannot find out about holder and waiters, and how to grant it. */
  identityNote: z.string().nullable().optional(),
  unknownHolder: unknownHolderSchema.optional(),
  refusals: refusalsSchema.optional(),
  /** The holders of a shared lock, oldest first; empty if there are too many to read. Left out where the key does not list them. */
  sharers: z
    .array(z.strictObject({ fingerprint: z.string(), label: z.string().nullable(), firstSeenAt: epochMs }))
    .optional(),
  /** Whether `status` is `stuck`. */
  stuck: z.boolean(),
  /** When the console last saw the current token renewed; null if it never did. */
  lastRenewedAt: epochMs.nullable(),
  /** Whether typical hold times are known. Without them, a lack of evidence is no all-clear. */
  hasBaseline: z.boolean(),
  /** The most specific rule for its name. */
  rule: ruleSchema.nullable().optional(),
  /** The key exists and is only a possible lock. */
  mayNotBeLock: z.boolean(),
  /** Only for a revoked lock: how long its old holder may keep working, at most; null = no end known. */
  oldHolderMayActForMs: remainingMs.nullable().optional(),
  timeline: z.array(lockEventSchema),
  /** Sentences for the operator: what blocks the lock, and whether it ends by itself. */
  hints: z.array(z.string()),
  /** A hint that the name is also held in another database or with another prefix. Its absence proves nothing. */
  alsoHeld: z.string().optional(),
  /** Per node: whether a client could acquire the lock there now, and if not, why and when; null = never by itself, or not known. */
  obstacles: z.array(
    z.strictObject({
      node: z.string(),
      canAcquire: z.boolean().nullable(),
      reason: z.string(),
      freeInMs: remainingMs.nullable(),
    }),
  ),
  /** When an acquire could succeed next; null = not by itself, or not known. */
  nextChance: z.strictObject({ inMs: remainingMs.nullable(), text: z.string() }),
  /** Typical times for this name and for similar names; null with too few observations. */
  usual: z.strictObject({
    resource: usualSchema.nullable(),
    pattern: usualSchema.nullable(),
    /** The expiry that locks with similar names are given at most, as a rule. */
    expiry: z
      .strictObject({ name: z.string(), locks: z.number().int().positive(), ms: remainingMs })
      .nullable()
      .optional(),
  }),
  /**
   * Clients that wait for it, where their software writes them to Redis; `atMost`: some of them may wait for something else; `order`: the
   * first ones in the queue, where that is known.
   */
  waiters: z.strictObject({
    visible: z.boolean(),
    count: z.number().int().nonnegative().nullable(),
    atMost: z.boolean(),
    order: z.array(z.string()).nullable(),
    note: z.string(),
    /** Waiting calls that clients of the engine report, longest wait first. */
    clients: z.array(waitingClientSchema).optional(),
  }),
  trace: lastTraceSchema.nullable().optional(),
  /** The default duration of a trace of this lock. */
  traceMs: remainingMs.optional(),
  /** The lock of this name that this console holds itself, without the token. */
  ownedByConsole: z
    .strictObject({
      keepAlive: z.boolean(),
      resources: z.array(z.string()),
      note: z.string().nullable(),
      /** When the console stops extending it; left out when it does not until the release. */
      keepAliveEndsInMs: remainingMs.optional(),
      /** The latest extension was not confirmed by a quorum. */
      extensionFailing: z.literal(true).optional(),
    })
    .nullable(),
  quorum: z.number().int().positive(),
  n: z.number().int().positive(),
});

export const auditEntrySchema = z.strictObject({
  id: z.string(),
  /** The same for intent and outcome of one action. */
  correlationId: z.string(),
  at: epochMs,
  phase: z.enum(["intent", "outcome"]),
  actor: z.string(),
  /** Closed list, noun.past_tense_verb. */
  action: z.string(),
  target: z.string(),
  reason: z.string().nullable(),
  outcome: z.string().nullable(),
  details: z.unknown(),
});

export const auditListSchema = z.strictObject({
  entries: z.array(auditEntrySchema),
  /** For older entries; null when the console has no more in memory. */
  nextCursor: z.string().nullable(),
  /** Lines of the record that cannot be parsed and are not listed; left out when there are none. */
  unreadable: z
    .strictObject({
      lines: z.number().int().positive(),
      /** Where the first of them begins in the file, and with what. */
      firstByte: z.number().int().nonnegative(),
      begins: z.string(),
    })
    .optional(),
});

export const errorBodySchema = z.strictObject({
  error: z.strictObject({
    code: z.string(),
    message: z.string(),
    requestId: z.string(),
    details: z.unknown().optional(),
  }),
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
