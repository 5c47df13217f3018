// Follows who waits for which lock, and finds deadlocks: A holds `x` and waits for `y`, while B holds `y` and waits for
// `x`. The owners and waiters of one lock are either *clients*, which are processes that report their holds and waits,
// or *threads*, which a trace identifies by their tokens. A client may run many tasks, so a cycle of clients counts
// only under the conditions of `selectBlocking`. A hold is identified by its `firstSeenAt`, and a token by its
// `fingerprint`.

import { hostOf, PURPOSES, type Waiting, type WaitingClient } from "@/lib/contract";
import type { ViewContext } from "../../observe/context";
import type { LockRow } from "../rows/row";
import { findComponents } from "./circular-waits";
import type { FindWaitingSince } from "./queues";

/** Every wait of a cycle must have lasted this long behind the same holder. */
const DEADLOCK_MS = 5000;
/**
 * How long each thread must be seen waiting after the cycle formed. A thread that has given up looks like a waiter for
 * up to a TTL.
 */
const THREAD_DEADLOCK_MS = 45_000;
/**
 * How long the same holds must form a cycle that includes a standby's wait before it is a deadlock. A standby is a
 * client that was already waiting when it acquired its own lock.
 */
const STANDBY_MS = 5 * 60_000;
/** The tolerance for deciding whether a hold or a wait began first. */
const ORDER_ERROR_MS = 500;
/** A client that gives up and tries again within this time has kept waiting. */
const RETRY_GAP_MS = 2500;

/** The calls of one client that wait behind one holder. Times are monotonic milliseconds. */
interface Wait {
  /** When the client began to wait behind this holder. */
  readonly since: number;
  /** When the client began to wait for the lock, including the time behind earlier holders. */
  readonly startedAt: number;
  readonly seenAt: number;
  readonly calls: number;
  /** Set for a thread that only a trace shows. The library's own queue counts such waiters. */
  readonly thread?: DeadlockedThread;
}

export interface DeadlockedThread {
  readonly label: string;
  readonly host: string;
}

interface AwaitedHold extends Pick<LockRow, "fingerprint" | "firstSeenAt" | "purpose"> {
  /** The holder's ID, if it is a responsive client or a thread; null for any other holder. */
  readonly ownerId: string | null;
  readonly acquiredAt: number;
  /** The waits behind this hold, by the ID of the waiting client or thread. */
  readonly waits: Map<string, Wait>;
  /** When too few nodes could last be read. Its waiters get time to reconnect after that. */
  readonly unreadAt?: number | undefined;
}

export interface Deadlock {
  /** The same for all locks of one cycle, and of cycles that share a client. */
  readonly key: string;
  readonly clients: number;
  readonly limitMs: number;
  /** Empty where the owners are processes. */
  readonly threads: readonly DeadlockedThread[];
}

/** Whether a reported waiter counts. The last report of a client that stopped responding proves no current wait. */
export function isStillWaiting({ status = "responsive" }: WaitingClient): boolean {
  return status === "responsive";
}

/** Keeps the waits behind each awaited hold, and the deadlocks that they form. */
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
    const awaited = [
      ...(context.clients?.listAwaited() ?? []),
      ...(context.holders?.waiters.listAwaitedByThreads() ?? []),
    ];
    for (const resource of new Set([...this.#holds.keys(), ...awaited])) {
      const row = this.#rows.get(resource);
      // A gap in the readings neither ends a wait nor makes it longer.
      const before = this.#holds.get(resource);
      if (row?.verdict === "possibly_held" && before?.firstSeenAt === row.firstSeenAt) {
        this.#holds.set(resource, { ...before, unreadAt: context.now });
        continue;
      }
      const isHeld = row?.verdict === "held" || row?.verdict === "at_risk";
      const hold = isHeld ? (observeThreads(row, context) ?? this.#observeClients(row, context)) : null;
      if (hold === null) this.#holds.delete(resource);
      else this.#holds.set(resource, hold);
      if (row !== undefined) due.push(resource);
    }
    this.#findCycles();
    return due;
  }

  /**
   * The clients' waiting calls behind this token, and the longest wait. Null if none is known, or if the waiters are
   * threads, which the library's own queue already counts.
   */
  measure(resource: string, fingerprint: string | null): Waiting | null {
    const hold = this.#holds.get(resource);
    if (hold?.fingerprint !== fingerprint) return null;
    const waiting = { count: 0, longestMs: 0 };
    for (const { since, seenAt, calls, thread } of hold.waits.values()) {
      if (thread !== undefined) return null;
      waiting.count += calls;
      waiting.longestMs = Math.max(waiting.longestMs, Math.round(seenAt - since));
    }
    return waiting;
  }

  findDeadlock(resource: string, fingerprint: string | null): Deadlock | null {
    return this.#holds.get(resource)?.fingerprint === fingerprint ? (this.#deadlocks.get(resource) ?? null) : null;
  }

  /**
   * Updates the waits behind a hold from the clients' reports, which list one waiter per call; null if nobody waits.
   */
  #observeClients(row: LockRow, { clients, now }: ViewContext): AwaitedHold | null {
    const { resource, fingerprint, firstSeenAt } = row;
    if (clients === undefined) return null;
    const holder = clients.findHolder(fingerprint, row.states);
    const before = this.#holds.get(resource);
    const isSameHold = before?.firstSeenAt === firstSeenAt;
    const waits = isSameHold ? before.waits : new Map<string, Wait>();
    const heldMs = holder?.heldMs ?? now - (firstSeenAt ?? now);
    const calls = new Map<string, number>();
    // A hold that is new here may have been resumed from its stored record, with waiters that began before `now`.
    const recordedSince = isSameHold ? now : this.#findWaitingSince(resource, now);
    for (const { id, waitingMs } of clients.listWaiters(resource).filter(isStillWaiting)) {
      const known = waits.get(id);
      // Time spent behind earlier holders does not count: that queue was moving.
      const since = Math.min(known?.since ?? recordedSince, now - Math.min(waitingMs, heldMs));
      calls.set(id, (calls.get(id) ?? 0) + 1);
      const startedAt = Math.min(known?.startedAt ?? since, now - waitingMs);
      waits.set(id, { since, startedAt, seenAt: now, calls: calls.get(id) ?? 1 });
    }
    const unreadAt = before?.unreadAt;
    // A wait that is no longer reported ends after `RETRY_GAP_MS`, counted from the end of an outage if that is later.
    for (const [id, { seenAt }] of waits)
      if (now - Math.max(seenAt, unreadAt ?? seenAt) > RETRY_GAP_MS) waits.delete(id);
    const ownerId = holder?.client.status === "responsive" ? holder.client.id : null;
    return waits.size === 0
      ? null
      : { fingerprint, firstSeenAt, purpose: row.purpose, ownerId, waits, acquiredAt: now - heldMs, unreadAt };
  }

  /**
   * Rebuilds `#deadlocks`: takes the waits that have lasted `DEADLOCK_MS`, keeps those that `selectBlocking` accepts,
   * and groups them by the cycle of owners that they form.
   */
  #findCycles(): void {
    const waiting = [...this.#holds].flatMap(([resource, { ownerId: to, waits, purpose, acquiredAt }]) => {
      // Waiting is normal for some purposes: a candidate waits for the leader, and a lock that is left to expire ends
      // without its holder.
      if (to === null || PURPOSES[purpose].ignores.includes("queue_stalled")) return [];
      // A client's wait for its own lock is left out: it has several tasks queueing for that lock.
      return [...waits]
        .filter(([from, { since, seenAt }]) => from !== to && seenAt - since >= DEADLOCK_MS)
        .map(([from, wait]) => ({ from, to, resource, wait, acquiredAt }));
    });
    const edges = selectBlocking(waiting);
    const components = findComponents(edges);
    const cycles = Map.groupBy(
      edges.filter(({ from, to }) => components.has(from) && components.get(from) === components.get(to)),
      ({ from }) => components.get(from) ?? [],
    );
    this.#deadlocks.clear();
    for (const [members, cycle] of cycles) {
      const threads = cycle.flatMap(({ wait }) => wait.thread ?? []).sort((a, b) => a.label.localeCompare(b.label));
      const formedAt = Math.max(...cycle.map(({ wait }) => wait.since));
      if (threads.length > 0 && cycle.some(({ wait }) => wait.seenAt - formedAt < THREAD_DEADLOCK_MS)) continue;
      const deadlock = {
        // Threads are keyed by label, because a thread's ID is its secret token.
        key: (threads.length > 0 ? threads.map(({ label }) => label) : members.toSorted()).join(),
        clients: members.length,
        limitMs: threads.length > 0 ? THREAD_DEADLOCK_MS : DEADLOCK_MS,
        threads,
      };
      for (const { resource } of cycle) this.#deadlocks.set(resource, deadlock);
    }
  }
}

/**
 * The hold and waits of a lock whose owner and waiters a trace identifies as threads; otherwise null. Owners that are
 * known only as connections or processes are left out, since healthy processes with many threads often form a cycle.
 */
function observeThreads(row: LockRow, { holders, now }: ViewContext): AwaitedHold | null {
  const { resource, fingerprint, firstSeenAt, purpose } = row;
  const found = holders?.waiters.findThreads(resource);
  if (!found) return null;
  const acquiredAt = firstSeenAt ?? now;
  const waits = found.waits.map(({ thread: { id, label }, address, since, seenAt }): [string, Wait] => [
    id,
    // A thread takes no lock while it waits, so it cannot be a standby. `startedAt: now` makes it pass that test in
    // `selectBlocking`.
    { since: Math.max(since, acquiredAt), startedAt: now, seenAt, calls: 1, thread: { label, host: hostOf(address) } },
  ]);
  return { fingerprint, firstSeenAt, purpose, ownerId: found.holder.id, acquiredAt, waits: new Map(waits) };
}

/** The client `from` waits for the lock that the client `to` holds. */
interface Edge {
  readonly from: string;
  readonly to: string;
  readonly resource: string;
  readonly wait: Wait;
  readonly acquiredAt: number;
}

/**
 * Selects the waits that keep locks from being released in a cycle.
 *
 * Lock `x` *needs* lock `y` if the holder of `x` waits for `y`, and began that wait after it acquired `x`. A wait that
 * began earlier is a standby's: the process acquired `x` while waiting, so it can probably release `x` too. Such a wait
 * counts only after `STANDBY_MS`. The result is the waits whose needs form a cycle of locks.
 */
function selectBlocking(edges: readonly Edge[]): Edge[] {
  const byWaiter = Map.groupBy(edges, ({ from }) => from);
  const needs = [...Map.groupBy(edges, ({ resource }) => resource).values()].flatMap(([{ resource, to, acquiredAt }]) =>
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
