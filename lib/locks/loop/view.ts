import { contextOf, type ViewContext } from "../observe/context";
import type { Stall } from "../observe/event-loop-delay";
import type { NodeWatch } from "../observe/mirror/watch";
import type { Parts } from "./wiring";

/** A smaller difference between two readings of both clocks is not a step of the wall clock. */
const CLOCK_STEP_MS = 50;
/** The console has reconnected and caught up within this time of a gap: a long stall of its own process. */
const AFTER_GAP_MS = 10_000;

/** The present time and the states of the nodes, on which every assessment depends. */
export class View {
  /** When the console began to read all keys, in monotonic milliseconds; undefined before that. */
  startedAt: number | undefined;
  readonly #parts: Parts;
  #epochOffsetMs = Number.NEGATIVE_INFINITY;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  context(): ViewContext {
    const { options, mirror, progress, clients, holders } = this.#parts;
    const { masters, clock, wallClock, ownerOf } = options;
    const now = clock.now();
    const watches = new Map<string, NodeWatch>(mirror.watches.map((watch) => [watch.column.master.id, watch]));
    return {
      epochOffsetMs: this.epochOffsetMs,
      startedAt: this.startedAt,
      trackedSince: Math.max(...mirror.watches.flatMap((watch) => (watch.column.isSilent ? [] : watch.trackedSince))),
      ownerOf,
      readUntil: (node, resource) => Math.min(now, watches.get(node)?.readUntil(resource) ?? Number.NEGATIVE_INFINITY),
      isSilent: (node) => watches.get(node)?.column.isSilent ?? true,
      findWatchedSince: (node) =>
        Math.max(watches.get(node)?.watchedSince ?? Number.POSITIVE_INFINITY, this.#parts.delay.gap?.until ?? 0),
      findInterruptedAt: (node) => watches.get(node)?.interruption?.at,
      findKeyTimes: (node, resource) => watches.get(node)?.findKeyTimes(resource),
      findNodeTime: (node, resource) => {
        const time = watches.get(node)?.column.master.estimateTime?.(resource) ?? null;
        return time && time - (clock.now() - now);
      },
      findFailoverAt: (node) => {
        const events = this.#parts.serverEvents.list();
        const failover = events.findLast(({ kind, nodes }) => kind === "failover" && nodes.includes(node));
        return failover && failover.at - this.epochOffsetMs;
      },
      findTwoPrimaries: (node) => {
        const since = this.#parts.servers.findTwoPrimaries(node);
        return since && since - this.epochOffsetMs;
      },
      stall: this.stall,
      isBehind: progress.hasLongBacklog,
      clients,
      holders,
      ...contextOf(masters, { now, readAt: Math.round(wallClock()) }),
    };
  }

  /** The wall clock minus the monotonic one. */
  get epochOffsetMs(): number {
    const { clock, wallClock } = this.#parts.options;
    const read = (): number => wallClock() - clock.now();
    const isStep = (offsetMs: number): boolean => Math.abs(offsetMs - this.#epochOffsetMs) > CLOCK_STEP_MS;
    if (!isStep(read())) return this.#epochOffsetMs;
    // If the process pauses between reading the two clocks, the offset comes out too small, which would move every time
    // in memory. So the larger of two readings is used.
    const offsetMs = Math.max(read(), read());
    // With a fraction of one half, a stored time would be rounded up twice on its way to this clock and back.
    if (isStep(offsetMs)) this.#epochOffsetMs = Math.round(offsetMs);
    return this.#epochOffsetMs;
  }

  /** The long stall from which the console is still catching up. */
  get recentGap(): Stall | undefined {
    const { delay, options } = this.#parts;
    const { gap } = delay;
    return gap !== undefined && options.clock.now() - gap.until <= AFTER_GAP_MS ? gap : undefined;
  }

  /** `recentGap`, or else the latest stall. */
  get stall(): Stall | undefined {
    return this.recentGap ?? this.#parts.delay.stall;
  }
}
