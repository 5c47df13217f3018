// Processes with no option set contend for one lock, while nodes lose their data in every way.

import { type AcquireRequest, type Ballot, type Lock, RedlockEngine } from "@/lib/engine/core";
import { PausableClock, SeededRandom, VirtualClock } from "@/lib/engine/testing";
import {
  dependsOnClocks,
  findException,
  type Hold,
  ignoresEmptiedQuorum,
  type TrueAttempt,
  whyDue,
} from "./guard-checks";
import { GuardedServer, linkTo, RESOURCE, type TrueVote } from "./guard-nodes";
import { WALL_START_MS } from "./redlock-rig";

const LOSSES = ["empty", "stale", "failover", "kept", "flush", "evict"] as const;
const DISTURBANCES = ["hang", "partition", "delay", "pause", "neighbor"] as const;

type Fault = (typeof LOSSES)[number] | (typeof DISTURBANCES)[number];

/** The engine's request, which also counts the votes. */
type Poll = AcquireRequest & { startedAt: number; decision: Promise<string>; ballots(): Ballot<{ kind: string }>[] };

interface Process {
  readonly clock: PausableClock;
  readonly engine: RedlockEngine;
  readonly links: readonly ReturnType<typeof linkTo>[];
}

export interface GuardHistory {
  readonly grants: number;
  /** Overlaps that the promise excepts. */
  readonly excepted: number;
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
  /** Only restarts, and every holder is connected: it must hear of a loss before another process is granted the lock. */
  readonly #isConnected: boolean;
  readonly #attempts = new Map<string, TrueAttempt>();
  readonly #holds: Hold[] = [];
  readonly #violations: string[] = [];
  #started = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.#servers = this.#startServers(this.#pick([1, 3, 3, 3, 4, 5, 5, 5]));
    this.#ttlsMs = this.#pick([[8000], [8000], [20_000], [3000, 20_000], [8000, 150_000]]);
    this.#spanMs = this.#pick([20_000, 20_000, 100_000, 200_000]);
    this.#settings = { fencing: this.#chance(0.4), fair: this.#chance(0.2) };
    this.#isConnected = this.#chance(0.2);
  }

  async run(): Promise<GuardHistory> {
    await new Promise((resolve) => setImmediate(resolve));
    for (const server of this.#servers) this.#clock.schedule(this.#below(10_000), () => server.save());
    for (let bursts = this.#below(4); bursts > 0; bursts -= 1) {
      const at = this.#below(this.#spanMs);
      const spreadMs = this.#pick([5, 3000, 15_000]);
      for (const server of this.#servers) this.#clock.schedule(at - this.#below(30_000), () => server.save());
      for (let faults = 1 + this.#below(2 * this.#servers.length); faults > 0; faults -= 1) {
        this.#clock.schedule(at + this.#below(spreadMs), () => this.#inflict());
      }
    }
    await this.#clock.until(Promise.all([this.#contend(), this.#contend(), this.#contend()]));
    await this.#expectRecovery();
    if (this.#settings.fencing) await this.#loseFences();
    const excepted = this.#compareHolds();
    return { grants: this.#holds.length, excepted, violations: this.#violations };
  }

  /** A worker that is replaced by a new process now and then. */
  async #contend(): Promise<void> {
    let worker = this.#startProcess(this.#servers);
    while (this.#clock.now() < this.#spanMs) {
      if (this.#chance(0.15)) worker = this.#startProcess(this.#servers, worker);
      await this.#sleep(worker, this.#below(3000));
      const ttlMs = this.#pick(this.#ttlsMs);
      const retries = { retryCount: this.#pick([0, 3]), retryDelay: 400, retryJitter: 200 };
      const outcome = await worker.engine.tryAcquire([RESOURCE], ttlMs, { ...this.#settings, ...retries });
      if (outcome.kind === "acquired") await this.#hold(worker, outcome.lock, ttlMs);
    }
  }

  async #hold(worker: Process, lock: Lock, ttlMs: number): Promise<void> {
    const attempt = this.#attempts.get(lock.token) as TrueAttempt;
    const from = this.#clock.now();
    const hold = { token: lock.token, attempt, fence: lock.fencingToken, from, until: from + lock.remaining() };
    this.#holds.push(hold);
    if (this.#chance(0.3) || ttlMs > 60_000)
      this.#clock.schedule(50 + this.#below(1000), () => this.#endanger(lock.token));
    const stop = () => {
      hold.until = Math.min(hold.until, this.#clock.now());
    };
    lock.signal.addEventListener("abort", stop);
    for (let steps = 1 + this.#below(2); steps > 0; steps -= 1) {
      await this.#sleep(worker, this.#below(ttlMs * 0.9));
      if (this.#chance(0.3)) await worker.engine.tryExtend(lock, ttlMs);
      if (lock.remaining() > 0) hold.until = this.#clock.now() + lock.remaining();
    }
    stop();
    await lock.release();
  }

  #startServers(count: number): GuardedServer[] {
    const start = () =>
      new GuardedServer(`node-${this.#started++}`, this.#clock, 0.997 + 0.006 * this.#random.fraction());
    return Array.from({ length: count }, start);
  }

  /** @param replaced a process that ends */
  #startProcess(servers: readonly GuardedServer[], replaced?: Process): Process {
    for (const { link } of replaced?.links ?? []) link.isClosed = true;
    const clock = new PausableClock(this.#clock);
    const votes = new Map<string, TrueVote[]>();
    const onVote = (request: AcquireRequest, vote: TrueVote) => votes.get(request.token)?.push(vote);
    const links = servers.map((server) => {
      const node = linkTo(server, { clock, noticeMs: 100 + this.#below(500), onVote });
      node.link.delay(this.#below(3));
      const acquire = (request: AcquireRequest) => {
        if (!votes.has(request.token) && servers === this.#servers)
          votes.set(request.token, this.#observe(request as Poll));
        return node.acquire(request);
      };
      return { ...node, acquire };
    });
    const random = new SeededRandom(this.#below(2 ** 31));
    // The wall clock stands still, so only the counters keep fences in order.
    const options = { clock, random, wallClock: () => WALL_START_MS, waitsForQuorum: true };
    const started = { clock, links, engine: new RedlockEngine(links, options) };
    if (servers === this.#servers) this.#processes.push(started);
    return started;
  }

  /** Checks the decision of one attempt. @returns the list that collects its votes */
  #observe(poll: Poll): TrueVote[] {
    const votes: TrueVote[] = [];
    void poll.decision.then((decision) => {
      const heard = poll.ballots().flatMap(({ node, vote }) => {
        const own = votes.filter(({ server }) => server.server.id === node);
        const hasAnswered = ["granted", "refused", "quarantined"].includes(vote.kind) || "lacksFence" in vote;
        // A node that refused may have been asked again. Its ballot shows the answer that counted.
        const isShown = (each: TrueVote) =>
          "holder" in vote ? "holder" in each.vote && each.vote.holder === vote.holder : each.vote.kind !== "refused";
        const [first, shown] = [own[0], own.find(isShown)];
        return hasAnswered && shown ? [{ ...shown, isPassing: shown !== first }] : [];
      });
      const pending = this.#servers.filter((_, index) => poll.ballots()[index]?.vote.kind === "pending");
      const tokens = new Map(this.#servers.map((server) => [server, server.token]));
      const attempt = {
        startedAt: poll.startedAt,
        ttlMs: poll.ttlMs,
        isFenced: poll.proposal !== undefined,
        heard,
        tokens,
        pending,
      };
      this.#attempts.set(poll.token, attempt);
      // A paused process reads its replies late, and must take the losses in them for more recent than they are.
      const isPrompt = this.#clock.now() - poll.startedAt < 1000;
      const due = decision === "won" || !isPrompt ? null : whyDue(attempt, Math.max(...this.#ttlsMs));
      if (due !== null) this.#violations.push(`refused at ${poll.startedAt}, although ${due} grants the lock`);
      if (decision === "won" && ignoresEmptiedQuorum(attempt))
        this.#violations.push(`granted at ${poll.startedAt}, although a quorum was emptied`);
    });
    return votes;
  }

  /** Leaves a lock on a bare quorum, and takes it from some of these nodes, while the others may be silent. */
  #endanger(token: string): void {
    const quorum = Math.floor(this.#servers.length / 2) + 1;
    const holders = this.#servers.filter((server) => server.token === token);
    if (holders.length < quorum || this.#clock.now() > this.#spanMs) return;
    // As if the acquire had not reached them.
    while (holders.length > quorum) holders.splice(this.#below(holders.length), 1)[0]?.server.store.delete(RESOURCE);
    const losers = holders.splice(0, this.#pick([1, 1, quorum]));
    const isFirstUse = !this.#isConnected && this.#chance(0.2);
    if (isFirstUse) losers.push(...this.#servers.filter((server) => server.token !== token));
    for (const server of losers)
      this.#inflict(server, isFirstUse ? "flush" : this.#pickFault(LOSSES), this.#pick([20, 400]));
    if (this.#isConnected || this.#chance(0.5)) return;
    for (const server of holders) this.#inflict(server, "hang");
  }

  #pickFault(faults: readonly Fault[]): Fault {
    return this.#pick(this.#isConnected ? LOSSES.slice(0, 4) : faults);
  }

  #inflict(
    target = this.#pick(this.#servers),
    kind = this.#pickFault([...LOSSES, ...DISTURBANCES]),
    forMs = this.#pick([20, 400, 4000, 30_000]),
  ): void {
    const { server } = target;
    const worker = this.#pick(this.#processes.slice(-3));
    const link = worker.links[this.#servers.indexOf(target)]?.link;
    const later = (end: () => void) => void this.#clock.schedule(forMs, end);
    if (kind === "flush") target.flush();
    else if (kind === "evict") target.evict(this.#chance(0.3));
    else if (kind === "neighbor") this.#startNeighbor(target);
    else if (kind === "pause") {
      worker.clock.pause();
      later(() => worker.clock.resume());
    } else {
      // A circuit breaker can stay open for five seconds longer.
      target.silences.push({ from: this.#clock.now() - 1000, until: this.#clock.now() + forMs + 6000 });
      if (kind === "hang") {
        server.hang();
        later(() => server.wake());
      } else if (kind === "partition") {
        link?.hold();
        later(() => (this.#chance(0.5) ? link?.deliver() : [link?.reset(), link?.deliver()]));
      } else if (kind === "delay") {
        link?.delay(this.#pick([20, 45, 300]));
        later(() => link?.delay(0));
      } else {
        server.stop();
        later(() => target.start(kind));
      }
    }
  }

  /** An application that shares one node, which has just been flushed, and has other nodes of its own or none. */
  #startNeighbor(shared: GuardedServer): void {
    shared.flush();
    const own = this.#startServers(this.#pick([0, this.#servers.length - 1]));
    void this.#startProcess([shared, ...own]).engine.tryAcquire(["other"], 3000);
  }

  /** Once the faults are over and every key has expired, one call is enough, in a running process and in a new one. */
  async #expectRecovery(): Promise<void> {
    await this.#clock.advance(50_000 + 1.1 * Math.max(...this.#ttlsMs));
    const running = this.#processes.at(-1) as Process;
    for (const { engine } of [this.#startProcess(this.#servers), running]) {
      const outcome = await this.#clock.until(
        engine.tryAcquire([RESOURCE], 3000, { ...this.#settings, retryCount: 0 }),
      );
      if (outcome.kind === "acquired") await this.#clock.until(outcome.lock.release());
      else this.#violations.push(`a free lock is refused after the faults: ${outcome.refusal}`);
      await this.#clock.advance(100);
    }
  }

  /** A minority misses some fences, a node that has them loses them, and nobody needs one until its quarantine is over. */
  async #loseFences(): Promise<void> {
    const lockOnce = async (thenMs: number, fencing = true): Promise<void> => {
      const { engine } = this.#startProcess(this.#servers);
      const outcome = await this.#clock.until(engine.tryAcquire([RESOURCE], 3000, { fencing }));
      if (outcome.kind === "acquired") {
        const { token, fencingToken: fence } = outcome.lock;
        const [attempt, now] = [this.#attempts.get(token) as TrueAttempt, this.#clock.now()];
        this.#holds.push({ token, attempt, fence, from: now, until: now });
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

  /** @returns the number of excepted overlaps */
  #compareHolds(): number {
    let excepted = 0;
    for (const [index, second] of this.#holds.entries()) {
      for (const first of this.#holds.slice(0, index)) {
        const isLower =
          (second.fence ?? Number.POSITIVE_INFINITY) <= (first.fence ?? 0) && second.attempt.startedAt > first.from;
        if (isLower && !dependsOnClocks(first, second))
          this.#violations.push(`the fence at ${second.from} is not higher than that at ${first.from}`);
        if (second.from >= first.until - 1e-6) continue;
        const exception = findException(first, second) ?? findException(second, first);
        if (exception === "first use" || (exception !== null && !this.#isConnected)) excepted += 1;
        else this.#violations.push(`granted at ${second.from}, while held from ${first.from} until ${first.until}`);
      }
    }
    return excepted;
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
  const total = { grants: 0, excepted: 0, violations: [] as string[] };
  for (let seed = firstSeed; seed < firstSeed + count && !(stopsAtFirst && total.violations.length > 0); seed += 1) {
    const { grants, excepted, violations } = await new GuardWorld(seed).run();
    total.grants += grants;
    total.excepted += excepted;
    total.violations.push(...violations.map((words) => `seed ${seed}: ${words}`));
  }
  return total;
}
