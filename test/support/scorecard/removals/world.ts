// Plays the applications and faults of a history, and notes the truth.

import { append } from "@/lib/contract";
import { sleep } from "@/lib/engine/core";
import type { Inventory } from "@/lib/locks";
import { SimulatedMaster } from "../simulated-master";
import { Simulation } from "../simulation";
import type { LockOptions, Worker } from "../worker";
import { connectProcess, type Routing } from "./connection";
import { type Application, type History, LENGTH, type LockSetup, type Step } from "./history";
import { readTrueKey, type TrueHolder, type TrueKey, Truth } from "./truth";

type StepOf<Kind extends Step["kind"]> = Extract<Step, { kind: Kind }>;

const VALUES: Partial<Record<LockSetup["value"], readonly string[]>> = {
  worker: ["worker-2:32586", "worker-7:40112"],
  "token-like": ["9f2c4e1ab07d43c8a5e6f1302b9d8c74", "c41d77e09a3b4f528e1605b9f3a6d2c8"],
  constant: ["locked", "locked"],
};
/** A waiter gives up after this many seconds. */
const WAIT = 45;
const RETRIES = 10;
const FIXED_END = LENGTH + 600;
/** The console stores its holds at this interval, in seconds. */
const STORE_EVERY = 5;
/** The console has read a node again within this time of a gap. */
const RECOVERY_MS = 1000;

export class World {
  readonly history: History;
  readonly simulation: Simulation;
  readonly truth = new Truth();
  /** Null while the console is down. */
  inventory: Inventory | null = null;
  /** Another console on the same database, if one was started. */
  secondInventory: Inventory | null = null;
  /** The console restarts or stalls only between requests. */
  requests = 0;
  #isConsoleBusy = false;
  readonly #failing = new Set<string>();
  readonly #workers: Worker[] = [];
  readonly #routings = new Map<string, Routing>();
  /** The nodes that applications cannot reach. */
  #partitioned = "";

  constructor(history: History) {
    this.history = history;
    this.simulation = new Simulation({
      nodeCount: history.nodeCount,
      library: "unidentified",
      seed: history.seed,
      refusesTracking: history.isPolled,
      isDedicated: history.isDedicated,
      onSet: (master, lock) => {
        const key = lock.startsWith("lock:") ? readTrueKey(master, lock) : null;
        if (key === null) return;
        append(this.truth.writes, lock, { at: this.now, node: key.node, fingerprint: key.fingerprint });
        append(this.truth.ends, `${lock} ${key.fingerprint}`, { ...key, writtenAt: this.now });
      },
    });
    for (const master of this.simulation.masters) {
      const remove = master.delete.bind(master);
      master.delete = (lock, removal) => {
        if (master.getKey(lock) !== undefined) this.truth.deletions.push({ lock, node: master.id, at: this.now });
        remove(lock, removal);
      };
    }
  }

  /** Milliseconds. */
  get now(): number {
    return this.simulation.clock.now();
  }

  pause(seconds: number): Promise<void> {
    return sleep(this.simulation.clock, Math.round(1000 * seconds));
  }

  findSetup(lock: string): LockSetup {
    return this.history.locks.find(({ name }) => name === lock) as LockSetup;
  }

  /** Also those of nodes that are down. */
  listKeys(lock: string): TrueKey[] {
    return this.simulation.masters.flatMap((master) => readTrueKey(master, lock) ?? []);
  }

  async waitForConsole(): Promise<Inventory> {
    while (this.inventory === null || this.#isConsoleBusy) await this.pause(0.25);
    return this.inventory;
  }

  createInventory(options: Parameters<Simulation["createInventory"]>[0] = {}): Inventory {
    const patterns = [this.history.hasPattern ? "lock:*" : "*"];
    return this.simulation.createInventory({ patterns, incidents: null, ...options });
  }

  async startConsole(): Promise<void> {
    const inventory = this.createInventory();
    this.truth.consoleStartedAt = this.now;
    await inventory.start();
    this.inventory = inventory;
    const store = (): void => {
      if (this.inventory !== inventory) return;
      this.simulation.storeHolds(inventory, false);
      this.simulation.consoleClock.schedule(1000 * STORE_EVERY, store);
    };
    store();
  }

  async startSecondConsole(): Promise<void> {
    const masters = connectProcess(this.simulation.masters, "second");
    this.secondInventory = this.createInventory({ masters });
    await this.secondInventory.start();
  }

  stopConsoles(): void {
    this.inventory?.stop();
    this.secondInventory?.stop();
  }

  /** Consoles and commands lose a node. @returns a function that ends the cut */
  cut(master: SimulatedMaster): () => void {
    if (!master.isReachable) return () => undefined;
    const gap = { from: this.now, until: Number.POSITIVE_INFINITY, nodes: master.id };
    this.truth.gaps.push(gap);
    master.setCutOff(true);
    return () => {
      master.setCutOff(false);
      gap.until = this.now + RECOVERY_MS;
    };
  }

  findRouting(node: string): Routing {
    return this.#routings.get(node) ?? {};
  }

  /** New connections to a node reach another server, where live holders have keys with the same values and ends. */
  moveName(master: SimulatedMaster, hasReconnected: boolean): void {
    const setup = { clock: this.simulation.clock, hasRunId: true, clockOffsetMs: () => 0, onDelete: () => undefined };
    const movedTo = new SimulatedMaster(`other-${master.id}`, setup);
    for (const { name } of this.history.locks) {
      const value = master.getString(name);
      if (value !== null) movedTo.set(name, value, master.remainingMs(name));
    }
    this.#routings.set(master.id, { ...this.findRouting(master.id), movedTo, hasReconnected });
  }

  /** The server accepts no new connection. */
  fill(master: SimulatedMaster): void {
    this.#routings.set(master.id, { ...this.findRouting(master.id), isFull: true });
  }

  /** The node is back at once, after a restart or as a replica that had none of the keys. */
  restartEmpty({ id }: SimulatedMaster, isFailover = false): void {
    const period = { from: this.now, until: this.now + RECOVERY_MS };
    this.truth.gaps.push({ ...period, nodes: id });
    this.truth.partitions.push(period);
    this.simulation.stopNodes(id);
    this.simulation.startNodes(id, { isEmpty: true, isFailover });
  }

  /** Each node reports these changes of a key as one. */
  mergeReports(change: () => void): void {
    this.simulation.masters.reduce((inner, master) => () => master.runInOneCycle(inner), change)();
  }

  /** One attempt of a new worker, which neither renews nor releases by itself. @returns null if it is refused */
  tryHold(application: Application): Worker | null {
    const worker = this.#createWorker(application.lock);
    if (!worker.tryAcquire(application.lock, this.#toOptions(application))) return null;
    this.#noteHolder(application.lock, { worker, stoppedAt: Number.POSITIVE_INFINITY });
    return worker;
  }

  #noteHolder(lock: string, holder: TrueHolder): void {
    for (const key of this.listKeys(lock)) if (key.createdAt === this.now) this.truth.holders.set(key.hold, holder);
  }

  async play(step: Exclude<Step, { kind: "operator" | "inspection" }>): Promise<void> {
    if (step.kind === "holder") await this.#runHolder(step);
    else if (step.kind === "contender") this.leaveKeys(step);
    else if (step.kind === "fault") await this.#failNodes(step);
    else await this.#failConsole(step);
  }

  #createWorker(lock: string): Worker {
    const library = this.findSetup(lock).value === "engine" ? "engine" : "unidentified";
    const worker = this.simulation.worker("worker", { library });
    worker.cutOff(this.#partitioned);
    this.#workers.push(worker);
    return worker;
  }

  #toOptions({ lock, identity, ttl }: Application): LockOptions {
    const fixedMs = Math.round(1000 * (FIXED_END - this.simulation.now));
    const seconds = ttl === "fixed" ? fixedMs / 1000 : ttl === "none" ? Number.POSITIVE_INFINITY : ttl;
    const { value } = this.findSetup(lock);
    const uuid = `0b6f3c1e-52a7-4d19-9c4e-7a81d2f0${String(this.#workers.length).padStart(4, "0")}`;
    return { ttl: seconds, value: value === "uuid" ? uuid : VALUES[value]?.[identity] };
  }

  async #runHolder(step: StepOf<"holder">): Promise<void> {
    const { lock, behavior, after, retryEvery, ttl, style } = step;
    const worker = this.#createWorker(lock);
    const renewEvery = typeof ttl === "number" && behavior !== "holds" ? Math.min(3, ttl / 4) : undefined;
    const releaseAfter = behavior === "renews" || behavior === "holds" ? after : undefined;
    const deadline = this.simulation.now + (style === undefined ? WAIT : RETRIES * retryEvery);
    const toOptions = (): LockOptions => ({ ...this.#toOptions(step), renewEvery, releaseAfter });
    const attempts = style && worker.contend(lock, toOptions(), style);
    while (!(attempts ? attempts.retry() : worker.tryAcquire(lock, toOptions()))) {
      if (attempts) this.#noteHolder(lock, { worker, stoppedAt: this.now });
      if (this.simulation.now > deadline) {
        attempts?.cleanUp();
        return worker.exit();
      }
      await this.pause(retryEvery);
    }
    const holder = { worker, stoppedAt: Number.POSITIVE_INFINITY };
    this.#noteHolder(lock, holder);
    await this.pause(after + 0.01);
    if (behavior === "hangs") worker.pause();
    else if (behavior === "dies") worker.kill();
    else worker.exit();
    holder.stoppedAt = this.now;
  }

  leaveKeys(step: Application & { readonly nodes: string }): void {
    const worker = this.#createWorker(step.lock).leaveKeys(step.lock, step.nodes, this.#toOptions(step));
    worker.kill();
    this.#noteHolder(step.lock, { worker, stoppedAt: this.now });
  }

  /** A node has one fault at a time. */
  async #failNodes({ fault, nodes: wanted, lasts }: StepOf<"fault">): Promise<void> {
    const masters = this.simulation.masters.filter(({ id }) => wanted.includes(id) && !this.#failing.has(id));
    const nodes = masters.map(({ id }) => id).join("");
    for (const node of nodes) this.#failing.add(node);
    if (fault === "snapshot" || fault === "failover") {
      for (const master of masters) master.cutReplication();
      await this.pause(lasts);
    }
    const isRestart = fault === "data" || fault === "snapshot" || fault === "empty" || fault === "failover";
    const length = isRestart ? Math.min(lasts, 8) : lasts;
    const period = { from: this.now, until: this.now + 1000 * length + RECOVERY_MS };
    if (fault !== "application") this.truth.gaps.push({ ...period, nodes });
    if (fault !== "console") this.truth.partitions.push(period);
    const setCut = (isCut: boolean): void => {
      if (fault !== "application") for (const master of masters) master.setCutOff(isCut);
      if (fault !== "console") this.#partition(nodes, isCut);
    };
    if (isRestart) this.simulation.stopNodes(nodes);
    else setCut(true);
    await this.pause(length);
    if (isRestart)
      this.simulation.startNodes(nodes, {
        isEmpty: fault === "empty",
        isFromSnapshot: fault === "snapshot",
        isFailover: fault === "failover",
      });
    else setCut(false);
    for (const node of nodes) this.#failing.delete(node);
  }

  #partition(nodes: string, isCut: boolean): void {
    const others = [...this.#partitioned].filter((node) => !nodes.includes(node)).join("");
    this.#partitioned = isCut ? others + nodes : others;
    for (const worker of this.#workers.filter(({ hasEnded }) => !hasEnded)) {
      worker.cutOff(this.#partitioned);
      if (!isCut) this.simulation.onNodes(nodes, (master) => worker.reconnect(master));
    }
  }

  async #failConsole({ fault, lasts }: StepOf<"console">): Promise<void> {
    while (this.requests > 0 || this.#isConsoleBusy) await this.pause(0.1);
    const { inventory } = this;
    if (inventory === null) return;
    this.#isConsoleBusy = true;
    const gap = { from: this.now, until: Number.POSITIVE_INFINITY, nodes: "abcde" };
    this.truth.gaps.push(gap);
    if (fault === "stall") this.simulation.suspendConsole(lasts);
    else {
      this.inventory = null;
      inventory.stop();
      this.simulation.storeHolds(inventory, true);
    }
    await this.pause(lasts + 0.001);
    if (fault === "restart") await this.startConsole();
    gap.until = this.now + RECOVERY_MS;
    this.#isConsoleBusy = false;
  }
}
