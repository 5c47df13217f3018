// What happens around the jobs of test/support/workload/jobs.ts. Times are milliseconds from the start of the traffic.

import { SeededRandom } from "@/lib/engine/testing";
import { REPLICAS } from "./jobs";

const MINUTE_MS = 60_000;
const RESTART_STEP_MS = 15_000;

/** A process takes jobs from `at` to `until`. Then its successor does, and it exits when its own have finished. */
export interface Lifetime {
  readonly replica: number;
  readonly at: number;
  readonly until: number;
}

export interface DataWrite {
  readonly at: number;
  readonly key: string;
  readonly value: string;
  readonly ttlMs: number;
}

/** Endless. The first rolling restart comes within two minutes, so that short runs have one; then one every 5 to 25 minutes. */
export function* generateLifetimes(seed: number): Generator<Lifetime> {
  const random = new SeededRandom(seed + 2000);
  const starts = new Map<number, number>();
  for (let minute = 1.2 + random.fraction() / 2; ; minute += 5 + 20 * random.fraction()) {
    for (let replica = 0; replica < REPLICAS; replica += 1) {
      const until = Math.round(minute * MINUTE_MS) + replica * RESTART_STEP_MS;
      yield { replica, at: starts.get(replica) ?? 0, until };
      starts.set(replica, until);
    }
  }
}

/** Endless. At the rate 1, there are 3,000 sessions and cache entries from the start, and ten writes a second. */
export function* generateDataWrites(seed: number, rate: number): Generator<DataWrite> {
  const random = new SeededRandom(seed + 3000);
  const drawHex = (): string =>
    Array.from({ length: 32 }, () => Math.floor(16 * random.fraction()).toString(16)).join("");
  const entries = Array.from({ length: Math.ceil(3000 * rate) }, (_, id) => {
    // A few values look like the token of a lock.
    if (id % 50 === 0) return { key: `cache:etag:${id}`, value: drawHex(), ttlMs: 10 * MINUTE_MS };
    return id % 2 === 0
      ? { key: `sess:${drawHex()}`, value: JSON.stringify({ userId: id }), ttlMs: 30 * MINUTE_MS }
      : { key: `cache:product:${id}`, value: JSON.stringify({ id, price: 12 }), ttlMs: 5 * MINUTE_MS };
  });
  for (const entry of entries) yield { ...entry, at: 0 };
  for (let at = 0; ; at += Math.ceil((200 * random.fraction()) / rate)) {
    const entry = entries[Math.floor(entries.length * random.fraction())];
    if (entry !== undefined) yield { ...entry, at };
  }
}
