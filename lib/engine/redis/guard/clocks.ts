import { medianOf, type NodeId } from "@/lib/engine/core";
import type { ClockReading } from "./server-time";

/** Default of how far a clock may be from the others, milliseconds. */
const CLOCK_TOLERANCE_MS = 500;

/** The clock of one node. */
export interface ComparedClock {
  /** Reads it again and reports it. Called when any of the clocks seems wrong. */
  read(): void;
  /** The clock was found wrong. The node must be quarantined, even if the clock is right again. */
  foundWrong(): void;
}

/** A reading was off. Only later readings can show whether this clock was set, or the local one had stopped. */
interface Suspicion {
  /** Monotonic, milliseconds. */
  readonly since: number;
  /** The reading, as `ClockReading.ms`; null when it was the same as before, and that was right. */
  readonly shownMs: number | null;
}

/**
 * Compares the clocks of the nodes that vote together.
 *
 * A key expires by the wall clock of its node, so when that is set forward the key is lost early. Each clock is compared with the median of the
 * nodes, not with the local clock: otherwise a client with a wrong clock would exclude every node. When the clocks of a majority are set forward
 * together this is not detected; Redlock cannot exclude two holders then.
 *
 * The local clock stops while this machine sleeps, or its virtual machine is moved. The first node that is read after that seems to be ahead of all
 * others. It gets no votes at once, but is only *found wrong*, which leads to a quarantine, when a majority has been read since.
 */
export class Clocks {
  /** How far a clock may be from the median, milliseconds. */
  readonly toleranceMs: number;
  readonly #readings = new Map<NodeId, ClockReading>();
  /** Nodes whose last reading agreed with the others. */
  readonly #right = new Set<NodeId>();
  readonly #suspicions = new Map<NodeId, Suspicion>();
  readonly #found = new Set<NodeId>();
  readonly #members = new Map<NodeId, ComparedClock>();
  /** Median of the readings, stored because every vote needs it. */
  #medianMs = 0;

  /** @param clockErrorMs as the engine's setting; 0 = not set */
  constructor(clockErrorMs = 0) {
    this.toleranceMs = clockErrorMs > 0 ? clockErrorMs : CLOCK_TOLERANCE_MS;
  }

  join(node: NodeId, clock: ComparedClock): void {
    this.#members.set(node, clock);
  }

  /** @param reading ignored if its error is large: a slow reply must not look like a wrong clock */
  report(node: NodeId, reading: ClockReading): void {
    const last = this.#readings.get(node);
    const isOld = last !== undefined && reading.exchange.receivedAt <= last.exchange.receivedAt;
    if (isOld || reading.errorMs > this.vagueMs) return;
    this.#readings.set(node, reading);
    this.#medianMs = medianOf([...this.#readings.values()].map(({ ms }) => ms));
    const isNews = this.isWrong(node) && !this.#suspicions.has(node) && !this.#found.has(node);
    if (isNews) {
      // Then the other clocks were set, or the local one stopped during this reading.
      const isSteady =
        this.#right.has(node) && last !== undefined && Math.abs(reading.ms - last.ms) <= this.toleranceMs;
      this.#suspicions.set(node, { since: reading.exchange.receivedAt, shownMs: isSteady ? null : reading.ms });
    }
    if (this.isWrong(node)) this.#right.delete(node);
    if (this.#readings.size >= 3) for (const id of this.#readings.keys()) if (!this.isWrong(id)) this.#right.add(id);
    for (const [suspect, suspicion] of this.#suspicions) this.#judge(suspect, suspicion);
    if (isNews) for (const clock of this.#members.values()) clock.read();
  }

  /** A reading with a larger error is not used, milliseconds. */
  get vagueMs(): number {
    return this.toleranceMs / 2;
  }

  /** How far the node's clock is ahead of the median, milliseconds; 0 with fewer than three readings, which cannot show which clock is wrong. */
  deviationOf(node: NodeId): number {
    const own = this.#readings.get(node);
    return own === undefined || this.#readings.size < 3 ? 0 : own.ms - this.#medianMs;
  }

  /** Whether the votes of the node must not count because of its clock. */
  isWrong(node: NodeId): boolean {
    return Math.abs(this.deviationOf(node)) > this.toleranceMs;
  }

  /** Whether its clock seemed wrong, and too few others were read since to decide. */
  isSuspected(node: NodeId): boolean {
    return this.#suspicions.has(node);
  }

  /** Whether its clock was found wrong, now or earlier, and `forgive` was not called since it is right. */
  wasFoundWrong(node: NodeId): boolean {
    return this.#found.has(node);
  }

  /** To be called when the node is quarantined. Without effect while its clock is wrong. */
  forgive(node: NodeId): void {
    if (!this.isWrong(node)) this.#found.delete(node);
  }

  #judge(suspect: NodeId, { since, shownMs }: Suspicion): void {
    const isNear = ({ ms }: { readonly ms: number }) => Math.abs(ms - this.#medianMs) <= this.toleranceMs;
    const readSince = [...this.#readings].filter(([, { exchange }]) => exchange.sentAt >= since);
    const own = readSince.find(([node]) => node === suspect)?.[1];
    const agreeing = readSince.filter(([, reading]) => isNear(reading));
    if (own === undefined || agreeing.length * 2 <= this.#readings.size) return;
    this.#suspicions.delete(suspect);
    // A clock that is right again may still have expired keys early.
    const wasRight = shownMs === null || isNear({ ms: shownMs });
    if (wasRight && isNear(own)) return;
    this.#found.add(suspect);
    this.#members.get(suspect)?.foundWrong();
  }
}
