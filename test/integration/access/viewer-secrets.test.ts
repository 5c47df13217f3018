import { randomUUID } from "node:crypto";
import type { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { lockDetailSchema, lockListSchema } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { readEvents } from "../../support/console/event-reader";
import { cookieOf, PASSWORD } from "../../support/console/login-console";
import { settled } from "../../support/console/settled";
import { quickHash } from "../../support/fakes/quick-hash";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";

const SECRET = "qzxsecretqzx";
const [CODE, SESSION] = ["483920", randomUUID()];
let started: TestServers;
let redis: Redis;

afterAll(() => started.stop());
startConsoleForFile(async (env) => {
  started = await startRedisServers(1);
  const [{ client, port }] = started.servers as [TestServers["servers"][number]];
  redis = client;
  await redis.call("ACL", "SETUSER", "redis-user-7", "on", ">pw", "~*", "allchannels", "+@all");
  env.REDLOCK_NODES = `redis://redis-user-7:pw@127.0.0.1:${port}`;
  const people = [
    { name: "viewer", role: "viewer" },
    { name: "operator", role: "operator" },
    { name: "operator of orders", role: "operator", patterns: ["orders:*"] },
  ];
  env.REDLOCK_USERS = JSON.stringify(people.map((person) => ({ ...person, password: quickHash(PASSWORD) })));
});

const read = async (name: string, path: string) => (await callApi(path, { headers: await cookieOf(name) })).text();

beforeAll(async () => {
  await redis.set(`sess:${SECRET}`, SESSION, "EX", 600);
  await redis.set(`password-reset:${SECRET}`, "ann");
  await redis.set(`profile:${SECRET}`, "{}");
  await redis.set("otp:ann", CODE, "EX", 600);
  await redis.set("orders:1", randomUUID(), "EX", 600);
  await redis.set("lock:cache", randomUUID(), "EX", 600);
  await settled();
});

const PATHS = ["discovery", "locks", "locks?q=sess", "locks?sort=resource", "rules/preview?pattern=*&kind=not_locks"];

test.each(PATHS)("an operator finds the name of a session in %s", async (path) => {
  expect(await read("operator", path)).toContain(SECRET);
});

describe.each(["viewer", "operator of orders"])("%s", (name) => {
  test.each(PATHS)("learns no secret name from %s", async (path) => {
    const text = await read(name, path);
    expect(JSON.parse(text)).toHaveProperty("data");
    expect(text).not.toContain(SECRET);
  });

  test("sees the other locks, and counts that agree with them", async () => {
    const list = await dataOf(callApi("locks", { headers: await cookieOf(name) }), lockListSchema);
    expect(list.locks.map(({ resource }) => resource)).toEqual(["lock:cache", "orders:1"]);
    expect(list).toMatchObject({ total: 2, confirmed: 1, possible: 1, counts: { held: 2 } });
    expect(await read(name, "discovery")).toContain("lock:cache");
  });

  test.each([
    ["otp:ann", CODE],
    [`sess:${SECRET}`, SESSION],
  ])("gets nothing derived from the value of %s", async (key, value) => {
    expect(await read("operator", `locks/${key}`)).toContain(fingerprintOf(value));
    const lock = await dataOf(callApi(`locks/${key}`, { headers: await cookieOf(name) }), lockDetailSchema);
    expect(JSON.stringify(lock)).not.toContain(fingerprintOf(value));
    expect(lock).toMatchObject({ holder: null, layout: null, timeline: [], nodes: [{ reading: "foreign" }] });
    expect(lock.resemblance).toBeUndefined();
  });

  test.each(["events", `events?limit=50&watch=sess:${SECRET}`])("follows locks but no session in %s", async (path) => {
    const [session, lock] = [`sess:${SECRET}:2`, "lock:session:7"];
    const act = async () => {
      for (const key of [session, lock]) await redis.set(key, randomUUID(), "EX", 600);
    };
    const events = await readEvents(
      path,
      ({ name: event, data }) => {
        if (event === "snapshot") void act();
        if (data.changed?.some(({ resource }: { resource: string }) => resource === lock))
          void redis.del(session, lock);
        return data.removed?.includes(encodeURIComponent(lock)) === true;
      },
      await cookieOf(name),
    );
    expect(JSON.stringify(events)).not.toContain(SECRET);
  });
});

test("only operators learn the Redis user", async () => {
  for (const [name, isShown] of Object.entries({ viewer: false, operator: true })) {
    const events = await readEvents("events", (event) => event.name === "cluster", await cookieOf(name));
    for (const text of [await read(name, "cluster"), ...events.map((event) => JSON.stringify(event))])
      expect(text.includes("redis-user-7")).toBe(isShown);
  }
});
