import { type ClientFactory, type Guard, keyArgument, type Send, withinLimit } from "@/lib/engine/redis/node-api";
import type { ShardGap } from "../master";
import { RisingCounters } from "../rising-counters";
import { LoginGate } from "./login-gate";
import { Member } from "./member";
import {
  compareTopologies,
  countSlots,
  hashSlot,
  type MemberInfo,
  readTopology,
  SLOTS,
  servesSlot,
  type Topology,
} from "./topology";

const REFRESH_MS = 500;
const TIMEOUT_MS = 1000;
/**
 * Time allowed for the first connection to any member, since TLS and a login take several round trips. The other
 * members then get `TIMEOUT_MS` more.
 */
const FIRST_MEMBER_MS = 3000;

/** The connection on which cluster mode was detected. */
interface Seed {
  readonly host: string;
  readonly port: number | undefined;
  readonly send: Send;
  readonly createClient: ClientFactory;
  readonly guard: Guard | undefined;
  /** The errors of the console's connections to all members. */
  readonly ownErrors: ReadonlyMap<string, number>;
}

/**
 * The current members of a cluster, and which of its shards can be read. It rereads the topology every `REFRESH_MS`.
 * These fields of a `Member` say what is wrong with it:
 *
 * - `info.hasFailed`: the cluster's own failure detection has flagged it.
 * - `outage`: why it gets no commands, because its connection is down or it `hasFailed`; otherwise null.
 * - `failure`: a read that failed, which each refresh retries while there is no outage; otherwise null.
 * - `problem`: the reason of its outage, or else of its failure; null if its keys can be read.
 */
export class Members {
  /** Resolves after the first attempt to read the topology and connect. */
  readonly ready: Promise<void>;
  isReady = false;
  topology: Topology = [];
  /** Ordered by ID. */
  all: readonly Member[] = [];
  /** Why the topology is unknown, while it is. */
  reason = "connecting";
  /** Slots whose keys redirect to a member that cannot be read, each with a check whether that is over. */
  readonly unreadSlots = new Map<number, () => Promise<boolean>>();
  /** Counts redirections to a member last known as a replica. They reveal a failover before the topology does. */
  redirectsToReplicas = 0;
  /** When some hash slot could last be read, in monotonic milliseconds; null if none ever could. */
  readableAt: number | null = null;
  readonly #seed: Seed;
  readonly #connected = new Map<string, Member>();
  readonly #listeners = new Set<() => void>();
  readonly #timer: NodeJS.Timeout;
  /** The member whose view of the topology was adopted last. */
  #source: Member | undefined;
  #turn = 0;
  #refreshing: Promise<void> | null = null;
  #isClosed = false;

  constructor(seed: Seed) {
    this.#seed = seed;
    this.ready = this.refresh();
    this.#timer = setInterval(() => void this.refresh(), REFRESH_MS).unref();
  }

  /**
   * The primaries, except failed ones without slots, which a failover has replaced. A running primary without slots is
   * included, because it may be importing its first slot.
   */
  get primaries(): readonly Member[] {
    return this.all.filter(({ info }) => info.primaryId === null && (info.slots > 0 || !info.hasFailed));
  }

  get readable(): readonly Member[] {
    return this.primaries.filter(({ problem }) => problem === null);
  }

  get reachable(): readonly Member[] {
    return this.all.filter(({ outage }) => outage === null);
  }

  findOwner(slot: number): Member | undefined {
    return this.all.find(({ info }) => servesSlot(info, slot));
  }

  /** The member that a MOVED or ASK error names. */
  findTarget(error: string): Member | undefined {
    const target = /^(?:MOVED|ASK) \d+ (\S+)/.exec(error)?.[1];
    return this.all.find(({ info }) => `${info.host}:${info.port}` === target);
  }

  /** The hash slots that cannot be read: those of a primary with a problem, the `unreadSlots`, and unassigned ones. */
  listGaps(primaries: readonly Member[] = this.primaries): readonly ShardGap[] {
    const { topology } = this;
    const gaps = primaries.flatMap(({ info, problem, isClusterDown, isUnreachable }): ShardGap[] => {
      if (problem === null) return [];
      const covers = (resource: string): boolean => servesSlot(info, hashSlot(keyArgument(resource)));
      const reason = isClusterDown ? this.#describeClusterDown() : `shard ${info.address} cannot be read: ${problem}`;
      return [
        { id: `${info.id} ${info.ranges}`, reason, covers, ...(isUnreachable && { unreachableAddress: info.address }) },
      ];
    });
    if (this.unreadSlots.size > 0) {
      const slots = new Set(this.unreadSlots.keys());
      gaps.push({
        id: `migrating ${[...slots]}`,
        reason: "keys of a migrating hash slot cannot be read",
        covers: (resource) => slots.has(hashSlot(keyArgument(resource))),
      });
    }
    const unassigned = SLOTS - countSlots(topology);
    if (unassigned > 0) {
      gaps.push({
        id: `unassigned ${unassigned}`,
        reason:
          topology.length === 0
            ? `the shards of the Redis Cluster are unknown: ${this.reason}`
            : `${unassigned} hash slots have no primary`,
        covers(resource) {
          const slot = hashSlot(keyArgument(resource));
          return !topology.some((info) => servesSlot(info, slot));
        },
      });
    }
    return gaps;
  }

  /** Calls back whenever something may have changed. @returns unsubscribes */
  onUpdate(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  notify(): void {
    if (this.readable.some(({ info }) => info.slots > 0)) this.readableAt = performance.now();
    for (const listener of [...this.#listeners]) listener();
  }

  refresh(): Promise<void> {
    this.#refreshing ??= Promise.all([this.#readTopology(), this.#retrySlots(), ...this.all.map(retryRead)]).then(
      () => {
        this.#refreshing = null;
        this.isReady = true;
        this.notify();
      },
    );
    return this.#refreshing;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearInterval(this.#timer);
    this.#listeners.clear();
    await Promise.all([...this.#connected.values()].map((member) => member.close()));
  }

  get #failedShards(): readonly Member[] {
    return this.primaries.filter(({ outage, info }) => outage !== null && info.slots > 0);
  }

  #describeClusterDown(): string {
    const failed = this.#failedShards.map(({ address }) => `shard ${address} cannot be read`);
    return ["the Redis Cluster is down (CLUSTERDOWN)", ...failed].join(", ");
  }

  /**
   * Checks the readable primaries for CLUSTERDOWN if a shard is out or a slot is unassigned. Members answer PING and
   * SCAN in that state, so it would otherwise go unnoticed until a key is read.
   */
  async #checkClusterState(topology: Topology, primaries: readonly Member[]): Promise<void> {
    const hasOutage = primaries.some(({ outage, info }) => outage !== null && info.slots > 0);
    if (!hasOutage && countSlots(topology) === SLOTS) return;
    const readable = primaries.filter(({ problem }) => problem === null);
    await withinLimit(Promise.all(readable.map((member) => member.checkClusterState())), TIMEOUT_MS);
  }

  async #retrySlots(): Promise<void> {
    await Promise.all(
      [...this.unreadSlots].map(async ([slot, retry]) => {
        if ((await withinLimit(retry(), TIMEOUT_MS)) === true) this.unreadSlots.delete(slot);
      }),
    );
  }

  /** Asks the last source and one other member in turn, so that a source that is cut off from the rest gets replaced. */
  async #readTopology(): Promise<void> {
    const usable = this.all.filter(({ reads }) => reads.isUsable);
    this.#turn += 1;
    const sources = new Set([
      ...usable.filter((member) => member === this.#source),
      usable[this.#turn % usable.length],
    ]);
    const views = await Promise.all(
      [...sources].map(async (source) => {
        const request = readTopology((source?.reads ?? this.#seed).send, (source?.info ?? this.#seed).host);
        const topology = await withinLimit(request, TIMEOUT_MS);
        if (typeof topology !== "string" && !("kind" in topology)) return [{ source, topology }];
        this.reason = typeof topology === "string" ? topology : "timeout";
        return [];
      }),
    );
    const [best] = views.flat().sort((one, other) => compareTopologies(one.topology, other.topology));
    if (best === undefined || this.#isClosed) return;
    // A member that was removed and reset knows only itself.
    if (countSlots(best.topology) === 0 && usable.length > 1) return;
    this.#source = best.source;
    await this.#adopt(best.topology);
  }

  #createMember(info: MemberInfo): Member {
    const { host, port, createClient, guard, ownErrors } = this.#seed;
    const gate = new LoginGate(info, createClient, info.host === host && info.port === port);
    return new Member(info, gate, guard, new RisingCounters(ownErrors));
  }

  async #adopt(topology: Topology): Promise<void> {
    const connecting: Promise<unknown>[] = [];
    const next = topology.map((info) => {
      const key = `${info.id} ${info.address}`;
      const member = this.#connected.get(key) ?? this.#createMember(info);
      member.gate.update(info);
      if (!this.#connected.has(key)) {
        this.#connected.set(key, member);
        member.onChange(() => this.notify());
        if (!info.hasFailed) connecting.push(member.reads.whenOpen(), member.locks.whenOpen());
      }
      return { member, info };
    });
    // A new member is not reported as unread just because it is still connecting.
    if (this.all.length === 0 && connecting.length > 0) await withinLimit(Promise.race(connecting), FIRST_MEMBER_MS);
    await withinLimit(Promise.all(connecting), TIMEOUT_MS);
    await this.#checkClusterState(
      topology,
      next.filter(({ info }) => info.primaryId === null).map(({ member }) => member),
    );
    for (const { member, info } of next) member.info = info;
    this.topology = topology;
    this.all = next.map(({ member }) => member);
    for (const [key, member] of this.#connected) {
      if (this.all.includes(member)) continue;
      this.#connected.delete(key);
      void member.close();
    }
    this.notify();
  }
}

async function retryRead(member: Member): Promise<void> {
  const { failure, outage } = member;
  if (failure === null || outage !== null) return;
  if ((await withinLimit(failure.retry(), TIMEOUT_MS)) === true && member.failure === failure) member.failure = null;
}
