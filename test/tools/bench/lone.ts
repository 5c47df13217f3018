// How long an acquire takes while the client does nothing else, against the least that one can do:
// `npm run bench -- lone [--json FILE] [--seconds 40] [--rounds 9] [--subjects engine,redlock-5,…]`

import { randomBytes } from "node:crypto";
import { Redis } from "ioredis";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { median, percentile, rounded } from "./support/bench";
import { openSubject, type Subject } from "./support/bench-subjects";
import { benchWords, listOf, numberOf } from "./support/bench-words";

const NODES = 5;
const QUORUM = 3;
const TTL_MS = 30_000;
const NODE_TIMEOUT_MS = 5000;
const BARE = "bare-set";
const WARM_UP_MS = 500;

interface Row {
  readonly subject: string;
  readonly acquireP50Ms: number;
  readonly acquireP99Ms: number;
  /** Of the p50. */
  readonly timesBareSet: number;
}

/** @returns a row per subject: medians of the rounds */
export async function run(words: readonly string[]): Promise<readonly Row[]> {
  const given = benchWords(words, ["--seconds", "--rounds", "--subjects"]);
  const names = listOf(given, "--subjects", ["engine-default", "engine", "redlock-5", "redis-kit"]);
  const rounds = numberOf(given, "--rounds", 9);
  const sliceMs = (numberOf(given, "--seconds", 40) * 1000) / rounds / (names.length + 1);
  const { servers, stop } = await startRedisServers(NODES);
  const subjects: Subject[] = [openBareSet(servers)];
  try {
    for (const name of names)
      subjects.push(await openSubject(name, servers, { retries: false, nodeTimeoutMs: NODE_TIMEOUT_MS }));
    for (const subject of subjects) await waitsOf(subject, WARM_UP_MS);
    const p50s = new Map<string, number[]>(subjects.map(({ name }) => [name, []]));
    const p99s = new Map<string, number[]>(subjects.map(({ name }) => [name, []]));
    for (let round = 0; round < rounds; round += 1) {
      for (const subject of subjects) {
        const waits = await waitsOf(subject, sliceMs);
        p50s.get(subject.name)?.push(median(waits));
        p99s.get(subject.name)?.push(percentile(waits, 0.99));
      }
    }
    const bare = median(p50s.get(BARE) ?? []);
    return [...p50s].map(([subject, ofRounds]) => ({
      subject,
      acquireP50Ms: rounded(median(ofRounds), 3),
      acquireP99Ms: rounded(median(p99s.get(subject) ?? []), 3),
      timesBareSet: rounded(median(ofRounds) / bare, 2),
    }));
  } finally {
    await Promise.all(subjects.map((subject) => subject.close()));
    await stop();
  }
}

/** One lock after another for so long. @returns how long each acquire took, milliseconds */
async function waitsOf(subject: Subject, forMs: number): Promise<readonly number[]> {
  const waits: number[] = [];
  for (const end = performance.now() + forMs; performance.now() < end;) {
    const askedAt = performance.now();
    const release = await subject.take("bench:lone");
    waits.push(performance.now() - askedAt);
    await release();
  }
  return waits;
}

/** SET NX PX to all nodes at once until three have said yes: no care for silent nodes, late answers, restarts, or whose key is deleted. */
function openBareSet(servers: readonly TestServer[]): Subject {
  const clients = servers.map(({ url }) => new Redis(url));
  const quorumOf = (ask: (client: Redis) => Promise<unknown>): Promise<void> =>
    new Promise((resolve) => {
      let count = 0;
      for (const client of clients) {
        void ask(client).then(() => {
          count += 1;
          if (count === QUORUM) resolve();
        });
      }
    });
  return {
    name: BARE,
    async take(resource) {
      const token = randomBytes(20).toString("hex");
      await quorumOf((client) => client.set(resource, token, "PX", TTL_MS, "NX"));
      return () => quorumOf((client) => client.del(resource));
    },
    async close() {
      for (const client of clients) client.disconnect();
    },
  };
}
