import type { Cluster, ClusterNode, ReadingReport, Scan } from "@/lib/api/contract";
import type { EmbeddedCluster, ProcessView } from "@/lib/embedded";
import { quorumOf } from "@/lib/engine/core";
import type { Guard, MasterStatus } from "@/lib/engine/redis";
import type { Master } from "@/lib/masters";
import type { ClusterRuntime } from "./cluster";

/** What the state of the cluster is computed from. */
interface ClusterParts extends Pick<ClusterRuntime, "config" | "masters" | "embedded" | "demonstration"> {
  readonly guard: Guard;
  /** How much of each node is read, in the order of `masters`. */
  readonly scan: Scan;
}

/** Nodes and quorum health, without a request to any node. */
export function clusterOf({ config, guard, masters, embedded, demonstration, scan }: ClusterParts): Cluster {
  const statuses = masters.map((master) => master.status());
  const quorum = quorumOf(masters.length);
  const voting = statuses.filter(canGrant).length;
  return {
    readAt: Date.now(),
    n: masters.length,
    quorum,
    up: statuses.filter(({ state }) => state === "up" || state === "slow").length,
    voting,
    canLose: voting - quorum,
    embedded: embedded !== null,
    readOnly: config.readOnly,
    environment: config.environment,
    nodeTimeoutMs: Math.max(...masters.map(({ limits }) => limits.voteMs)),
    guard: { mode: guard.mode, quarantineMs: guard.quarantineMs },
    demonstration: {
      available: demonstration !== null,
      running: demonstration?.isRunning ?? false,
      clients: demonstration?.clients ?? 0,
    },
    nodes: masters.flatMap((master, index) => {
      const read = scan.nodes[index];
      return read === undefined ? [] : [nodeOf(master, embedded, read)];
    }),
    reading: readingReportOf(scan, masters),
  };
}

function nodeOf(
  master: Master,
  embedded: EmbeddedCluster | null,
  { node: _, ...mirror }: Scan["nodes"][number],
): ClusterNode {
  const status = master.status();
  const own = embedded?.nodes.find(({ id }) => id === master.id);
  // The last figures of a node that is down would look like current ones.
  const isDown = status.state === "down";
  const warnings = isDown ? [] : (status.warnings ?? []);
  // A fault is an issue on the overview. Evictions deserve one; a standing risk does not.
  const evictions = warnings.filter(({ code }) => code === "keys_evicted").map(({ message }) => message);
  const risks = warnings.filter(({ code }) => code !== "keys_evicted").map(({ message }) => `Warning: ${message}`);
  return {
    id: master.id,
    address: own?.address ?? master.address,
    sentinelName: master.sentinelName ?? null,
    database: master.database,
    state: status.state,
    process: own === undefined ? null : { ...own.process() },
    quarantinedForMs: Math.round(status.quarantinedForMs),
    quarantineReason: status.quarantineReason,
    undrainable: status.isUndrainable,
    condition: status.condition,
    voting: canGrant(status),
    role: status.role,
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
    faults: faultsOf([...status.faults, ...evictions], own?.process().state ?? null),
    notes: isDown ? [] : [...risks, ...(status.notes ?? [])],
    mirror,
  };
}

/** Whether it can grant a lock now. A node out of memory cannot, but it can still extend one, so a held lock is not at risk. */
function canGrant(status: MasterStatus): boolean {
  return status.isVoting && status.refusesGrants === null;
}

/** What is wrong with a node. A fault that an operator caused replaces its symptoms. */
function faultsOf(found: readonly string[], process: ProcessView["state"] | null): string[] {
  switch (process) {
    case "stopped":
      return ["Stopped by an operator. Start it again with its data, or empty."];
    case "killed":
      return ["Killed by an operator. Start it again with its data, or empty."];
    case "paused":
      return ["Paused by an operator: it accepts connections but does not answer. Resume it to bring it back."];
    case "dead":
      return ["Its process ended by itself. Start it again with its data, or empty.", ...found];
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
  { nodes, unjudged = 0 }: Scan,
  masters: readonly Pick<Master, "id" | "status">[],
): ReadingReport {
  const unread = nodes.flatMap(({ node, problem, reason }) =>
    problem === undefined || reason === null ? [] : [{ node, kind: problem, message: sentence(reason) }],
  );
  const unknown = masters.flatMap((master) => {
    const { unknown: message = null } = master.status();
    return message === null ? [] : [{ node: master.id, kind: "forbidden" as const, message }];
  });
  const isRead = unjudged === 0 && nodes.every(({ state }) => state === "complete");
  return { complete: isRead && unknown.length === 0, problems: [...unread, ...unknown] };
}

/** @param reason some are sentences already */
function sentence(reason: string): string {
  return `${reason.charAt(0).toUpperCase()}${reason.slice(1).replace(/\.$/, "")}.`;
}
