import type {
  Advice,
  Cluster,
  ClusterNode,
  Diagnosis,
  DoubleHolder,
  FamilyOf,
  HolderConnection,
  HoldRecord,
  IsRetired,
  Issue,
  LockState,
} from "@/lib/contract";
import type { AlertState, Member, Problem, StoredAlert } from "./state";

/** Locks or nodes with one cause. */
export interface IssueFacts extends Pick<Issue, "id" | "kind" | "severity"> {
  readonly locks: readonly { readonly resource: string; readonly fingerprint: string | null }[];
  /** So many of the locks, at the end, are only warnings. */
  readonly warnings?: number;
  /** No connection is known for any of the locks. */
  readonly lacksConnections?: boolean;
  /** The return of its nodes would let a second client acquire some lock. */
  readonly hasExposedLocks?: boolean;
  /** An outage keeps the console from checking it. */
  readonly isUnconfirmed?: boolean;
  /** Its own ID, where `id` is that of the alert that it continues. */
  readonly issueId?: string;
  /** Costly, so it is called only for issues that get an alert. */
  describe(itemsMax: number): Issue;
  /** Also for a lock that is free. */
  diagnose?(resource: string): Diagnosis;
  /** The advice for one lock, with its holder's address. */
  adviseOperator?(resource: string): Advice;
}

/** What the page of one of an issue's locks says. */
export function describeLock(issue: IssueFacts, resource: string): string {
  const { headline = null, facts = [] } = issue.diagnose?.(resource) ?? {};
  return (headline === null ? facts : [`${headline}.`, ...facts]).join(" ");
}

/**
 * The critical issues, each with only its critical locks: a warning sends no alert and keeps none firing. An
 * unconfirmed issue starts no alert, and `markUnconfirmed` marks the one that it has.
 */
export function listAlertingIssues({ issues }: Pick<Facts, "issues">): IssueFacts[] {
  return issues
    .filter(({ severity, isUnconfirmed }) => severity === "critical" && !isUnconfirmed)
    .map(({ warnings, ...issue }) => (warnings ? { ...issue, locks: issue.locks.slice(0, -warnings) } : issue));
}

/** What is known of a cluster at one moment. */
export interface Facts {
  /** Epoch milliseconds. */
  readonly now: number;
  readonly cluster: Cluster;
  /** All of them, most urgent first. */
  readonly issues: readonly IssueFacts[];
  /** False while some locks have not been judged. */
  readonly areIssuesComplete: boolean;
  /** The stored rules are not in effect yet, so a lock that only a rule identifies is not listed. */
  readonly areRulesMissing?: boolean;
  /** The scan of this node is incomplete, but has every confirmed lock. */
  readonly lacksOnlyPossibleLocks?: (node: string) => boolean;
  /** One listed lock; undefined when it is not listed. */
  readonly lockOf: (resource: string) => LockState | undefined;
  /** The locks of alerts that are no longer among the causes, read by name: a lock can be held without being listed. */
  readonly reread?: ReadonlyMap<string, LockState>;
  /** A "not locks" rule matches the name. */
  readonly isRuledOut?: (resource: string) => boolean;
  /** With its address, which `lockOf` leaves out. */
  readonly findConnection?: (resource: string) => HolderConnection | null;
  /** The latest hold of a lock with this token, if it is still in memory. */
  readonly findHold?: (resource: string, fingerprint: string | null) => HoldRecord | undefined;
  readonly isRetired?: IsRetired;
  readonly familyOf?: FamilyOf;
  readonly findRunbook?: (locks: Problem["locks"]) => string | undefined;
  /** Second holders since the start of this process. */
  readonly incidents: readonly DoubleHolder[];
}

/** What is known from before: the stored state, and which alerts this process has seen itself. */
export interface Before extends Pick<AlertState, "alerts" | "mutes" | "maintenance"> {
  readonly seenHere: ReadonlySet<string>;
  /** IDs of the issues in overflow alerts; missing unless this process made the previous evaluation. */
  readonly overflowing?: ReadonlySet<string>;
}

export interface Finding extends Problem {
  /** Its holds or overlaps that are not silenced, see `describeHolds`. */
  readonly holds?: {
    readonly followed: readonly Pick<Member, "resource" | "fingerprint" | "isProven">[];
    readonly count: number;
  };
  /** For an overflow alert: the IDs of its issues, which are too many to store, and whether one of them is new. */
  readonly overflow?: { readonly issues: readonly string[]; readonly hasGrown: boolean };
}

/** How the problems of some causes are found, and when an alert about one of them is over. */
export interface Rule {
  find(facts: Facts, before: Before): readonly Finding[];
  /** Whether a problem that is not found is known to be over. A node that does not answer proves nothing. */
  isOver(alert: StoredAlert, facts: Facts, before: Before): boolean;
}

/** These last until the configuration changes, and say nothing about a key that can be read. */
const LASTING_GAPS: readonly ClusterNode["mirror"]["problem"][] = [
  "forbidden",
  "disabled_command",
  "pattern",
  "other_database",
];

/** Whether a node responds and has been scanned as far as it can be. One that is no longer in the cluster can show nothing any more. */
export function isKnown({ nodes }: Cluster, id: string, lacksOnlyPossibleLocks = false): boolean {
  const node = nodes.find((one) => one.id === id);
  if (node === undefined) return true;
  return (
    isAnswering(node) &&
    (node.mirror.state === "complete" || lacksOnlyPossibleLocks || LASTING_GAPS.includes(node.mirror.problem))
  );
}

export function isAnswering({ state, condition }: ClusterNode): boolean {
  return state !== "down" && state !== "loading" && condition !== "unreachable";
}
