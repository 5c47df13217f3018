import type {
  Certainty,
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
  Severity,
  Waiting,
} from "@/lib/contract";
import type { Verdict } from "@/lib/engine/core";
import type { Recognition } from "@/lib/masters/layouts";
import type { ResourceFacts } from "../../holds/baselines/baselines";
import type { ListConflict } from "../../holds/list-conflicts";
import type { Overlap } from "../../holds/overlaps";
import type { Occurrence, SeriesFacts } from "../../holds/series";
import type { HoldState } from "../../holds/state";
import type { Vacancy } from "../../holds/vacancies";
import type { LostHold } from "../../holds/validity";
import type { HolderFacts } from "../../observe/clients/directory";
import type { KeyState } from "../../observe/mirror/key-state";
import type { NeighborFacts } from "../neighbors";
import type { FairQueue } from "../waits/fair-queues";
import type { Traced } from "../waits/traces";
import type { Deadlock } from "../waits/wait-graph";

/** Everything that is known about one lock at one moment. Times are monotonic milliseconds. */
export interface LockFacts {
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
  readonly findUptimeMs?: ((node: string) => number | null) | undefined;
  /** Too few nodes work for the holder to renew or release the lock. */
  readonly isInOutage: boolean;
  /** Set if no client can lock because an address leads to a Sentinel or a replica: the cause and the next step. */
  readonly wrongServer?: string | null | undefined;
  /** The current hold, and what is usual for its name. */
  readonly hold: ResourceFacts;
  /** Those that are in memory, oldest first. */
  readonly holds: readonly HoldState[];
  /** A hold was dropped from memory while its holder may still rely on it. */
  readonly mayLackHolder?: boolean;
  readonly lost: (LostHold & { readonly client: HolderClient | null }) | null;
  /** Null unless its earlier holds show something. */
  readonly series: SeriesFacts | null;
  /** Set for a leader's lock that is free. */
  readonly vacancy: Vacancy | null;
  /** Two holders that both have their keys now. */
  readonly rivals?: Overlap | null;
  /** Set for one lock of the family. */
  readonly listConflict?: ListConflict | null;
  /** A token that never had a quorum here is renewed, or its client reports it as held. */
  readonly isMinorityInUse?: boolean;
  /** As its holder or a rule declares it, or else its layout. */
  readonly purpose: Purpose;
  /** An operator holds it in a console. */
  readonly isManual: boolean;
  /** Null unless the lock is or may be held by a client. */
  readonly heldMs: number | null;
  /** The wall clock, epoch milliseconds. Only for comparison with the times that clients state. */
  readonly readAt: number;
  /** Age of the oldest change on a reachable node that may be unread. It could be a renewal or a release. */
  readonly unreadMs: number;
  /** Difference between the earliest and the latest expiry of the holder's token. */
  readonly spreadMs: number;
  /** How long that difference is known to have been unusually large; null if it is not. */
  readonly unevenForMs: number | null;
  readonly maxTtlMs: number | null;
  readonly holder: HolderFacts | null;
  /** Clients that were seen to wait behind this holder. */
  readonly waiting: Waiting | null;
  /** Only a trace shows them. They may be standbys. */
  readonly isWaitingTraced?: boolean;
  /** Of a holder that does not report itself. */
  readonly connection?: RecordedConnection | undefined;
  readonly refusals?: Refusals | null | undefined;
  /** When the count of a reentrant lock last changed. Only set if it rises and falls without reaching zero. */
  readonly countChangedAt?: number | undefined;
  /** Texts may name the connection's host and the neighbor's job. Only set for one lock's detail or alert. */
  readonly showsAddresses?: boolean;
  /** Only for display. */
  readonly neighbor?: NeighborFacts | undefined;
  readonly deadlock: Deadlock | null;
  /** The queue that blocks a name without a key. Only read for the detail of one lock. */
  readonly fairQueue?: FairQueue | undefined;
  /** A force-expire failed to wake its waiters, and none has acquired since. Also only for the detail. */
  readonly hasSleepers?: boolean;
  /** The stored holds and those in memory, oldest first, with Unix times. This and the next five are also only for the detail. */
  readonly recentHolds?: readonly HoldRecord[];
  /** The review of possible locks has this sign for it. */
  readonly keepsExpiring?: boolean;
  /** A trace has concluded that the application uses the lock wrongly, and no later one says otherwise. */
  readonly hasTracedMistake?: boolean;
  /** A lock with this name is held in another database, or with another prefix. */
  readonly isAlsoHeld?: boolean;
  /** For a command: the evidence of the issue that a console has recorded for the current hold. */
  readonly recordedEvidence?: readonly Evidence["kind"][] | undefined;
  /** It is not listed, and only read at intervals since someone opened it. */
  readonly isSampled?: boolean;
  /** When its last trace ended, also if that saw nothing. */
  readonly tracedAt?: number | undefined;
  /** The latest trace of this hold. */
  readonly trace: Traced | null;
  /** A trace found data under this name, and the key still holds no token. */
  readonly isData: boolean;
  /** See `AccessWatch`. */
  readonly isAccessed: boolean;
  /** A token that an operator took away was written again. */
  readonly hasReturned: boolean;
  /** Every key is one that a force-expire was meant to delete. */
  readonly isForceExpireUnfinished: boolean;
  readonly rule: Rule | null;
  readonly areRulesLoaded: boolean;
  /** The last assessment of the same hold. */
  readonly previous: Assessment | null;
}

/** What makes a condition expected, so that it raises no issue. */
export type Explanation = "outage" | "purpose" | "manual";

/** What a condition means for its lock. Without a severity it raises no issue. */
export interface Rating {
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
export type Found = readonly Pick<Condition, "kind" | "explainedBy">[];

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
  /** If a node has failed, the lock belongs to that node's issue instead. */
  readonly followsNodes: boolean;
  readonly isForceExpireUnfinished: boolean;
  /** See `Condition`. */
  readonly isUnconfirmed: boolean;
  /** It is about closed connections, whatever the family. */
  readonly isOfConnection: boolean;
  /** Null unless the issue is about the current holder. */
  readonly holderState: HolderSummary | null;
  /** For an issue about earlier holds. */
  readonly past: Occurrence | null;
  /** For the kind `lost`: who lost the lock on which nodes, and when the issue ends. */
  readonly loss: {
    readonly client: HolderClient | null;
    readonly nodes: readonly string[];
    readonly until: number;
  } | null;
}

/** Whether a condition applies and nothing explains it. */
export function has(conditions: Found, ...kinds: readonly ConditionKind[]): boolean {
  return conditions.some(({ kind, explainedBy }) => explainedBy === null && kinds.includes(kind));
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

/** Where the start of a hold is unknown, a trace of this age counts as one of it. */
const RECENT_TRACE_MS = 5 * 60_000;

/** Whether a trace has run during this hold, so that the advice moves on. */
export function wasTraced({ trace, tracedAt, hold, now }: LockFacts): boolean {
  return trace !== null || (tracedAt !== undefined && tracedAt >= (hold.firstSeenAt ?? now - RECENT_TRACE_MS));
}

export function isSilent({ holder }: Pick<LockFacts, "holder">): boolean {
  return holder?.client.status === "disconnected" || holder?.client.status === "unresponsive";
}
