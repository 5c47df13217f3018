import { setTimeout as sleep } from "node:timers/promises";
import type { LabEvent } from "@/lib/contract";
import { describeRefusal, type Lock, quorumOf, RedlockEngine } from "@/lib/engine/core";
import { fingerprintOf, Guard, noGuard, systemClock, systemRandom } from "@/lib/engine/redis";
import { createMasters, type Master } from "@/lib/masters";
import { type ContestResult, type ContestTask, Crowd } from "./client-contest";
import { isReady, labVoteOf, recorded, SentRequests } from "./client-nodes";
import type { ClientTask } from "./client-task";
import { endOf, type WriteTask, work, write } from "./client-work";
import { clockSince } from "./intervals";
import { sendRaw } from "./raw-command";
import type { Try } from "./reading";

const CONNECT_WITHIN_MS = 3000;
const KNOWN_WITHIN_MS = 1000;
const READY_LOOKS_MAX = 3;
const BOOTSTRAP_TRIES_MAX = 4;
const LOOK_EVERY_MS = 10;

/** Optional settings of an acquire. */
export interface AcquireWishes {
  /** A lock with less validity counts as not acquired. */
  readonly minValidityMs?: number;
  /** The lock of a job is extended when this much validity is left, milliseconds; see the engine's setting. */
  readonly automaticExtensionThreshold?: number;
  readonly fencing?: boolean;
}

/** What the lab can have a client process do. Everything that it does is reported for the record, before the command is answered. */
export class ClientCommands {
  readonly #task: ClientTask;
  readonly #report: (event: LabEvent) => void;
  /** The clock of the run. */
  readonly #now: () => number;
  readonly #masters: readonly Master[];
  readonly #requests: SentRequests;
  readonly #engine: RedlockEngine;
  readonly #crowd: Crowd;
  readonly #held = new Map<string, Lock>();
  #locks = 0;

  constructor(task: ClientTask, report: (event: LabEvent) => void) {
    const { urls, guard, nodeTimeoutMs } = task;
    this.#task = task;
    this.#report = report;
    this.#now = clockSince(task.startedMs);
    this.#masters = createMasters(urls, {
      nodeTimeoutMs,
      probeEveryMs: 0,
      guard: guard === null ? noGuard() : new Guard(guard),
    });
    this.#requests = new SentRequests(this.#now);
    this.#engine = new RedlockEngine(recorded(this.#masters, this.#requests), {
      clock: systemClock,
      random: systemRandom,
      wallClock: Date.now,
      settings: { nodeTimeoutMs },
    });
    this.#crowd = new Crowd(task, this.#now, report);
  }

  /** Starts without nodes that are down, but waits for a majority, since the machine may be busy. */
  async connect(): Promise<void> {
    for (let looks = 0; looks < READY_LOOKS_MAX; looks += 1) {
      await this.reach(this.#masters.map(({ id }) => id));
      if (this.#masters.filter(isReady).length >= quorumOf(this.#masters.length)) return;
    }
  }

  /** Tries once. */
  async acquire(resource: string, ttlMs: number, wishes: AcquireWishes): Promise<Try> {
    this.#locks += 1;
    const id = `${this.#task.name}:${this.#locks}`;
    const askedMs = this.#now();
    const outcome = await this.#engine.tryAcquire([resource], ttlMs, { ...wishes, retryCount: 0 });
    const common = { atMs: this.#now(), client: this.#task.name, id, resource };
    if (outcome.kind === "not_acquired") {
      const votes = (await outcome.settled()).map(labVoteOf);
      return this.#reported({
        kind: "refused",
        ...common,
        askedMs,
        votes,
        refusal: outcome.refusal,
        text: describeRefusal(outcome.refusal),
      });
    }
    const { lock } = outcome;
    const untilMs = endOf(lock, common.atMs);
    this.#held.set(id, lock);
    return this.#reported({
      kind: "granted",
      ...common,
      // Of the successful attempt, since with a fencing token there may have been two. Its validity starts just before this.
      askedMs: this.#requests.tries.get(lock.token)?.fromMs ?? askedMs,
      untilMs,
      holder: fingerprintOf(lock.token),
      votes: (await outcome.settled()).map(labVoteOf),
      ...(lock.fencingToken === null ? {} : { fence: lock.fencingToken }),
    });
  }

  /** Releases a lock that it was granted. The engine compares the token before it deletes. */
  async release(id: string): Promise<void> {
    const lock = this.#lockOf(id);
    this.#held.delete(id);
    const own = { client: this.#task.name, id };
    // Reported before the release: after the replies another client could already be the next holder, and the record would show two.
    this.#report({ kind: "ending", ...own, atMs: this.#now() });
    const outcome = await lock.release();
    const votes = (await outcome.settled()).map(labVoteOf);
    this.#report({ kind: "released", ...own, outcome: outcome.kind, votes, atMs: this.#now() });
  }

  /** Waits until it is connected to these nodes and has read their clocks. @returns false when a node was not connected in time */
  async reach(nodes: readonly string[]): Promise<boolean> {
    const wanted = this.#masters.filter(({ id }) => nodes.includes(id));
    const [deadline, knownBy] = [performance.now() + CONNECT_WITHIN_MS, performance.now() + KNOWN_WITHIN_MS];
    for (;;) {
      // The last known state of a node may be old: one that was unresponsive counts as down, and one that was a replica as such, until the next probe.
      await Promise.all(wanted.map((master) => master.probe()));
      const isUp = wanted.every((master) => master.status().state === "up");
      // A node whose clock was read too slowly gets no vote request. Others may have a reason that stays.
      if (isUp && (wanted.every(isReady) || performance.now() > knownBy)) return true;
      if (performance.now() > deadline) return false;
      await sleep(LOOK_EVERY_MS);
    }
  }

  /** Probes every node once, including its clock. */
  async readClocks(): Promise<void> {
    await Promise.all(this.#masters.map((master) => master.probe()));
  }

  /** Bootstraps every node: no lock is held. */
  async bootstrap(): Promise<void> {
    let left = this.#masters;
    // On a busy machine a node may be too slow once.
    for (let tries = 0; left.length > 0 && tries < BOOTSTRAP_TRIES_MAX; tries += 1) {
      const answers = await Promise.all(left.map(async (master) => ({ master, ...(await master.bootstrap()) })));
      left = answers.filter(({ kind }) => kind !== "done").map(({ master }) => master);
    }
    if (left.length > 0) throw new Error(`could not bootstrap ${left.map(({ id }) => id).join(", ")}`);
  }

  /**
   * Sends a command to a node without the engine, over a separate connection, which is closed when the reply is late.
   *
   * @returns the reply; null when there was none in time
   */
  async raw(node: string, words: readonly string[]): Promise<string | null> {
    const url = this.#task.urls.find((each) => each.endsWith(`#${node}`));
    if (url === undefined) throw new Error(`unknown node ${node}`);
    const answer = await sendRaw(Number(new URL(url).port), words, this.#task.nodeTimeoutMs);
    const own = { client: this.#task.name, node, command: words.join(" "), answer };
    const [command, , value] = words;
    const holder = command === "SET" && value !== undefined ? fingerprintOf(value) : undefined;
    this.#report({ kind: "raw", ...own, holder, atMs: this.#now() });
    return answer;
  }

  /** Works under a lock that the engine extends, until the lock is lost or released. */
  work(id: string, ttlMs: number, stepMs: number): void {
    work(this.#tools(id), { ttlMs, stepMs });
  }

  /** Writes to a ledger, unless it finds its lock lost before. @returns the reply of the ledger; null when it did not write */
  write(id: string, task: WriteTask): Promise<string | null> {
    return write(this.#tools(id), task);
  }

  /** Connects several clients in this process, for contests. */
  gather(clients: number): Promise<void> {
    return this.#crowd.gather(clients);
  }

  /** Lets several clients in this process compete for one lock. */
  contend(task: ContestTask): Promise<ContestResult> {
    return this.#crowd.contend(task);
  }

  #tools(id: string) {
    const common = { engine: this.#engine, requests: this.#requests, now: this.#now, report: this.#report };
    return { ...common, lock: this.#lockOf(id), own: { client: this.#task.name, id } };
  }

  #lockOf(id: string): Lock {
    const lock = this.#held.get(id);
    if (lock === undefined) throw new Error(`was never granted ${id}`);
    return lock;
  }

  #reported(event: Try): Try {
    this.#report(event);
    return event;
  }
}
