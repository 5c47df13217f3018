import { keyFromBytes } from "@/lib/engine/core";
import type { Master } from "@/lib/masters";
import type { FairQueueKeys, Layouts } from "@/lib/masters/layouts";

/** A library's queue on one node, whose clients let only the first waiter acquire, even if the lock has no key. */
export interface FairQueue {
  readonly node: string;
  readonly key: string;
  readonly waiters: number;
  /** The number of waiters at the head of the queue that are not known to be connected. */
  readonly dead: number;
  /**
   * The time until the last of the `dead` waiters times out, by its client's clock; null if unknown, or without any.
   */
  readonly clearsInMs: number | null;
}

/**
 * Reads a lock's fair queues that have waiters, sorted so that the one that clears last comes first. The loop follows
 * only names that have a key, and so does not call this function.
 *
 * @param wallNow epoch milliseconds
 */
export async function readFairQueues(
  resource: string,
  { masters, layouts }: { readonly masters: readonly Master[]; readonly layouts: Layouts },
  wallNow: number,
): Promise<FairQueue[]> {
  const reads = layouts.fairQueues(resource).flatMap((keys) => masters.map((one) => readQueue(one, keys, wallNow)));
  const rank = ({ dead, clearsInMs }: FairQueue): number => (dead === 0 ? 0 : (clearsInMs ?? Number.MAX_VALUE));
  return (await Promise.all(reads)).flatMap((queue) => queue ?? []).sort((a, b) => rank(b) - rank(a));
}

async function readQueue(master: Master, keys: FairQueueKeys, wallNow: number): Promise<FairQueue | null> {
  const queue = await master.waiters({ kind: "list", key: keys.queue });
  if (queue.kind !== "waiters" || queue.count === 0) return null;
  const sets = await Promise.all(keys.deadlines.map((key) => master.waiters({ kind: "sorted_set", key })));
  const findDeadline = (entry: Buffer): number | undefined => {
    for (const set of sets) {
      if (set.kind !== "waiters") return undefined;
      const index = set.entries?.findIndex((other) => other.equals(entry)) ?? -1;
      // The unread part of a long set may have the entry.
      if (index >= 0 || set.count > (set.entries?.length ?? 0)) return set.scores?.[index];
    }
    return undefined;
  };
  const listed = (queue.entries ?? []).map((entry) => {
    const endsAt = findDeadline(entry) ?? Number.POSITIVE_INFINITY;
    return { channel: `${keys.channel}:${entry.toString("latin1")}`, leftMs: endsAt - wallNow };
  });
  // The next client that tries removes the entries at the head whose time is over.
  const first = listed.findIndex(({ leftMs }) => leftMs > 0);
  const over = first === -1 ? listed.length : first;
  const waiters = queue.count - over;
  if (waiters === 0) return null;
  const left = listed.slice(over);
  const answers = await Promise.all(left.map(({ channel }) => master.waiters({ kind: "subscribers", channel })));
  const living = answers.findIndex((answer) => answer.kind === "waiters" && answer.count > 0);
  const dead = living === -1 ? waiters : living;
  const lastMs = Math.max(...left.slice(0, dead).map(({ leftMs }) => leftMs));
  return {
    node: master.id,
    key: keyFromBytes(Buffer.from(keys.queue, "latin1")),
    waiters,
    dead,
    // Only the head of a long queue is read, so `left` may lack some of the dead waiters.
    clearsInMs: dead <= left.length && Number.isFinite(lastMs) ? Math.round(lastMs) : null,
  };
}
