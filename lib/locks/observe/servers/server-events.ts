import { isDeepStrictEqual } from "node:util";
import {
  compareEventHolds,
  type EventHold,
  type HoldRecord,
  joinGaps,
  joinPrimaries,
  resourceIdOf,
  type ServerEvent,
} from "@/lib/contract";

const EVENTS_MAX = 200;
const NAMED_HOLDS_MAX = 500;
/** Events of the same kind on different nodes within this time are merged into one. */
const MERGE_NODES_MS = 10_000;
/** A period of evictions ends after this time without one. */
const EVICTIONS_PAUSE_MS = 5 * 60_000;

/** The latest restarts, failovers, flushes and evictions, with the holds that they ended. Times are Unix time. */
export class ServerEvents {
  #events: readonly ServerEvent[] = [];
  readonly #listeners = new Set<() => void>();

  /** Oldest first. An event that has changed is a new object. */
  list(): readonly ServerEvent[] {
    return this.#events;
  }

  /** Calls back when an event is new, or a hold was lost. @returns unsubscribes */
  onLoss(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Records an occurrence on a node. @returns the ID of the event that it starts or is merged into */
  add(kind: ServerEvent["kind"], node: string, at: number): string {
    const last = this.#events.findLast((event) => event.kind === kind);
    if (last !== undefined && belongsTo(last, node, at)) {
      const nodes = [...new Set([...last.nodes, node])].sort();
      this.#replace({ ...last, nodes, until: Math.max(last.until, at) });
      return last.id;
    }
    const id = `${at}-${kind}-${node}`;
    this.#events = [...this.#events, { id, kind, nodes: [node], at, until: at, lost: 0, holds: [] }].slice(-EVENTS_MAX);
    for (const listener of this.#listeners) listener();
    return id;
  }

  /** Adds to a failover the period in which there may have been two masters, and extends the event to its end. */
  noteGap(id: string, gap: NonNullable<ServerEvent["gap"]>): void {
    const event = this.#events.findLast((each) => each.id === id);
    if (event !== undefined)
      this.#replace({ ...event, until: Math.max(event.until, gap.until), gap: joinGaps([event.gap, gap]) });
  }

  /** Adds to a failover which primaries were replaced. */
  notePrimaries(id: string, primaries: ServerEvent["primaries"]): void {
    const event = this.#events.findLast((each) => each.id === id);
    if (event !== undefined) this.#replace({ ...event, primaries: joinPrimaries([event.primaries, primaries]) });
  }

  /** Sets what became of the holds in a restart or failover. */
  noteFates(id: string, all: readonly EventHold[]): void {
    const event = this.#events.findLast((each) => each.id === id);
    const fates = { lost: 0, gone: 0, back: 0, kept: 0 };
    for (const { fate = "lost" } of all) fates[fate] += 1;
    const holds = all.toSorted(compareEventHolds).slice(0, NAMED_HOLDS_MAX);
    if (event === undefined || isDeepStrictEqual([event.fates, event.holds], [fates, holds])) return;
    this.#replace({ ...event, fates, holds });
    for (const listener of this.#listeners) listener();
  }

  /** Counts a lost hold. That of a flush or an eviction is also listed. */
  noteLost({ resource, fingerprint, loss }: HoldRecord): void {
    const event = this.#events.findLast(({ id }) => id === loss?.event);
    if (event !== undefined) {
      const isCounted = event.holds.length >= NAMED_HOLDS_MAX || event.kind === "restart" || event.kind === "failover";
      const holds = isCounted ? event.holds : [...event.holds, { id: resourceIdOf(resource), resource, fingerprint }];
      this.#replace({ ...event, lost: event.lost + 1, holds });
    }
    for (const listener of this.#listeners) listener();
  }

  #replace(event: ServerEvent): void {
    this.#events = this.#events.map((each) => (each.id === event.id ? event : each));
  }
}

function belongsTo({ kind, nodes, until }: ServerEvent, node: string, at: number): boolean {
  const apartMs = Math.abs(at - until);
  if (kind === "eviction") return apartMs <= EVICTIONS_PAUSE_MS;
  // One failover shows in several steps: a demotion, a redirection, the new primary.
  return apartMs <= MERGE_NODES_MS && (kind === "failover" || !nodes.includes(node));
}
