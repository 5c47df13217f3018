import { countOf, type HolderClient, type LockDetail, type WaitingClient } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import type { Master, WaiterAnswer } from "@/lib/masters";
import type { Layouts, WaiterProbe, WaiterSource } from "@/lib/masters/layouts";
import type { LockRow } from "../../diagnose/rows/row";
import type { FairQueue } from "../../diagnose/waits/fair-queues";
import type { QueueReader } from "../../diagnose/waits/queues";

type Waiters = LockDetail["waiters"];
type NodeWaiters = Extract<WaiterAnswer, { readonly kind: "waiters" }>;

/** All that the reading of a lock's waiters depends on. */
export interface AwaitedLock {
  readonly resource: string;
  readonly layout: { readonly id: string } | null;
  readonly holder: { readonly fingerprint: string } | null;
}

const NOT_VISIBLE = "Waiters unknown: Redis has no record of waiting clients.";

const REPORTED = "Reported by clients that use the redlock-console library; others may be waiting too.";
const NONE_REPORTED = "No client has reported a wait, but unidentified clients may be waiting.";
const NOT_ASKED = "Waiters unknown: some clients may not have been reached.";
const CLIENTS_MAX = 1000;

const NOBODY = { visible: false, count: null, atMost: false, order: null } as const;

/**
 * Reads a lock's waiters, if its client library records them in Redis.
 *
 * A client that waits for a lock on several masters waits on each of them, so the count is the largest of any node.
 */
export async function waitersOf(
  { resource, layout, holder }: AwaitedLock,
  { masters, layouts }: { readonly masters: readonly Master[]; readonly layouts: Layouts },
): Promise<Waiters> {
  if (layout === null) return unknownWaiters("Waiters unknown: the client library was not recognized.");
  const probe = layouts.waiters({ layoutId: layout.id, key: resource });
  if (probe === null) return unknownWaiters(NOT_VISIBLE);
  let hasAnswer = false;
  let missingGrant: string | undefined;
  const readings = await Promise.all(
    probe.sources.map(async (source) => ({ source, most: await readSource(masters, source, holder?.fingerprint) })),
  );
  for (const { source, most } of readings) {
    if (most === null) continue;
    hasAnswer = true;
    missingGrant ??= most.missingGrant;
    if (most.count > 0) return toVisibleWaiters(most, probe, source);
  }
  if (missingGrant !== undefined)
    return unknownWaiters(`Waiters unknown: grant the console's Redis user ${missingGrant}.`);
  if (!hasAnswer)
    return unknownWaiters("Waiters unknown: no node responded, or the console's Redis user lacks permission.");
  return probe.isComplete ? { ...NOBODY, visible: true, count: 0, note: probe.note } : unknownWaiters(NOT_VISIBLE);
}

/** A reading of waiters that began before all nodes had returned the lock's keys. */
export interface EarlyWaiters {
  readonly lock: AwaitedLock;
  readonly waiters: Promise<Waiters>;
}

/** The early reading, if it assumed this lock's layout and holder. @param early null if the waiters are not wanted */
export function reuseWaiters(early: EarlyWaiters | null | undefined, lock: AwaitedLock): Promise<Waiters> | undefined {
  if (early === null) return Promise.resolve(unknownWaiters("Waiters unknown: they were not read."));
  if (early === undefined) return undefined;
  const { layout, holder } = early.lock;
  return layout?.id === lock.layout?.id && holder?.fingerprint === lock.holder?.fingerprint ? early.waiters : undefined;
}

/** The waiters in the fair queue of a lock that has no key. */
export function describeQueued({ waiters }: FairQueue): Waiters {
  const note = "From the fair lock queue, where a dead waiter stays until it times out.";
  return { ...NOBODY, visible: true, count: waiters, note };
}

/** Adds the waits that clients report. A fair waiter is also in the queue, so the counts are not added up. */
export function addWaitingClients(
  queued: Waiters,
  waiting: readonly WaitingClient[],
  holder: HolderClient | undefined,
): Waiters {
  const clients = waiting.slice(0, CLIENTS_MAX);
  if (waiting.length > (queued.count ?? 0)) {
    return { visible: true, count: waiting.length, atMost: false, order: queued.order, note: REPORTED, clients };
  }
  if (holder === undefined || queued.note !== NOT_VISIBLE) return { ...queued, clients };
  return { ...queued, note: holder.status === "unknown" ? NOT_ASKED : NONE_REPORTED, clients };
}

/** Whether the source counts only waiters for this lock, and none for other locks. */
function isSpecificToLock(source: WaiterSource): boolean {
  return source.kind === "subscribers" ? source.isShared !== true : source.kind !== "blocked_clients";
}

export function createQueueReader(masters: readonly Master[], layouts: Layouts): QueueReader {
  const findQueues = ({ layout, resource }: LockRow): WaiterProbe["sources"] => {
    const probe = layout === null ? null : layouts.waiters({ layoutId: layout.id, key: resource });
    return probe?.sources.filter(isSpecificToLock) ?? [];
  };
  return {
    hasQueue: (lock) => findQueues(lock).length > 0,
    async countWaiters(lock) {
      let count: number | null = null;
      for (const source of findQueues(lock)) {
        count = (await readSource(masters, source, lock.holder?.fingerprint))?.count ?? count;
        if (count !== null && count > 0) break;
      }
      return count;
    },
  };
}

async function readSource(
  masters: readonly Master[],
  source: WaiterProbe["sources"][number],
  holder: string | undefined,
): Promise<NodeWaiters | null> {
  const answers = await Promise.all(masters.map((master) => master.waiters(source)));
  return longest(answers.filter((answer) => answer.kind === "waiters").map((answer) => excludeHolder(answer, holder)));
}

/** Removes the holder from a node's list of waiters. Some libraries keep the holder in the queue as well. */
function excludeHolder(
  { kind, count, entries, scores, missingGrant }: NodeWaiters,
  holder: string | undefined,
): NodeWaiters {
  const isOther = (entries ?? []).map((entry) => fingerprintOf(entry) !== holder);
  const others = entries?.filter((_, index) => isOther[index]) ?? null;
  return {
    kind,
    missingGrant,
    count: count - ((entries?.length ?? 0) - (others?.length ?? 0)),
    entries: others,
    scores: scores?.filter((_, index) => isOther[index]) ?? null,
  };
}

function longest(answers: readonly NodeWaiters[]): NodeWaiters | null {
  return answers.reduce<NodeWaiters | null>(
    (best, one) => (best === null || one.count > best.count ? one : best),
    null,
  );
}

function toVisibleWaiters({ count, entries, scores }: NodeWaiters, probe: WaiterProbe, source: WaiterSource): Waiters {
  const nameOf = (entry: Buffer, index: number): string =>
    probe.nameOf(entry.toString("latin1"), scores?.[index] ?? null) ?? fingerprintOf(entry);
  const names = entries?.map(nameOf) ?? null;
  const note =
    source.kind === "blocked_clients"
      ? `Waiters unknown: this library's clients wait silently, and the server has ${countOf(count, "blocked client")}.`
      : probe.note;
  return { visible: true, count, atMost: !isSpecificToLock(source), order: names, note };
}

function unknownWaiters(note: string): Waiters {
  return { ...NOBODY, note };
}
