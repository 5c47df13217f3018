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

/** What became of the holds in a restart or failover. */
export type EventAccount = Pick<ServerEvent, "holds"> & { readonly fates: NonNullable<ServerEvent["fates"]> };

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
  noteFates(id: string, account: EventAccount): void {
    const event = this.#events.findLast((each) => each.id === id);
    if (event === undefined || isDeepStrictEqual({ fates: event.fates, holds: event.holds }, account)) return;
    this.#replace({ ...event, ...account });
    for (const listener of this.#listeners) listener();
  }

  /**
   * Counts a lost hold, and lists it.
   *
   * @param isFollowed `noteFates` will list it
   */
  noteLost(record: HoldRecord, isFollowed: boolean): void {
    const event = this.#events.findLast(({ id }) => id === record.loss?.event);
    if (event !== undefined)
      this.#replace({ ...event, lost: event.lost + 1, ...(!isFollowed && listLoss(event, record)) });
    for (const listener of this.#listeners) listener();
  }

  #replace(event: ServerEvent): void {
    this.#events = this.#events.map((each) => (each.id === event.id ? event : each));
  }
}

/** Counts all holds, and keeps the worst. */
export function addHolds({ fates: before, holds }: EventAccount, added: readonly EventHold[]): EventAccount {
  const fates = { ...before };
  for (const { fate = "lost" } of added) fates[fate] += 1;
  return { fates, holds: [...holds, ...added].sort(compareEventHolds).slice(0, NAMED_HOLDS_MAX) };
}

export function removeHold(
  { fates, holds }: EventAccount,
  { resource, fingerprint }: Pick<EventHold, "resource" | "fingerprint">,
  fate: NonNullable<EventHold["fate"]>,
): EventAccount {
  const others = holds.filter((each) => each.resource !== resource || each.fingerprint !== fingerprint);
  return { fates: { ...fates, [fate]: fates[fate] - 1 }, holds: others };
}

/** An event that has fates learns of a loss this late only from the holder's report. */
function listLoss({ fates, holds }: ServerEvent, { resource, fingerprint }: HoldRecord): Partial<ServerEvent> {
  const hold = { id: resourceIdOf(resource), resource, fingerprint };
  if (fates === undefined) return { holds: [...holds, hold].slice(0, NAMED_HOLDS_MAX) };
  const listed = holds.find((each) => each.resource === resource && each.fingerprint === fingerprint);
  const others = listed?.fate === undefined ? { fates, holds } : removeHold({ fates, holds }, hold, listed.fate);
  return addHolds(others, [{ ...listed, ...hold, fate: "lost" }]);
}

function belongsTo({ kind, nodes, until }: ServerEvent, node: string, at: number): boolean {
  const apartMs = Math.abs(at - until);
  if (kind === "eviction") return apartMs <= EVICTIONS_PAUSE_MS;
  // One failover shows in several steps: a demotion, a redirection, the new primary.
  return apartMs <= MERGE_NODES_MS && (kind === "failover" || !nodes.includes(node));
}
