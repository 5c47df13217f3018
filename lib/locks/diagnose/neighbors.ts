import { escapeInvisible } from "@/lib/contract";
import { fingerprintOfBytes } from "@/lib/engine/redis";
import type { Master } from "@/lib/masters";
import { bytesOf, findNeighbor, isEpochMs, type Neighbor } from "@/lib/masters/layouts";
import { RecentMap } from "../common/recent-map";
import type { LockRow } from "./rows/row";

const PENDING_MAX = 1000;
const KEPT_MAX = 4000;
const READS_PER_TURN = 5;
/** The shortest time between two reads for one hold. A library may write the neighbor later than the lock. */
const REREAD_MS = 30_000;
const TEXT_BYTES_MAX = 120;

/** What a library's key beside a lock says about the hold. */
export interface NeighborFacts {
  readonly holder: string | null;
  /** Applications choose it freely, so it is only for readers with `maySeeKey`. */
  readonly job: string | null;
  /** Epoch milliseconds on the client's clock. */
  readonly startedAt: number | null;
}

type Lock = Pick<LockRow, "resource" | "fingerprint" | "firstSeenAt" | "recognition" | "states">;

interface Entry extends Pick<Lock, "fingerprint" | "firstSeenAt"> {
  readonly askedAt: number;
  facts: NeighborFacts | undefined;
  read?: Promise<void>;
}

/**
 * Reads and caches neighbors: the keys in which a library describes a lock's job or holder. Only the locks that someone
 * opens or that have an issue are read.
 */
export class Neighbors {
  readonly #entries = new RecentMap<Entry>(KEPT_MAX);
  readonly #pending = new Set<string>();
  #isPolling = false;

  find(resource: string, fingerprint: string | null, firstSeenAt: number | null): NeighborFacts | undefined {
    return this.#findEntry(resource, fingerprint, firstSeenAt)?.facts;
  }

  /** Queues a lock for `poll` if it has an issue and its neighbor is not known yet. */
  noteLock({ resource, fingerprint, firstSeenAt, recognition, assessment }: LockRow): void {
    if (assessment.issue === null || this.#pending.size >= PENDING_MAX || !findNeighbor(recognition?.id)) return;
    if (this.find(resource, fingerprint, firstSeenAt) === undefined) this.#pending.add(resource);
  }

  /** Reads the neighbors of a few queued locks. */
  async poll(rows: ReadonlyMap<string, LockRow>, masters: readonly Master[], now: number): Promise<void> {
    if (this.#isPolling || this.#pending.size === 0) return;
    const reads: Promise<void>[] = [];
    for (const resource of this.#pending) {
      this.#pending.delete(resource);
      const row = rows.get(resource);
      if (row?.assessment.issue && reads.push(this.read(row, masters, now)) === READS_PER_TURN) break;
    }
    this.#isPolling = true;
    await Promise.all(reads).finally(() => {
      this.#isPolling = false;
    });
  }

  async read(lock: Lock, masters: readonly Master[], now: number): Promise<void> {
    const { resource, fingerprint, firstSeenAt, recognition, states } = lock;
    const neighbor = findNeighbor(recognition?.id);
    const holding = states.find(({ key, silent }) => silent === null && key?.fingerprint === fingerprint);
    const master = masters.find(({ id }) => id === holding?.node);
    if (neighbor === undefined || master === undefined) return;
    const before = this.#findEntry(resource, fingerprint, firstSeenAt);
    if (before !== undefined && now - before.askedAt < REREAD_MS) return before.read;
    const entry: Entry = { fingerprint, firstSeenAt, askedAt: now, facts: before?.facts };
    this.#entries.set(resource, entry);
    entry.read = readNeighbor(lock, neighbor, master).then((facts) => {
      entry.facts = facts ?? entry.facts;
    });
    return entry.read;
  }

  /** The entry of this hold. `firstSeenAt` is compared too, since a later hold can have the same value. */
  #findEntry(resource: string, fingerprint: string | null, firstSeenAt: number | null): Entry | undefined {
    const entry = this.#entries.get(resource);
    return entry?.fingerprint === fingerprint && entry.firstSeenAt === firstSeenAt ? entry : undefined;
  }
}

async function readNeighbor(lock: Lock, neighbor: Neighbor, master: Master): Promise<NeighborFacts | undefined> {
  if (master.readFields === undefined) return undefined;
  // The mirror keeps no values, and the lock may have changed hands since it was read.
  const answer = await master.read([lock.resource]);
  const value = answer.kind === "readings" ? answer.readings[0]?.value : null;
  if (value == null || fingerprintOfBytes(value) !== lock.fingerprint) return undefined;
  const values = await master.readFields(neighbor.key(bytesOf(lock.resource), value), Object.values(neighbor.fields));
  if (!values?.some((each) => each !== null)) return undefined;
  const { job, startedAt, worker, host, pid }: Neighbor["fields"] = Object.fromEntries(
    Object.keys(neighbor.fields).map((meaning, index) => [meaning, toText(values[index])]),
  );
  return {
    holder: [worker && `worker ${worker}`, host, pid && `PID ${pid}`].filter(Boolean).join(", ") || null,
    job: job || null,
    startedAt: isEpochMs(Number(startedAt)) ? Math.round(Number(startedAt)) : null,
  };
}

function toText(value: Buffer | null | undefined): string {
  if (!value) return "";
  return escapeInvisible(value.toString("utf8", 0, TEXT_BYTES_MAX)) + (value.length > TEXT_BYTES_MAX ? "…" : "");
}
