import { type MonotonicMs, quorumOf } from "@/lib/engine/core";
import type { MasterStatus } from "@/lib/engine/redis";
import { findShard, type Master } from "@/lib/masters";
import type { Thread } from "@/lib/masters/layouts";
import type { ClientDirectory } from "./clients/directory";
import type { Stall } from "./event-loop-delay";
import type { KeyTimes } from "./mirror/continuity";
import type { NodeKeyState } from "./mirror/key-state";
import { hasStartedEmpty } from "./servers/replacement";
import { readTopology } from "./topology";
import type { ThreadWait } from "./traces/thread-waits";

/** The state of the nodes and of the console at one moment (a "view"), as needed to interpret the keys of a lock. */
export interface ViewContext {
  /** The moment of the view: `now` is its monotonic time, and `readAt` its Unix time in milliseconds. */
  readonly now: MonotonicMs;
  readonly readAt: number;
  /** Wall clock minus monotonic clock, without the jitter of reading them one after the other. */
  readonly epochOffsetMs?: number;
  /** When the console began to read all keys; left out before that. */
  readonly startedAt?: number | undefined;
  /** Since when every reachable node has reported its changes; infinite if one is polled. */
  readonly trackedSince?: number;
  /** The number of independent masters on which a holder could renew its lock. */
  readonly votingNodes: number;
  /** There are several masters, and too few of them can grant a lock. */
  readonly lacksQuorum?: boolean;
  /** Too few masters accept writes for a quorum. */
  readonly refusesWrites?: boolean;
  /**
   * The `MasterStatus.wrongServer` message of a misconfigured node; set only if the others are too few for a quorum.
   */
  readonly wrongServer?: string | null | undefined;
  /** The node whose key alone decides a verdict, see `Topology`. Never a replica that has lost its primary. */
  readonly singleServer?: string | null;
  isQuarantined(node: string): boolean;
  /** Why a node may not vote, in a few words: then it counts in no verdict. Null, or left out, where it may. */
  readonly notCounted?: (node: string) => string | null;
  /** Whether a node that is not counted may show the keys of an unlisted master. Each of those keys may be a vote. */
  readonly hasVotesOfOthers?: (node: string) => boolean;
  readonly isClockWrong?: (node: string) => boolean;
  /** A node's clock minus the wall clock here, milliseconds. */
  readonly clockOffsetMs?: (node: string) => number;
  /** The time on the clock of the server that has a key, Unix milliseconds; null if it was never read. */
  readonly findNodeTime?: (node: string, resource: string) => number | null;
  /** In a Redis Cluster, the address of the primary that serves a key. */
  readonly findServer?: (node: string, resource: string) => string | undefined;
  /** The uptime of the server that has a key. */
  readonly findUptimeMs?: (node: string, resource: string) => number | null;
  /** When this process last saw a failover of a node begin; undefined if it saw none. */
  readonly findFailoverAt?: (node: string) => number | undefined;
  /** Whether a node is known to have started without keys, so that its keys are no older than its uptime. */
  readonly hasStartedEmpty?: (node: string) => boolean;
  /** The number of keys that a node has evicted since its start. */
  readonly countEvictions?: (node: string) => number;
  /** Since when a node has had two primaries; undefined unless it has. */
  readonly findTwoPrimaries?: (node: string) => number | undefined;
  /** Whether a node is unreachable, or has not been read yet. */
  readonly isSilent?: (node: string) => boolean;
  /** Since when a node has been read without a gap, by tracking or successive polls; infinite unless it is now. */
  readonly findWatchedSince?: (node: string) => number;
  /** When tracking on a node was last interrupted, as by a restart; undefined if it never was. */
  readonly findInterruptedAt?: (node: string) => number | undefined;
  /** Since when a node is known to have a key's value, and when tracking last reported a change of the key. */
  readonly findKeyTimes?: (node: string, resource: string) => KeyTimes | undefined;
  /**
   * The monotonic time before which every change of `resource` on the node has been read. Without `resource`, it covers
   * every key of the node.
   */
  readonly readUntil?: (node: string, resource?: string) => number;
  /**
   * The latest stall of the console, or the one from which it is still catching up. Reports of changes during a stall
   * were received only after its end.
   */
  readonly stall?: Stall | undefined;
  /** There is a long backlog of locks that wait to be assessed. */
  readonly isBehind?: boolean;
  /** Names the client of a token that this process issued itself. */
  readonly ownerOf?: (fingerprint: string) => string | null;
  readonly clients?: ClientDirectory;
  readonly holders?: TraceView;
}

/** What an unbroken trace shows between two readings of a held key. */
export interface TracedChange {
  /** Whether the hold lasted throughout (`kept`), or ended in between. */
  readonly fate: "kept" | "ended";
  /** Only refused clients have changed its TTL. */
  readonly isByOthers: boolean;
  /** Only `INCR` or `DECR` has changed its value. */
  readonly isCounted?: boolean;
}

export interface ThreadsOfLock {
  readonly holder: Thread;
  readonly waits: readonly ThreadWait[];
}

/** What traces show about the current holds. */
export interface TraceView {
  /**
   * What the traces show between the last reading and this one. Call it before the reading is added to its hold.
   * @returns null if no trace tells; "behind" if a trace will tell once it has caught up
   */
  compare(resource: string, states: readonly NodeKeyState[]): TracedChange | "behind" | null;
  /** Adds the trace's findings to a hold. Call it after each reading, before its assessment. */
  attribute(resource: string): void;
  /** When the count of a reentrant lock last changed, if it rises and falls without reaching zero. */
  findCountChange(resource: string): number | undefined;
  readonly waiters: {
    listRefusing(): Iterable<string>;
    listAwaitedByThreads(): Iterable<string>;
    /** Null unless a thread holds the lock while others wait. */
    findThreads(resource: string): ThreadsOfLock | null;
  };
}

/**
 * Converts a monotonic time to Unix time in milliseconds. All times are monotonic until they leave lib/locks, so that a
 * step of the wall clock changes no decision.
 */
export function toEpoch(at: number, context: Pick<ViewContext, "now" | "readAt" | "epochOffsetMs">): number {
  return Math.max(0, Math.round(at + epochOffsetOf(context)));
}

export function epochOffsetOf(context: Pick<ViewContext, "now" | "readAt" | "epochOffsetMs">): number {
  return context.epochOffsetMs ?? context.readAt - context.now;
}

/** The nodes that decide who holds a lock: all of them, or one server without its replicas. */
export function selectDeciding<Node extends { readonly node: string }>(
  nodes: readonly Node[],
  { singleServer }: Pick<ViewContext, "singleServer">,
): readonly Node[] {
  return singleServer ? nodes.filter(({ node }) => node === singleServer) : nodes;
}

/** Describes a node that is not an independent master: a replica, a second address of a server, or a Cluster member. */
interface UncountedNode {
  /** The reason in a few words, such as "a replica". */
  readonly why: string;
  /** It shows the keys of a master that is not in the list: each may be a vote. */
  readonly hasVotesOfOthers: boolean;
}

/** Finds the nodes that are not independent masters. They count in no verdict, neither as a vote nor as free. */
export function findUncountedNodes(statuses: ReadonlyMap<string, MasterStatus>): ReadonlyMap<string, UncountedNode> {
  const notCounted = new Map<string, UncountedNode>();
  const servers = new Map<string, string>();
  const all = [...statuses.values()];
  for (const [node, { role, runId, replicationId = null, isCluster = false }] of statuses) {
    const twin = runId === null ? undefined : servers.get(runId);
    const isListed = all.some((other) => other.role === "master" && other.replicationId === replicationId);
    if (twin !== undefined) notCounted.set(node, { why: `the same server as ${twin}`, hasVotesOfOthers: false });
    else if (role !== null && role !== "master")
      notCounted.set(node, { why: "a replica", hasVotesOfOthers: replicationId !== null && !isListed });
    else if (isCluster) notCounted.set(node, { why: "in cluster mode", hasVotesOfOthers: true });
    if (runId !== null && twin === undefined) servers.set(runId, node);
  }
  return notCounted;
}

/**
 * Builds the part of a `ViewContext` that follows from the status of the masters.
 *
 * @param now, readAt monotonic and wall time of the view
 */
export function contextOf(
  masters: readonly Master[],
  { now, readAt }: { readonly now: MonotonicMs; readonly readAt: number },
): ViewContext {
  const { statuses, singleServer } = readTopology(masters);
  const isStale = statuses.get(singleServer ?? "")?.replica?.isLinked === false;
  const notCounted = findUncountedNodes(statuses);
  const masterStatuses = [...statuses].flatMap(([node, status]) => (notCounted.has(node) ? [] : status));
  const writable = masterStatuses.filter((status) => canRenew(status) && !status.refusesWrites).length;
  const lacksQuorum = writable < quorumOf(singleServer ? 1 : masters.length);
  const wrongServer = lacksQuorum ? [...statuses.values()].find((status) => status.wrongServer)?.wrongServer : null;
  return {
    now,
    readAt,
    lacksQuorum: lacksQuorum && !singleServer && masters.length > 1,
    refusesWrites: Boolean(wrongServer) || (lacksQuorum && masterStatuses.some(({ refusesWrites }) => refusesWrites)),
    wrongServer,
    singleServer: isStale ? null : singleServer,
    votingNodes: masterStatuses.filter(canRenew).length,
    isQuarantined: (node) => statuses.get(node)?.condition === "quarantined",
    notCounted: (node) => notCounted.get(node)?.why ?? null,
    hasVotesOfOthers: (node) => notCounted.get(node)?.hasVotesOfOthers === true,
    isClockWrong: (node) => statuses.get(node)?.condition === "clock",
    findServer: (node, resource) => findShard(statuses.get(node), resource)?.address,
    findUptimeMs(node, resource) {
      const status = statuses.get(node);
      return (status?.shards ? findShard(status, resource)?.replication : status)?.uptimeMs ?? null;
    },
    hasStartedEmpty(node) {
      const status = statuses.get(node);
      // A promoted replica has copied its keys from another server.
      return (
        status !== undefined &&
        hasStartedEmpty(status) &&
        (status.counters?.promotionOffset ?? 0) <= 0 &&
        !status.shards
      );
    },
    countEvictions: (node) => statuses.get(node)?.counters?.evictedKeys ?? 0,
    clockOffsetMs: (node) => statuses.get(node)?.clockOffsetMs ?? 0,
  };
}

/**
 * Whether a holder could extend its lock on a node. An `unsafe` node counts too: that condition bars only this
 * console's votes, and its Redis user may lack permissions that the holder's has.
 */
function canRenew({ isVoting, state, condition, wrongServer }: MasterStatus): boolean {
  if (wrongServer) return false;
  return isVoting || ((state === "up" || state === "slow") && condition === "unsafe");
}

/**
 * Encodes the state of the nodes as a number, so that a change is cheap to detect. The low three bits say whether a
 * quorum could renew, whether one server decides, and whether writes are refused. Each node adds three more bits.
 */
export function encodeNodeStates(nodes: readonly { readonly node: string }[], context: ViewContext): number {
  const { votingNodes, isQuarantined, notCounted, isClockWrong } = context;
  let bits = votingNodes >= quorumOf(nodes.length) ? 1 : 0;
  if (context.singleServer) bits += 2;
  if (context.refusesWrites) bits += 4;
  let bit = 8;
  for (const { node } of nodes) {
    if (isQuarantined(node)) bits += bit;
    if ((notCounted?.(node) ?? null) !== null) bits += 2 * bit;
    if (isClockWrong?.(node) === true) bits += 4 * bit;
    bit *= 8;
  }
  return bits;
}
