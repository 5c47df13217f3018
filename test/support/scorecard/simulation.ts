import type { AuditEntry, HoldRecord, IsRetired, Rule } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { clientChannel, fingerprintOf, parseToken } from "@/lib/engine/redis";
import { SeededRandom, VirtualClock } from "@/lib/engine/testing";
import { decodeHold, encodeHold } from "@/lib/history/holds/hold-rows";
import { IncidentLog, Inventory, LockRules, type Scheduler } from "@/lib/locks";
import { KNOWN_LAYOUTS, revokedValue } from "@/lib/masters/layouts";
import { ConsoleProcess } from "./console-process";
import { type Comeback, type Removal, SimulatedMaster } from "./simulated-master";
import { type Library, type TrueHold, Worker, type WorkerOptions } from "./worker";

const EPOCH_MS = Date.UTC(2030, 0, 1);
/** A console that starts before the story has this long to read the empty nodes, seconds. */
const LEAD_TIME = 2;

/** Times are seconds. */
export interface Settings {
  readonly maxTtl?: number;
  /** Expected hold times or intents by pattern. */
  readonly rules?: Readonly<Record<string, number | "job" | "leader" | "expire">>;
  /** False for servers such as Dragonfly and Kvrocks. */
  readonly hasRunId?: boolean;
  /** The console has to poll. */
  readonly refusesTracking?: boolean;
  /** The console does not ask holders to verify their locks. */
  readonly isReadOnly?: boolean;
  readonly identifiesHolders?: boolean;
}

interface SimulationSetup extends Settings {
  readonly nodeCount: number;
  readonly library: Library;
  readonly onFailure?: (message: string, error: unknown) => void;
  readonly isCluster?: boolean;
  readonly seed?: number;
  /** Further seconds before the story. */
  readonly warmUp?: number;
  /** No other program uses the servers. */
  readonly isDedicated?: boolean;
  readonly onSet?: (master: SimulatedMaster, key: string) => void;
}

/**
 * Nodes `a`, `b`, …, workers, an operator and the real inventory on one virtual clock. Times are seconds from the start of the story.
 * Several nodes are named by their letters, as in `"de"`.
 */
export class Simulation {
  // A tick that a microtask has queued runs after all promise reactions, however long their chain is.
  readonly clock = new VirtualClock((next) => queueMicrotask(() => process.nextTick(next)));
  readonly #process = new ConsoleProcess(this.clock);
  /** Its timers wait while the console is suspended. */
  readonly consoleClock = this.#process.clock;
  readonly masters: readonly SimulatedMaster[];
  readonly incidents = new IncidentLog({ clock: this.clock, wallClock: () => EPOCH_MS });
  readonly truth: TrueHold[] = [];
  /** Whether a lock belongs to the traffic around the story. */
  isBackground: (resource: string) => boolean = () => false;
  readonly #setup: SimulationSetup;
  readonly #storedHolds = new Map<string, HoldRecord>();
  readonly #random: SeededRandom;
  #workers: Worker[] = [];
  #nextPid = 1000;
  /** The audit log, oldest first. */
  readonly actions: AuditEntry[] = [];
  #inventory: Inventory | null = null;
  #wallClockStepMs = 0;
  #tracedWaitMs = 0;
  /** Since when a client that is no `Worker` keeps trying. */
  retryingSince = Number.POSITIVE_INFINITY;

  constructor(setup: SimulationSetup) {
    this.#setup = setup;
    this.#random = new SeededRandom(setup.seed ?? 1);
    const node = {
      clock: this.clock,
      process: this.#process,
      isCluster: setup.isCluster === true,
      refusesTracking: setup.refusesTracking === true,
      hasRunId: setup.hasRunId ?? true,
      clockOffsetMs: () => -this.#wallClockStepMs,
      onSet: setup.onSet,
      onDelete: (key: string, removal: Removal) => {
        this.#noteRemoval(key, removal);
        this.#wakeWaiters(key);
      },
    };
    this.masters = [..."abcdefg".slice(0, setup.nodeCount)].map((name) => new SimulatedMaster(name, node));
  }

  get library(): Library {
    return this.#setup.library;
  }

  get now(): number {
    return this.clock.now() / 1000 - LEAD_TIME - (this.#setup.warmUp ?? 0);
  }

  advanceTo(time: number): Promise<void> {
    return this.clock.advance(Math.max(0, Math.round(1000 * (time - this.now))));
  }

  /** Starts the inventory as a console does on servers that it shares with applications. */
  async startConsole(isRetired?: IsRetired, scheduler?: Scheduler): Promise<Inventory> {
    const inventory = this.createInventory({ isRetired, scheduler });
    this.#inventory = inventory;
    await this.clock.until(inventory.start());
    return inventory;
  }

  /** An inventory that has loaded the stored holds and actions, and has not started. */
  createInventory(options: Partial<ConstructorParameters<typeof Inventory>[0]> = {}): Inventory {
    const { maxTtl, rules = {} } = this.#setup;
    const inventory = new Inventory({
      masters: this.masters,
      clock: this.#process.clock,
      wallClock: () => this.wallClock(),
      patterns: ["*"],
      layouts: KNOWN_LAYOUTS,
      listsEverything: false,
      isShared: !this.#setup.isDedicated,
      rules: new LockRules(Object.entries(rules).map(([pattern, hold]) => createRule(pattern, hold))),
      incidents: this.incidents,
      notifiesHolders: !this.#setup.isReadOnly,
      maxTtlMs: maxTtl === undefined ? null : 1000 * maxTtl,
      identifiesHolders: () => this.#setup.identifiesHolders === true,
      onFailure: this.#setup.onFailure,
      ownedByConsole: () => null,
      ...options,
    });
    inventory.record.restoreHolds([...this.#storedHolds.values()].sort((a, b) => a.startedAt - b.startedAt));
    for (const entry of this.actions) inventory.record.noteAction(entry, true);
    return inventory;
  }

  /** The next console starts from what this one has stored. */
  stopConsole(): void {
    this.#inventory?.stop();
    if (this.#inventory !== null) this.storeHolds(this.#inventory, true);
  }

  storeHolds(inventory: Inventory, isLast: boolean): void {
    for (const { hold } of inventory.record.takeHolds(isLast).stored)
      this.#storedHolds.set(`${hold.startedAt} ${hold.resource}`, decodeHold(encodeHold(hold)));
  }

  readonly suspendConsole = (seconds: number): void => {
    this.#process.suspend();
    this.at(this.now + seconds, () => this.#process.resume(this.#random.fraction() < 0.5 ? "timers" : "messages"));
  };

  readonly at = (time: number, event: () => void): void => {
    this.clock.schedule(Math.round(1000 * (time - this.now)), event);
  };

  readonly worker = (name: string, options: WorkerOptions & { readonly library?: Library } = {}): Worker => {
    const { library = this.#setup.library, pid = this.#nextPid } = options;
    if (!options.isBackground) this.#nextPid += 1;
    const world = {
      clock: this.clock,
      masters: this.masters,
      truth: options.isBackground ? [] : this.truth,
      trueTime: () => EPOCH_MS + this.clock.now(),
      randomHex: (digits: number) => this.#randomHex(digits),
    };
    const worker = new Worker(name, library, { ...options, pid }, world);
    this.#workers = [...this.#workers.filter(({ hasEnded }) => !hasEnded), worker];
    return worker;
  };

  readonly stopNodes = (nodes: string): void => {
    for (const master of this.masters) if (nodes.includes(master.id)) master.stop();
  };

  /** They return with their data, unless `isEmpty`. */
  readonly startNodes = (nodes: string, comeback: Comeback = {}): void => {
    for (const master of this.masters.filter(({ id, isUp }) => !isUp && nodes.includes(id))) {
      master.start(comeback);
      for (const worker of this.#workers) worker.reconnect(master);
    }
    for (const hold of this.truth)
      hold.isRestored ||=
        hold.endedAt !== null && this.#findKeys(hold.resource, hold.token).length >= quorumOf(this.masters.length);
  };

  /** Those that are running are down for this time. */
  readonly restartNodes = (nodes: string, comeback: Comeback = {}, downFor = 0.5): void =>
    this.onNodes(nodes, (master) => {
      master.stop();
      this.at(this.now + downFor, () => this.startNodes(master.id, comeback));
    });

  /** They keep running, but nobody can reach them for this time. */
  readonly pauseNodes = (nodes: string, seconds: number): void =>
    this.onNodes(nodes, (master) => {
      master.interrupt(1000 * seconds);
      this.at(this.now + seconds, () => {
        for (const worker of this.#workers) worker.reconnect(master);
      });
    });

  /** Skips those that are down. */
  readonly onNodes = (nodes: string, change: (master: SimulatedMaster) => void): void => {
    for (const master of this.masters) if (master.isUp && nodes.includes(master.id)) change(master);
  };

  readonly refuseWrites = (nodes: string): void => {
    for (const master of this.masters) if (nodes.includes(master.id)) master.refuseWrites();
  };

  /** Steps only the console's wall clock. */
  readonly stepWallClock = (seconds: number): void => {
    this.#wallClockStepMs += 1000 * seconds;
  };

  readonly requestRelease = (resource: string): void => {
    const token = this.#findToken(resource);
    if (token !== null) this.#notifyHolder(token, "release");
  };

  readonly forceExpire = (resource: string, actor?: string): void => {
    const token = this.#findToken(resource);
    if (token === null) return;
    const ttls = this.#findKeys(resource, token).map((master) => master.remainingMs(resource));
    const expiresAt = this.wallClock() + Math.max(...ttls);
    const nodes = this.#changeKeys(resource, token, "deleted", (master) => master.delete(resource));
    const outcome = this.masters.every(({ isUp }) => isUp) ? "expired" : "partial";
    // As in the console, only a token's entry has `tokenExpiresAt`.
    const field = token === "locked" ? "keyExpiresAt" : "tokenExpiresAt";
    this.#record(
      "lock.force_expired",
      resource,
      outcome,
      { fingerprint: fingerprintOf(token), nodes, [field]: Number.isFinite(expiresAt) ? expiresAt : null },
      actor,
    );
  };

  readonly revoke = (resource: string): void => {
    const token = this.#findToken(resource);
    if (token === null) return;
    const value = revokedValue(this.#randomHex(40));
    const ttls = this.#findKeys(resource, token).map((master) => master.remainingMs(resource));
    const tokenExpiresAt = this.wallClock() + Math.max(...ttls);
    const replace = (master: SimulatedMaster) => master.set(resource, value, master.remainingMs(resource));
    const nodes = this.#changeKeys(resource, token, "revoked", replace);
    const details = { fingerprint: fingerprintOf(token), replacement: fingerprintOf(value), nodes, tokenExpiresAt };
    this.#record("lock.revoked", resource, "revoked", details);
  };

  /** A client without a queue retries `SET NX` three times a second. */
  readonly retryUnseen = (resource: string, until = Number.POSITIVE_INFINITY): void => {
    for (const master of this.masters) master.touch(resource);
    if (this.now < until) this.clock.schedule(300, () => this.retryUnseen(resource, until));
  };

  /** What a killed waiter of Redisson's fair lock leaves behind. */
  readonly leaveInFairQueue = (resource: string, timeout: number): void => {
    const entries = new Map([["6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c:1", this.wallClock() + 1000 * timeout]]);
    for (const key of [`redisson_lock_queue:{${resource}}`, `redisson_lock_timeout:{${resource}}`])
      for (const master of this.masters) master.set(key, entries, Number.POSITIVE_INFINITY);
  };

  /** Records a trace of five seconds, throughout which these connections were refused. */
  readonly trace = (resource: string, waiters: number): void => {
    const fingerprint = fingerprintOf(this.#findToken(resource) ?? "");
    const isBlocking = waiters > 0;
    this.#tracedWaitMs = 4800;
    const finding = {
      resource,
      fingerprint,
      isUnique: true,
      waiters,
      waitedMs: this.#tracedWaitMs,
      isBlocking,
      confirms: isBlocking,
    };
    this.#record("lock.traced", resource, "traced", { node: "a", durationMs: 5000, findings: [finding] });
  };

  /** How long the longest current wait for a lock has lasted, milliseconds. */
  longestWaitMs(resource: string): number {
    const now = this.clock.now();
    return Math.max(
      this.#tracedWaitMs,
      1000 * (this.now - this.retryingSince),
      ...this.#workers.map((worker) => now - (worker.waitingSince(resource) ?? now)),
    );
  }

  trueTime(): number {
    return EPOCH_MS + this.clock.now();
  }

  wallClock(): number {
    return EPOCH_MS + this.clock.now() + this.#wallClockStepMs;
  }

  #randomHex(digits: number): string {
    const text = Buffer.allocUnsafe(digits);
    for (let at = 0; at < digits; at += 1) text[at] = "0123456789abcdef".charCodeAt(16 * this.#random.fraction());
    return text.toString("latin1");
  }

  #noteRemoval(resource: string, removal: Removal): void {
    for (const hold of this.truth) {
      if (hold.endedAt !== null || hold.resource !== resource) continue;
      const keys = this.masters.filter((master) => master.getString(resource) === hold.token).length;
      // A key expires early on a replica that missed a renewal.
      const isEarly = removal === "expired" && EPOCH_MS + this.clock.now() < hold.expiresAt;
      if (keys < hold.keys) hold.removals.push(isEarly ? "failover" : removal);
      if (keys < quorumOf(this.masters.length)) hold.quorumTakenBy ??= hold.removals.at(-1) ?? removal;
      hold.keys = keys;
      // For all that anyone can tell, a node that was down from the start has the key.
      const absent = this.masters.filter(({ isUp, stoppedAt }) => !isUp && stoppedAt === 0).length;
      if (keys + absent < quorumOf(this.masters.length)) hold.endedAt = EPOCH_MS + this.clock.now();
    }
  }

  /** The longest wait goes first. */
  #wakeWaiters(resource: string): void {
    const waiters = this.#workers.filter((worker) => worker.waitingSince(resource) !== undefined);
    if (waiters.length === 0) return;
    waiters.sort((a, b) => (a.waitingSince(resource) ?? 0) - (b.waitingSince(resource) ?? 0));
    this.clock.schedule(2, () => {
      for (const waiter of waiters) waiter.retry(resource);
    });
  }

  #findKeys(resource: string, token: string): readonly SimulatedMaster[] {
    return this.masters.filter((master) => master.isUp && master.getString(resource) === token);
  }

  /** The token that most reachable nodes have. */
  #findToken(resource: string): string | null {
    const tokens = this.masters.flatMap((master) => (master.isUp ? (master.getString(resource) ?? []) : []));
    return tokens.sort((a, b) => this.#findKeys(resource, b).length - this.#findKeys(resource, a).length)[0] ?? null;
  }

  #changeKeys(resource: string, token: string, done: string, change: (master: SimulatedMaster) => void) {
    const changed = this.#findKeys(resource, token);
    for (const master of changed) change(master);
    this.#notifyHolder(token, "verify");
    return this.masters.map((master) => ({
      node: master.id,
      result: changed.includes(master) ? done : master.isUp ? "gone" : "unreachable",
    }));
  }

  #notifyHolder(token: string, kind: "release" | "verify"): void {
    const channel = clientChannel(parseToken(token)?.clientId ?? "");
    const message = JSON.stringify({ kind, id: this.#randomHex(8), fingerprint: fingerprintOf(token) });
    for (const master of this.masters) master.channels.deliver(channel, message);
  }

  #record(action: string, target: string, outcome: string, details: unknown, actor = "operator"): void {
    const id = this.#randomHex(16);
    const author = { id, correlationId: id, actor, reason: "simulated", phase: "outcome" } as const;
    const entry = { ...author, at: this.wallClock(), action, target, outcome, details };
    this.actions.push(entry);
    const inventory = this.#inventory;
    void inventory?.refresh([target]).then(() => inventory.record.noteAction(entry));
  }
}

function createRule(pattern: string, hold: number | "job" | "leader" | "expire"): Rule {
  const rule = { id: pattern, pattern, kind: "locks", runbookUrl: null, author: "admin", time: EPOCH_MS } as const;
  return typeof hold === "number"
    ? { ...rule, expectedHoldMs: 1000 * hold }
    : { ...rule, expectedHoldMs: null, intent: hold };
}
