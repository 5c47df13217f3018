import { Redis } from "ioredis";
import { afterAll, afterEach, describe, expect, test } from "vitest";
import { Guard, membersOf, Redlock } from "@/lib/engine/redis";
import { createMasters } from "@/lib/masters";
import { MasterWorld, request } from "../../support/engine/test-master";
import { Authority, tlsArguments } from "../../support/servers/certificates";
import { freePort, type TestServer } from "../../support/servers/redis-server";
import { type TestSentinel, TestSentinels, untilReady } from "../../support/servers/sentinels";
import { IS_SOAK } from "../../support/soak";
import { until } from "../../support/until";

const TTL_MS = 1000;
const world = new MasterWorld();
const ca = new Authority();
let sentinels = new TestSentinels();
afterAll(() => ca.remove());
afterEach(async () => {
  await world.clear();
  await sentinels.stop();
  sentinels = new TestSentinels();
});

const urlOf = (group: readonly TestSentinel[], rest = "mymaster#a") =>
  `sentinel://${group.map(({ port }) => `127.0.0.1:${port}`).join(",")}/${rest}`;

/** One node that votes after a short quarantine. */
function connect(url: string) {
  const guard = new Guard({ mode: "full", maxTtlMs: TTL_MS, members: membersOf([url]) });
  const [node] = createMasters([url], { nodeTimeoutMs: 1000, probeEveryMs: 50, guard });
  if (node === undefined) throw new Error("no node");
  world.adopt(node);
  return node;
}

async function replicaOf({ port }: TestServer): Promise<TestServer> {
  return world.server("--replicaof", `127.0.0.1 ${port}`, "--repl-diskless-sync-delay", "0");
}

describe("a master behind Sentinels", () => {
  if (IS_SOAK)
    test("is replaced by a promoted replica, which votes after a quarantine", async () => {
      const master = await world.server();
      const replica = await replicaOf(master);
      const group = await sentinels.start("mymaster", [master, master, master]);
      await untilReady(group, "mymaster");
      const node = connect(urlOf(group));
      await until(() => node.status().isVoting, "the node to vote");
      expect(node.address).toBe(`127.0.0.1:${master.port}`);
      expect(await node.acquire(request({ ttlMs: TTL_MS }))).toEqual({ kind: "granted" });
      const addresses: string[] = [];
      node.onChange(() => addresses.push(node.address));

      await master.kill();
      await until(() => node.address === `127.0.0.1:${replica.port}`, "the failover");
      // Until its connections are there, the node is unreachable. Its first vote must be a refusal.
      let vote = "";
      const hasVoted = async () => {
        vote = (await node.acquire(request({ resources: ["other"], ttlMs: TTL_MS }))).kind;
        return vote === "quarantined" || vote === "granted";
      };
      await until(hasVoted, "an answer of the new master");
      expect(vote).toBe("quarantined");
      await until(() => node.status().quarantineReason !== null, "the reason");
      expect(addresses).toContain(`127.0.0.1:${replica.port}`);
      expect(node.status()).toMatchObject({ isVoting: false, role: "master" });
      expect(node.status().quarantineReason).toMatch(/was replaced/);
      await until(() => node.status().isVoting, "the node to vote again");
      expect(await node.acquire(request({ resources: ["other"], ttlMs: TTL_MS }))).toEqual({ kind: "granted" });
      expect(await replica.client.exists("other")).toBe(1);
    });

  test("has no vote while no majority of its Sentinels can be reached, although it replies, and is still read", async () => {
    const master = await world.server();
    const group = await sentinels.start("mymaster", [master, master, master]);
    const node = connect(urlOf(group));
    await until(() => node.status().isVoting, "the node to vote");
    await Promise.all(group.slice(1).map((sentinel) => sentinel.stop()));
    await until(() => node.status().condition === "unsafe", "the doubt");
    expect(node.status().faults[0]).toMatch(
      /^No majority of its Sentinels agrees on the master of mymaster \(.*ECONNREFUSED.*\): check that a majority of the Sentinels is reachable/,
    );
    expect((await node.acquire(request({ ttlMs: TTL_MS }))).kind).toBe("error");
    expect((await node.read(["r"])).kind).toBe("readings");
    expect(await master.client.exists("r")).toBe(0);
  });

  test("is replaced only when a majority names another, and then never votes beside it", async () => {
    const [former, successor] = [await world.server(), await world.server()];
    const group = await sentinels.start("mymaster", [former, former, former]);
    const node = connect(urlOf(group));
    await until(() => node.status().isVoting, "the node to vote");
    // As after a partition: the former master still runs, and knows nothing of the other.
    const rename = async ({ client }: TestSentinel) => {
      await client.call("SENTINEL", "REMOVE", "mymaster");
      await client.call("SENTINEL", "MONITOR", "mymaster", "127.0.0.1", successor.port, 2);
    };
    const [first, second, third] = group;
    if (first === undefined || second === undefined) throw new Error("no Sentinels");
    await rename(first);
    await third?.stop();
    await until(() => node.status().faults[0]?.includes(`: 127.0.0.1:${successor.port}`) ?? false, "the disagreement");
    expect([node.address, node.status().isVoting]).toEqual([`127.0.0.1:${former.port}`, false]);
    await rename(second);
    await until(() => node.address === `127.0.0.1:${successor.port}`, "the successor");
    expect((await node.acquire(request({ resources: ["late"], ttlMs: TTL_MS }))).kind).not.toBe("granted");
    await until(() => node.status().quarantinedForMs > 0, "the quarantine");
    // The longest ttl, and the time in which other clients may still use the former master.
    expect(node.status().quarantinedForMs).toBeGreaterThan(TTL_MS + 1000);
    await until(() => node.status().isVoting, "the successor to vote");
    expect(await node.acquire(request({ ttlMs: TTL_MS }))).toEqual({ kind: "granted" });
    expect([await former.client.exists("late", "r"), await successor.client.exists("r")]).toEqual([0, 1]);
  });

  test("is not connected to while its Sentinels name different ones", async () => {
    const [one, other] = [await world.server(), await world.server()];
    const group = await sentinels.start("mymaster", [one, other]);
    const node = connect(urlOf(group));
    const fault = () => node.status().faults[0] ?? "";
    await until(() => [one, other].every(({ port }) => fault().includes(`: 127.0.0.1:${port}`)), "both addresses");
    expect(node.status()).toMatchObject({ state: "down", isVoting: false });
    for (const { client } of [one, other])
      expect(String(await client.call("CLIENT", "LIST", "TYPE", "normal")).match(/cmd=(info|eval)/)).toBeNull();
  });

  if (IS_SOAK)
    test("is found from one Sentinel, which counts once although the others know it by another address", async () => {
      const master = await world.server();
      const group = await sentinels.start("mymaster", [master, master, master]);
      await until(async () => {
        const others = (await group[0]?.client.call("SENTINEL", "SENTINELS", "mymaster")) as unknown[];
        return others.length === 2;
      }, "the Sentinels to know each other");
      const node = connect(urlOf(group.slice(0, 1)).replace("127.0.0.1", "localhost"));
      await until(() => node.status().isVoting, "the node to vote");
      await Promise.all(group.slice(1).map((sentinel) => sentinel.stop()));
      await until(() => node.status().condition === "unsafe", "the loss of the majority");
    });

  test("may have other logins than its Sentinels, and TLS for both", async () => {
    const own = ca.issue("server");
    const [port, sentinelPort] = [await freePort(), await freePort()];
    const master = await world.server(...tlsArguments(port, own, ca, "no"));
    await master.client.call("ACL", "SETUSER", "locker", "on", ">for-masters", "~*", "&*", "+@all");
    const files = [`tls-cert-file ${own.cert}`, `tls-key-file ${own.key}`, `tls-ca-cert-file ${ca.cert}`];
    const settings = [
      `tls-port ${sentinelPort}`,
      "tls-auth-clients no",
      "tls-replication yes",
      "requirepass for-sentinels",
    ];
    await sentinels.start("mymaster", [{ port }], [...settings, ...files]);
    const url = (password: string) =>
      `sentinels://locker:for-masters@localhost:${sentinelPort}/mymaster/2?cacert=${ca.cert}&sentinel_password=${password}`;
    const refused = connect(url("wrong"));
    await until(() => refused.status().faults[0]?.includes("WRONGPASS") ?? false, "the refusal by the Sentinel");
    const node = connect(url("for-sentinels"));
    await until(() => node.status().isVoting, "the node to vote");
    expect(await node.acquire(request({ ttlMs: TTL_MS }))).toEqual({ kind: "granted" });
    await master.client.select(2);
    expect(await master.client.exists("r")).toBe(1);
  });
});

test("a program locks with a master behind Sentinels", async () => {
  const master = await world.server();
  const group = await sentinels.start("mymaster", [master]);
  const redlock = new Redlock([urlOf(group)], { guard: { mode: "full", maxTtlMs: TTL_MS } });
  await redlock.bootstrap();
  const lock = await redlock.acquire(["orders:1"], TTL_MS);
  expect(await master.client.get("orders:1")).toBe(lock.value);
  await redlock.quit();
});

test("clients of ioredis for several groups are different masters", async () => {
  const masters = [await world.server(), await world.server()];
  const clients: Redis[] = [];
  for (const master of masters) {
    const [sentinel] = await sentinels.start("mymaster", [master]);
    clients.push(new Redis({ sentinels: [{ host: "127.0.0.1", port: sentinel?.port ?? 0 }], name: "mymaster" }));
  }
  const redlock = new Redlock(clients);
  const lock = await redlock.acquire(["orders:1"], 10_000);
  const values = await Promise.all(masters.map(({ client }) => client.get("orders:1")));
  expect(values).toEqual([lock.value, lock.value]);
  await redlock.quit();
});

test("a program that passes Sentinels as its masters can lock after following the first error", async () => {
  const master = await world.server();
  const group = await sentinels.start("mymaster", [master, master, master]);
  const addresses = group.map(({ port }) => ({ host: "127.0.0.1", port }));
  for (const masters of [
    addresses.map(({ port }) => `redis://127.0.0.1:${port}`),
    addresses.map((each) => new Redis(each)),
  ]) {
    const mistaken = new Redlock(masters, { retryCount: 0 });
    const error = await mistaken.acquire(["orders:1"], 10_000).catch(String);
    await mistaken.quit();
    expect(error).toMatch(/replace all Sentinels with one entry.*sentinel:\/\/HOST:PORT/);
  }
  const redlock = new Redlock([urlOf(group)]);
  const lock = await redlock.acquire(["orders:1"], 10_000);
  expect(await master.client.get("orders:1")).toBe(lock.value);
  await redlock.quit();
});

test.each(["auto", "full", "off"] as const)("the engine locks through the URL in the guard mode %s", async (mode) => {
  const master = await world.server();
  const url = urlOf(await sentinels.start("mymaster", [master]));
  const redlock = new Redlock([url], { guard: { mode, ...(mode === "full" && { maxTtlMs: TTL_MS }) }, retryCount: 0 });
  await expect.poll(() => redlock.acquire(["orders:1"], TTL_MS), { timeout: 20_000 }).toHaveProperty("value");
  await redlock.quit();
});
