import { groupedBy, PURPOSES, type Waiting, type WaitingClient } from "@/lib/contract";
import type { HolderFacts } from "../../observe/clients/directory";
import type { ViewContext } from "../../observe/context";
import type { LockRow } from "../rows/row";
import { findComponents } from "./circular-waits";
import type { FindWaitingSince } from "./queues";

/** Every wait of a cycle must have lasted this long behind the same holder. */
const DEADLOCK_MS = 5000;
/** A cycle that a standby's wait closes is a deadlock only if the same holds form it for this long. */
const STANDBY_MS = 5 * 60_000;
/** The starts of a hold and a wait are known to about this. */
const ORDER_ERROR_MS = 500;
/** A client that gives up and tries again within this time has kept waiting. */
const RETRY_GAP_MS = 2500;

/** The calls of one client that wait behind one holder. Times are monotonic milliseconds. */
interface Wait {
  readonly since: number;
  /** The same, including the time behind earlier holders. */
  readonly startedAt: number;
  readonly seenAt: number;
  readonly calls: number;
}

interface AwaitedHold extends Pick<LockRow, "fingerprint" | "firstSeenAt" | "purpose"> {
  readonly holder: HolderFacts | null;
  readonly acquiredAt: number;
  /** By client ID. */
  readonly waits: Map<string, Wait>;
}

export interface Deadlock {
  /** The same for all locks of one cycle, and of cycles that share a client. */
  readonly key: string;
  readonly clients: number;
  readonly limitMs: number;
}

/** The last report of a client that stopped responding does not show that it still waits. */
export function isStillWaiting({ status = "responsive" }: WaitingClient): boolean {
  return status === "responsive";
}

/** Follows the waits that clients report: how long each has lasted behind one holder, and which of them form cycles. */
export class WaitGraph {
  readonly #rows: ReadonlyMap<string, LockRow>;
  readonly #findWaitingSince: FindWaitingSince;
  readonly #holds = new Map<string, AwaitedHold>();
  readonly #deadlocks = new Map<string, Deadlock>();

  constructor(rows: ReadonlyMap<string, LockRow>, findWaitingSince: FindWaitingSince) {
    this.#rows = rows;
    this.#findWaitingSince = findWaitingSince;
  }

  /** @returns the resources to judge again */
  update(context: ViewContext): string[] {
    const due: string[] = [];
    for (const resource of new Set([...this.#holds.keys(), ...(context.clients?.listAwaited() ?? [])])) {
      const row = this.#rows.get(resource);
      const hold = row === undefined ? null : this.#observe(row, context);
      if (hold === null) this.#holds.delete(resource);
      else this.#holds.set(resource, hold);
      if (row !== undefined) due.push(resource);
    }
    this.#findCycles();
    return due;
  }

  measure(resource: string, fingerprint: string | null): Waiting | null {
    const hold = this.#holds.get(resource);
    if (hold?.fingerprint !== fingerprint) return null;
    const waiting = { count: 0, longestMs: 0 };
    for (const { since, seenAt, calls } of hold.waits.values()) {
      waiting.count += calls;
      waiting.longestMs = Math.max(waiting.longestMs, Math.round(seenAt - since));
    }
    return waiting;
  }

  findDeadlock(resource: string, fingerprint: string | null): Deadlock | null {
    return this.#holds.get(resource)?.fingerprint === fingerprint ? (this.#deadlocks.get(resource) ?? null) : null;
  }

  #observe(row: LockRow, { clients, now }: ViewContext): AwaitedHold | null {
    const { resource, fingerprint, firstSeenAt } = row;
    if (clients === undefined || row.revoked || (row.verdict !== "held" && row.verdict !== "at_risk")) return null;
    const holder = clients.findHolder(fingerprint, row.states);
    const before = this.#holds.get(resource);
    const isSameHold = before?.fingerprint === fingerprint && before.firstSeenAt === firstSeenAt;
    const waits = isSameHold ? before.waits : new Map<string, Wait>();
    const heldMs = holder?.heldMs ?? now - (firstSeenAt ?? now);
    const calls = new Map<string, number>();
    const recordedSince = isSameHold ? now : this.#findWaitingSince(resource, now);
    for (const { id, waitingMs } of clients.listWaiters(resource).filter(isStillWaiting)) {
      const known = waits.get(id);
      // Time spent behind earlier holders does not count: that queue was moving.
      const since = Math.min(known?.since ?? recordedSince, now - Math.min(waitingMs, heldMs));
      calls.set(id, (calls.get(id) ?? 0) + 1);
      const startedAt = Math.min(known?.startedAt ?? since, now - waitingMs);
      waits.set(id, { since, startedAt, seenAt: now, calls: calls.get(id) ?? 1 });
    }
    for (const [id, { seenAt }] of waits) if (now - seenAt > RETRY_GAP_MS) waits.delete(id);
    return waits.size === 0
      ? null
      : { fingerprint, firstSeenAt, purpose: row.purpose, holder, waits, acquiredAt: now - heldMs };
  }

  #findCycles(): void {
    const waiting = [...this.#holds].flatMap(([resource, { holder, waits, purpose, acquiredAt }]) => {
      // A standby expects to wait for its leader, and a lock that is left to expire ends without its holder.
      if (holder?.client.status !== "responsive" || PURPOSES[purpose].ignores.includes("queue_stalled")) return [];
      const to = holder.client.id;
      // A client that waits for its own lock has several tasks queueing for it.
      return [...waits]
        .filter(([from, { since, seenAt }]) => from !== to && seenAt - since >= DEADLOCK_MS)
        .map(([from, wait]) => ({ from, to, resource, wait, acquiredAt }));
    });
    const edges = selectBlocking(waiting);
    const components = findComponents(edges);
    const found = new Map<readonly string[], Deadlock>();
    this.#deadlocks.clear();
    for (const { from, to, resource } of edges) {
      const members = components.get(from);
      if (members === undefined || members !== components.get(to)) continue;
      const deadlock = found.get(members) ?? {
        key: members.toSorted().join(),
        clients: members.length,
        limitMs: DEADLOCK_MS,
      };
      found.set(members, deadlock);
      this.#deadlocks.set(resource, deadlock);
    }
  }
}

/** The client `from` waits for the lock that the client `to` holds. */
interface Edge {
  readonly from: string;
  readonly to: string;
  readonly resource: string;
  readonly wait: Wait;
  readonly acquiredAt: number;
}

/** The waits for locks whose holders wait in a cycle. A process that took a lock while it was already waiting does not need that wait to end. */
function selectBlocking(edges: readonly Edge[]): Edge[] {
  const byWaiter = groupedBy(edges, ({ from }) => from);
  const needs = [...groupedBy(edges, ({ resource }) => resource).values()].flatMap(([{ resource, to, acquiredAt }]) =>
    (byWaiter.get(to) ?? [])
      .filter(
        ({ wait }) =>
          wait.startedAt >= acquiredAt - ORDER_ERROR_MS || wait.seenAt - Math.max(wait.since, acquiredAt) >= STANDBY_MS,
      )
      .map((edge) => ({ from: resource, to: edge.resource, edge })),
  );
  const components = findComponents(needs);
  return [...new Set(needs.flatMap(({ from, to, edge }) => (components.get(from) === components.get(to) ? edge : [])))];
}
