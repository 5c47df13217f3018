import { createHash } from "node:crypto";
import { SeededRandom, VirtualClock } from "@/lib/engine/testing";
import { IncidentLog, type Inventory } from "@/lib/locks";
import { SimulatedMaster } from "../scorecard/simulated-master";
import { inventoryOver } from "./inventory-over";

const TTL_MS = 10_000;
const ROUND_TRIP_MS = 0.4;

export interface Traffic {
  readonly name: (job: number) => string;
  readonly medianMs: number;
  readonly sigma?: number;
  /** Writes of an acquire, such as 2 for `SETNX` and `EXPIRE`. */
  readonly writes?: number;
  /** The share of handovers to a waiter that the server reports in one message. */
  readonly mergedShare?: number;
  /** The holder has a bare quorum, and attempts fail on the other nodes. */
  readonly hasFailedAttempts?: boolean;
  readonly value?: string;
}

/** A console with default settings beside short holds, on virtual time. */
export class ShortHoldWorld {
  readonly clock = new VirtualClock((next) => queueMicrotask(() => process.nextTick(next)));
  readonly masters: readonly SimulatedMaster[];
  readonly inventory: Inventory;
  readonly incidents = new IncidentLog({ clock: this.clock, wallClock: () => this.clock.now() });
  readonly #random = new SeededRandom(7);

  constructor(nodes: number, down = 0) {
    const { clock } = this;
    const setup = { clock, hasRunId: true, clockOffsetMs: () => 0, onDelete: () => undefined };
    this.masters = Array.from({ length: nodes }, (_, index) => new SimulatedMaster(`node-${index}`, setup));
    for (const master of this.masters.slice(0, down)) master.isUp = false;
    const options = {
      clock,
      wallClock: () => clock.now(),
      listsEverything: false,
      isShared: true,
      incidents: this.incidents,
    };
    this.inventory = inventoryOver(this.masters, options);
  }

  /** Afterwards the console is idle, unless a page is open. */
  async start(): Promise<this> {
    await this.clock.until(this.inventory.start());
    await this.clock.advance(12_000);
    return this;
  }

  /** Plays 20 jobs a second. @returns the true lengths of their holds */
  async play(traffic: Traffic, jobs: number): Promise<number[]> {
    const { name, medianMs, sigma = 1, writes = 1, mergedShare = 0, hasFailedAttempts } = traffic;
    const draw = (): number => 1 - this.#random.fraction();
    const up = this.masters.filter(({ isUp }) => isUp);
    const [own, others] = hasFailedAttempts ? [up.slice(0, 3), up.slice(3)] : [up, []];
    const send = (at: number, nodes: typeof up, command: (master: SimulatedMaster) => void): (() => void) =>
      this.clock.schedule(at, () => nodes.forEach(command));
    const releases = new Map<string, { at: number; cancel: () => void }>();
    let arrivedAt = 0;
    const lengths = Array.from({ length: jobs }, (_, job) => {
      arrivedAt -= 50 * Math.log(draw());
      const [key, value] = [name(job), traffic.value ?? createHash("md5").update(String(draw())).digest("hex")];
      const heldMs = medianMs * Math.exp(sigma * Math.sqrt(-2 * Math.log(draw())) * Math.cos(2 * Math.PI * draw()));
      const before = releases.get(key);
      const at = Math.max(arrivedAt, (before?.at ?? 0) + ROUND_TRIP_MS);
      if (at > arrivedAt && draw() <= mergedShare) before?.cancel();
      for (let write = 0; write < writes; write += 1)
        send(at + write * ROUND_TRIP_MS, own, (master) => master.set(key, value, TTL_MS));
      send(at + heldMs / 2, others, (master) => master.set(key, `${value}ffffffff`, TTL_MS));
      send(at + heldMs / 2 + ROUND_TRIP_MS, others, (master) => master.delete(key));
      releases.set(key, { at: at + heldMs, cancel: send(at + heldMs, own, (master) => master.delete(key)) });
      return heldMs;
    });
    await this.clock.advance(Math.max(...Array.from(releases.values(), ({ at }) => at)) + 5000);
    return lengths;
  }

  /** The recorded and inferred holds since the last call. */
  takeCounted(): { pattern: string; heldMs: number | null }[] {
    const { ended, inferred } = this.inventory.record.takeHolds();
    return [...ended.map(({ hold }) => ({ pattern: hold.pattern, heldMs: hold.seenAt - hold.startedAt })), ...inferred];
  }
}
