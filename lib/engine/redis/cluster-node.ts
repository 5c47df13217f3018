import type { Cluster } from "ioredis";
import {
  type AutoGuard,
  type ExtendRequest,
  type Fault,
  type NodeId,
  type NodeWarning,
  type PromisedVerbs,
  passVote,
  type RequestOf,
  SendingNode,
  type VerbName,
  type VoteOf,
  type VoteSink,
} from "@/lib/engine/core";
import { ClusterVotes, NO_FENCES, replyFromError } from "./cluster-votes";
import type { Send } from "./connection/connection";
import { NodeLimits } from "./connection/node-limits";
import { withinLimit } from "./connection/time-limit";
import { type ClusterUser, SharedCluster } from "./follow/shared-cluster";
import { warnOfNoGuard } from "./health/warnings";
import { Presences } from "./identity/presence";
import type { BootstrapAnswer, MasterStatus } from "./master";
import { sendWhenResumed } from "./resume";
import { performance } from "./timers";

/** The cluster was ready when the request was sent, so its connection has closed since. The engine then starts over on the next one. */
function markLost<Vote extends { readonly kind: string }>(vote: Vote): Vote {
  return vote.kind === "unreachable" ? { ...vote, isReplyLost: true } : vote;
}

/**
 * A whole Redis Cluster as one node, as in node-redlock.
 *
 * Weaker than a single master: a replica that is promoted may lack the newest locks, and the restart guard cannot notice that. ioredis decides on which
 * connection a command is sent, and may send it again when a master is replaced.
 */
export class ClusterNode extends SendingNode {
  readonly id: NodeId;
  readonly limits: NodeLimits;
  readonly firstContact: Promise<void>;
  readonly presences: Presences;
  readonly autoGuard: AutoGuard | undefined;
  readonly #cluster: SharedCluster;
  readonly #votes: ClusterVotes;
  readonly #warnings: readonly NodeWarning[];
  readonly #listeners = new Set<() => void>();
  readonly #user: ClusterUser = {
    onChange: () => {
      if (this.#cluster.isReady) this.presences.restore();
      for (const listener of this.#listeners) listener();
    },
    onSuspend: () => withinLimit(this.presences.withdraw(), this.limits.voteMs),
  };
  readonly #verbs: PromisedVerbs = {
    acquire: async (request) =>
      request.proposal ? NO_FENCES : (this.#findOutage(request) ?? this.#votes.acquire(request).then(markLost)),
    extend: async (request) => this.#findOutage(request) ?? this.#votes.extend(request).then(markLost),
    heal: async (request) => this.#findOutage(request) ?? this.#votes.heal(request),
    release: (request) => this.#votes.release(request),
    raiseFence: async () => NO_FENCES,
    readFence: async () => NO_FENCES,
    restoreFence: async () => NO_FENCES,
  };
  #isClosed = false;

  constructor(id: NodeId, cluster: Cluster, nodeTimeoutMs?: number, isGuardWanted = false) {
    super();
    this.#warnings = isGuardWanted ? [warnOfNoGuard("it is a Redis Cluster")] : [];
    this.id = id;
    this.limits = new NodeLimits(nodeTimeoutMs);
    this.#cluster = SharedCluster.join(cluster, this.#user);
    this.#votes = new ClusterVotes(this.#send);
    const check: AutoGuard["check"] = (locks) => this.#votes.check(locks);
    this.autoGuard = isGuardWanted ? { marker: undefined, check, onReconnect: () => () => {} } : undefined;
    const shared = this.#cluster;
    this.presences = new Presences({
      get database() {
        return shared.database;
      },
      keyPrefix: String(cluster.options.keyPrefix ?? ""),
      subscriber: this.#cluster.subscriber,
      send: this.#send,
      sendAside: this.#send,
      server: () => id,
      isBehindProxy: () => false,
    });
    this.firstContact = this.#cluster.firstContact;
  }

  send<Name extends VerbName>(
    verb: Name,
    request: RequestOf<Name>,
    sink: VoteSink<VoteOf<Name>>,
    nodeIndex: number,
  ): void {
    const send = (): void => passVote(this.#verbs[verb](request), sink, nodeIndex, performance);
    const resuming = this.#cluster.use();
    if (resuming === null) send();
    else sendWhenResumed(resuming, { request, sink, nodeIndex }, send);
  }

  status(): Pick<MasterStatus, "condition" | "isVoting" | "quarantinedForMs" | "faults" | "warnings"> {
    const isVoting = (this.#cluster.isReady || this.#cluster.isResting) && !this.#isClosed;
    const faults = isVoting ? [] : [`The cluster is not reachable: ${this.#cluster.reason}.`];
    return {
      condition: isVoting ? "admitted" : "unreachable",
      isVoting,
      quarantinedForMs: 0,
      faults,
      warnings: this.#warnings,
    };
  }

  onChange(listener: () => void): void {
    this.#listeners.add(listener);
  }

  async bootstrap(): Promise<BootstrapAnswer> {
    return { kind: "error", reason: "a Redis Cluster has no restart guard" };
  }

  async close(): Promise<void> {
    this.#votes.stop();
    const withdrawn = withinLimit(this.presences.close(), this.limits.voteMs);
    this.#isClosed = true;
    await Promise.all([withdrawn, this.#cluster.subscriber.closeIfUnused()]);
    this.#cluster.leave(this.#user);
  }

  #findOutage(request: ExtendRequest): Fault | null {
    if (this.#isClosed || this.#cluster.isReady || (request.timeLeftMs?.() ?? 0) <= 0) return null;
    return { kind: "unreachable", reason: this.#cluster.reason, downForMs: this.#cluster.downForMs };
  }

  readonly #send: Send = async (command, ...args) => {
    if (this.#isClosed) return { kind: "not_sent", reason: "closed" };
    if (!this.#cluster.isReady) return { kind: "not_sent", reason: this.#cluster.reason };
    const sentAt = performance.now();
    try {
      const value = await this.#cluster.call(command, args);
      const now = performance.now();
      this.limits.measured(now - sentAt, now);
      return { kind: "answer", value };
    } catch (error) {
      return replyFromError(error);
    }
  };
}
