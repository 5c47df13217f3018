import {
  type Advice,
  assessAvailability,
  CAUSE_KINDS,
  type Cause,
  type Cluster,
  type ClusterNode,
  describeClient,
  describeShardOutage,
  describeUnknownRoles,
  EVIDENCE_KINDS,
  getLockStatus,
  isStuck,
  NODE_TROUBLES,
  namePatternOf,
  OWN_SIGNS,
  resourceIdOf,
  VERDICTS,
} from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import type { LockRow } from "../list/row";
import { adviseGroup, pickByAdvice } from "./advice";
import { isHolderAbsent } from "./holder-evidence";
import type { WaitGraph } from "./waits";

/** What is read of a lock with a problem. */
export type ProblemLock = Pick<
  LockRow,
  "resource" | "verdict" | "noExpiry" | "evidence" | "freeFromMs" | "fingerprint" | "holderProcess" | "at"
> &
  Partial<Pick<LockRow, "client">> & {
    readonly states: readonly { readonly node: string; readonly silent: string | null }[];
  };

type Kind = Cause["kind"];
type Trouble = NonNullable<Cause["trouble"]>;

/** The locks of one cause. */
interface Group
  extends Pick<Cause, "troubles" | "unconfirmed" | "shardOutage" | "forceExpireUnfinished" | "locksListedSeparately"> {
  readonly key: string;
  readonly kind: Kind;
  readonly pattern: string | null;
  readonly holder: string | null;
  readonly nodes: readonly string[];
  readonly trouble: Trouble | null;
  readonly locks: ProblemLock[];
  readonly counts: Cause["counts"];
  readonly signs: Set<string>;
  /** When the last of the locks becomes free, monotonic milliseconds; infinite = never, or not known. */
  freeAt: number;
}

/** An issue without its advice and texts, which are too costly to compute for thousands. */
export interface Issue extends Pick<Cause, "id" | "kind"> {
  readonly locks: readonly { readonly resource: string }[];
  /** @param itemsMax number of locks to name */
  describe(itemsMax: number): Cause;
}

interface Grouping {
  /** Monotonic milliseconds. */
  readonly now: number;
  readonly adviseLock: (resource: string) => Advice;
  readonly waits?: Pick<WaitGraph, "findDeadlock">;
  /** Locks whose force-expire should be repeated. They are issues of their own, whether or not they have another problem. */
  readonly unfinished?: ReadonlySet<ProblemLock>;
}

/** Kinds whose advice is that of one lock, which is listed first: the one whose action comes first here. */
const LEADING_ACTIONS: Partial<Record<Kind, readonly Advice["action"][]>> = {
  // One lock is enough, so the least disruptive step wins.
  deadlock: ["wait", "request_release", "revoke"],
  // The check is about the process, so it also covers the locks that nobody waits for.
  client: ["force_expire", "investigate"],
};
const NAMES_MAX = 3;

/**
 * Problems by their cause, most urgent first. Locks that are a problem only because of a node's failure belong to the cause of that node. The locks
 * of one deadlock, or of one absent client, are one cause. The others share a cause when the kind of problem, the pattern of their names and the holder are the same.
 */
export function listIssues(locks: Iterable<ProblemLock>, cluster: Cluster, grouping: Grouping): Issue[] {
  const troubled = nodeGroups(cluster);
  const groups = new Map(troubled.map((group) => [group.key, group]));
  const absent = new Map(troubled.flatMap((group) => group.nodes.map((node) => [node, group] as const)));
  const hasQuorum = assessAvailability(cluster).canLose >= 0;
  const { unfinished, waits } = grouping;
  const addSeparately = (lock: ProblemLock, identity: Parameters<typeof newGroup>[0]): void => {
    add(lock, groupFor(identity, groups));
    const failure = findNodeFailure(lock, absent);
    if (failure !== undefined) failure.locksListedSeparately = (failure.locksListedSeparately ?? 0) + 1;
  };
  for (const lock of unfinished ?? []) addSeparately(lock, identifyUnfinished(lock, hasQuorum));
  for (const lock of locks) {
    if (unfinished?.has(lock)) continue;
    const failure = findNodeFailure(lock, absent);
    if (failure === undefined || hasOwnProblem(lock, hasQuorum)) addSeparately(lock, identifyGroup(lock, waits));
    else add(lock, failure);
  }
  return [...groups.values()].sort(byUrgency).map((group) => ({
    id: idOf(group),
    kind: group.kind,
    locks: group.locks,
    describe: (itemsMax) => causeOf(group, itemsMax, grouping),
  }));
}

function add(lock: ProblemLock, group: Group): void {
  group.locks.push(lock);
  group.counts[lock.verdict] += 1;
  for (const { kind } of lock.evidence) group.signs.add(kind);
  group.freeAt = Math.max(
    group.freeAt,
    lock.freeFromMs === null ? Number.POSITIVE_INFINITY : lock.at + lock.freeFromMs,
  );
}

function newGroup(facts: Pick<Group, "key" | "kind"> & Partial<Group>): Group {
  const counts = Object.fromEntries(VERDICTS.map((verdict) => [verdict, 0])) as Cause["counts"];
  const nothing = { pattern: null, holder: null, nodes: [], trouble: null, freeAt: 0 };
  return { ...nothing, locks: [], counts, signs: new Set(), ...facts };
}

/** The states that a failed node passes through until it votes again. */
const FAILURE_STAGES: readonly Trouble[] = ["down", "loading", "quarantined"];

/**
 * Failed nodes are one cause, which keeps its ID while they recover. Without a quorum it includes every unavailable or drained node.
 * Other nodes share a cause when their problem is the same.
 */
function nodeGroups(cluster: Cluster): readonly Group[] {
  const hasQuorum = assessAvailability(cluster).canLose >= 0;
  const blocksQuorum = (node: ClusterNode): boolean => !hasQuorum && !node.voting && !node.openToOthers && !node.isCopy;
  const byKey = new Map<string, ClusterNode[]>();
  for (const node of cluster.nodes) {
    const trouble = troubleOf(node);
    if (trouble === null) continue;
    const isPartOfOutage = blocksQuorum(node) || (trouble === "drained" && cluster.canLose < 0);
    const key = `nodes ${FAILURE_STAGES.includes(trouble) || isPartOfOutage ? "down" : trouble}`;
    byKey.set(key, [...(byKey.get(key) ?? []), node]);
  }
  return [...byKey].map(([key, members]) => {
    const troubles = NODE_TROUBLES.map((trouble) => ({
      trouble,
      nodes: members.filter((node) => troubleOf(node) === trouble).map(({ id }) => id),
    })).filter(({ nodes }) => nodes.length > 0);
    const isOutage = members.some(blocksQuorum);
    return newGroup({
      key,
      kind: isOutage ? "no_quorum" : "nodes",
      nodes: members.map(({ id }) => id),
      trouble: troubles[0]?.trouble ?? null,
      troubles: troubles.length > 1 ? troubles : undefined,
      unconfirmed: isOutage && describeUnknownRoles(cluster) !== undefined ? true : undefined,
      shardOutage: members.length === 1 ? describeShardOutage(members[0]) : undefined,
    });
  });
}

function troubleOf({ state, condition, voting, process, faults, openToOthers, isCopy }: ClusterNode): Trouble | null {
  if (state === "down" || (process !== null && process.state !== "running")) return "down";
  if (state === "loading") return "loading";
  if (condition === "quarantined" || condition === "drained") return condition;
  if ((openToOthers || isCopy) && faults.length === 0) return null;
  if (!voting) return "not_voting";
  if (state === "slow") return "slow";
  return faults.length > 0 ? "faulty" : null;
}

function isVotingStill(trouble: Trouble | null): boolean {
  return trouble === "slow" || trouble === "faulty";
}

/** Whether the lock would be a problem without any failed node. */
function hasOwnProblem(lock: ProblemLock, hasQuorum: boolean): boolean {
  if (lock.verdict === "split" || lock.noExpiry) return true;
  return (hasQuorum && isStuck(lock)) || lock.evidence.some(({ kind }) => OWN_SIGNS.includes(kind));
}

/** The cause of the failed nodes that affect a lock. */
function findNodeFailure(lock: ProblemLock, absent: ReadonlyMap<string, Group>): Group | undefined {
  if (absent.size === 0) return undefined;
  const silent = lock.states.find(({ node, silent }) => silent !== null && absent.has(node));
  // A node that answers but may not vote, such as a quarantined one.
  const barred = lock.states.find(({ node }) => !isVotingStill(absent.get(node)?.trouble ?? "slow"));
  return absent.get((silent ?? barred)?.node ?? "");
}

function groupFor(identity: Parameters<typeof newGroup>[0], groups: Map<string, Group>): Group {
  const group = groups.get(identity.key) ?? newGroup(identity);
  groups.set(group.key, group);
  return group;
}

function identifyGroup(lock: ProblemLock, waits: Grouping["waits"]): Parameters<typeof newGroup>[0] {
  const kind = kindOf(lock);
  const client = kind === "stuck" ? lock.client : null;
  if (client) {
    if (isHolderAbsent(lock.evidence)) return { kind: "client", key: `client\0${client.id}` };
    const deadlock = waits?.findDeadlock(lock.resource, lock.fingerprint);
    if (deadlock) return { kind: "deadlock", key: `deadlock\0${deadlock.key}` };
  }
  const pattern = namePatternOf(lock.resource) ?? lock.resource;
  const holder = lock.holderProcess;
  return { key: `${kind}\0${pattern}\0${client?.id ?? holder ?? ""}`, kind, pattern, holder };
}

function identifyUnfinished(lock: ProblemLock, hasQuorum: boolean): Parameters<typeof newGroup>[0] {
  // Alerts select issues by kind, so the kinds that fire one are kept.
  const own = kindOf(lock);
  const kind = own === "no_expiry" || (own === "stuck" && hasQuorum) ? own : "leftover";
  const pattern = namePatternOf(lock.resource) ?? lock.resource;
  const holder = lock.holderProcess;
  const key = `unfinished ${kind}\0${pattern}\0${lock.client?.id ?? holder ?? ""}`;
  return { key, kind, pattern, holder, forceExpireUnfinished: true };
}

/** "a, b", or with many locks their patterns: "orders:*, report, …". */
function listNames(locks: readonly ProblemLock[]): string {
  const shorten = (resource: string): string => (locks.length > NAMES_MAX ? namePatternOf(resource) : null) ?? resource;
  const names = [...new Set(locks.map(({ resource }) => shorten(resource)))].sort();
  return (names.length > NAMES_MAX ? [...names.slice(0, NAMES_MAX), "…"] : names).join(", ");
}

function findOnlyClient(locks: readonly ProblemLock[]): Cause["client"] {
  const client = locks[0]?.client;
  return client && locks.every((lock) => lock.client?.id === client.id) ? client : undefined;
}

function kindOf(lock: ProblemLock): Kind {
  const status = getLockStatus(lock);
  return status === "possibly_held" ? "unclear" : (CAUSE_KINDS.find((kind) => kind === status) ?? "expiry");
}

function idOf({ kind, key }: Group): string {
  return `${kind === "no_quorum" ? "nodes" : kind}-${fingerprintOf(key)}`;
}

function causeOf(group: Group, itemsMax: number, { now, adviseLock }: Grouping): Cause {
  const { kind, pattern, holder, nodes, trouble, locks, counts, signs, freeAt } = group;
  const order = LEADING_ACTIONS[kind];
  const leading = order && pickByAdvice(locks, order, adviseLock);
  const first = (leading ? [leading, ...locks.filter((lock) => lock !== leading)] : locks).slice(0, itemsMax);
  const client = trouble === null ? findOnlyClient(locks) : undefined;
  const names = pattern !== null && locks.length === 1 ? (locks[0]?.resource ?? pattern) : pattern;
  return {
    id: idOf(group),
    kind,
    locks: locks.length,
    locksListedSeparately: group.locksListedSeparately,
    counts,
    names: leading ? listNames(locks) : names,
    holder: client ? describeClient(client) : holder,
    client,
    nodes: [...nodes],
    trouble,
    troubles: group.troubles,
    unconfirmed: group.unconfirmed,
    shardOutage: group.shardOutage,
    forceExpireUnfinished: group.forceExpireUnfinished,
    search: kind === "client" ? `is:stuck process:${client?.id}` : searchOf(group),
    advice: trouble === null ? adviseGroup(leading ? [leading] : locks, adviseLock) : null,
    evidence: EVIDENCE_KINDS.filter((each) => signs.has(each)),
    freeFromMs: Number.isFinite(freeAt) ? Math.max(0, Math.round(freeAt - now)) : null,
    items: first.map(({ resource, fingerprint }) => ({ id: resourceIdOf(resource), resource, fingerprint })),
  };
}

function searchOf({ kind, pattern, counts }: Group): string {
  if (kind === "deadlock") return "evidence:deadlock";
  if (pattern === null) return "is:problem";
  // A quote cannot be searched for, so a name with one is found by the part before it.
  const [name = ""] = pattern.replace(/\*$/, "").split('"');
  const verdicts = `verdict:${VERDICTS.filter((verdict) => counts[verdict] > 0).join()}`;
  const flag = { split: verdicts, leftover: verdicts, no_expiry: "no-expiry" }[kind as string];
  return `${flag ?? "is:problem"}${name === "" ? "" : ` "${name}"`}`;
}

/** Of two causes of the same kind the one that lasts longer by itself comes first. */
function byUrgency(a: Group, b: Group): number {
  const kinds = CAUSE_KINDS.indexOf(a.kind) - CAUSE_KINDS.indexOf(b.kind);
  if (kinds !== 0 || a.freeAt !== b.freeAt) return kinds || (a.freeAt > b.freeAt ? -1 : 1);
  return b.locks.length - a.locks.length || (a.key < b.key ? -1 : 1);
}
