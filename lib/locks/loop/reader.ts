import type { ColumnListener, KeyChange } from "../observe/mirror/column";
import type { NodeWatch } from "../observe/mirror/watch";
import type { Stall } from "../observe/own-delay";
import { ServerWatch } from "../observe/servers/server-watch";
import type { Parts } from "./wiring";

const RESCAN_AFTER_MS = 5000;

/** Has the mirror read the nodes, and passes what it finds to the other parts. */
export class Reader {
  readonly #parts: Parts;
  #servers: readonly ServerWatch[] | undefined;
  #cancelRescan: (() => void) | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** What the mirror calls. A changed key enters the backlog here. */
  readonly listener: ColumnListener = {
    keyChanged: (resource, change) => {
      const { publisher, backlog, cycles, failures } = this.#parts;
      const stall = this.#findStall(change);
      publisher.noteChange(resource, stall === undefined ? change : { stall, ...change });
      backlog.add(resource);
      failures.attempt("estimates", () => cycles.noteChange(resource, change.node));
    },
    keyReported: (resource, node, at) => {
      const { shortHolds, cycles, failures } = this.#parts;
      const isLock = failures.attempt("estimates", () => {
        const isKnown = shortHolds.noteMessage(resource, node, at);
        cycles.noteMessage(resource, node, at, isKnown);
        return isKnown;
      });
      return isLock ?? true;
    },
    keyRead: (resource, node, key, { sentAt, receivedAt }) => {
      const { shortHolds, cycles, failures } = this.#parts;
      const sighting = { key, sentAt, receivedAt };
      failures.attempt("estimates", () => {
        shortHolds.noteReading(resource, node, sighting);
        cycles.noteReading(resource, node, sighting);
      });
    },
    keySkipped: (key) => this.#parts.failures.attempt("clients", () => this.#parts.clients.records.noteKey(key)),
    failed: (error) => this.noteFailure(error),
    reachabilityChanged: () => this.#parts.backlog.addAll(),
  };

  /** Reads the keys that tracking has reported. Never rejects. */
  async readChanges(): Promise<void> {
    try {
      await this.#parts.mirror.collect();
    } catch (error) {
      this.noteFailure(error);
    }
  }

  /** The changes that were being read are lost, so the nodes are scanned again, but not in every turn. */
  noteFailure(error: unknown): void {
    const { failures, options, mirror } = this.#parts;
    failures.note("reading", error);
    this.#cancelRescan ??= options.clock.schedule(RESCAN_AFTER_MS, () => {
      this.#cancelRescan = null;
      for (const watch of mirror.watches) watch.rescan("an internal error");
    });
  }

  /** Call it when the state of a node has changed. */
  noteStatus(watch: NodeWatch): void {
    const { state, faults } = watch.column.master.status();
    if (state === "down") watch.column.noteDown({ problem: "unreachable", reason: faults[0] ?? "the node is down" });
    else if (!watch.isFollowing) watch.wake();
    this.checkServers();
  }

  /** Tells the holds of restarts, flushes and failovers, which may explain a missing key. */
  checkServers(): void {
    const { options, view, store, mirror, serverEvents, failures } = this.#parts;
    this.#servers ??= mirror.watches.map((watch) => new ServerWatch(watch, serverEvents, failures));
    const now = options.clock.now();
    const { epochOffsetMs } = view;
    const revisedFrom = Math.min(...this.#servers.map((server) => server.observe(now, epochOffsetMs)));
    const upsets = this.#servers.flatMap((server) => server.upsets);
    store.holds.noteUpsets(upsets, revisedFrom, now);
  }

  stop(): void {
    this.#cancelRescan?.();
  }

  /** The stall during which a change may have happened. A scan can end before the reports that waited during it are read. */
  #findStall({ node, knownUntil, writtenAt, changedAt }: KeyChange): Stall | undefined {
    const { mirror, delay } = this.#parts;
    const isReported = Number.isFinite(Math.min(writtenAt, changedAt));
    const watch = isReported ? mirror.watches.find(({ column }) => column.master.id === node) : undefined;
    return delay.findUnreadStall(watch?.changesReadUntil ?? knownUntil);
  }
}
