import {
  type AcquireOutcome,
  asFingerprint,
  type BootstrapResult,
  type CallSettings,
  type Inspection,
  type Lock,
  type LockTransfer,
  type NodeGroup,
  type NodeStatus,
  nodeId,
  RedlockClient,
  type Resources,
  type Settings,
} from "@/lib/engine/core";
import { warnOfOption } from "../redis/option-warning";
import { clearTimeout as clearRealTimeout, setTimeout as setRealTimeout } from "../redis/timers";
import { SeededRandom } from "./seeded-random";
import { GuardedNode } from "./simulated-guard";
import { cleanMarker } from "./simulated-marker";
import { SimulatedServer } from "./simulated-server";
import { realClock, realNetworkClock, TestClock } from "./test-clock";

/** The engine's settings, with the number of simulated masters and the kind of time. */
export interface TestRedlockOptions extends Partial<Settings> {
  /** Number of simulated masters. Default 3. */
  readonly masters?: number;
  /** With `manual`, time stands still until the test calls `redlock.advance`. Default `real`. */
  readonly time?: "real" | "manual";
}

/** What `Date.now()` returns at the beginning of manual time. */
const MANUAL_START_MS = Date.UTC(2026, 0, 1);

const STOPPED = "The simulated master is stopped or hung.";

/** Longest interval of `setInterval`, milliseconds. */
const INTERVAL_MS_MAX = 2 ** 31 - 1;

/** Real time after which the grace period of `shutdown` ends in manual time, milliseconds. Below the default timeouts of test runners. */
const MANUAL_GRACE_MS = 1000;

export interface World {
  /** Null in real time. */
  readonly manual: TestClock | null;
  readonly masters: readonly SimulatedServer[];
}

/** Gives each client its own tokens, which are the same in each run. */
let clients = 0;

/**
 * `Redlock` for tests without Redis: the same engine over simulated masters in memory.
 *
 * ```ts
 * const redlock = createTestRedlock({ time: "manual" });
 * const lock = await redlock.acquire(["orders:42"], 5000);
 * await redlock.advance(5000); // the lock has expired
 * ```
 */
export function createTestRedlock(options: TestRedlockOptions = {}): TestRedlock {
  return new TestRedlock(createWorld(options), options);
}

export function createWorld({ masters = 3, time = "real" }: Pick<TestRedlockOptions, "masters" | "time">): World {
  const manual = time === "manual" ? new TestClock() : null;
  const clock = manual ?? realNetworkClock();
  const servers = Array.from({ length: masters }, (_, index) => {
    // Nothing is secret here, and messages stay the same from run to run.
    const fingerprint = (token: string) => asFingerprint(token.slice(0, 8));
    return new SimulatedServer({ id: nodeId(`master-${index + 1}`), clock, fingerprint });
  });
  endWaits(servers);
  return { manual, masters: servers };
}

function endWaits(masters: readonly SimulatedServer[]): void {
  for (const { store, info } of masters) store.marker = cleanMarker(info);
}

export function readWallClock({ manual }: World): number {
  return manual === null ? Date.now() : MANUAL_START_MS + manual.now();
}

/** The client that `createTestRedlock` returns. It is assignable to `Redlock`. */
export class TestRedlock extends RedlockClient {
  /**
   * The simulated masters. `stop()` takes one down, and `start()` brings it back with its keys, or without them with
   * `{ isEmpty: true }`. Holders then reclaim their locks, and other callers wait as on real nodes.
   */
  readonly masters: readonly SimulatedServer[];
  /** Always empty, because the simulation uses no Redis clients. */
  readonly clients: ReadonlySet<never> = new Set<never>();
  readonly #world: World;

  constructor(world: World, settings: Partial<Settings> = {}) {
    const { manual, masters } = world;
    clients += 1;
    super(new SimulatedGroup(masters), {
      clock: manual ?? realClock(),
      random: new SeededRandom(clients),
      wallClock: () => readWallClock(world),
      settings,
      warnOfOption,
    });
    this.masters = masters;
    this.#world = world;
  }

  /** Another client of the same masters, as in another process. */
  connectAnother(settings?: Partial<Settings>): TestRedlock {
    return new TestRedlock(this.#world, settings);
  }

  /** Advances manual time by `ms`, and resolves when everything due has happened. Throws without `time: "manual"`. */
  advance(ms: number): Promise<void> {
    const { manual } = this.#world;
    if (manual === null) throw new TypeError('advance needs createTestRedlock({ time: "manual" })');
    return manual.advance(ms);
  }

  /**
   * In manual time, the grace period also ends after a second of real time: a test that awaits `shutdown()` with a lock
   * still held cannot advance the clock.
   */
  protected override scheduleGraceEnd(graceMs: number, end: () => void): () => void {
    const cancel = super.scheduleGraceEnd(graceMs, end);
    if (this.#world.manual === null) return cancel;
    const timer = setRealTimeout(end, MANUAL_GRACE_MS);
    return () => {
      cancel();
      clearRealTimeout(timer);
    };
  }

  override tryAcquire(resources: Resources, ttlMs: number, options?: CallSettings): Promise<AcquireOutcome<Lock>> {
    return keepAliveFor(super.tryAcquire(resources, ttlMs, options));
  }

  override inspect(resource: string): Promise<Inspection> {
    return keepAliveFor(super.inspect(resource));
  }

  override takeOver(transfer: LockTransfer, ttlMs: number, settings?: Pick<CallSettings, "label">): Promise<Lock> {
    return keepAliveFor(super.takeOver(transfer, ttlMs, settings));
  }

  override acquire(resources: Resources, ttlMs: number, settings?: CallSettings): Promise<Lock> {
    return keepAliveFor(super.acquire(resources, ttlMs, settings));
  }
}

/** The timers of the engine do not keep a process alive. With real masters the connections do. */
function keepAliveFor<Result>(work: Promise<Result>): Promise<Result> {
  const timer = setInterval(() => {}, INTERVAL_MS_MAX);
  return work.finally(() => clearInterval(timer));
}

/** One client's connections to all masters. */
class SimulatedGroup implements NodeGroup {
  readonly nodes: readonly GuardedNode[];
  readonly firstContact = Promise.resolve();
  readonly #masters: readonly SimulatedServer[];

  constructor(masters: readonly SimulatedServer[]) {
    this.#masters = masters;
    this.nodes = masters.map((master) => {
      const node = new GuardedNode(master, master.connect({ roundTripMs: 0 }));
      master.onChange(() => node.announceReconnect());
      return node;
    });
  }

  onFault(listener: (error: Error) => void): void {
    for (const master of this.#masters) master.onStop(() => listener(new Error(`Node ${master.id}: ${STOPPED}`)));
  }

  status(): readonly NodeStatus[] {
    return this.#masters.map(({ id, state }) => {
      const isVoting = state === "up";
      const condition = isVoting ? "admitted" : "unreachable";
      return { node: id, isVoting, condition, quarantinedForMs: 0, faults: isVoting ? [] : [STOPPED] };
    });
  }

  async bootstrap(): Promise<readonly BootstrapResult[]> {
    endWaits(this.#masters);
    return this.#masters.map(({ id }) => ({ node: id, kind: "done" }));
  }

  async close(): Promise<void> {
    for (const { link } of this.nodes) link.isClosed = true;
  }
}
