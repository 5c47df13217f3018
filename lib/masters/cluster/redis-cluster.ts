import type { AcquireRequest, AutoGuard, Fault, LockNode, NodeId } from "@/lib/engine/core";
import {
  type ClientFactory,
  ClusterVotes,
  type Guard,
  keyArgument,
  type MasterStatus,
  SAFE_OPTIONS,
  type Send,
  type TimeLimits,
  withinLimit,
} from "@/lib/engine/redis/node-api";
import type { Bytes } from "@/lib/masters/layouts";
import { createFailedScanner, type KeyScanner, ServerKeyScanner } from "../key-scanner";
import type { WaiterAnswer } from "../master";
import type { KeySizes } from "../reading/key-sizes";
import { readValue, type ValueAnswer } from "../reading/value-reader";
import { type Audience, readWaiters } from "../reading/waiter-reader";
import type { ClusterIds } from "./cluster-ids";
import type { Member } from "./member";
import { Members } from "./members";
import { Router } from "./router";
import { ShardReader } from "./shard-reader";
import { describeCluster } from "./status";
import { hashSlot } from "./topology";

const NOBODY = { kind: "waiters", count: 0, entries: null, scores: null } as const;
/** A refused command is tried again after this time: each refusal is an entry in the server's ACL log. */
const REFUSED_AGAIN_MS = 60_000;

interface ClusterSetup {
  readonly id: NodeId;
  /** Creates clients for the configured address, with the login and TLS settings that all members share. */
  readonly createClient: ClientFactory;
  readonly sendToSeed: Send;
  readonly limits: TimeLimits;
  readonly sizes: KeySizes;
  readonly clusterIds: ClusterIds;
  readonly guard: Guard | undefined;
  onChange(): void;
}

/** What a `MasterNode` uses in place of its own connections once its address turns out to belong to a Redis Cluster. */
export class RedisCluster {
  readonly members: Members;
  readonly reader: ShardReader;
  readonly send: Send;
  readonly votes: Pick<LockNode, "acquire" | "extend" | "heal" | "release"> & Pick<AutoGuard, "check">;
  readonly #setup: ClusterSetup;
  readonly #database: number;
  readonly #router: Router;
  readonly #votes: ClusterVotes;
  #clusterId: string | null = null;
  #summary = "";
  #shardedRefusal: { readonly answer: WaiterAnswer; readonly until: number } = { answer: NOBODY, until: 0 };

  constructor(setup: ClusterSetup) {
    const { createClient, sendToSeed, limits, guard } = setup;
    const { ownErrors } = setup.clusterIds;
    const { options } = createClient({ ...SAFE_OPTIONS, lazyConnect: true });
    this.#setup = setup;
    this.#database = options.db ?? 0;
    const { host = "localhost", port } = options;
    this.members = new Members({ host, port, send: sendToSeed, createClient, guard, ownErrors });
    this.members.onUpdate(() => this.#review());
    this.#router = new Router(this.members, { ...options, path: undefined });
    this.send = this.#router.send;
    this.reader = new ShardReader(this.members, this.#router, limits, setup.sizes);
    const votes = new ClusterVotes(this.send);
    this.#votes = votes;
    this.votes = {
      acquire: async (request) => this.#refuseVote(request) ?? votes.acquire(request),
      extend: async (request) => this.#refuseVote(request) ?? votes.extend(request),
      heal: async (request) => this.#refuseVote(request) ?? votes.heal(request),
      check: (locks) => votes.check(locks),
      release: async (request) => checkSlots(request.resources) ?? votes.release(request),
    };
  }

  status(seed: MasterStatus): MasterStatus {
    return describeCluster(this.members, seed, this.#clusterId, this.#findUnsafeReason());
  }

  async probe(): Promise<void> {
    await this.members.refresh();
    await Promise.all(this.members.readable.map((member) => member.probe()));
  }

  findShard(resource: string): Member | undefined {
    return this.members.findOwner(hashSlot(keyArgument(resource)));
  }

  /**
   * The shard that has a key, or why nothing can be sent. Unlike ioredis's client, the shard's own connections
   * tell a command that was not sent from one whose reply was lost.
   */
  async findServer(resource: string): Promise<Member | string> {
    await this.members.ready;
    const owner = this.findShard(resource);
    if (owner === undefined) return "no primary is known for the key's hash slot";
    if (owner.outage !== null) return `shard ${owner.address}: ${owner.outage}`;
    return owner;
  }

  followRedirections(send: Send): Send {
    return this.#router.followRedirections(send);
  }

  /** The member that has a key now: the owner of its slot, or the one to which that redirects. */
  async locate(resource: string): Promise<Member | undefined> {
    const key = keyArgument(resource);
    const owner = this.members.findOwner(hashSlot(key));
    const reply = owner && (await withinLimit(owner.reads.send("PTTL", key), this.#setup.limits.readMs));
    return reply?.kind === "error" ? (this.members.findTarget(reply.reason) ?? owner) : owner;
  }

  async readValue(resource: string): Promise<ValueAnswer> {
    const owner = await this.findServer(resource);
    if (typeof owner === "string") return { kind: "unreachable", reason: owner };
    owner.noTouch.request();
    return readValue(this.#router.followRedirections(owner.reads.send), resource);
  }

  async readWaiters(source: Audience): Promise<WaiterAnswer> {
    if (source.kind === "blocked_clients") return countOn(this.members.primaries, source);
    if (source.kind === "patterns") return countOn(this.members.reachable, source);
    if (source.kind === "shard_subscribers") return this.#countSharded(source.channel);
    const read = readWaiters({ send: this.send, isUsable: true, reason: "" }, source, this.#setup.sizes);
    // `isShared` means that other locks use the channel too. A lock's own channel may be ordinary or sharded.
    if (source.kind !== "subscribers" || source.isShared) return read;
    const [ordinary, sharded] = await Promise.all([read, this.#countSharded(source.channel)]);
    if (ordinary.kind !== "waiters") return ordinary;
    return sharded.kind === "waiters" ? { ...sharded, count: sharded.count + ordinary.count } : sharded;
  }

  /**
   * Counts the subscribers of a sharded channel on its primary and replicas, since clients may subscribe on any of
   * them.
   */
  async #countSharded(channel: Bytes): Promise<WaiterAnswer> {
    if (performance.now() < this.#shardedRefusal.until) return this.#shardedRefusal.answer;
    await this.members.ready;
    const owner = this.members.findOwner(hashSlot(Buffer.from(channel, "latin1")));
    if (owner === undefined) return { kind: "unreachable", reason: "no primary is known for the channel's hash slot" };
    const replicas = this.members.reachable.filter(({ info }) => info.primaryId === owner.info.id);
    const answer = await countOn([owner, ...replicas], { kind: "shard_subscribers", channel });
    if (answer.kind !== "error" || !/NOPERM|unknown (?:sub)?command/i.test(answer.reason)) return answer;
    // Before Redis 7 there are no sharded channels, and an ACL that lists subcommands refuses this one all the same.
    const isSupported = !/unknown/i.test(answer.reason) && !/^[1-6]\./.test(owner.status().version ?? "");
    const known = isSupported ? { ...NOBODY, missingGrant: "+pubsub|shardnumsub" } : NOBODY;
    this.#shardedRefusal = { answer: known, until: performance.now() + REFUSED_AGAIN_MS };
    return known;
  }

  async createKeyScanners(): Promise<readonly KeyScanner[]> {
    await this.members.refresh();
    const { primaries } = this.members;
    // SCAN works during CLUSTERDOWN.
    const readable = primaries.filter(({ problem, isClusterDown }) => problem === null || isClusterDown);
    // Only the two members involved list a migration.
    const views = await Promise.all(
      readable.map(({ reads }) => withinLimit(reads.send("CLUSTER", "NODES"), this.#setup.limits.readMs)),
    );
    const reasons = this.members
      .listGaps(primaries.filter((member) => !readable.includes(member)))
      .map(({ reason }) => reason);
    if (views.some((view) => view.kind === "answer" && /\[\d+-[<>]-/.test(String(view.value)))) {
      reasons.push("hash slots are migrating, so a key may be missed");
    }
    return [
      ...readable.map(
        ({ createClient, address }) => new ServerKeyScanner(createClient, this.#database, address, this.#setup.sizes),
      ),
      ...reasons.map((reason) => createFailedScanner(reason)),
    ];
  }

  close(): Promise<void> {
    this.#votes.stop();
    this.#router.close();
    return this.members.close();
  }

  #refuseVote({ resources, queue }: Pick<AcquireRequest, "resources" | "queue">): Fault | null {
    const reason = this.#findUnsafeReason() ?? (queue === undefined ? null : "a Redis Cluster has no fair locks");
    if (reason !== null) return { kind: "error", reason };
    // Until the cluster is identified, it is not known whether another configured node is the same cluster.
    return this.#clusterId === null ? { kind: "unreachable", reason: this.members.reason } : checkSlots(resources);
  }

  #findUnsafeReason(): string | null {
    const { id, clusterIds, guard } = this.#setup;
    const twin = clusterIds.twinOf(id);
    if (twin !== null)
      return `the same Redis Cluster as node ${twin}, and a cluster has one vote: list one address per cluster`;
    return guard?.isFull
      ? "cluster mode is on, which the full restart guard does not support: set REDLOCK_GUARD=auto to acquire locks, for this cluster only, and accept that a failover can lose them"
      : null;
  }

  /** Identifies the cluster, and calls `onChange` if the state of the cluster or of a member has changed. */
  #review(): void {
    const { topology, readable, reason, isReady } = this.members;
    if (topology.length > 0) this.#clusterId = this.#setup.clusterIds.identify(this.#setup.id, topology);
    const shards = readable.map((member) => {
      const { state, condition, warnings } = member.status();
      return [member.address, state, condition, warnings?.length];
    });
    const summary = [
      isReady,
      shards,
      this.members.listGaps().map(({ id }) => id),
      reason,
      this.#findUnsafeReason(),
    ].join();
    if (summary === this.#summary) return;
    this.#summary = summary;
    this.#setup.onChange();
  }
}

async function countOn(members: readonly Member[], source: Audience): Promise<WaiterAnswer> {
  let count = 0;
  for (const answer of await Promise.all(members.map(({ reads }) => readWaiters(reads, source)))) {
    if (answer.kind !== "waiters") return answer;
    count += answer.count;
  }
  return { ...NOBODY, count };
}

function checkSlots(resources: readonly string[]): Fault | null {
  if (new Set(resources.map((resource) => hashSlot(keyArgument(resource)))).size <= 1) return null;
  return {
    kind: "error",
    reason:
      "on a Redis Cluster the resources of one lock must share a hash slot: give them the same {hash tag} in all clients at once, since another name is another lock",
  };
}
