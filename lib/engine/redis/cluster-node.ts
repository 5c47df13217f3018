import type { Cluster } from "ioredis";
import type {
  AcquireRequest,
  AcquireVote,
  ExtendRequest,
  ExtendVote,
  Fault,
  HealRequest,
  HealVote,
  LockNode,
  NodeId,
  ReleaseRequest,
  ReleaseVote,
} from "@/lib/engine/core";
import type { Reply, Send } from "./connection/connection";
import { connectionCause, isServerError, serverWords } from "./connection/connection-reason";
import { keyArgument } from "./connection/key-bytes";
import { NodeLimits } from "./connection/node-limits";
import { withinLimit } from "./connection/time-limit";
import { fingerprintOf } from "./fingerprint";
import { SharedCluster } from "./follow/shared-cluster";
import { Presences } from "./identity/presence";
import type { BootstrapAnswer, MasterStatus } from "./master";
import { runScript, type Script } from "./scripts/script";
import { VERB } from "./scripts/verbs";
import { type Judgement, UNEXPECTED, verdictOf } from "./scripts/votes";
import { performance } from "./timers";
import { CleanUp, releaseResultOf, sendRelease } from "./voting/clean-up";

const NO_FENCES = { kind: "error", reason: "a Redis Cluster issues no fencing tokens" } as const satisfies Fault;

/** After the token and the ttl: no latest time of execution, since each master of a cluster has its own clock, and no restart guard. */
const UNGUARDED = [0, "off"] as const;

/**
 * A whole Redis Cluster as one node, as in node-redlock.
 *
 * Weaker than a single master: a replica that is promoted may lack the newest locks, and the restart guard cannot notice that. ioredis decides on which
 * connection a command is sent, and may send it again when a master is replaced.
 */
export class ClusterNode implements LockNode {
  readonly id: NodeId;
  readonly limits: NodeLimits;
  readonly firstContact: Promise<void>;
  readonly presences: Presences;
  readonly #cluster: SharedCluster;
  readonly #cleanUp: CleanUp;
  readonly #listeners = new Set<() => void>();
  readonly #notify = (): void => {
    if (this.#cluster.isReady) this.presences.restore();
    for (const listener of this.#listeners) listener();
  };
  #isClosed = false;

  constructor(id: NodeId, cluster: Cluster, nodeTimeoutMs?: number) {
    this.id = id;
    this.limits = new NodeLimits(nodeTimeoutMs);
    this.#cluster = SharedCluster.join(cluster, this.#notify);
    this.#cleanUp = new CleanUp(async (release) => {
      const reply = await sendRelease(this.#send, release);
      // Repeated after a pause in any case: a cluster has no single connection whose opening could be awaited.
      return reply.kind === "answer" ? "confirmed" : "failed";
    });
    this.presences = new Presences({
      database: 0,
      keyPrefix: String(cluster.options.keyPrefix ?? ""),
      subscriber: this.#cluster.subscriber,
      send: this.#send,
      sendAside: this.#send,
      server: () => id,
      isBehindProxy: () => false,
    });
    this.firstContact = this.#cluster.firstContact;
  }

  async acquire(request: AcquireRequest): Promise<AcquireVote> {
    if (request.proposal !== undefined) return NO_FENCES;
    const judgement = await this.#vote(VERB.acquire.script, request);
    // ioredis may have sent the command twice, and the second one found the key of the first.
    const isOwn = judgement.kind === "refused" && judgement.holder === fingerprintOf(request.token);
    return isOwn ? { kind: "granted" } : (VERB.acquire.voteOf(judgement, request) as AcquireVote);
  }

  async extend(request: ExtendRequest): Promise<ExtendVote> {
    return VERB.extend.voteOf(await this.#vote(VERB.extend.script, request));
  }

  async heal(request: HealRequest): Promise<HealVote> {
    return VERB.heal.voteOf(await this.#vote(VERB.heal.script, request), request) as HealVote;
  }

  async release(request: ReleaseRequest): Promise<ReleaseVote> {
    const reply = await sendRelease(this.#send, request);
    this.#cleanUp.add(request, reply.kind === "answer" ? releaseResultOf(reply) : "failed");
    return VERB.release.voteOf(judgementOf(reply, request.resources));
  }

  async raiseFence() {
    return NO_FENCES;
  }

  async readFence() {
    return NO_FENCES;
  }

  async restoreFence() {
    return NO_FENCES;
  }

  status(): Pick<MasterStatus, "condition" | "isVoting" | "quarantinedForMs" | "faults"> {
    const isVoting = this.#cluster.isReady && !this.#isClosed;
    const faults = isVoting ? [] : [`The cluster is not reachable: ${this.#cluster.reason}.`];
    return { condition: isVoting ? "admitted" : "unreachable", isVoting, quarantinedForMs: 0, faults };
  }

  onChange(listener: () => void): void {
    this.#listeners.add(listener);
  }

  async bootstrap(): Promise<BootstrapAnswer> {
    return { kind: "error", reason: "a Redis Cluster has no restart guard" };
  }

  async close(): Promise<void> {
    this.#cleanUp.stop();
    const withdrawn = withinLimit(this.presences.close(), this.limits.voteMs);
    this.#isClosed = true;
    await Promise.all([withdrawn, this.#cluster.subscriber.closeIfUnused()]);
    this.#cluster.leave(this.#notify);
  }

  async #vote(script: Script, request: ExtendRequest): Promise<Judgement> {
    if (!this.#isClosed && !this.#cluster.isReady && (request.timeLeftMs?.() ?? 0) > 0) {
      return { kind: "unreachable", reason: this.#cluster.reason, downForMs: this.#cluster.downForMs };
    }
    const { resources, token, ttlMs } = request;
    const input = { keys: resources.map(keyArgument), args: [token, ttlMs, ...UNGUARDED] };
    const reply = await runScript(this.#send, script, input, () => !request.isCancelled());
    return judgementOf(reply, resources);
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
      if (isServerError(error)) return { kind: "error", reason: serverWords(error) };
      return { kind: "lost", reason: connectionCause(error).text };
    }
  };
}

function judgementOf(reply: Reply, resources: readonly string[]): Judgement {
  const verdict = verdictOf(reply, resources);
  return verdict.kind === "barred" ? UNEXPECTED : verdict;
}
