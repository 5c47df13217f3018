import type { LabEvent } from "@/lib/contract";
import type { EmbeddedCluster, ProcessView } from "@/lib/embedded";
import { fingerprintOfBytes } from "@/lib/engine/redis";
import { createMasters, type Master } from "@/lib/masters";
import type { LabRecord } from "./record";

const LOOK_EVERY_MS = 40;
/** Smaller changes of a key's end are ignored, milliseconds: the round trip is known, but not how long this process could not read the reply. */
const END_MOVED_MS = 200;
/** Clocks are read with every tenth reading of the keys. */
const LOOKS_PER_CLOCK = 10;
/** Smaller changes of a clock are ignored, milliseconds. A reply that took longer is not used: its error is up to half a round trip. */
const CLOCK_MOVED_MS = 100;

type NodeState = Extract<LabEvent, { readonly kind: "node" }>["state"];

/** The last reading of one node. */
export interface NodeSnapshot {
  readonly state: NodeState;
  /** Fingerprints of the tokens, by resource. */
  readonly holders: Readonly<Record<string, string>>;
}

/** A key when it was first read with its current holder and end. */
interface SeenKey {
  readonly holder: string;
  /** On the clock of this process; null = no expiry. */
  readonly expiry: { readonly endsMs: number; readonly ofMs: number } | null;
}

type SeenKeys = ReadonlyMap<string, SeenKey>;

/** Reads the keys of every node directly, and records each change. It does not depend on what clients report. */
export class Observer {
  readonly #cluster: EmbeddedCluster;
  readonly #masters: readonly Master[];
  readonly #record: LabRecord;
  readonly #resources: readonly string[];
  readonly #emulatedAheadMs: (node: string) => number;
  readonly #noted = new Map<string, string>();
  readonly #states = new Map<string, NodeState>();
  readonly #keys = new Map<string, SeenKeys>();
  readonly #offsets = new Map<string, number>();
  readonly #looks = new Map<string, number>();
  readonly #busy = new Set<string>();
  readonly #unsubscribe: () => void;
  readonly #timer: NodeJS.Timeout;
  #isOver = false;

  constructor(options: {
    readonly cluster: EmbeddedCluster;
    readonly record: LabRecord;
    readonly resources: readonly string[];
    readonly nodeTimeoutMs: number;
    /** Time between two readings, milliseconds. */
    readonly lookEveryMs?: number;
    /** What the emulation adds to the clock of the server. */
    readonly emulatedAheadMs?: (node: string) => number;
  }) {
    const { cluster, record, resources, nodeTimeoutMs, lookEveryMs = LOOK_EVERY_MS } = options;
    this.#emulatedAheadMs = options.emulatedAheadMs ?? (() => 0);
    this.#cluster = cluster;
    this.#record = record;
    this.#resources = resources;
    const urls = cluster.nodes.map(({ id, address }) => `redis://${address}#${id}`);
    this.#masters = createMasters(urls, { nodeTimeoutMs, probeEveryMs: 0 });
    this.#unsubscribe = cluster.onChange(() => this.#noteStates());
    this.#noteStates();
    const pollAll = (): void => {
      for (const master of this.#masters) void this.#poll(master);
    };
    this.#timer = setInterval(pollAll, lookEveryMs);
    pollAll();
  }

  /** Reads all nodes now. A node without a reply keeps its last known keys, unless its process is gone. */
  async look(): Promise<ReadonlyMap<string, NodeSnapshot>> {
    await Promise.all(this.#masters.map((master) => this.#lookAt(master)));
    return new Map([...this.#states].map(([node, state]) => [node, { state, holders: this.#holdersOf(node) }]));
  }

  /** On every node, compares the key with the token that was read, as an operator's action does, and deletes or replaces it. */
  operate(
    action: "force-expire" | "revoke",
    resource: string,
    replacement: string,
  ): Promise<readonly { readonly node: string; readonly outcome: string }[]> {
    const act = async (master: Master) => {
      const answer = await master.read([resource]);
      const seen = answer.kind === "readings" ? (answer.readings[0]?.value ?? null) : null;
      if (seen === null) return { node: master.id, outcome: "has no such lock" };
      const { kind } =
        action === "revoke"
          ? await master.compareAndSwap(resource, Buffer.from(seen, "latin1"), Buffer.from(replacement))
          : await master.releaseLock({
              key: resource,
              expects: [{ kind: "value", key: resource, value: seen }],
              steps: [{ kind: "delete", key: resource }],
            });
      return { node: master.id, outcome: kind };
    };
    return Promise.all(this.#masters.map(act));
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    this.#unsubscribe();
    clearInterval(this.#timer);
    await Promise.all(this.#masters.map((master) => master.close()));
  }

  /** Nodes are read independently, so a paused one does not delay the readings of the others. */
  async #poll(master: Master): Promise<void> {
    if (this.#busy.has(master.id)) return;
    this.#busy.add(master.id);
    const looks = this.#looks.get(master.id) ?? 0;
    await this.#lookAt(master);
    if (looks % LOOKS_PER_CLOCK === 0) await this.#readClock(master);
    this.#looks.set(master.id, looks + 1);
    this.#busy.delete(master.id);
  }

  async #lookAt(master: Master): Promise<void> {
    const answer = await master.read(this.#resources);
    const state = this.#stateOf(master.id);
    if (answer.kind !== "readings" || state !== "up") return;
    const before = this.#keys.get(master.id);
    const keys = answer.readings.flatMap(
      ({ resource, value, remainingMs }): readonly (readonly [string, SeenKey])[] => {
        if (value === null) return [];
        const endsMs = remainingMs === null ? null : performance.now() + remainingMs;
        const seen = seenKey(before?.get(resource), fingerprintOfBytes(value), endsMs, answer.roundTripMs);
        return [[resource, seen]];
      },
    );
    this.#note(master.id, state, new Map(keys));
  }

  async #readClock(master: Master): Promise<void> {
    const { clockOffsetMs, roundTripMs } = await master.probe();
    const noted = this.#offsets.get(master.id);
    if (this.#isOver || this.#stateOf(master.id) !== "up" || clockOffsetMs === null) return;
    if (roundTripMs === null || roundTripMs > CLOCK_MOVED_MS) return;
    const offsetMs = clockOffsetMs + this.#emulatedAheadMs(master.id);
    if (noted !== undefined && Math.abs(offsetMs - noted) < CLOCK_MOVED_MS) return;
    this.#offsets.set(master.id, offsetMs);
    this.#record.note({ kind: "clock", node: master.id, offsetMs });
  }

  #noteStates(): void {
    for (const { id } of this.#cluster.nodes) {
      const state = this.#stateOf(id);
      this.#note(id, state, state === "down" ? new Map() : (this.#keys.get(id) ?? new Map()));
    }
  }

  #note(node: string, state: NodeState, seen: SeenKeys): void {
    this.#states.set(node, state);
    this.#keys.set(node, seen);
    const text = JSON.stringify([state, ...seen]);
    if (this.#isOver || this.#noted.get(node) === text) return;
    this.#noted.set(node, text);
    const now = performance.now();
    const keys = [...seen].map(([resource, { holder, expiry }]) => {
      if (expiry === null) return { resource, holder, expiry };
      return { resource, holder, expiry: { leftMs: Math.max(0, expiry.endsMs - now), ofMs: expiry.ofMs } };
    });
    this.#record.note({ kind: "node", node, state, keys });
  }

  #holdersOf(node: string): NodeSnapshot["holders"] {
    return Object.fromEntries([...(this.#keys.get(node) ?? [])].map(([resource, { holder }]) => [resource, holder]));
  }

  #stateOf(node: string): NodeState {
    const process = this.#cluster.nodes.find(({ id }) => id === node)?.process();
    return process === undefined ? "down" : stateOf(process.state);
  }
}

/** The earlier reading of a key, if only time has passed since. */
function seenKey(before: SeenKey | undefined, holder: string, endsMs: number | null, roundTripMs: number): SeenKey {
  if (endsMs === null) return { holder, expiry: null };
  const ofMs = endsMs - performance.now();
  if (before?.holder !== holder || before.expiry === null) return { holder, expiry: { endsMs, ofMs } };
  const laterMs = endsMs - before.expiry.endsMs;
  if (Math.abs(laterMs) < END_MOVED_MS + roundTripMs) return before;
  return { holder, expiry: { endsMs, ofMs: laterMs > 0 ? ofMs : before.expiry.ofMs } };
}

function stateOf(state: ProcessView["state"]): NodeState {
  if (state === "running") return "up";
  return state === "paused" ? "paused" : "down";
}
