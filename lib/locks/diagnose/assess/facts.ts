import type {
  Certainty,
  Conclusion,
  Evidence,
  HolderClient,
  HolderSummary,
  HoldRecord,
  IssueKind,
  LockState,
  LockStatusKind,
  Purpose,
  Reading,
  RecordedConnection,
  Refusals,
  Rule,
  ServerFinding,
  Severity,
  TraceWarning,
  Waiting,
} from "@/lib/contract";
import type { Verdict } from "@/lib/engine/core";
import type { Recognition } from "@/lib/masters/layouts";
import type { ResourceFacts } from "../../holds/baselines/baselines";
import type { Occurrence, SeriesFacts } from "../../holds/ending/series";
import type { Vacancy } from "../../holds/ending/vacancies";
import type { ListConflict } from "../../holds/overlaps/list-conflicts";
import type { Overlap } from "../../holds/overlaps/overlaps";
import type { MissedKeyFacts } from "../../holds/removals/old-keys";
import type { HoldState } from "../../holds/state";
import type { RestartDoubt } from "../../holds/validity/restart-doubt";
import type { LostHold } from "../../holds/validity/validity";
import type { PlacementClaim } from "../../holds/verdict/claims";
import type { HolderFacts } from "../../observe/clients/directory";
import type { ViewContext } from "../../observe/context";
import type { KeyState } from "../../observe/mirror/key-state";
import type { NeighborFacts } from "../neighbors";
import type { FairQueue } from "../waits/fair-queues";
import type { TracedFinding } from "../waits/traces";
import type { Deadlock } from "../waits/wait-graph";
import type { Progress } from "./progress";

/** Everything that is known about one lock at one moment. Times are monotonic milliseconds. */
export interface LockFacts extends MissedKeyFacts {
  readonly resource: string;
  readonly now: number;
  readonly verdict: Verdict;
  readonly certainty: Certainty;
  readonly confirmedBy: LockState["confirmedBy"];
  readonly layout: Recognition | null;
  /** The holder's key on one node, or else any key of this name; null if no readable node has one. */
  readonly key: KeyState | null;
  readonly isRevoked: boolean;
  readonly nodeCount: number;
  /** Costly, and only needed for texts and advice. */
  nodes(): readonly Reading[];
  readonly servers: Pick<ViewContext, "findUptimeMs" | "hasStartedEmpty" | "countEvictions">;
  /** Too few nodes work for the holder to renew or release the lock. */
  readonly isInOutage: boolean;
  /** Set if no client can lock because an address leads to a Sentinel or a replica: the cause and the next step. */
  readonly wrongServer?: string | null | undefined;
  /** The current hold, and what is usual for its name. */
  readonly hold: ResourceFacts;
  /** Too few nodes can be read to tell who holds the lock, but its last known hold had ended before that. */
  readonly hasHoldEnded?: boolean;
  /** The verdict is `possibly_held` only because the holder can still reclaim the keys that it has lost. */
  readonly awaitsReclaim?: boolean;
  /** With `awaitsReclaim`: the end of the hold's validity, after which it cannot be reclaimed. */
  readonly reclaimableUntil?: number | undefined;
  /** The tokens on a minority that may have lost their quorum in a restart. */
  readonly restartDoubts?: readonly RestartDoubt[] | undefined;
  /** The lock's holds that are in memory, oldest first. */
  readonly holds: readonly HoldState[];
  /** A hold was dropped from memory while its holder may still rely on it. */
  readonly mayLackHolder?: boolean;
  /** A hold whose keys are gone while its holder may still rely on it. */
  readonly lost: (LostHold & { readonly client: HolderClient | null }) | null;
  /** What repeats in its earlier holds, such as expiries or crashes; null if nothing does. */
  readonly series: SeriesFacts | null;
  /** Set for a leader's lock that is free. */
  readonly vacancy: Vacancy | null;
  /** The overlap of two holders that both have their keys now, on different masters. */
  readonly rivals?: Overlap | null;
  /** Two clients of its family list masters whose quorums need not intersect. Set for only one lock of the family. */
  readonly listConflict?: ListConflict | null;
  /** A token that never had a quorum here is renewed, or its client reports it as held. */
  readonly isMinorityInUse?: boolean;
  /** How long a token has had its oldest key; infinite if that was there when the console began to watch. */
  readonly measureAgeMs?: (fingerprint: string) => number;
  /** Where the client of each token is known to lock. */
  readonly claims?: readonly PlacementClaim[];
  readonly owners?: LockState["owners"];
  /** A single key counts as not enough only because another token of its name needed a quorum. */
  readonly hasRival?: boolean;
  /** What the lock is for, as its holder or a rule declares it, or else as its layout implies. */
  readonly purpose: Purpose;
  /** An operator holds it in a console. */
  readonly isManual: boolean;
  /** How long the current hold has certainly lasted; null unless a client holds the lock, or may hold it. */
  readonly heldMs: number | null;
  /** The wall clock, epoch milliseconds. Only for comparison with the times that clients state. */
  readonly readAt: number;
  /** Age of the oldest change on a reachable node that may be unread. It could be a renewal or a release. */
  readonly unreadMs: number;
  /** Difference between the earliest and the latest expiry of the holder's token. */
  readonly spreadMs: number;
  /** How long that difference is known to have been unusually large; null if it is not. */
  readonly unevenForMs: number | null;
  /** The configured `REDLOCK_MAX_TTL_MS`; null without one. */
  readonly maxTtlMs: number | null;
  /** What is known about the holder's client; null unless that client reports itself. */
  readonly holder: HolderFacts | null;
  /** The last report of progress in the current hold. */
  readonly progress?: Progress | undefined;
  /** Clients that were seen to wait behind this holder. */
  readonly waiting: Waiting | null;
  /**
   * No queue or client report shows a waiter, so any in `waiting` come from a trace. Those may be a leader's standbys.
   */
  readonly isWaitingTraced?: boolean;
  /** The holder's connection, as a trace found it. Only set for a holder that does not report itself. */
  readonly connection?: RecordedConnection | undefined;
  readonly refusals?: Refusals | null | undefined;
  /** When the count of a reentrant lock last changed. Only set if it rises and falls without reaching zero. */
  readonly countChangedAt?: number | undefined;
  /** Texts may name the connection's host and the neighbor's job. Only set for one lock's detail or alert. */
  readonly showsAddresses?: boolean;
  /** The holder's name in the key's value. Only set in one lock's detail, for a reader who may see it. */
  readonly holderName?: string | null;
  /** What the library's key beside the lock says about the job. Only for display. */
  readonly neighbor?: NeighborFacts | undefined;
  readonly deadlock: Deadlock | null;
  /** The queue that blocks a name without a key. Only read for the detail of one lock. */
  readonly fairQueue?: FairQueue | undefined;
  /** So many nodes refuse every client's writes that no quorum is left. Only set for one lock's detail. */
  readonly areWritesRefused?: boolean;
  /** The result of `measureOwnerDoubtMs`. The holder is not named until that time has passed. */
  readonly ownerDoubtMs?: number;
  /** Only set for one lock's detail. */
  readonly serverErrors?: readonly ServerError[];
  /** What the servers behind its nodes mean for it, worst first. Only set for one lock's detail. */
  readonly serverFindings?: readonly ServerFinding[] | undefined;
  /** The fault and its next step, if each unreadable node has such a step. Only set for one lock's detail. */
  readonly rejection?: string | undefined;
  /** The return of a node would let a second client acquire some lock. Only set for a detail or an issue. */
  readonly hasExposedLocks?: boolean;
  /** A force-expire failed to wake the lock's waiters, and none has acquired since. Only set for one lock's detail. */
  readonly hasSleepers?: boolean;
  /**
   * The stored holds and those in memory, oldest first, with Unix times. This field and the next six are only set for
   * one lock's detail.
   */
  readonly recentHolds?: readonly HoldRecord[];
  /** The key is unconfirmed and keeps expiring: the review of possible locks gives it the sign `expiring`. */
  readonly keepsExpiring?: boolean;
  /** The mistakes that traces have found in how the lock is used, unless a later one says otherwise. */
  readonly tracedMistakes?: readonly Conclusion["kind"][];
  /** The harm that a recent trace has found. */
  readonly traceWarning?: TraceWarning | undefined;
  /** A lock with this name is held in another database, or with another prefix. */
  readonly isAlsoHeld?: boolean;
  /** A lock has this key's name with a prefix or suffix, and the key itself is not taken for a second lock. */
  readonly hasOwnLock?: boolean;
  /** For a CLI command: the evidence of the issue that a console has recorded for the current hold. */
  readonly recordedEvidence?: readonly Evidence["kind"][] | undefined;
  /** It is not listed, and only read at intervals since someone opened it. */
  readonly isSampled?: boolean;
  /** When its last trace ended, also if that saw nothing. */
  readonly tracedAt?: number | undefined;
  /** A trace of this process saw the holder renew the lock at this time or later. Only set for one lock's detail. */
  readonly tracedRenewalAt?: number | undefined;
  /** The latest trace of this hold. */
  readonly trace: TracedFinding | null;
  /** A trace found data under this name, and the key still holds no token. */
  readonly isData: boolean;
  /** Some client keeps accessing the key without changing it, as `AccessWatch` infers from its idle time. */
  readonly isAccessed: boolean;
  /** A token that an operator took away was written again. */
  readonly hasReturned: boolean;
  readonly rule: Rule | null;
  readonly areRulesLoaded: boolean;
  /** The last assessment of the same hold. */
  readonly previous: Assessment | null;
}

/**
 * What makes a condition expected, so that it raises no issue: an outage of the nodes, the lock's purpose, or an
 * operator who holds the lock manually.
 */
export type Explanation = "outage" | "purpose" | "manual";

/** What a condition means for its lock. Without a severity it raises no issue. */
export interface Rating {
  /** The status that the condition proposes for the lock; null for none. */
  readonly status: LockStatusKind | null;
  readonly severity: Severity | null;
}

export type ConditionKind =
  | Exclude<Evidence["kind"], "minority" | "never_renewed">
  | "force_expire_unfinished"
  | "stated_age"
  | "split"
  | "leftover"
  | "possibly_held"
  | "at_risk";

export interface Condition extends Rating {
  readonly kind: ConditionKind;
  readonly since: number;
  readonly explainedBy: Explanation | null;
  /** It was raised before an outage, which keeps the console from checking it now. */
  readonly isUnconfirmed?: boolean;
}

/** The conditions that apply to a lock, before they are rated. */
export type DetectedConditions = readonly Pick<Condition, "kind" | "explainedBy">[];

export interface Assessment {
  readonly status: LockStatusKind;
  /** Worst first: the critical ones, then the others, each in the order of the table. */
  readonly conditions: readonly Condition[];
  /** Null for a healthy lock and for a possible one. */
  readonly issue: LockIssue | null;
  /** When time alone will add a condition; infinite if never. */
  readonly reassessAt: number;
}

export interface LockIssue {
  readonly kind: IssueKind;
  readonly severity: Severity;
  readonly family: string;
  /** The same for all locks with one cause. Alerts are stored under its hash. */
  readonly groupKey: string;
  readonly since: number;
  /** Its holder is absent or has stopped renewing. `since` is then the time at which that was found. */
  readonly isAbandoned: boolean;
  /** A node failure can cause all its conditions. If a node has failed, the lock joins that node's issue instead. */
  readonly followsNodes: boolean;
  readonly isForceExpireUnfinished: boolean;
  /** The issue rests on conditions from before an outage, which keeps the console from checking them now. */
  readonly isUnconfirmed: boolean;
  /** Its worst condition is `connection_closed`. Such issues are grouped across families. */
  readonly isOfConnection: boolean;
  /** Null unless the issue is about the current holder. */
  readonly holderState: HolderSummary | null;
  /** For an issue about earlier holds: when it last occurred, and until when it stays an issue. */
  readonly past: Occurrence | null;
  /** For the kind `lost`: who lost the lock on which nodes, and when the issue ends. */
  readonly loss: {
    readonly client: HolderClient | null;
    readonly nodes: readonly string[];
    readonly until: number;
  } | null;
}

/** Whether a condition applies and nothing explains it. */
export function hasUnexplained(conditions: DetectedConditions, ...kinds: readonly ConditionKind[]): boolean {
  return conditions.some(({ kind, explainedBy }) => explainedBy === null && kinds.includes(kind));
}

/** Whether an assessment calls the hold stuck because it lasts unusually long, and nothing explains that. */
export function hasOverdueStuck(assessment: Pick<Assessment, "conditions"> | null): boolean {
  return (assessment?.conditions ?? []).some(
    ({ kind, status, explainedBy }) => kind === "held_long" && status === "stuck" && explainedBy === null,
  );
}

/** The condition from the last assessment of the same hold, if it raised an issue. */
export function findRaised({ previous }: Pick<LockFacts, "previous">, kind: ConditionKind): Condition | undefined {
  return previous?.conditions.find((each) => each.kind === kind && each.severity !== null && each.explainedBy === null);
}

export function isHeld({ verdict: { kind } }: Pick<LockFacts, "verdict">): boolean {
  return kind === "held" || kind === "at_risk";
}

/** Time until others can acquire the lock; infinite if never, or unknown. */
export function measureTimeLeft({ verdict, refusals }: Pick<LockFacts, "verdict" | "refusals">): number {
  return (refusals?.extendsTtl ? null : verdict.freeFromMs) ?? Number.POSITIVE_INFINITY;
}

/** The age of the hold through its rewrites. That is longer than `heldMs` where it may have been released and taken again. */
export function measureValueAgeMs({ heldMs, hold, now }: LockFacts): number | null {
  return heldMs === null || hold.maybeRetakenAt === undefined ? heldMs : now - (hold.firstSeenAt ?? now);
}

/** If the start of a hold is unknown, a trace that ended within this time counts as a trace of that hold. */
const RECENT_TRACE_MS = 5 * 60_000;

/** Whether a trace has run during this hold. The advice then stops suggesting one. */
export function wasTraced({ trace, tracedAt, hold, now }: LockFacts): boolean {
  return trace !== null || (tracedAt !== undefined && tracedAt >= (hold.firstSeenAt ?? now - RECENT_TRACE_MS));
}

/** Whether a holder that reports itself is disconnected or unresponsive. */
export function isHolderUnreachable({ holder }: Pick<LockFacts, "holder">): boolean {
  return holder?.client.status === "disconnected" || holder?.client.status === "unresponsive";
}

/** Whether a condition is about the keys of a force-expired token, while the lock also has other keys. */
export function isAboutEarlierToken({ kind }: Pick<Condition, "kind">, facts: LockFacts): boolean {
  return kind === "force_expire_unfinished" && !facts.isForceExpireUnfinished;
}

/** An error that keeps occurring on some nodes, and can keep a client from writing a lock. */
export interface ServerError {
  readonly code: string;
  readonly nodes: readonly string[];
  readonly remedy: string;
  /** It is so rare that healthy clients may cause it. */
  readonly mayBeHarmless: boolean;
}
