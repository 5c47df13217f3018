import { type Evidence, formatDuration, type WaitingClient } from "@/lib/contract";
import type { HolderFacts } from "../clients/directory";
import type { ViewContext } from "../context";
import type { LockRow } from "../list/row";
import { findComponents } from "./cycles";
import type { Stall } from "./queues";

const UPDATE_EVERY_MS = 1000;
/** Every wait of a cycle must have lasted this long behind the same holder. */
const DEADLOCK_MS = 5000;
/** A client that gives up and tries again within this time has kept waiting. */
const RETRY_GAP_MS = 2500;

/** The calls of one client that wait behind one holder. Times are monotonic milliseconds. */
interface Wait {
  readonly since: number;
  readonly seenAt: number;
  readonly calls: number;
}

interface AwaitedHold extends Pick<LockRow, "fingerprint" | "firstSeenAt"> {
  readonly holder: HolderFacts | null;
  /** By client ID. */
  readonly waits: Map<string, Wait>;
}

export interface Deadlock {
  /** The same for all locks of one cycle, and of cycles that share a client. */
  readonly key: string;
  readonly clients: number;
}

/** The last report of a client that stopped responding does not show that it still waits. */
export function isStillWaiting({ status = "responsive" }: WaitingClient): boolean {
  return status === "responsive";
}

/** Follows the waits that clients report: how long each has lasted behind one holder, and which of them form cycles. */
export class WaitGraph {
  readonly #rows: ReadonlyMap<string, LockRow>;
  readonly #holds = new Map<string, AwaitedHold>();
  readonly #deadlocks = new Map<string, Deadlock>();
  #updatedAt = Number.NEGATIVE_INFINITY;

  constructor(rows: ReadonlyMap<string, LockRow>) {
    this.#rows = rows;
  }

  isDue(now: number): boolean {
    return now - this.#updatedAt >= UPDATE_EVERY_MS;
  }

  /** @returns the resources to judge again */
  update(context: ViewContext): string[] {
    this.#updatedAt = context.now;
    const due: string[] = [];
    for (const resource of new Set([...this.#holds.keys(), ...(context.clients?.listAwaited() ?? [])])) {
      const row = this.#rows.get(resource);
      const hold = row === undefined ? null : this.#observe(row, context);
      if (hold === null) this.#holds.delete(resource);
      else this.#holds.set(resource, hold);
      if (row === undefined) continue;
      row.asRead.moreAt = context.now;
      due.push(resource);
    }
    this.#findCycles();
    return due;
  }

  measureStall(resource: string, fingerprint: string | null): Stall | null {
    const hold = this.#holds.get(resource);
    if (hold?.fingerprint !== fingerprint) return null;
    const stall = { waiters: 0, stalledMs: 0 };
    for (const { since, seenAt, calls } of hold.waits.values()) {
      stall.waiters += calls;
      stall.stalledMs = Math.max(stall.stalledMs, Math.round(seenAt - since));
    }
    return stall;
  }

  findDeadlock(resource: string, fingerprint: string | null): Deadlock | null {
    return this.#holds.get(resource)?.fingerprint === fingerprint ? (this.#deadlocks.get(resource) ?? null) : null;
  }

  #observe(row: LockRow, { clients, now, readAt }: ViewContext): AwaitedHold | null {
    const { resource, fingerprint, firstSeenAt } = row;
    if (clients === undefined || row.revoked || (row.verdict !== "held" && row.verdict !== "at_risk")) return null;
    const holder = clients.findHolder(fingerprint, row.states);
    const before = this.#holds.get(resource);
    const isSameHold = before?.fingerprint === fingerprint && before.firstSeenAt === firstSeenAt;
    const waits = isSameHold ? before.waits : new Map<string, Wait>();
    const heldMs = readAt - (holder?.holding.acquiredAt ?? firstSeenAt ?? readAt);
    for (const { id, waitingMs } of clients.listWaiters(resource).filter(isStillWaiting)) {
      const known = waits.get(id);
      // Time spent behind earlier holders does not count: that queue was moving.
      const since = Math.min(known?.since ?? now, now - Math.min(waitingMs, heldMs));
      waits.set(id, { since, seenAt: now, calls: known?.seenAt === now ? known.calls + 1 : 1 });
    }
    for (const [id, { seenAt }] of waits) if (now - seenAt > RETRY_GAP_MS) waits.delete(id);
    return waits.size === 0 ? null : { fingerprint, firstSeenAt, holder, waits };
  }

  #findCycles(): void {
    const edges = [...this.#holds].flatMap(([resource, { holder, waits }]) => {
      // A standby expects to wait for its leader, and a lock that is left to expire ends without its holder.
      if (holder?.client.status !== "responsive" || holder.holding.intent !== null) return [];
      const to = holder.client.id;
      // A client that waits for its own lock has several tasks queueing for it.
      return [...waits]
        .filter(([from, { since, seenAt }]) => from !== to && seenAt - since >= DEADLOCK_MS)
        .map(([from]) => ({ from, to, resource }));
    });
    const components = findComponents(edges);
    const found = new Map<readonly string[], Deadlock>();
    this.#deadlocks.clear();
    for (const { from, to, resource } of edges) {
      const members = components.get(from);
      if (members === undefined || members !== components.get(to)) continue;
      const deadlock = found.get(members) ?? { key: members.toSorted().join(), clients: members.length };
      found.set(members, deadlock);
      this.#deadlocks.set(resource, deadlock);
    }
  }
}

export function describeDeadlock({ clients }: Deadlock): Evidence {
  const text = `Possible deadlock: ${clients} clients have waited for each other's locks for longer than the ${formatDuration(DEADLOCK_MS)} threshold. Unrelated tasks in these processes would look the same.`;
  return { kind: "deadlock", text, numbers: { clients, limitMs: DEADLOCK_MS } };
}
