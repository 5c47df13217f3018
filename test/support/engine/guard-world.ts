// Processes with no option set contend for one lock, while nodes lose their data in every way.

import { type Lock, type LockTransfer, RedlockEngine } from "@/lib/engine/core";
import { SeededRandom, VirtualClock } from "@/lib/engine/testing";
import type { GuardedRequest } from "@/lib/engine/testing/simulated-guard";
import {
  dependsOnClocks,
  findBrokenRule,
  findForbiddenReclaim,
  findLimit,
  HEARD_WITHIN_MS,
  type Hold,
  isGrantDue,
  mustHeal,
  mustHear,
  mustKeep,
  type TrueAttempt,
  type TrueProcess,
} from "./guard-checks";
import { GuardedServer, RESOURCE, RESTARTS, RecordingNode, type Restart, type TrueVote } from "./guard-nodes";
import { PausableClock } from "./pausable-clock";
import { WALL_START_MS } from "./redlock-rig";

const REMOVALS = ["flush", "evict", "delete"] as const;
const DISTURBANCES = ["hang", "partition", "delay", "pause", "neighbor"] as const;
const FOREVER = Number.POSITIVE_INFINITY;

type Fault = Restart | (typeof REMOVALS)[number] | (typeof DISTURBANCES)[number];

/** The faults of a schedule. With restarts alone, hardly any limit applies. */
const MIXES: readonly (readonly Fault[])[] = [
  RESTARTS,
  [...RESTARTS, "pause", "partition", "delay"],
  [...RESTARTS, "delete", "delete"],
  [...RESTARTS, ...REMOVALS, ...DISTURBANCES],
  [...RESTARTS, ...REMOVALS, ...REMOVALS, ...DISTURBANCES],
];

/** The engine's request, which also counts the votes. It is read only to see which replies arrived in time. */
interface Poll extends GuardedRequest {
  readonly token: Lock["token"];
  readonly ttlMs: number;
  readonly startedAt: number;
  readonly decision: Promise<string>;
  readonly votes: readonly { readonly kind: string }[];
  readonly countedVotes?: Poll["votes"];
}

interface Process extends TrueProcess {
  readonly clock: PausableClock;
  readonly engine: RedlockEngine;
}

export interface GuardHistory {
  readonly grants: number;
  readonly reclaims: number;
  /** The number of overlaps under each limit of the promise. */
  readonly excepted: Record<string, number>;
  readonly violations: readonly string[];
}

/** One schedule, all of which follows from its seed. */
export class GuardWorld {
  readonly #clock = new VirtualClock((next) => queueMicrotask(() => process.nextTick(next)));
  readonly #random: SeededRandom;
  readonly #servers: readonly GuardedServer[];
  readonly #processes: Process[] = [];
  readonly #ttlsMs: readonly number[];
  readonly #spanMs: number;
  readonly #settings: { readonly fencing: boolean; readonly fair: boolean };
  readonly #faults: readonly Fault[];
  readonly #transferChance: number;
  readonly #attempts = new Map<string, TrueAttempt>();
  readonly #votes = new Map<string, TrueVote[]>();
  readonly #holds: Hold[] = [];
  /** The work that goes on beside the contenders. */
  readonly #tasks: Promise<unknown>[] = [];
  readonly #violations: string[] = [];
  #names = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.#servers = this.#startServers(this.#pick([1, 1, 2, 3, 3, 3, 3, 4, 5, 5, 5]));
    this.#ttlsMs = this.#pick([[8000], [8000], [20_000], [3000, 20_000], [8000, 150_000]]);
    this.#spanMs = this.#pick([20_000, 20_000, 100_000, 200_000]);
    this.#settings = { fencing: this.#chance(0.4), fair: this.#chance(0.2) };
    this.#faults = this.#pick(MIXES);
    this.#transferChance = this.#pick([0, 0, 0.5]);
  }

  async run(): Promise<GuardHistory> {
    await new Promise((resolve) => setImmediate(resolve));
    const workers = [this.#contend(), this.#contend(), this.#contend()];
    if (this.#chance(0.2)) this.#inflict(undefined, "kept");
    for (const server of this.#servers) this.#clock.schedule(this.#below(10_000), () => server.save());
    for (let bursts = this.#below(4); bursts > 0; bursts -= 1) {
      const at = this.#below(this.#spanMs);
      const spreadMs = this.#pick([5, 3000, 15_000]);
      for (const server of this.#servers) this.#clock.schedule(at - this.#below(30_000), () => server.save());
      for (let faults = 1 + this.#below(2 * this.#servers.length); faults > 0; faults -= 1) {
        this.#clock.schedule(at + this.#below(spreadMs), () => this.#inflict());
      }
    }
    await this.#clock.until(Promise.all(workers));
    for (const task of this.#tasks) await this.#clock.until(task);
    await this.#expectRecovery();
    if (this.#settings.fencing) await this.#loseFences();
    const [excepted, reclaims] = [this.#compareHolds(), this.#checkReclaims()];
    return { grants: this.#holds.length, reclaims, excepted, violations: this.#violations };
  }

  /** A worker that is replaced by a new process now and then. */
  async #contend(): Promise<void> {
    let worker = this.#startProcess();
    while (this.#clock.now() < this.#spanMs) {
      if (this.#chance(0.15)) worker = this.#startProcess();
      await this.#sleep(worker, this.#below(3000));
      const ttlMs = this.#pick(this.#ttlsMs);
      const retries = { retryCount: this.#pick([0, 3]), retryDelay: 400, retryJitter: 200 };
      const outcome = await worker.engine.tryAcquire([RESOURCE], ttlMs, { ...this.#settings, ...retries });
      if (outcome.kind === "acquired") await this.#work(worker, outcome.lock, ttlMs);
    }
  }

  #record(lock: Lock, replaced: string | null): Hold {
    const { token, fencingToken } = lock;
    const [attempt, from] = [this.#attempts.get(token) as TrueAttempt, this.#clock.now()];
    const [votes, fence] = [this.#votesOf(token), replaced === null ? fencingToken : null];
    const hold = { token, replaced, attempt, fence, votes, from, until: from + lock.remaining(), detachedAt: FOREVER };
    this.#holds.push(hold);
    return hold;
  }

  /** Holds a lock until the work is done or its signal aborts, and then releases it or passes it on. */
  async #work(worker: Process, lock: Lock, ttlMs: number, replaced: string | null = null): Promise<void> {
    const hold = this.#record(lock, replaced);
    const stop = () => {
      hold.until = Math.min(hold.until, this.#clock.now());
    };
    lock.signal.addEventListener("abort", () => {
      const now = this.#clock.now();
      if (now < hold.until - 1 && mustKeep(hold, now)) this.#report(`the lock from ${hold.from} was needlessly lost`);
      stop();
    });
    const isDangerous = this.#chance(0.4) || ttlMs > 60_000 || replaced !== null;
    if (isDangerous)
      this.#clock.schedule(this.#below(this.#pick([30, 1000, 6000])), () => this.#endanger(worker, hold));
    for (let steps = 1 + this.#below(2); steps > 0 && !lock.signal.aborted; steps -= 1) {
      await this.#sleep(worker, this.#below(ttlMs * 0.9));
      if (this.#chance(0.3)) await this.#extend(worker, lock, hold, ttlMs);
      if (lock.remaining() > 0) hold.until = this.#clock.now() + lock.remaining();
    }
    if (lock.remaining() > 0 && this.#clock.now() < this.#spanMs && this.#chance(this.#transferChance)) {
      hold.detachedAt = this.#clock.now();
      const transfer = lock.detach();
      for (const server of this.#servers) server.save();
      // The job is delivered again.
      for (const withinMs of [500, 5000, 10_000]) this.#tasks.push(this.#takeOver(hold, transfer, ttlMs, withinMs));
      return;
    }
    stop();
    await lock.release();
  }

  /** One node may miss the extension, so that its key expires before the next fault. */
  async #extend(worker: Process, lock: Lock, hold: Hold, ttlMs: number): Promise<void> {
    if (this.#faults.includes("partition") && this.#chance(0.5)) {
      this.#inflict(undefined, "partition", 400, worker);
      this.#clock.schedule(lock.remaining() + 1500, () => this.#endanger(worker, hold));
    }
    await worker.engine.tryExtend(lock, ttlMs);
  }

  async #takeOver(given: Hold, transfer: LockTransfer, ttlMs: number, withinMs: number): Promise<void> {
    const taker = this.#startProcess();
    await this.#sleep(taker, this.#below(withinMs));
    const lock = await taker.engine.takeOver(transfer, ttlMs).catch(() => null);
    if (lock === null) return;
    given.until = Math.min(given.until, this.#attempts.get(lock.token)?.startedAt ?? FOREVER);
    await this.#work(taker, lock, ttlMs, transfer.token);
  }

  /** Asks for a lock that nobody has, which must not wait longer than the table says. */
  async #probe(asker = this.#chance(0.5) ? this.#startProcess() : this.#pickWorker()): Promise<void> {
    const [ttlMs, from] = [this.#pick([1000, 8000, 86_400_000]), this.#clock.now()];
    const { fair } = this.#settings;
    const outcome = await asker.engine.tryAcquire([`free-${this.#names++}`], ttlMs, { retryCount: 0, fair });
    if (outcome.kind === "acquired") await outcome.lock.release();
    else if (isGrantDue(asker, ttlMs, { from, until: this.#clock.now() }))
      this.#report(`a free lock with a TTL of ${ttlMs} was refused since ${from}, after its wait`);
  }

  #startServers(count: number): GuardedServer[] {
    const areYoung = this.#chance(0.3);
    const start = () =>
      new GuardedServer(`node-${this.#names++}`, this.#clock, 0.997 + 0.006 * this.#random.fraction(), areYoung);
    return Array.from({ length: count }, start);
  }

  #startProcess(servers = this.#servers): Process {
    const clock = new PausableClock(this.#clock);
    const nodes = servers.map((server) => new RecordingNode(server, clock));
    const random = new SeededRandom(this.#below(2 ** 31));
    // The wall clock stands still, so only the counters keep fences in order.
    const options = { clock, random, wallClock: () => WALL_START_MS, waitsForQuorum: true };
    const started = { clock, nodes, pauses: [], engine: new RedlockEngine(nodes, options) };
    const observed = new WeakSet<GuardedRequest>();
    for (const node of nodes) {
      node.link.delay(this.#below(3));
      node.onVote = (vote) => this.#votesOf(vote.request.token ?? "").push(vote);
      node.onRequest = (verb, request) => {
        const isAttempt = (verb === "acquire" || request.replaces !== undefined) && "decision" in request;
        if (isAttempt && !observed.has(request)) this.#observe(started, request as Poll);
        if (isAttempt) observed.add(request);
      };
    }
    if (servers === this.#servers) this.#processes.push(started);
    return started;
  }

  /** Checks the decision of one attempt. */
  #observe(process: Process, poll: Poll): void {
    void poll.decision.then((decision) => {
      if (decision !== "won" && decision !== "extended") return;
      const counted = poll.countedVotes ?? poll.votes;
      const read = this.#votesOf(poll.token).filter(({ readAt }) => readAt < FOREVER);
      const heard = process.nodes.flatMap(({ target }, index) => {
        const kind = counted[index]?.kind;
        const own = read.filter(({ server }) => server === target);
        const isHeard = kind !== "timeout" && kind !== "unreachable" && kind !== "pending";
        return (isHeard && (own.find((vote) => vote.kind === kind) ?? own[0])) || [];
      });
      const pending = process.nodes.flatMap(({ marker }, index) =>
        counted[index]?.kind === "pending" ? { knownId: marker?.id } : [],
      );
      const { startedAt, ttlMs, replaces } = poll;
      const attempt = { process, startedAt, ttlMs, isTakeover: replaces !== undefined, heard, pending };
      this.#attempts.set(poll.token, attempt);
      const broken = findBrokenRule(attempt);
      if (broken !== null) this.#report(`granted, although ${broken}`);
    });
  }

  /** Takes a lock from some of its nodes, while its holder may be paused or cut off, and the other nodes silent. */
  #endanger(holder: Process, hold: Hold): void {
    if (this.#clock.now() > Math.min(this.#spanMs, hold.until)) return;
    const quorum = Math.floor(this.#servers.length / 2) + 1;
    const others = [...this.#servers];
    const count = this.#pick([1, quorum, quorum, others.length]);
    const losers = Array.from({ length: count }, () => others.splice(this.#below(others.length), 1)).flat();
    const may = (fault: Fault, chance: number) => this.#faults.includes(fault) && this.#chance(chance);
    if (may("pause", 0.3)) this.#inflict(undefined, "pause", this.#pick([1000, 4000, 12_000]), holder);
    else if (may("partition", 0.3)) for (const server of losers) this.#inflict(server, "partition", 4000, holder);
    const isDeletedFirst = may("delete", 0.3);
    if (isDeletedFirst) this.#inflict(this.#pick(this.#servers), "delete");
    const losses = this.#faults.filter((fault) => !DISTURBANCES.some((each) => each === fault));
    const common = this.#chance(0.6) ? this.#pick(losses) : null;
    const strike = () => {
      for (const server of losers)
        this.#inflict(server, common ?? this.#pick(losses), this.#pick([20, 400, 400, 3000]));
      if (may("hang", 0.4)) for (const server of others) this.#inflict(server, "hang");
      else if (this.#chance(0.3)) for (const server of others) this.#inflict(server, "kept");
    };
    // A holder that has continued and confirmed its lock must reclaim it again.
    const pausedMs = count === this.#servers.length ? (holder.pauses.at(-1)?.until ?? 0) - this.#clock.now() : 0;
    const delayMs = Math.round(pausedMs) === 4000 ? pausedMs + 1500 : 0;
    this.#clock.schedule(isDeletedFirst ? this.#below(3000) : delayMs, strike);
    if (this.#chance(0.25)) this.#clock.schedule(this.#below(4000), strike);
    if (this.#chance(0.2)) this.#clock.schedule(6000 + this.#below(2000), strike);
  }

  #inflict(
    target = this.#pick(this.#servers),
    kind = this.#pick(this.#faults),
    forMs = this.#pick([20, 400, 4000, 40_000]),
    worker = this.#pickWorker(),
  ): void {
    const { server } = target;
    const node = worker.nodes[this.#servers.indexOf(target)] as RecordingNode;
    const from = this.#clock.now();
    const period = { from, until: from + forMs };
    const later = (end: () => void) => void this.#clock.schedule(forMs, end);
    if (kind === "pause") {
      if (worker.pauses.some(({ until }) => until >= from)) return;
      worker.pauses.push(period);
      worker.clock.pause();
      later(() => worker.clock.resume());
    } else if (kind === "partition" || kind === "delay") {
      if (node.troubles.some(({ until }) => until >= from)) return;
      // Slow messages are still under way when the delay ends.
      for (const periods of [node.troubles, target.cuts]) periods.push({ from, until: period.until + 700 });
      if (kind === "partition") node.link.hold();
      else node.link.delay(this.#pick([20, 45, 300]));
      later(() => this.#repair(node, kind === "partition" && this.#chance(0.5)));
    } else if (server.state === "up") {
      if (kind === "hang") {
        target.outages.push(period);
        server.hang();
        later(() => server.wake());
      } else if (kind === "flush" || kind === "evict" || kind === "delete" || kind === "neighbor") {
        if (kind === "evict") target.evict(this.#pick(["other keys", "the key", "the key", "the marker too"]));
        else if (kind === "delete") target.delete();
        else target.flush();
        if (kind === "neighbor") this.#startNeighbor(target);
        this.#expectToHear();
      } else {
        target.outages.push(period);
        server.stop();
        later(() => this.#restart(target, kind));
      }
    }
    if (from > this.#spanMs || this.#chance(0.5)) return;
    const probe = () => void this.#tasks.push(this.#probe());
    this.#clock.schedule(this.#below(this.#pick([1000, 10_000, 40_000])), probe);
  }

  #repair(node: RecordingNode, isReset: boolean): void {
    if (isReset) node.link.reset();
    node.link.deliver();
    node.link.delay(0);
    if (isReset) this.#reconnect(node);
  }

  #reconnect(node: RecordingNode): void {
    const owner = this.#processes.find(({ nodes }) => nodes.includes(node));
    owner?.clock.schedule(1 + this.#below(500), () => node.announceReconnect());
  }

  #restart(target: GuardedServer, kind: Restart): void {
    target.start(kind);
    if (this.#settings.fair && kind === "stale" && this.#chance(0.5)) target.handOver();
    for (const { nodes } of this.#processes) this.#reconnect(nodes[this.#servers.indexOf(target)] as RecordingNode);
    const from = this.#clock.now();
    this.#clock.schedule(1500, () => {
      const now = this.#clock.now();
      const isDue = (hold: Hold) => hold.until > now && mustHeal(hold, from, now);
      if (target.token === null && this.#holds.some(isDue)) this.#report("a restarted node was not given the key");
    });
  }

  #expectToHear(): void {
    const from = this.#clock.now();
    for (const hold of this.#holds.filter(({ until }) => until > from)) {
      // The checks begin when a lock is a second old.
      const until = Math.max(from, hold.from + 1000) + HEARD_WITHIN_MS;
      this.#clock.schedule(until - from, () => {
        if (hold.until > until && mustHear(hold, from, until)) this.#report(`a loss at ${from} was not heard of`);
      });
    }
  }

  /** An application that shares some nodes, and has other nodes of its own or none. */
  #startNeighbor(flushed: GuardedServer): void {
    const shared = this.#servers.filter((server) => server === flushed || this.#chance(0.3));
    const own = this.#startServers(this.#pick([0, this.#servers.length - 1]));
    this.#tasks.push(this.#probe(this.#startProcess([...shared, ...own])));
  }

  /** Once the faults are over and every key has expired, one call is enough, in a running process and in a new one. */
  async #expectRecovery(): Promise<void> {
    await this.#clock.advance(80_000 + 1.1 * Math.max(...this.#ttlsMs));
    for (const { engine } of [this.#pickWorker(), this.#startProcess()]) {
      const outcome = await this.#clock.until(
        engine.tryAcquire([RESOURCE], 3000, { ...this.#settings, retryCount: 0 }),
      );
      if (outcome.kind === "acquired") await this.#clock.until(outcome.lock.release());
      else this.#report(`a free lock is refused after the faults: ${outcome.refusal}`);
      await this.#clock.advance(100);
    }
    await this.#expectPlainRedlock();
  }

  /** A key on a minority blocks nothing on nodes without a recent loss, nor on nodes that were flushed together. */
  async #expectPlainRedlock(): Promise<void> {
    const minority = this.#servers.slice(0, (this.#servers.length - 1) >> 1);
    await this.#clock.advance(62_000);
    for (const situation of ["without a loss", "after a flush"]) {
      if (situation === "after a flush") {
        if (this.#servers.some(({ server }) => server.info.evicted > 0) || this.#chance(0.5)) return;
        for (const server of this.#servers) server.flush();
      }
      for (const { server } of minority) server.store.set("leftover", "token", 5000);
      const outcome = await this.#clock.until(this.#startProcess().engine.tryAcquire(["leftover"], 3000));
      if (outcome.kind === "acquired") await this.#clock.until(outcome.lock.release());
      else this.#report(`a key on a minority blocks a lock ${situation}`);
      await this.#clock.advance(100);
    }
  }

  /** A minority misses some fences, a node that has them loses them, and nobody needs one until that is long ago. */
  async #loseFences(): Promise<void> {
    const lockOnce = async (thenMs: number, fencing = true): Promise<void> => {
      const outcome = await this.#clock.until(this.#startProcess().engine.tryAcquire([RESOURCE], 3000, { fencing }));
      if (outcome.kind === "acquired") {
        this.#record(outcome.lock, null).until = this.#clock.now();
        await this.#clock.until(outcome.lock.release());
      }
      await this.#clock.advance(thenMs);
    };
    await this.#clock.advance(200_000);
    await lockOnce(1000);
    const present = [...this.#servers];
    for (const server of present) server.save();
    for (const server of present.splice(0, (present.length - 1) >> 1))
      this.#inflict(server, this.#pick(["kept", "hang"]), 4000);
    for (const thenMs of [10, 10, 5000]) await lockOnce(thenMs);
    this.#inflict(this.#pick(present), this.#pick(["stale", "empty"]), 20);
    await this.#clock.advance(1000);
    await lockOnce(200_000, false);
    if (this.#chance(0.5)) this.#inflict(this.#pick(present), "hang", 4000);
    for (const thenMs of [15_000, 10]) await lockOnce(thenMs);
  }

  /** @returns the number of overlaps under each limit */
  #compareHolds(): Record<string, number> {
    const excepted: Record<string, number> = {};
    for (const [index, second] of this.#holds.entries()) {
      for (const first of this.#holds.slice(0, index)) {
        const isLower = (second.fence ?? FOREVER) <= (first.fence ?? 0) && second.attempt.startedAt > first.from;
        if (isLower && !dependsOnClocks(first, second))
          this.#report(`the fence is not higher than that at ${first.from}`, second.from);
        if (second.from >= Math.min(first.until, second.until) - 1e-6) continue;
        // A process that was paused can learn of its grant after a later one.
        const limit = findLimit(first, second) ?? findLimit(second, first);
        if (limit !== null) excepted[limit] = (excepted[limit] ?? 0) + 1;
        else this.#report(`granted, while held from ${first.from} until ${first.until}`, second.from);
      }
    }
    return excepted;
  }

  /** @returns the number of keys that were reclaimed */
  #checkReclaims(): number {
    let reclaims = 0;
    for (const hold of this.#holds) {
      for (const vote of hold.votes) {
        if (vote.request.reclaim === undefined || vote.before === vote.after) continue;
        reclaims += 1;
        const reason = findForbiddenReclaim(hold, vote);
        if (reason !== null) this.#report(`the lock from ${hold.from} was reclaimed, although ${reason}`, vote.at);
      }
    }
    return reclaims;
  }

  #report(words: string, at: number = this.#clock.now()): void {
    this.#violations.push(`at ${at}, ${words}`);
  }

  #votesOf(token: string): TrueVote[] {
    return this.#votes.getOrInsert(token, []);
  }

  /** One of the processes that held the lock last, or were started last. */
  #pickWorker(): Process {
    const holders = this.#holds.slice(-2).map(({ attempt }) => attempt.process as Process);
    return this.#pick([...holders, ...this.#processes.slice(-3)]);
  }

  #sleep({ clock }: Process, ms: number): Promise<void> {
    return new Promise((resolve) => clock.schedule(ms, resolve));
  }

  #below(limit: number): number {
    return Math.floor(this.#random.fraction() * limit);
  }

  #chance(probability: number): boolean {
    return this.#random.fraction() < probability;
  }

  #pick<Value>(values: readonly Value[]): Value {
    return values[this.#below(values.length)] as Value;
  }
}

/** Plays the schedules of `count` seeds. @param stopsAtFirst ends after the first one with a violation */
export async function playGuardWorlds(firstSeed: number, count: number, stopsAtFirst = false): Promise<GuardHistory> {
  const total = { grants: 0, reclaims: 0, excepted: {} as Record<string, number>, violations: [] as string[] };
  for (let seed = firstSeed; seed < firstSeed + count && !(stopsAtFirst && total.violations.length > 0); seed += 1) {
    const { grants, reclaims, excepted, violations } = await new GuardWorld(seed).run();
    total.grants += grants;
    total.reclaims += reclaims;
    for (const [limit, count] of Object.entries(excepted)) total.excepted[limit] = (total.excepted[limit] ?? 0) + count;
    total.violations.push(...violations.map((words) => `seed ${seed}: ${words}`));
  }
  return total;
}
