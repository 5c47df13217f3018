// A direct command that loads or assesses only what it needs must answer as if it had taken everything.

import { hash } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import type { Command, Values } from "@/lib/cli/command";
import { clients } from "@/lib/cli/commands/clients";
import { holder } from "@/lib/cli/commands/holder";
import { nodes } from "@/lib/cli/commands/nodes";
import { run } from "@/lib/cli/commands/run";
import { show } from "@/lib/cli/commands/show";
import { openDirectSession } from "@/lib/cli/sessions/direct-session";
import { readAllKeys } from "@/lib/cli/sessions/observation";
import { createHold, type HoldRecord } from "@/lib/contract";
import { fingerprintOf, Redlock } from "@/lib/engine/redis";
import { createReleasedHold, storeHolds } from "../../support/fakes/stored-holds";
import { startRedisServers } from "../../support/servers/redis-server";

const HOUR_MS = 3_600_000;
const LOCKS = 600;
const tokenOf = (text: string) => hash("md5", text);
const signal = new AbortController().signal;

let redis: Awaited<ReturnType<typeof startRedisServers>>;
let dataDir: string;

beforeAll(async () => {
  redis = await startRedisServers(3);
});
afterAll(() => redis.stop());
beforeEach(async () => {
  await Promise.all(redis.servers.map(({ client }) => client.flushall()));
  dataDir = mkdtempSync(join(tmpdir(), "redlock-direct-"));
  vi.stubEnv("REDLOCK_NODES", redis.servers.map(({ url }, index) => `${url}#${"abc"[index]}`).join());
  vi.stubEnv("REDLOCK_DATA_DIR", dataDir);
  vi.stubEnv("REDLOCK_NODE_TIMEOUT_MS", "10000");
  return () => {
    vi.unstubAllEnvs();
    rmSync(dataDir, { recursive: true, force: true });
  };
});

async function take(resource: string, token: string, ttlMs: number) {
  await Promise.all(redis.servers.map(({ client }) => client.set(resource, token, "PX", ttlMs)));
}

/** @param takesAll the reference: it loads every stored hold, and assesses every lock */
async function ask(command: Command, words: string[], { takesAll = false, values = {} as Values } = {}) {
  const output = { isTerminal: false, print() {}, note() {}, answer: vi.fn() };
  const given = { words, values: { json: true, ...values }, rest: ["true"], output, signal };
  const session = await openDirectSession(takesAll ? { ...command, defersPast: undefined } : command, given, "test");
  onTestFinished(() => session.direct.console.shutdown());
  const { inventory } = session.direct.cluster;
  if (takesAll) vi.spyOn(inventory, "focusOn").mockReturnValue();
  const code = await command.run(given, session);
  const [answer] = output.answer.mock.lastCall ?? [];
  const listLoaded = () => Array.from(inventory.names.listRecentNames(), ({ resource }) => resource).sort();
  return { code, answer, listLoaded, assessed: [...inventory.names.listNames()].length, session, output };
}

/** Without what depends on the moment of the reading. */
function timeless({ code, answer }: { code: number; answer: object }) {
  const text = JSON.stringify(answer, (name, value) => {
    if (typeof value === "string") return value.replace(/\d[\d.]* ?(ms|s|m|h|d)\b( \d+[smh]\b)?/g, "TIME");
    return typeof value === "number" && /(Ms|At|Since|Until)$|^(ms|at|from|until|since)$/.test(name) ? 0 : value;
  });
  return { code, answer: JSON.parse(text) };
}

/** Thirty short holds in each of three families, and a hold of `lock:order:7` that has lasted for an hour. */
async function storePast() {
  const now = Date.now();
  const released = ["order", "mail", "cart"].flatMap((kind) =>
    Array.from({ length: 30 }, (_, id) => createReleasedHold(`lock:${kind}:${id}`, now - 2 * HOUR_MS + id * 1000, 300)),
  );
  const lasting: HoldRecord = {
    ...createHold("lock:order:7", fingerprintOf(tokenOf("stuck")), now - HOUR_MS),
    pattern: "lock:order:*",
    observedBy: "masters",
    ttlMs: 25 * HOUR_MS,
    expiresAt: now + 24 * HOUR_MS,
    seenAt: now,
  };
  await storeHolds(dataDir, [...released, lasting]);
  await take("lock:order:7", tokenOf("stuck"), 24 * HOUR_MS);
}

test("nodes and run load no stored hold", async () => {
  await storePast();
  for (const asked of [await ask(nodes, []), await ask(run, [], { values: { lock: "lock:order:8" } })]) {
    expect(asked.code).toBe(0);
    expect(asked.listLoaded()).toEqual([]);
  }
});

test("show loads only the holds of its lock's family, and answers as with all holds", async () => {
  await storePast();
  const [own, reference] = [await ask(show, ["lock:order:7"]), await ask(show, ["lock:order:7"], { takesAll: true })];
  expect(own.answer.timeline).toHaveLength(3);
  expect(own.answer.evidence.map(({ kind }: { kind: string }) => kind)).toContain("long_expiry");
  expect(timeless(own)).toEqual(timeless(reference));
  expect(own.listLoaded()).toEqual(reference.listLoaded().filter((name) => name.startsWith("lock:order:")));

  // As when the holder waits for another lock.
  await readAllKeys(own.session, own.output, signal);
  expect(own.listLoaded()).toEqual(reference.listLoaded());
});

test("holder assesses few other locks, and still compares its own with them", async () => {
  for (let id = 0; id < LOCKS; id += 1) {
    const isOwn = id % 20 === 0;
    await take(`lock:order:${id}`, tokenOf(isOwn ? "crashed" : String(id)), isOwn ? 2400 * HOUR_MS : HOUR_MS);
  }
  const words = [tokenOf("crashed")];
  const [own, reference] = [await ask(holder, words), await ask(holder, words, { takesAll: true })];
  expect(own.answer.locks).toHaveLength(LOCKS / 20);
  expect(own.answer.locks[0].evidence).toMatchObject([{ kind: "long_expiry" }]);
  expect(timeless(own)).toEqual(timeless(reference));
  expect(reference.assessed).toBe(LOCKS);
  expect(own.assessed).toBeLessThan(LOCKS / 4);
});

test("clients and holder find a client's locks and waiters among many others", async () => {
  for (let id = 0; id < LOCKS; id += 1) await take(`lock:order:${id}`, tokenOf(String(id)), HOUR_MS);
  const urls = redis.servers.map(({ url }) => url);
  const [billing, mail] = ["billing", "mail"].map(
    (clientName) => new Redlock(urls, { clientName, nodeTimeoutMs: 10_000 }),
  ) as [Redlock, Redlock];
  const waiting = new AbortController();
  onTestFinished(async () => {
    waiting.abort();
    await Promise.all([billing.quit(), mail.quit()]);
  });
  for (let id = 0; id < 20; id += 1) await billing.acquire([`lock:bill:${id}`], HOUR_MS);
  for (let id = 0; id < 10; id += 1) await mail.acquire([`lock:mail:${id}`], HOUR_MS);
  const wait = mail.acquire(["lock:bill:3"], HOUR_MS, { waitMs: HOUR_MS, signal: waiting.signal }).catch(() => null);

  const listed = await ask(clients, []);
  expect(listed.answer.clients).toMatchObject([
    { name: "billing", holds: 20, waits: 0 },
    { name: "mail", holds: 10, waits: 1 },
  ]);
  expect(listed.assessed).toBeLessThan(LOCKS / 4);
  const { locks } = (await ask(holder, ["billing"])).answer;
  expect(locks).toHaveLength(20);
  expect(locks[3]).toMatchObject({ resource: "lock:bill:3", waiting: { count: 1 } });

  // A wait becomes an issue with time, which could happen between two answers.
  waiting.abort();
  await wait;
  expect(timeless(await ask(clients, []))).toEqual(timeless(await ask(clients, [], { takesAll: true })));
  const words = [listed.answer.clients[0].id];
  const found = await ask(holder, words);
  expect(found.answer.locks).toHaveLength(20);
  expect(timeless(found)).toEqual(timeless(await ask(holder, words, { takesAll: true })));
});
