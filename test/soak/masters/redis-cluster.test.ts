import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { createMasters } from "@/lib/masters";
import { getCluster } from "@/lib/server";
import { TOKEN } from "../../support/console/api-console";
import { makeCommandLine } from "../../support/console/command-line";
import {
  act,
  EVENTUALLY,
  forceExpire,
  get,
  listVerdicts,
  post,
  readLock,
  readStatus,
  SEEN,
  startOnRedisCluster,
  TAGS,
} from "../../support/console/redis-cluster-console";
import { Authority, tlsArguments } from "../../support/servers/certificates";
import { startRedisCluster } from "../../support/servers/redis-cluster";
import { freePort } from "../../support/servers/redis-server";

const redis = startOnRedisCluster(0);
const isComplete = async (): Promise<boolean> => (await readStatus()).reading.complete;

async function expectClientFeatures(name: string): Promise<void> {
  const [holder, waiter] = [0, 1].map(
    () => new Redlock([redis().client.duplicate()], { clientName: "billing", nodeTimeoutMs: 5000, retryCount: -1 }),
  ) as [Redlock, Redlock];
  onTestFinished(async () => void (await Promise.all([holder.quit(), waiter.quit()])));
  const work = holder.using([name], 60_000, (signal) => once(signal, "abort")).catch(() => null);
  await expect
    .poll(() => readLock(name), EVENTUALLY)
    .toMatchObject({ holder: { client: { name: "billing", status: "responsive" } } });
  const waiting = waiter.acquire([name], 60_000);
  await expect.poll(() => readLock(name), EVENTUALLY).toMatchObject({ waiters: { clients: [{ name: "billing" }] } });
  await expect
    .poll(async () => (await act(name, "trace", { durationMs: 1000 })).clients, EVENTUALLY)
    .toContainEqual(expect.objectContaining({ role: "waiter" }));
  const fingerprint = (await readLock(name)).holder?.fingerprint;
  expect(await act(name, "request-release", { ...SEEN, fingerprint })).toMatchObject({ outcome: "released" });
  await Promise.all([work, waiting]);
  await Promise.all([holder.quit(), waiter.quit()]);
  await expect.poll(() => readLock(name), EVENTUALLY).toMatchObject({ holder: { client: { status: "disconnected" } } });
}

test("client status, waiters, trace and release requests work across members", () =>
  expectClientFeatures("invoice:{a}"));

test("a trace without a name finds refused keys on every shard", async () => {
  const { client } = redis();
  const names = TAGS.map((tag) => `printer:${tag}`);
  for (const name of names) await client.set(name, TOKEN, "PX", 60_000);
  const timer = setInterval(() => names.map((name) => client.set(name, crypto.randomUUID(), "PX", 60_000, "NX")), 100);
  onTestFinished(async () => {
    clearInterval(timer);
    // The trace has confirmed them, so later tests would count them.
    await Promise.all(names.map((name) => client.del(name)));
  });
  const { refused } = await post("trace", { durationMs: 2000 });
  expect(refused).toEqual(expect.arrayContaining(names.map((resource) => expect.objectContaining({ resource }))));
});

test("a name that is also held under a library's prefix is found on another shard", async () => {
  const { client } = redis();
  const names = ["invoice:70", "redlock:invoice:70"];
  for (const name of names) await client.set(name, crypto.randomUUID(), "PX", 600_000);
  onTestFinished(async () => void (await Promise.all(names.map((name) => client.del(name)))));
  await expect.poll(async () => (await readLock("invoice:70")).alsoHeld, EVENTUALLY).toContain("redlock:invoice:70");
});

test("a user who may not read the topology is told what to grant, and needs no restart", async () => {
  const grant = (...rules: string[]) =>
    Promise.all(redis().servers.map(({ client }) => client.call("ACL", "SETUSER", "limited", ...rules)));
  await grant("on", ">secret", "~*", "+@all", "-cluster");
  const [node] = createMasters([`redis://limited:secret@127.0.0.1:${redis().member(1).port}`]);
  onTestFinished(() => node?.close());
  await expect.poll(() => node?.status().faults.join(), EVENTUALLY).toContain("+cluster|nodes +cluster|slots");
  expect(await node?.read(TAGS)).toMatchObject({ kind: "unreachable" });
  await grant("+cluster|nodes", "+cluster|slots");
  await expect.poll(() => node?.read(TAGS), EVENTUALLY).toMatchObject({ kind: "readings" });
});

test("a migrating lock never leaves the list, and can be revoked on its new shard", async () => {
  const name = "lock:moving:{b}";
  await redis().client.set(name, TOKEN, "EX", 600);
  await expect.poll(() => listVerdicts("moving"), EVENTUALLY).toEqual(["held"]);
  const removed: unknown[] = [];
  onTestFinished((await getCluster()).inventory.subscribe((difference) => removed.push(...difference.removed)));
  for (let move = 0; move < 9; move += 1) {
    const finish = await redis().migrate(name, move % 3, (move + 1) % 3);
    expect(await listVerdicts("moving")).toEqual(["held"]);
    expect((await readLock(name)).holder?.fingerprint).toBe(SEEN.fingerprint);
    if (move === 8) {
      expect(await get("incidents")).toMatchObject({ incidents: [] });
      expect(await act(name, "revoke", { ...SEEN, expiry: "any" })).toMatchObject({ outcome: "revoked" });
    }
    await finish();
    expect(await listVerdicts("moving")).toEqual(["held"]);
    const readView = async (index: number) =>
      (await redis().call(index, "SLOTS")).match(/\d+,\d+,127.0.0.1,\d+/g)?.join();
    await expect.poll(async () => new Set(await Promise.all([0, 1, 2].map(readView))).size, EVENTUALLY).toBe(1);
  }
  expect(removed).toEqual([]);
  await redis().client.del(name);
});

test("locks on both sides of a half-migrated slot can be force-expired", async () => {
  const names = ["lock:half:{b}:moved", "lock:half:{b}:left"] as const;
  const owner = "0b7e2a52-4c1d-4f0e-9a57-3d2f6c8e1b90:1";
  for (const name of names) {
    await redis().client.hset(name, "mode", "read", owner, 1);
    await redis().client.expire(name, 600);
  }
  onTestFinished(await redis().migrate(names[0], 0, 1));
  for (const name of names) {
    const fingerprint = (await readLock(name)).holder?.fingerprint;
    expect.soft(await forceExpire(name, fingerprint)).toMatchObject({ outcome: "expired" });
    expect(await redis().client.exists(name)).toBe(0);
  }
});

test("a moved lock without a TTL cannot be watched, so it stays unless an active holder is accepted", async () => {
  const name = "lock:half:{b}:endless";
  await redis().client.set(name, TOKEN);
  onTestFinished(await redis().migrate(name, 1, 0));
  expect(await forceExpire(name)).toMatchObject({
    outcome: "none",
    nodes: [{ reason: expect.stringContaining("hash slot is moving") }],
  });
  expect(await redis().client.exists(name)).toBe(1);
  const { holdId } = await act(name, "force-expire", { ...SEEN, dryRun: true });
  expect(await act(name, "force-expire", { ...SEEN, holdId, expiry: "any" })).toMatchObject({ outcome: "expired" });
});

test("a hung shard makes only its own locks unknown", async () => {
  for (const [index, tag] of ["{f}", "{c}", "{a}"].entries())
    await redis().client.set(`lock:stock:${index}${tag}`, TOKEN, "EX", 600);
  await expect.poll(() => listVerdicts("stock"), EVENTUALLY).toEqual(["held", "held", "held"]);
  await redis().client.set("lock:transit:{j}", TOKEN);
  const finish = await redis().migrate("lock:transit:{j}", 0, 1);
  await expect.poll(() => listVerdicts("transit"), EVENTUALLY).toEqual(["held"]);
  redis().member(1).pause();
  onTestFinished(() => redis().member(1).resume());
  await expect.poll(() => listVerdicts("stock"), EVENTUALLY).toEqual(["held", "possibly_held", "held"]);
  await expect.poll(() => listVerdicts("transit"), EVENTUALLY).toEqual(["possibly_held"]);
  expect(await isComplete()).toBe(false);
  await expect
    .poll(async () => (await get("causes")).causes, EVENTUALLY)
    .toContainEqual(expect.objectContaining({ kind: "nodes", locks: 2 }));
  expect((await readStatus()).nodes[0]?.faults.join()).toContain(`${redis().member(1).port} cannot be read`);
  expect((await readLock("lock:never-seen:{c}")).verdict).toBe("possibly_held");
  expect((await readLock("lock:never-seen:{a}")).verdict).toBe("free");
  expect(await get("keys?contains=stock")).toMatchObject({ complete: false });
  await redis().member(2).client.set("lock:fresh:{a}", TOKEN);
  await expect.poll(() => listVerdicts("fresh"), EVENTUALLY).toEqual(["held"]);
  redis().member(1).resume();
  await expect.poll(isComplete, EVENTUALLY).toBe(true);
  await finish();
  await expect.poll(() => listVerdicts("stock"), EVENTUALLY).toEqual(["held", "held", "held"]);
});

test("everything works after a failover of the configured member, which is also detected when it starts late", async () => {
  const { member, servers } = redis();
  await expect.poll(() => member(3).client.keys("lock:stock:*"), EVENTUALLY).toHaveLength(1);
  await member(0).kill();
  await expect.poll(() => listVerdicts("stock"), EVENTUALLY).toEqual(["possibly_held", "held", "held"]);
  for (const { client } of servers.slice(1)) await client.config("SET", "cluster-node-timeout", 2000);
  await expect.poll(isComplete, EVENTUALLY).toBe(true);
  await expect.poll(() => listVerdicts("stock"), EVENTUALLY).toEqual(["held", "held", "held"]);
  expect(await forceExpire("lock:stock:0{f}")).toMatchObject({ outcome: "expired" });
  expect(await post("locks", { resources: ["lock:stock:0{f}"], ttlMs: 30_000 })).toMatchObject({ outcome: "acquired" });
  await expectClientFeatures("invoice:{f}");

  const [late] = createMasters([member(0).url]);
  onTestFinished(() => late?.close());
  await late?.firstContact;
  await member(0).restart();
  await expect.poll(() => late?.read(["lock:stock:2{a}"]), EVENTUALLY).toMatchObject({ readings: [{ value: TOKEN }] });
});

test("the command line works over TLS with a password, and calls no lock of a lost shard free", async () => {
  const authority = new Authority();
  onTestFinished(() => authority.remove());
  const certificate = authority.issue("member");
  const secure = await startRedisCluster(
    async () => [
      ...tlsArguments(await freePort(), certificate, authority, "no"),
      "--tls-cluster",
      "yes",
      "--tls-replication",
      "yes",
    ],
    { tls: { ca: readFileSync(authority.cert) } },
  );
  onTestFinished(() => secure.stop());
  const cli = await makeCommandLine();
  onTestFinished(() => cli.remove());
  for (const tag of TAGS) await secure.client.set(`lock:${tag}`, TOKEN, "EX", 600);
  await secure.migrate("lock:{b}", 0, 1);
  for (const { client } of secure.servers) await client.config("SET", "requirepass", "another-password");
  const run = (...words: string[]) =>
    cli.start(words, { REDLOCK_NODES: `${secure.url(5)}?cacert=${authority.cert}` }).finished;
  const allPrimaries = [0, 1, 2].map((index) => `${secure.url(index)}?cacert=${authority.cert}`).join();
  const fromAll = await cli.run(["list"], { REDLOCK_NODES: allPrimaries });
  expect.soft(fromAll.out, fromAll.err).toMatch(/lock:\{a\} +held/);
  const pinned = `${secure.url(5)}?fingerprint=${new X509Certificate(readFileSync(certificate.cert)).fingerprint256}`;
  expect((await cli.run(["list"], { REDLOCK_NODES: pinned })).out).toMatch(/lock:\{b\} +held/);
  const listed = await run("list");
  for (const tag of TAGS) expect(listed).toMatchObject({ code: 0, out: expect.stringContaining(`lock:${tag}`) });
  expect(await run("run", "--lock", "job:{b}", "--", "echo", "done")).toMatchObject({ code: 0, out: "done\n" });
  await secure.member(5).client.config("SET", "cluster-replica-no-failover", "yes");
  await secure.member(2).kill();
  const partial = await run("list");
  expect(partial.code).toBe(3);
  expect(partial.out).toContain("lock:{c}");
  expect(partial.err).toMatch(/shard .* cannot be read/i);
  expect((await run("show", "lock:{a}", "--json")).out).toMatch(/"verdict": ?"possibly_held"/);
});
