import { setTimeout as sleep } from "node:timers/promises";
import {
  AppError,
  formatDuration,
  type LabCommandBody,
  type LabCrowd,
  type LabEvent,
  type LabStep,
} from "@/lib/contract";
import { type EmbeddedCluster, openLinks, startEmbeddedCluster } from "@/lib/embedded";
import { quorumOf } from "@/lib/engine/core";
import { fingerprintOf } from "@/lib/engine/redis";
import { SeededRandom } from "@/lib/engine/testing";
import { abortable } from "./abortable";
import { Actor } from "./actor";
import type { ClientTask } from "./client-task";
import { LabClient } from "./lab-client";
import { type Ledger, openLedger } from "./ledger";
import { Machines } from "./machines";
import { NetworkFaults } from "./network-faults";
import { type NodeSnapshot, Observer } from "./observer";
import type { LabRecord } from "./record";

/** Long enough for a busy machine, and short enough to show what a hung node costs. */
export const LAB_NODE_TIMEOUT_MS = 1000;

const LOOK_AGAIN_MS = 15;
const TRUE_WITHIN_MS = 15_000;

/** The lock of most scenarios. */
export const DOOR = "orders";
export const SECOND_DOOR = "invoices";

/** How the redis-servers of a scenario are started. */
export interface ServerNeeds {
  /** In addition to the default arguments. */
  readonly args?: readonly string[];
  /** For faults of clocks and disks: the shim, if it can be compiled. */
  readonly hasShim?: boolean;
}

interface StageOptions {
  readonly n: number;
  readonly seed: number;
  readonly servers?: ServerNeeds;
  /** For the data of the servers. Created if missing. */
  readonly folder: string;
  /** Path of the bundled client. */
  readonly clientProgram: string;
  readonly record: LabRecord;
  /** As chosen by the viewer, if the scenario has one. */
  readonly crowd?: LabCrowd | null;
  /** Time between two readings of the nodes, milliseconds. */
  readonly lookEveryMs?: number;
  /** Ends every wait. */
  readonly signal: AbortSignal;
}

/** Options of one client. */
interface EnterOptions {
  /** Longest TTL in use, for the restart guard; null = no guard. */
  readonly guardTtlMs?: number | null;
  readonly guardMode?: "auto" | "full";
  /** The nodes of the client; default all. The names stay the same when a failover replaces a node. */
  readonly nodes?: readonly string[];
  readonly nodeTimeoutMs?: number;
}

/** The environment of one run: its redis-servers, links and client processes, and the record. */
export class Stage {
  /** Names of the nodes, in order. */
  readonly nodes: readonly string[];
  readonly quorum: number;
  readonly record: LabRecord;
  readonly machines: Machines;
  /** Ends every wait when the run ends. */
  readonly signal: AbortSignal;
  readonly #options: StageOptions;
  readonly #cluster: EmbeddedCluster;
  readonly #observer: Observer;
  readonly #random: SeededRandom;
  readonly #actors: Actor[] = [];
  readonly #ledgers: Ledger[] = [];
  #execute: ((command: LabCommandBody) => Promise<string>) | null = null;

  private constructor(options: StageOptions, cluster: EmbeddedCluster) {
    this.#options = options;
    this.#cluster = cluster;
    this.record = options.record;
    this.signal = options.signal;
    this.machines = new Machines(cluster, options.record, this.signal);
    this.#random = new SeededRandom(options.seed);
    this.nodes = cluster.nodes.map(({ id }) => id);
    this.quorum = quorumOf(this.nodes.length);
    const resources = [DOOR, SECOND_DOOR];
    const { record, lookEveryMs } = options;
    this.#observer = new Observer({
      cluster,
      record,
      resources,
      nodeTimeoutMs: LAB_NODE_TIMEOUT_MS,
      lookEveryMs,
      emulatedAheadMs: (node) => this.machines.emulatedAheadMs(node),
    });
  }

  /** @throws Error with a sentence for the operator */
  static async open(options: StageOptions): Promise<Stage> {
    const { n: size, folder, servers: { args = [], hasShim } = {} } = options;
    // No data on disk, so that it is lost in a crash.
    const serverArgs = ["--appendonly", "no", ...args];
    const cluster = await startEmbeddedCluster({ size, folder, serverArgs, hasRandomPorts: true, hasShim });
    return new Stage(options, cluster);
  }

  /** Shows a sentence to the viewers. To be called after it was observed. */
  show(text: string, step?: LabStep): void {
    this.record.note({ kind: "told", text, step });
  }

  /** The crowd chosen by the viewer; null where the scenario has none. */
  get crowd(): LabCrowd | null {
    return this.#options.crowd ?? null;
  }

  /** From now on viewers may send commands. @param execute carries one out, and returns what was done in words */
  takeCommands(execute: (command: LabCommandBody) => Promise<string>): void {
    this.#execute = execute;
  }

  /** @throws AppError lab_busy when this run accepts no commands, or none now; otherwise the error of the command */
  async command(command: LabCommandBody): Promise<string> {
    if (this.#execute === null) throw new AppError("lab_busy", "This run is not accepting commands.");
    return abortable(this.signal, this.#execute(command));
  }

  /** Some of the nodes, by the seed. */
  pick(count: number): readonly string[] {
    const left = [...this.nodes];
    return Array.from({ length: Math.min(count, left.length) }, () => {
      const [node] = left.splice(Math.floor(this.#random.fraction() * left.length), 1);
      return node ?? "";
    }).sort();
  }

  /** A number from 0 up to `most`, by the seed. */
  upTo(most: number): number {
    return most * this.#random.fraction();
  }

  /** A client in a process of its own, with links of its own. */
  async enter(name: string, text: string, options: EnterOptions = {}): Promise<Actor> {
    this.signal.throwIfAborted();
    const { guardTtlMs = null, guardMode = "full", nodes = this.nodes, nodeTimeoutMs = LAB_NODE_TIMEOUT_MS } = options;
    const links = await openLinks(nodes.map((node) => this.machines.portOf(node)));
    const members =
      options.nodes?.map((_, index) => `seat-${index}:6379`) ?? this.#cluster.nodes.map((each) => each.address);
    const { record } = this;
    const task: ClientTask = {
      name,
      startedMs: record.startedMs,
      urls: links.map(({ port }, index) => `redis://127.0.0.1:${port}#${nodes[index]}`),
      guard: guardTtlMs === null ? null : { mode: guardMode, members, maxTtlMs: guardTtlMs },
      nodeTimeoutMs,
    };
    const client = new LabClient(
      name,
      (listeners) => this.#cluster.startClient(this.#options.clientProgram, task, listeners),
      (event) => record.note(event),
    );
    const network = new NetworkFaults(name, nodes, links, record);
    this.machines.showClocks(network);
    const actor = new Actor(client, network, this);
    this.#actors.push(actor);
    await abortable(this.signal, client.ready());
    record.note({ kind: "client", client: name, text, pid: client.pid });
    return actor;
  }

  /** A resource that is protected by a lock. Every write that it receives is recorded. */
  async ledger(name: string, isFenced: boolean): Promise<Ledger> {
    const ledger = await openLedger(isFenced, (write) => this.record.note({ kind: "write", ledger: name, ...write }));
    this.#ledgers.push(ledger);
    return ledger;
  }

  /** Applies an operator's action to a lock on every node. @returns the number of nodes on which it was done */
  async operate(action: "force-expire" | "revoke", resource: string): Promise<number> {
    const replacement = `operator-${this.#options.seed}`;
    const holder = action === "revoke" ? fingerprintOf(replacement) : undefined;
    const outcomes = await abortable(this.signal, this.#observer.operate(action, resource, replacement));
    for (const { node, outcome } of outcomes)
      this.record.note({ kind: "operator", node, resource, action, outcome, holder });
    return outcomes.filter(({ outcome }) => outcome === "done").length;
  }

  /**
   * Waits until the nodes show something.
   *
   * @param what description for the error
   * @throws Error when that does not happen in time
   */
  async until(isSo: (snapshots: ReadonlyMap<string, NodeSnapshot>) => boolean, what: string): Promise<void> {
    await this.#poll(async () => isSo(await abortable(this.signal, this.#observer.look())) || undefined, what);
  }

  /** Waits until these nodes are in a state. */
  untilNodes(state: NodeSnapshot["state"], nodes: readonly string[]): Promise<void> {
    return this.#untilEach(nodes, (snapshot) => snapshot.state === state, `to be ${state}`);
  }

  /** Waits until these nodes have the key. */
  untilTaken(resource: string, nodes: readonly string[]): Promise<void> {
    return this.#untilEach(nodes, ({ holders }) => holders[resource] !== undefined, `to have ${resource}`);
  }

  /** Waits until these nodes do not have the key. @param nodes default all */
  untilFree(resource: string, nodes: readonly string[] = this.nodes): Promise<void> {
    return this.#untilEach(nodes, ({ holders }) => holders[resource] === undefined, `to lose ${resource}`);
  }

  #untilEach(nodes: readonly string[], isSo: (snapshot: NodeSnapshot) => boolean, what: string): Promise<void> {
    const isEachSo = (snapshots: ReadonlyMap<string, NodeSnapshot>): boolean =>
      nodes.every((node) => isSo(snapshots.get(node) ?? { state: "down", holders: {} }));
    return this.until(isEachSo, `${nodes.join(", ")} ${what}`);
  }

  /** Waits for an event in the record. @throws Error when it does not come in time */
  untilEvent<Event extends LabEvent>(
    find: (events: readonly LabEvent[]) => Event | undefined,
    what: string,
  ): Promise<Event> {
    return this.#poll(async () => find(this.record.events), what);
  }

  async #poll<Found>(find: () => Promise<Found | undefined>, what: string): Promise<Found> {
    const deadline = performance.now() + TRUE_WITHIN_MS;
    for (;;) {
      const found = await find();
      if (found !== undefined) return found;
      if (performance.now() > deadline)
        throw new Error(`Timed out after ${formatDuration(TRUE_WITHIN_MS)} waiting for ${what}.`);
      await this.pauseMs(LOOK_AGAIN_MS);
    }
  }

  pauseMs(ms: number): Promise<void> {
    return abortable(this.signal, sleep(ms));
  }

  /** Ends every process of this run, in any state. Never rejects. */
  async close(): Promise<void> {
    await Promise.allSettled([this.#observer.stop(), ...this.#actors.map((actor) => actor.close())]);
    for (const part of [this.machines, ...this.#ledgers]) part.close();
    await Promise.allSettled([this.#cluster.stop()]);
  }
}
