// Runs the traces and client lists of `observe`, and has `holds` take in their results. Times are monotonic milliseconds.

import type { Identification } from "@/lib/contract";
import type { CallListener } from "@/lib/masters";
import type { Parts } from "./wiring";

/** Connections and waiters are sampled at this interval. A new connection is looked up sooner. */
const SAMPLE_MS = 900;
const NEW_CONNECTION_MS = 200;

export class Tracing {
  readonly #parts: Parts;
  #checking: Promise<void> | null = null;
  #sampledAt = Number.NEGATIVE_INFINITY;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** A CLI command runs no continuous trace. */
  get isContinuous(): boolean {
    const { options } = this.#parts;
    return options.identifiesHolders?.() === true && !options.isCliCommand;
  }

  /** The state of *Identify holders* on a node; undefined for a CLI command, which cannot know the console's. */
  describe(node: string): Identification | undefined {
    const { options, traces, view } = this.#parts;
    if (!options.identifiesHolders?.()) return { state: "off", since: null, reason: null };
    if (!this.isContinuous) return undefined;
    if (traces.all.length === 0) traces.update();
    return traces.describe(node, view.epochOffsetMs);
  }

  /**
   * Listens to a *timed* trace, one that runs on request for a limited time, so that its results stay with the holds.
   */
  listen(node: string, serverId: string): CallListener | undefined {
    const { traces, holders } = this.#parts;
    traces.update();
    return traces.find(node, serverId)?.listen(() => holders.connections.compareWritten());
  }

  async turn(): Promise<void> {
    const { options, traces, holders } = this.#parts;
    if (!this.isContinuous) traces.stop();
    if (!this.isContinuous && !traces.isRunning && holders.connections.isEmpty && holders.waiters.isEmpty) return;
    const now = options.clock.now();
    traces.update();
    if (this.isContinuous) this.#startTraces();
    holders.settle(now);
    if (now - this.#sampledAt >= SAMPLE_MS) {
      this.#sampledAt = now;
      traces.review(now);
      holders.sample(now);
    }
    if (this.#checking === null)
      await this.checkConnections(holders.connections.hasNewConnection ? NEW_CONNECTION_MS : SAMPLE_MS);
  }

  /** Lists the clients of each server, unless that was done within `maxAgeMs`, and updates the holds. */
  async checkConnections(maxAgeMs: number = NEW_CONNECTION_MS): Promise<void> {
    const { traces, holders } = this.#parts;
    await this.#checking;
    if (holders.connections.isEmpty) return;
    this.#checking ??= traces
      .listClients(maxAgeMs)
      .then((wasListed) => (wasListed ? holders.connections.followAll() : undefined))
      .finally(() => {
        this.#checking = null;
      });
    await this.#checking;
  }

  /**
   * Starts the trace of each node that has been scanned. The state of a traced key starts from its reading, so a trace
   * waits for its node's first scan.
   */
  #startTraces(): void {
    const { traces, mirror, failures } = this.#parts;
    for (const trace of traces.all)
      if (mirror.columns.some(({ master, asOf }) => master.id === trace.node && asOf !== null))
        void failures.settle("clients", trace.watch());
  }
}
