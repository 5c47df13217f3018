import type { ColumnListener, KeyChange } from "../observe/mirror/column";
import type { KeyState } from "../observe/mirror/key-state";
import { dateWrite } from "../observe/mirror/key-write";
import type { NodeWatch } from "../observe/mirror/watch";
import { TURN_MS } from "../observe/pace";
import { ServerWatch } from "../observe/servers/server-watch";
import type { Parts } from "./wiring";

const RESCAN_AFTER_MS = 5000;

/**
 * Makes the mirror read the nodes, and passes what it finds to the other parts. A *report* is a tracking message that
 * names a changed key. The key is read later, so one reading can follow several reports. A *stall* is a period in which
 * this process handled no messages, so the arrival of a report after it says little about the time of the write.
 */
export class Reader {
  readonly #parts: Parts;
  #servers: readonly ServerWatch[] | undefined;
  #cancelRescan: (() => void) | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** What the mirror calls. A changed key enters the backlog here. */
  readonly listener: ColumnListener = {
    keyChanged: (resource, change, written) => {
      const { publisher, backlog, cycles, failures } = this.#parts;
      publisher.noteChange(resource, this.#dateChange(resource, change, written));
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
      // The follower counts names that are not of locks as other traffic, which can narrow tracking. After a failure,
      // the name counts as a lock's.
      return isLock ?? true;
    },
    keyRead: (resource, node, key, { sentAt, receivedAt }) => {
      const { shortHolds, cycles, failures } = this.#parts;
      const reading = { key, sentAt, receivedAt };
      failures.attempt("estimates", () => {
        shortHolds.noteReading(resource, node, reading);
        cycles.noteReading(resource, node, reading);
      });
    },
    // The records of the engine's clients are not mirrored, so they are discovered here.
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

  /**
   * Records a failed reading. The changes that were being read are lost, so the nodes are scanned again, at most once
   * in `RESCAN_AFTER_MS`.
   */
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
    // The earliest time for which a new cause is known. Holds that have ended since then are explained again.
    const revisedFrom = Math.min(...this.#servers.map((server) => server.observe(now, epochOffsetMs)));
    const disruptions = this.#servers.flatMap((server) => server.disruptions);
    store.holds.noteDisruptions(disruptions, revisedFrom, now);
  }

  stop(): void {
    this.#cancelRescan?.();
  }

  /**
   * Refines the time of a change that a reading has found. It corrects `changedAt`, and adds `stall`, `write` (the
   * period in which the present key was written) and `isSingleWrite`. The times in `change`:
   *
   * - `readAt`: when the earlier key was last read.
   * - `knownUntil`: until when the mirror was known to be current for this key, which tracking or a scan can show
   *   without reading it.
   * - `changedAt`, `writtenAt`: the first and the last report that led to this reading. They date the end of the
   *   earlier key and the write of the present one, and are infinite without that key or a report.
   *
   * @param written the present key, if a write explains the change
   */
  #dateChange(resource: string, change: KeyChange, written?: KeyState | null): KeyChange {
    const { mirror, delay, options } = this.#parts;
    const { node, fingerprint, readAt, knownUntil, writtenAt } = change;
    const watch = mirror.watches.find(({ column }) => column.master.id === node);
    // The reports of this key that are still in the follower's queue, in up to two groups: those being read, and those
    // that wait. A group keeps only its first and last time, and whether its count is even (`isPaired`).
    const reports = watch?.listReports(resource) ?? null;
    // A reading from outside that queue, such as a scan's, can find the change first. A report that came after the
    // earlier key was read, and has waited for more than a turn of the loop, then dates the change.
    const overdue = reports?.find(({ firstAt }) => readAt < firstAt && firstAt < options.clock.now() - TURN_MS);
    const changedAt =
      overdue && Number.isFinite(readAt) ? Math.min(change.changedAt, overdue.firstAt) : change.changedAt;
    // The change may have happened during a stall that ended after the time up to which all changes have been read. For
    // a reported change, that time is tracking's own (`changesReadUntil`). `knownUntil` could hide the stall, since a
    // scan can advance it while the reports from the stall still wait.
    const isReported = Number.isFinite(Math.min(writtenAt, changedAt));
    const stall = delay.findUnreadStall(isReported && watch ? watch.changesReadUntil : knownUntil, changedAt);
    const write = written
      ? dateWrite(written, {
          knownUntil,
          reportedAt: reports?.map(({ lastAt }) => lastAt) ?? null,
          isBehind: (stall !== undefined && delay.recentMs > 0) || (watch?.lagMs ?? 0) > 0,
          delayMs: delay.recentMs,
        })
      : undefined;
    // A single write is one group with one report, outside a stall. `isPaired` rules out two reports that arrived at
    // the same time.
    const [only] = reports?.length === 1 && stall === undefined ? reports : [];
    const isSingleWrite = only !== undefined && only.firstAt === only.lastAt && !only.isPaired;
    return { node, fingerprint, readAt, knownUntil, writtenAt, changedAt, stall, isSingleWrite, write };
  }
}
