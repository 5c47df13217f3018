// What the console says about each way of losing a lock, in an issue, an incident and the timeline.

import {
  adviseOnGuard,
  describeClient,
  formatDuration,
  type HoldRecord,
  type IncidentCause,
  type Loss,
  nameServers,
  type OnServer,
} from "@/lib/contract";

interface Words {
  /**
   * @param nodes such as "nodes a, b"
   * @param early the formatted duration by which the clock jumped or the TTL was shortened
   */
  cause(nodes: string, early: string): string;
  /** What happened to the key, as a phrase that follows the word "Key". */
  readonly fate: string;
  /** Advice on how to prevent this kind of loss. */
  readonly prevention: string;
}

const MOVE_TOGETHER = "Move all clients at once: locks in two places do not exclude each other.";

export const LOSS_WORDS: Readonly<Record<IncidentCause, Words>> = {
  forced: {
    cause: (nodes) => `an operator removed the key on ${nodes}.`,
    fate: "removed by an operator",
    prevention:
      "Where a lock can be revoked, that lowers this risk: it blocks other clients until the lock expires, but does not stop the holder.",
  },
  restarted: {
    cause: (nodes) => `${nodes} restarted and lost the key.`,
    fate: "lost in a restart",
    prevention:
      "A node that restarts empty must not grant locks for the longest TTL: persist locks (appendonly yes and appendfsync always; apply them with CONFIG SET first, or the next restart loses the data).",
  },
  failover: {
    cause: (nodes) => `${nodes} had a failover before the key was replicated.`,
    fate: "lost in a failover",
    prevention:
      "Replication is asynchronous, so any failover can lose a lock. Lock on independent masters, or protect the resource with fencing tokens.",
  },
  flushed: {
    cause: (nodes) => `the database was flushed (FLUSHDB or FLUSHALL) on ${nodes}.`,
    fate: "lost in a flush",
    prevention: `Clearing a cache often flushes its whole database. Keep locks in another database or server, and deny FLUSHALL to applications (ACL: -flushall). ${MOVE_TOGETHER}`,
  },
  evicted: {
    cause: (nodes) => `the key went without a release while ${nodes} evicted keys at the memory limit.`,
    fate: "evicted",
    prevention: `Keep locks on a server with maxmemory-policy noeviction, apart from the cache. ${MOVE_TOGETHER}`,
  },
  deleted: {
    cause: (nodes) => `the key was deleted on ${nodes} before its holder released it.`,
    fate: "deleted without a release",
    prevention:
      "Find who deletes it with a trace of the lock. If that is an earlier holder whose work outlasted the TTL, raise the TTL (for ShedLock, lockAtMostFor). A release must compare the token before it deletes.",
  },
  clock: {
    cause: (nodes, early) => `the clock of ${nodes} jumped forward by ${early}, so keys expired early.`,
    fate: "expired early after a clock jump",
    prevention: "Configure NTP to slew node clocks instead of stepping them: Redis expires keys by the wall clock.",
  },
  shortened: {
    cause: (nodes, early) => `the TTL was shortened by ${early} on ${nodes}.`,
    fate: "expired with a shortened TTL",
    prevention:
      "Unless the holder shortened the TTL itself, find the client that sent PEXPIRE with a trace of the lock.",
  },
};

/**
 * The leading cause, and then the others.
 *
 * @param leading replaces the sentence on the leading cause
 * @param readings the lock's current ones, if the loss is recent
 */
export function describeLoss(
  { cause, nodes, earlyMs }: Loss,
  leading?: string,
  readings: readonly OnServer[] = [],
): string {
  const tell = (kind: IncidentCause): string => {
    const names = nodes.flatMap(({ node, fate }) => (fate === kind ? node : []));
    const named = `${names.length === 1 ? "node" : "nodes"} ${nameServers(names, readings).join(", ")}`;
    return LOSS_WORDS[kind].cause(names.length === 0 ? "the nodes" : named, formatDuration(earlyMs ?? 0));
  };
  const others = [...new Set(nodes.map(({ fate }) => fate))].filter(isCause).filter((fate) => fate !== cause);
  const first = leading || tell(cause).replace(/^./, (letter) => letter.toUpperCase());
  return [first, ...others.map((fate) => `Also: ${tell(fate)}`)].join(" ");
}

export function advisePrevention(cause: IncidentCause, { client }: Pick<HoldRecord, "client">): string {
  const { prevention } = LOSS_WORDS[cause];
  return cause === "restarted" ? `${prevention} ${adviseOnGuard(client !== null)}` : prevention;
}

export function isCause(fate: string): fate is IncidentCause {
  return fate in LOSS_WORDS;
}

export function nameFormerHolder({ client, label }: HoldRecord): string | null {
  return client ? describeClient(client) : label;
}
