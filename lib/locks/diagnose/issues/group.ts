// Groups the locks with one cause into issues, and describes each. The input is `RowGroup`s: rows with equal traits,
// whose `first` row and small `sample` stand for all. Those with one `groupKey` become the *parts* of a `Group`, which
// is returned as a `GroupedIssue`, whose `describe` makes the API's `Issue`, with its texts and advice.
//
// A group's `trouble` is what is wrong with its nodes, or null if it is about locks. An advice's *check* is what the
// operator must verify before acting. A *service* is several client processes with one name.

import {
  type Advice,
  BULK_ITEMS_MAX,
  type Cluster,
  compareNames,
  type Diagnosis,
  describeClient,
  EVIDENCE_KINDS,
  type Evidence,
  FAMILY_LOCKS_MAX,
  ISSUE_KINDS,
  type Issue,
  lockIdsOf,
  orderOf,
  type PendingAlert,
  rankSeverity,
  toApiConnection,
  VERDICTS,
  type Waiting,
} from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { HOLDER_ISSUES } from "../assess/assess";
import { ABANDONED } from "../assess/conditions/stuck";
import { hasUnexplained, type LockIssue } from "../assess/facts";
import { EXPIRES_SOON_MS } from "../assess/phrases";
import { investigate, toAdvice } from "../assess/plan";
import type { LockRow } from "../rows/row";
import { joinRows, type RowGroup } from "../rows/row-groups";
import { countStatuses } from "../rows/status-counts";
import { compareAges, encodeConnection, NAMED_MAX, selectFirst } from "../rows/traits";
import type { IssueAges } from "./issue-ages";
import { listNodeIssues, listServerIssues, type NodeIssue } from "./node-issues";

/** The locks of one cause. */
interface Group
  extends Omit<NodeIssue, "severity">,
    Pick<Issue, "severity" | "forceExpireUnfinished" | "locksListedSeparately"> {
  /** The family pattern of the locks' names; null if the cause is about nodes or processes. */
  readonly pattern: string | null;
  readonly parts: Pick<RowGroup, "first" | "rows">[];
  /** The samples of its parts. What holds for all of these holds for all its locks. */
  readonly sample: LockRow[];
  /** The locks that the return of its nodes would open to a second client. They may belong to other issues. */
  exposed?: Pick<RowGroup, "rows" | "sample">[];
  /** Monotonic milliseconds. */
  since: number;
}

/** An issue without its advice and texts, which are too costly to compute for thousands. */
export interface GroupedIssue extends Pick<Issue, "id" | "kind" | "severity"> {
  readonly locks: readonly Pick<LockRow, "resource" | "fingerprint">[];
  /** The number of locks that are only warnings. They are at the end of `locks`. */
  readonly warnings: number;
  readonly lacksConnections: boolean;
  /** The return of its nodes would let a second client acquire some lock. */
  readonly hasExposedLocks: boolean;
  /** An outage keeps the console from checking any of its locks. */
  readonly isUnconfirmed: boolean;
  /** @param itemsMax number of locks to name */
  describe(itemsMax: number): Issue;
  diagnose(resource: string): Diagnosis;
  /** The advice for one lock, with its holder's address. */
  adviseOperator(resource: string): Advice;
}

/** What `listIssues` needs besides the rows: the time, the ages of issues, and functions that inspect a lock. */
export interface IssueContext {
  /** Monotonic milliseconds. */
  readonly now: number;
  readonly ages: IssueAges;
  toEpoch(at: number): number;
  adviseLock(lock: LockRow, showsAddresses?: boolean): Advice;
  diagnose(lock: LockRow): Diagnosis;
  countWaiting(lock: LockRow): Waiting | null;
  findPendingAlert(lock: LockRow): PendingAlert | undefined;
  findLostVotes(nodes: readonly string[], itemsMax: number): Issue["lostVotes"];
}

/**
 * The kinds of issue that take their advice from one lock, each with its actions in order of preference. The lock whose
 * advised action comes first is chosen, and is listed first.
 */
const LEADING_ACTIONS: Partial<Record<Issue["kind"], readonly Advice["action"][]>> = {
  // One lock is enough, so the least disruptive step wins.
  deadlock: ["wait", "request_release", "revoke"],
  // The check is about the process, so it also covers the locks that nobody waits for.
  client: ["force_expire", "investigate"],
};
const BY_ATTENTION = orderOf("attention").compare;
const NAMES_MAX = 3;
const MAY_BE_IN_USE_ADVICE = toAdvice(
  investigate("Some of these locks may still be in use.", "Open each lock, and follow its advice."),
);
const OPEN_EACH_LOCK_ADVICE = toAdvice(
  investigate("Advice may differ between these locks.", "Open each lock to see its advice."),
);

/**
 * Groups the assessed locks by their cause, most urgent first. Each issue of the nodes starts a group. A lock joins one
 * if that issue affects it, and a node failure can cause all its conditions (`followsNodes`). Otherwise it joins the
 * group of its own `groupKey`.
 */
export function listIssues(
  alike: readonly Pick<RowGroup, "first" | "rows" | "sample">[],
  cluster: Cluster,
  issueContext: IssueContext,
): GroupedIssue[] {
  const { now } = issueContext;
  const troubled = listNodeIssues(cluster).map(
    (issue): Group => ({ ...issue, pattern: null, parts: [], sample: [], since: now }),
  );
  // These take in no locks, since they cause no condition of a lock.
  const ofServers = listServerIssues(cluster).map((issue): Group => {
    const ageMs = issueContext.toEpoch(now) - (issue.serverFinding?.since ?? 0);
    return { ...issue, pattern: null, parts: [], sample: [], since: now - ageMs };
  });
  const groups = new Map([...troubled, ...ofServers].map((group) => [group.key, group]));
  const byNode = new Map(troubled.flatMap((group) => group.nodes.map((node) => [node, group] as const)));
  const withIssue = alike.filter(({ first }) => first.severity !== null).sort((a, b) => BY_ATTENTION(a.first, b.first));
  for (const { first, rows, sample } of withIssue) {
    const issue = first.assessment.issue as LockIssue;
    const failure = findNodeFailure(first, byNode);
    const group = (issue.followsNodes ? failure : undefined) ?? groups.get(issue.groupKey) ?? createGroup(issue);
    groups.set(group.key, group);
    group.parts.push({ first, rows });
    for (const lock of sample) group.sample.push(lock);
    for (const each of first.isExposed ? troubled : [])
      if (first.states.some(({ node, silent }) => silent !== null && byNode.get(node) === each))
        each.exposed = [...(each.exposed ?? []), { rows, sample }];
    // A group with lost holds names the nodes that lost their keys.
    if (issue.loss?.nodes.some((node) => !group.nodes.includes(node)))
      group.nodes = [...new Set([...group.nodes, ...issue.loss.nodes])].sort();
    // A node's issue keeps its own severity and age. The rest applies to locks that are listed under their own cause:
    // the issues of the nodes that affect them only count them.
    if (group === failure) continue;
    for (const each of troubled)
      if (each === failure || issue.loss?.nodes.some((node) => byNode.get(node) === each))
        each.locksListedSeparately = (each.locksListedSeparately ?? 0) + rows.length;
    if (issue.severity === "critical") group.severity = "critical";
    for (const { assessment } of sample) group.since = Math.min(group.since, assessment.issue?.since ?? now);
  }
  issueContext.ages.update(groups, now);
  const ranked = [...groups.values()].map((group) => ({ group, impact: rateImpact(group) })).sort(byUrgency);
  return ranked.map(({ group }) => {
    const locks = listLocks(group);
    const findLock = (name: string): LockRow => locks.find(({ resource }) => resource === name) as LockRow;
    return {
      id: idOf(group),
      kind: group.kind,
      severity: group.severity,
      locks,
      warnings: joinRows(group.parts.filter(({ first }) => first.severity === "warning")).length,
      hasExposedLocks: group.exposed !== undefined,
      lacksConnections: group.sample.every(({ connection }) => connection === undefined),
      isUnconfirmed: group.trouble === null && group.sample.every(({ assessment }) => assessment.issue?.isUnconfirmed),
      describe: (itemsMax) => describeGroup(group, locks, itemsMax, issueContext),
      diagnose: (name) => issueContext.diagnose(findLock(name)),
      adviseOperator: (name) => issueContext.adviseLock(findLock(name), true),
    };
  });
}

/**
 * All locks of a group, the critical ones first. Only the first `NAMED_MAX`, which an issue names, are fully sorted.
 */
function listLocks({ parts, sample }: Group): LockRow[] {
  const locks = joinRows(parts);
  for (const [place, lock] of selectFirst(sample, NAMED_MAX, BY_ATTENTION).entries()) {
    locks[locks.indexOf(lock)] = locks[place] as LockRow;
    locks[place] = lock;
  }
  return locks;
}

function createGroup({
  kind,
  family,
  severity,
  groupKey,
  since,
  isForceExpireUnfinished,
  isOfConnection,
}: LockIssue): Group {
  const pattern = kind in LEADING_ACTIONS || kind === "lost" || isOfConnection ? null : family;
  const forceExpireUnfinished = isForceExpireUnfinished || undefined;
  return {
    key: groupKey,
    kind,
    severity,
    since,
    pattern,
    forceExpireUnfinished,
    nodes: [],
    trouble: null,
    parts: [],
    sample: [],
  };
}

/**
 * The issue of the nodes that affects a lock, if any. It is that of the first of these nodes that has an issue: one
 * whose keys are unknown (`silent`), one that may not vote (`barred`), or one on which the lock was lost.
 */
function findNodeFailure({ states, assessment }: LockRow, byNode: ReadonlyMap<string, Group>): Group | undefined {
  if (byNode.size === 0) return undefined;
  const silent = states.find(({ node, silent }) => silent !== null && byNode.has(node));
  // Any trouble but `slow` and `faulty` bars a node, such as a quarantine. The default `slow` skips healthy nodes.
  const barred = states.find(({ node }) => !["slow", "faulty"].includes(byNode.get(node)?.trouble ?? "slow"));
  return byNode.get((silent ?? barred)?.node ?? assessment.issue?.loss?.nodes.find((node) => byNode.has(node)) ?? "");
}

function idOf({ kind, key }: Group): string {
  return `${kind === "no_quorum" ? "nodes" : kind}-${fingerprintOf(key)}`;
}

/**
 * Builds the API's description of a group. `all` has every lock of the group, and `locks` only its sample, from which
 * most fields are derived.
 */
function describeGroup(group: Group, all: readonly LockRow[], itemsMax: number, issueContext: IssueContext): Issue {
  const { kind, pattern, trouble } = group;
  const locks = group.sample.sort(BY_ATTENTION);
  const freeAt = locks.reduce((latest, lock) => Math.max(latest, lock.freeAt), 0);
  const { now, adviseLock } = issueContext;
  // `client` is set if all locks have the same known client, and `service` if a `client` issue covers several.
  const clients = new Map<string | undefined, LockRow["client"]>();
  // The holder beside a force-expired token may be a later one, which is not at fault.
  const namesHolder = trouble === null && !(kind === "leftover" && group.forceExpireUnfinished);
  for (const each of namesHolder ? locks.map(findClient) : []) clients.set(each?.id, each);
  const [firstClient] = clients.values();
  const client = (clients.size === 1 && firstClient) || undefined;
  const service =
    kind === "client" && firstClient && !client ? { name: firstClient.name, processes: clients.size } : undefined;
  // `leading` is the lock whose advice stands for the issue, for the kinds in `LEADING_ACTIONS`. A service has none,
  // because a check names one process. `example` is the lock to list first: the leading one, or else the worst.
  const order = service ? undefined : LEADING_ACTIONS[kind];
  const worstFirst = HOLDER_ISSUES.includes(kind) ? locks.toSorted((a, b) => compareHarm(a, b, now)) : locks;
  const leading = order && pickByAdvice(worstFirst, order, adviseLock);
  const example = leading ?? worstFirst[0];
  // `first` has the locks to list by name. The sample suffices for up to `NAMED_MAX` of them.
  const named = itemsMax > NAMED_MAX ? selectFirst(all, itemsMax, BY_ATTENTION) : locks;
  const first = (example ? [example, ...named.filter((lock) => lock !== example)] : named).slice(0, itemsMax);
  const counts = Object.fromEntries(VERDICTS.map((verdict) => [verdict, 0])) as Issue["counts"];
  for (const part of group.parts) counts[part.first.verdict] += part.rows.length;
  const evidence = new Set<Evidence["kind"]>();
  for (const lock of locks) for (const each of lock.evidence) evidence.add(each.kind);
  const partialEvidence = EVIDENCE_KINDS.filter(
    (each) => evidence.has(each) && locks.some((lock) => lock.evidence.every(({ kind }) => kind !== each)),
  );
  const statuses = kind === "stuck" ? countStatuses(group.parts) : [];
  const names = pattern === null ? listNames(locks) : locks.length === 1 ? (locks[0]?.resource ?? pattern) : pattern;
  const holder = client ? describeClient(client) : pattern === null || !namesHolder ? null : findProcess(locks);
  const connection = namesHolder ? findCommonConnection(locks) : undefined;
  const isClosed =
    connection !== undefined &&
    locks.every(({ assessment }) => hasUnexplained(assessment.conditions, "connection_closed"));
  // One check covers all locks if they were held on one connection that has closed, or if `sharesEvidence` says so.
  const isShared = isClosed || sharesEvidence(group, holder !== null);
  return {
    id: idOf(group),
    kind,
    severity: group.severity,
    blocking: (kind === "stuck" && locks.every(({ status }) => status === "blocking")) || undefined,
    suspect: (kind === "stuck" && locks.every(({ status }) => status === "suspect")) || undefined,
    statuses: statuses.length > 1 ? statuses : undefined,
    since: issueContext.toEpoch(group.since),
    past: describePast(locks, issueContext),
    pendingAlert: trouble === null && group.severity === "warning" ? findFirstAlert(locks, issueContext) : undefined,
    waiting: sumWaiting(locks.map(issueContext.countWaiting)),
    locks: all.length,
    locksListedSeparately: group.locksListedSeparately,
    lostVotes: trouble === null || group.serverFinding ? undefined : issueContext.findLostVotes(group.nodes, itemsMax),
    exposed: group.exposed && describeExposed(group.exposed),
    counts,
    names: trouble === null ? names : null,
    holder,
    client,
    connection: toApiConnection(connection, false, issueContext.toEpoch(now) - now) ?? undefined,
    holderState: trouble === null ? findCommonHolderState(locks) : undefined,
    service,
    nodes: group.nodes,
    trouble,
    troubles: group.troubles,
    unconfirmed: group.unconfirmed,
    isPaused: group.isPaused,
    isEmptied: group.isEmptied,
    fault: group.fault,
    serverFinding: group.serverFinding,
    shardOutage: group.shardOutage,
    forceExpireUnfinished: group.forceExpireUnfinished,
    search:
      kind === "client"
        ? `is:stuck process:${client?.id ?? quote(service?.name ?? "")}`
        : describeSearch(group, counts),
    // An issue of the nodes gets no advice here. The processes of a service share no evidence, hence `false`.
    advice: service
      ? adviseOnService(adviseGroup(worstFirst, all, adviseLock, false))
      : trouble === null
        ? ((leading && adviseLock(leading)) ?? adviseGroup(worstFirst, all, adviseLock, isShared))
        : null,
    evidence: EVIDENCE_KINDS.filter((each) => evidence.has(each)),
    partialEvidence: partialEvidence.length > 0 ? partialEvidence : undefined,
    purpose: locks.every(({ purpose }) => purpose === locks[0]?.purpose) ? locks[0]?.purpose : undefined,
    sharesEvidence: isShared || undefined,
    freeFromMs: Number.isFinite(freeAt) ? Math.max(0, Math.round(freeAt - now)) : null,
    items: first.map(({ resource, fingerprint }) => ({ ...lockIdsOf(resource), resource, fingerprint })),
  };
}

/** The earliest alert among the first locks, the oldest and the longest warned of; or else why the first sends none. */
function findFirstAlert(locks: readonly LockRow[], { findPendingAlert }: IssueContext): PendingAlert | undefined {
  const likely = new Set([
    ...locks.slice(0, NAMED_MAX),
    ...selectFirst(locks, FAMILY_LOCKS_MAX, compareAges),
    ...selectFirst(locks, 1, (a, b) => (a.assessment.issue?.since ?? 0) - (b.assessment.issue?.since ?? 0)),
  ]);
  const pending = [...likely].flatMap((lock) => findPendingAlert(lock) ?? []);
  return pending.sort((a, b) => (a.inMs ?? Number.MAX_VALUE) - (b.inMs ?? Number.MAX_VALUE))[0];
}

function describeExposed(parts: NonNullable<Group["exposed"]>): Issue["exposed"] {
  const samples = parts.flatMap(({ sample }) => sample);
  const named = selectFirst(samples, NAMED_MAX, (a, b) => compareNames(a.resource, b.resource));
  return {
    locks: parts.reduce((sum, { rows }) => sum + rows.length, 0),
    items: named.map(({ resource }) => ({ ...lockIdsOf(resource), resource })),
  };
}

/** Worst first: by severity, then a lock that is not about to expire, then by its waiters and by the time that it has left. */
function compareHarm(a: LockRow, b: LockRow, now: number): number {
  const findEnd = ({ assessment, freeAt }: LockRow): number =>
    assessment.issue?.holderState === "renewing" || assessment.issue?.holderState === "late"
      ? Number.MAX_SAFE_INTEGER
      : Math.min(freeAt, Number.MAX_SAFE_INTEGER);
  const expiresSoon = (lock: LockRow): number => Number(findEnd(lock) - now <= EXPIRES_SOON_MS);
  return (
    rankSeverity(a) - rankSeverity(b) ||
    expiresSoon(a) - expiresSoon(b) ||
    (b.shownWaiters ?? 0) - (a.shownWaiters ?? 0) ||
    findEnd(b) - findEnd(a)
  );
}

function findCommonHolderState(locks: readonly LockRow[]): Issue["holderState"] {
  const state = locks[0]?.assessment.issue?.holderState;
  return state && locks.every(({ assessment }) => assessment.issue?.holderState === state) ? state : undefined;
}

function describePast(locks: readonly LockRow[], { now, toEpoch }: IssueContext): Issue["past"] {
  let [lastAt, until] = [Number.NEGATIVE_INFINITY, now];
  for (const { assessment } of locks) {
    lastAt = Math.max(lastAt, assessment.issue?.past?.lastAt ?? lastAt);
    until = Math.max(until, assessment.issue?.past?.until ?? until);
  }
  return Number.isFinite(lastAt) ? { lastAt: toEpoch(lastAt), clearsInMs: Math.round(until - now) } : undefined;
}

function findCommonConnection([first, ...others]: readonly LockRow[]): LockRow["connection"] {
  return first && others.every((lock) => encodeConnection(lock) === encodeConnection(first))
    ? first.connection
    : undefined;
}

function findProcess(locks: readonly LockRow[]): string | null {
  const process = locks[0]?.holderProcess ?? null;
  return process !== null && locks.every(({ holderProcess }) => holderProcess === process) ? process : null;
}

/** The holder that the issue is about. */
function findClient({ client, assessment: { issue } }: LockRow): LockRow["client"] {
  return issue?.loss ? issue.loss.client : client;
}

function sumWaiting(all: readonly (Waiting | null)[]): Waiting | null {
  const known = all.filter((waiting) => waiting !== null);
  const count = known.reduce((sum, waiting) => sum + waiting.count, 0);
  // Nobody waits only if that is known of every lock.
  if (count === 0 && (known.length < all.length || all.length === 0)) return null;
  return { count, longestMs: known.reduce((longestMs, waiting) => Math.max(longestMs, waiting.longestMs), 0) };
}

/**
 * Whether the same evidence covers all locks of a group, so that one check justifies an action on all of them. A common
 * family or a missing TTL is not enough: one job may have crashed while the next is running.
 */
function sharesEvidence({ kind, sample, forceExpireUnfinished }: Group, hasOneHolder: boolean): boolean {
  if (forceExpireUnfinished || kind === "split" || kind === "leftover") return true;
  return (
    hasOneHolder &&
    kind !== "lost" &&
    sample.every(({ assessment }) => hasUnexplained(assessment.conditions, ...ABANDONED))
  );
}

/**
 * The advice for a group: that of its worst lock, or a request to open each lock. Operators act on the whole group, so
 * any action but `investigate` is advised only if its check, if any, covers all locks, one bulk action can take them,
 * and each has the same reason and check.
 *
 * @param sample the group's sample, worst first
 * @param locks all its locks
 * @param isShared the same evidence covers all locks, so one check is enough
 */
function adviseGroup(
  sample: readonly LockRow[],
  locks: readonly LockRow[],
  adviseLock: IssueContext["adviseLock"],
  isShared: boolean,
): Advice | null {
  const [worst] = sample;
  if (worst === undefined) return null;
  const advice = adviseLock(worst);
  // The advice for a lock with a known connection says whether its holder is connected. That would mislead about locks
  // with other connections.
  const mayMislead = worst.connection != null && findCommonConnection(sample) === undefined;
  if (advice.action === "investigate") return mayMislead ? OPEN_EACH_LOCK_ADVICE : advice;
  if (advice.check !== null && locks.length > 1 && !isShared) return MAY_BE_IN_USE_ADVICE;
  if (locks.length > BULK_ITEMS_MAX) return OPEN_EACH_LOCK_ADVICE;
  const isSame = ({ reason, check }: Advice): boolean => reason === advice.reason && check === advice.check;
  return locks.every((lock) => lock === worst || isSame(adviseLock(lock))) ? advice : OPEN_EACH_LOCK_ADVICE;
}

function adviseOnService(advice: Advice | null): Advice {
  if (advice?.action === "wait") return advice;
  return toAdvice(
    investigate(
      "Several processes of one service are disconnected or unresponsive, as after a deployment. Their locks expire by themselves.",
      "If no deployment or restart explains it, check whether the processes are still running.",
    ),
  );
}

/** The lock whose advice comes first in `order`, among as many as one action takes. */
function pickByAdvice(
  locks: readonly LockRow[],
  order: readonly Advice["action"][],
  adviseLock: IssueContext["adviseLock"],
): LockRow | undefined {
  const actions = locks.slice(0, BULK_ITEMS_MAX).map((lock) => adviseLock(lock).action);
  const best = order.find((action) => actions.includes(action));
  return locks[best === undefined ? 0 : actions.indexOf(best)];
}

/** "a, b", or with many locks their patterns: "orders:*, report, …". */
function listNames(locks: readonly LockRow[]): string {
  const shorten = ({ resource, assessment }: LockRow): string =>
    (locks.length > NAMES_MAX ? assessment.issue?.family : null) ?? resource;
  const names = [...new Set(locks.map(shorten))].sort();
  return (names.length > NAMES_MAX ? [...names.slice(0, NAMES_MAX), "…"] : names).join(", ");
}

function describeSearch({ kind, pattern, forceExpireUnfinished }: Group, counts: Issue["counts"]): string {
  if (kind === "deadlock") return "evidence:deadlock";
  if (kind === "lost") return "evidence:lost";
  if (pattern === null) return kind === "stuck" ? "evidence:connection_closed" : "is:problem";
  const name = quote(pattern.replace(/\*.*/s, ""));
  const verdicts = `verdict:${VERDICTS.filter((verdict) => counts[verdict] > 0).join()}`;
  // The verdict of a lock with old keys changes with each hold.
  const leftover = forceExpireUnfinished && counts.held + counts.at_risk > 0 ? "is:problem" : verdicts;
  const flag = { split: verdicts, leftover, no_expiry: "is:problem no-expiry" }[kind as string];
  return `${flag ?? "is:problem"}${name === '""' ? "" : ` ${name}`}`;
}

/** A quote cannot be searched for, so a name with one is found by the part before it. */
function quote(name: string): string {
  return `"${name.split('"')[0]}"`;
}

/**
 * Rates an issue's impact for sorting; higher is more urgent. An outage is highest, since it blocks everybody. Waiters
 * count by their order of magnitude, so that issues do not swap places with each one that comes or goes.
 */
function rateImpact({ kind, severity, sample, serverFinding }: Group): number {
  if (kind === "no_quorum" || serverFinding?.kind === "two_primaries") return Number.MAX_SAFE_INTEGER;
  // Two holders do more harm than any wait.
  if (kind === "two_holders" || kind === "lost" || (kind === "expiring" && severity === "critical"))
    return Number.MAX_SAFE_INTEGER - 1;
  let waiters = 0;
  for (const { waiting, evidence } of sample)
    waiters += waiting?.count || Number(evidence.some((each) => each.kind === "clients_refused"));
  return Math.ceil(Math.log10(waiters + 1));
}

type Ranked = { readonly group: Group; readonly impact: number };

/** By severity, impact, kind and age. Not by TTL, which would change the order with every renewal. */
function byUrgency({ group: a, impact }: Ranked, { group: b, impact: otherImpact }: Ranked): number {
  if (a.severity !== b.severity) return a.severity === "critical" ? -1 : 1;
  const kinds = ISSUE_KINDS.indexOf(a.kind) - ISSUE_KINDS.indexOf(b.kind);
  return otherImpact - impact || kinds || a.since - b.since || (a.key < b.key ? -1 : 1);
}
