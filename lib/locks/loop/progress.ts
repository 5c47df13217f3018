import type { Scan } from "@/lib/contract";
import { findGaps } from "../query/gaps";
import type { Parts } from "./wiring";

/** The list says that it is behind when more locks than this wait, or when it has taken longer than this to assess them. */
const BEHIND_LOCKS = 1000;
const BEHIND_MS = 100;
/** No scan counts as complete while changes have waited for this long. */
const LAGGING_MS = 2000;
/** The scheduler may hold changes back for an urgent request. A wait shorter than this does not count as lag. */
const HELD_BACK_MS = 1000;
const LAGGING = "the console is behind, so recent changes are missing";

/**
 * How complete and how current the list is. It has three measures: `unjudged` counts the locks that wait, `lagMs` is
 * how long reported changes have waited, and `behindMs` also includes polling and delays of this process.
 */
export class Progress {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  scan(): Scan {
    const { mirror, failures } = this.#parts;
    const isLagging = this.lagMs >= LAGGING_MS;
    const nodes = mirror.watches.map(({ scan }) =>
      isLagging && scan.state === "complete" && scan.problem === undefined
        ? { ...scan, state: "running" as const, reason: LAGGING }
        : scan,
    );
    const complete = nodes.filter(({ state }) => state === "complete").length;
    const failure = failures.describe();
    // A vital failure is one after which locks may be missing or outdated. It counts as at least one waiting lock.
    const unjudged = Math.max(this.unjudged, Number(failures.isVital));
    const scan = {
      complete,
      n: nodes.length,
      nodes,
      ...(unjudged > 0 ? { unjudged } : {}),
      ...(failure && { failure }),
    };
    const statuses = mirror.columns.map(({ master }) => master.status());
    return { ...scan, gaps: findGaps(scan, statuses) };
  }

  /** Whether the scan of a node is incomplete only because possible locks were left out. */
  lacksOnlyPossibleLocks(node: string): boolean {
    return this.#parts.mirror.columns.some((column) => column.master.id === node && column.lacksOnlyPossibleLocks);
  }

  /** For each node, the time since its last complete scan began, or since the start if no scan has ended. */
  listPassAges(): (readonly [node: string, ms: number])[] {
    return this.#parts.mirror.watches.map(({ column, passAgeMs }) => [column.master.id, passAgeMs]);
  }

  get hasLongBacklog(): boolean {
    return this.#parts.backlog.size > BEHIND_LOCKS;
  }

  /** How many locks wait to be read or assessed; 0 when they are few. */
  get unjudged(): number {
    const { backlog, mirror, assessor } = this.#parts;
    const waiting = Math.max(backlog.size, ...mirror.watches.map(({ overdue }) => overdue));
    return waiting > BEHIND_LOCKS || assessor.busyMs >= BEHIND_MS ? waiting : 0;
  }

  /** For how long reported changes have waited to be read or assessed; 0 while the loop keeps up. */
  get lagMs(): number {
    const { assessor, mirror, scheduler } = this.#parts;
    const heldBackMs = scheduler.measureWaitMs("changes");
    return Math.max(
      assessor.busyMs,
      heldBackMs < HELD_BACK_MS ? 0 : heldBackMs,
      ...mirror.watches.map(({ lagMs }) => lagMs),
    );
  }

  /** The age of the oldest change that may be missing from the list, also on polled nodes; 0 while the loop keeps up. */
  get behindMs(): number {
    const { options, mirror, delay, scheduler } = this.#parts;
    const now = options.clock.now();
    // For each node that is polled or has many unread keys (`overdue`), the time until which its changes are read.
    // Unreachable (silent) nodes are left out.
    const unread = mirror.watches.flatMap(({ column, isTracked, followedUntil, overdue }) =>
      column.isSilent || (isTracked && overdue <= BEHIND_LOCKS) ? [] : (followedUntil ?? []),
    );
    // The event streams to open pages are scheduled as background work, so its wait delays them too.
    return Math.round(
      Math.max(this.lagMs, scheduler.measureWaitMs("background"), delay.overdueMs, now - Math.min(now, ...unread)),
    );
  }
}
