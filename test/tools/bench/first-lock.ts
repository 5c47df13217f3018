// Time from constructing the Redis clients and the library to the first lock:
// `npm run bench -- first-lock [--rounds 21] [--masters 5,1] [--subjects engine-default,engine-released,…]`

import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { type BenchRow, median, rounded, sleep } from "./support/bench";
import { openSubject } from "./support/bench-subjects";
import { benchWords, listOf, numberOf } from "./support/bench-words";

/** Lets the sockets of one subject close before the next one starts. */
const PAUSE_MS = 5;

/** @returns a row per number of masters and subject */
export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--rounds", "--masters", "--subjects"]);
  const names = listOf(given, "--subjects", ["engine-default", "redlock-5", "redis-kit"]);
  const rounds = numberOf(given, "--rounds", 21);
  const rows: BenchRow[] = [];
  for (const masters of listOf(given, "--masters", ["5", "1"]).map(Number)) {
    const { servers, stop } = await startRedisServers(masters);
    try {
      const samples = new Map<string, number[]>(names.map((name) => [name, []]));
      for (let round = 0; round < rounds; round += 1) {
        for (const [name, times] of samples) times.push(await timeFirstLock(name, servers, `bench:${name}:${round}`));
      }
      for (const [subject, times] of samples) rows.push({ subject, masters, firstLockP50Ms: rounded(median(times)) });
    } finally {
      await stop();
    }
  }
  return rows;
}

async function timeFirstLock(name: string, servers: readonly TestServer[], resource: string): Promise<number> {
  await sleep(PAUSE_MS);
  const startedAt = performance.now();
  const subject = await openSubject(name, servers, { retries: true });
  try {
    const release = await subject.take(resource);
    const tookMs = performance.now() - startedAt;
    await release();
    return tookMs;
  } finally {
    await subject.close();
  }
}
