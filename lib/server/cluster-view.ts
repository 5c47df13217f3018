import {
  type Cluster,
  type ClusterNode,
  capitalize,
  explainCounter,
  mayLackLocks,
  type ReadingReport,
  RISING_MAX,
  type Scan,
  SLOW_SCAN_GAPS,
} from "@/lib/contract";
import type { EmbeddedCluster, ProcessView } from "@/lib/embedded";
import { quorumOf } from "@/lib/engine/core";
import type { Guard, MasterStatus } from "@/lib/engine/redis";
import { type AssessedGroup, findRecentLoss, readTopology, type Topology } from "@/lib/locks";
import type { Master } from "@/lib/masters";
import type { ClusterRuntime } from "./cluster";
import { explainLoopback } from "./loopback-note";

/** What the state of the cluster is computed from. */
interface ClusterParts extends Pick<ClusterRuntime, "config" | "masters" | "embedded" | "demonstration"> {
  readonly guard: Guard;
  /** How much of each node is read, in the order of `masters`. */
  readonly scan: Scan;
  readonly behindMs?: number;
  /** The servers behind the nodes. */
  readonly servers?: readonly AssessedGroup[];
  readonly describeIdentification?: (node: string) => ClusterNode["identification"];
  /** See `OwnStalls.correct`. */
  readonly correct?: (node: string, status: MasterStatus) => MasterStatus;
}

/** Nodes and quorum health, without a request to any node. */
export function clusterOf(
  {
    config,
    guard,
    masters,
    embedded,
    demonstration,
    scan,
    behindMs,
    servers = [],
    describeIdentification,
    correct = (_, status) => status,
  }: ClusterParts,
  readAt: number,
): Cluster {
  const read = readTopology(masters);
  const isStopped = (id: string): boolean =>
    embedded?.nodes.some((own) => own.id === id && own.process().state !== "running") === true;
  const topology = {
    ...read,
    statuses: new Map(
      [...read.statuses].map(([id, each]) => [id, isStopped(id) ? each : toShownStatus(correct(id, each))]),
    ),
  };
  const statuses = [...topology.statuses.values()];
  const quorum = quorumOf(masters.length);
  const voting = statuses.filter(canGrant).length;
  return {
    readAt,
    n: masters.length,
    quorum,
    up: statuses.filter(({ state }) => state === "up" || state === "slow").length,
    voting,
    canLose: voting - quorum,
    embedded: embedded !== null,
    readOnly: config.readOnly,
    ...(config.showValues && { showsValues: true }),
    environment: config.environment,
    nodeTimeoutMs: Math.max(...masters.map(({ limits }) => limits.voteMs)),
    guard: { mode: guard.mode, quarantineMs: guard.quarantineMs },
    demonstration: {
      available: demonstration !== null,
      running: demonstration?.isRunning ?? false,
      clients: demonstration?.clients ?? 0,
    },
    nodes: masters.flatMap((master, index) => {
      const mirror = scan.nodes[index];
      if (mirror === undefined) return [];
      const groups = servers.flatMap((each) => (each.master === master ? each.group : []));
      const isSingle = groups.every(
        ({ servers, slots, failover }) => servers.length === 1 && !failover && slots === undefined,
      );
      const identification = describeIdentification?.(master.id);
      return { ...nodeOf(master, topology, embedded, mirror), servers: isSingle ? undefined : groups, identification };
    }),
    gaps: scan.gaps,
    reading: { ...readingReportOf(scan, masters), behindMs },
  };
}

/** A server that responds is not shown as down, since the advice would be to start it. */
function toShownStatus(status: MasterStatus): MasterStatus {
  if (!status.holdsBackScripts) return status;
  return { ...status, state: "slow", condition: status.quarantinedForMs > 0 ? "quarantined" : "degraded" };
}

function nodeOf(
  master: Master,
  topology: Topology,
  embedded: EmbeddedCluster | null,
  { node: _, ...mirror }: Scan["nodes"][number],
): ClusterNode {
  const status = topology.statuses.get(master.id) ?? master.status();
  const { faults, notes } = describeSetup(status, topology.singleServer !== null);
  const loopback = explainLoopback(master.address, status);
  // The Overview and alerts show only the first fault.
  if (loopback !== null) faults[0] = [loopback, ...faults.slice(0, 1)].join(" ");
  const own = embedded?.nodes.find(({ id }) => id === master.id);
  // The last figures of a node that is down would look like current ones.
  const isDown = status.state === "down";
  const warnings = isDown ? [] : (status.warnings ?? []);
  // A fault is an issue on the overview. Evictions deserve one; a standing risk does not.
  const evictions = warnings.filter(({ code }) => code === "keys_evicted").map(({ message }) => message);
  const risks = warnings.filter(({ code }) => code !== "keys_evicted").map(({ message }) => `Warning: ${message}`);
  // A replica's READONLY errors are a finding about its primary's servers.
  const lasting = isDown || status.replica ? [] : (master.listLastingErrors?.() ?? []);
  const errors = lasting.map((counter) => `${explainCounter(counter).join(" keep occurring: ")}.`);
  const openToOthers = !topology.originals.has(master.id) && isOpenToOthers(status, topology.singleServer !== null);
  return {
    id: master.id,
    address: own?.address ?? master.address,
    sentinelName: master.sentinelName ?? null,
    database: master.database,
    cliArguments: master.cliArguments?.length ? [...master.cliArguments] : undefined,
    state: status.state,
    process: own === undefined ? null : { ...own.process() },
    quarantinedForMs: Math.round(status.quarantinedForMs),
    quarantineReason: status.quarantineReason,
    recentLoss: findRecentLoss(status, topology),
    undrainable: status.isUndrainable,
    condition: status.condition,
    voting: canGrant(status),
    isLoginRefused: status.isLoginRefused || undefined,
    openToOthers,
    isCopy: topology.singleServer !== null && topology.singleServer !== master.id,
    replicaOf: status.replica?.primary ?? undefined,
    shards: status.shards?.map(({ address, slots, replicas, keys, problem, isClusterDown }) => ({
      address,
      slots,
      replicas,
      keys,
      problem,
      isClusterDown,
    })),
    role: status.roleName ?? status.role,
    version: status.version,
    runId: status.runId,
    uptimeMs: isDown ? null : status.uptimeMs,
    roundTripMs: isDown ? null : status.roundTripMs,
    voteLimitMs: master.limits.voteMs,
    clockOffsetMs: isDown ? null : status.clockOffsetMs,
    persistence: status.persistence,
    evictionPolicy: status.evictionPolicy,
    keys: isDown ? null : status.keys,
    lastAnswerMsAgo: status.lastAnswerMsAgo === null ? null : Math.round(status.lastAnswerMsAgo),
    faults: faultsOf([...faults, ...evictions, ...errors], own?.process().state ?? null),
    notes: isDown ? [] : [...risks, ...notes],
    rising: isDown ? undefined : listNodeRising(master, status),
    isRisingPending: (!isDown && status.uptimeMs !== null && master.needsSecondReading?.()) || undefined,
    mirror,
  };
}

function listNodeRising(master: Master, { evictionPolicy }: MasterStatus): ClusterNode["rising"] {
  const counters = (master.listRising?.() ?? []).filter(({ mayBeHarmless }) => !mayBeHarmless);
  const rising = counters.slice(0, RISING_MAX).map((each) => ({
    node: master.id,
    ...each,
    evictionPolicy: (each.counter === "evicted_keys" && evictionPolicy) || undefined,
  }));
  return rising.length === 0 ? undefined : rising;
}

/** Whether it can grant a lock now. A node out of memory cannot, but it can still extend one, so a held lock is not at risk. */
function canGrant(status: MasterStatus): boolean {
  return status.isVoting && status.refusesGrants === null;
}

/** Whether only this engine is kept from locking there. */
function isOpenToOthers(status: MasterStatus, isSingleServer: boolean): boolean {
  const { state, condition, role, replica, isVoting, refusesWrites } = status;
  if (canGrant(status) || status.wrongServer || status.holdsBackScripts) return false;
  if (state === "down" || state === "loading") return false;
  // Applications use its primary.
  if (replica) return isSingleServer && replica.isLinked;
  const isSilent = !isVoting && !status.isReconnecting && (condition === "admitted" || condition === "degraded");
  return !isSilent && !refusesWrites && (role === null || role === "master");
}

const BEHIND_PROXY =
  "The address probably points to a proxy such as twemproxy, which does not forward SCAN. Connect the console to the Redis server behind it. If it shards keys over several, give each its own cluster: they form no quorum.";

/** Replicas of one server are a normal setup: they get a note and raise no issue. */
function describeSetup(status: MasterStatus, isSingleServer: boolean): { faults: string[]; notes: string[] } {
  const { replica, isBehindProxy, state } = status;
  let faults = [...status.faults];
  const notes = [...(status.notes ?? [])];
  if (status.wrongServer) return { faults, notes };
  if (replica && isSingleServer) {
    const primary = replica.primary ?? "its primary";
    faults = faults.filter((fault) => fault !== replica.message);
    notes.push(`Replica of ${primary}. To acquire locks, list only the primary, here and in your applications.`);
    if (!replica.isLinked && state !== "down")
      faults.push(`This replica reports no link to ${primary}, so its keys may be out of date. Check the primary.`);
  }
  if (isBehindProxy && state !== "down") faults.unshift(BEHIND_PROXY);
  return { faults, notes };
}

const RESTART_ADVICE =
  "A node keeps its locks only if it restarts with its data. An empty restart is safe only for clients with the restart guard.";

/** What is wrong with a node. A fault that an operator caused replaces its symptoms. */
function faultsOf(found: readonly string[], process: ProcessView["state"] | null): string[] {
  switch (process) {
    case "stopped":
      return [`Stopped by an operator. ${RESTART_ADVICE}`];
    case "killed":
      return [`Killed by an operator. ${RESTART_ADVICE}`];
    case "paused":
      return ["Paused by an operator: it accepts connections but does not respond until resumed."];
    case "dead":
      return [`The process exited unexpectedly. ${RESTART_ADVICE}`, ...found];
    default:
      return [...found];
  }
}

/**
 * The keys that could not be read, each with the next step.
 *
 * While a node is being read, the report is incomplete without a problem. A complete report can have minor problems, such as keys in a database
 * that the console does not read.
 */
export function readingReportOf(
  { nodes, gaps, failure }: Scan,
  masters: readonly Pick<Master, "id" | "address" | "status">[],
): ReadingReport {
  const unread = nodes.flatMap(({ node, problem, reason }) =>
    problem === undefined || reason === null
      ? []
      : [{ node, kind: problem, message: `${capitalize(reason.replace(/\.$/, ""))}.` }],
  );
  const unknown = masters.flatMap((master) => {
    const { unknown: message = null } = master.status();
    return message === null ? [] : [{ node: master.id, kind: "forbidden" as const, message }];
  });
  for (const problem of unread) {
    const master = masters.find(({ id }) => id === problem.node);
    if (master === undefined) continue;
    const status = master.status();
    if (status.isBehindProxy) problem.message += ` ${BEHIND_PROXY}`;
    const loopback = explainLoopback(master.address, status);
    if (loopback !== null) problem.message = `${loopback} ${problem.message}`;
  }
  const failed = failure === undefined ? [] : [{ node: null, kind: "internal_error" as const, message: failure }];
  return { complete: !mayLackLocks({ gaps }, SLOW_SCAN_GAPS), problems: [...failed, ...unread, ...unknown] };
}
