// A confirmed lock with a session's ID in its name, as viewers, operators and a webhook get it.

import type { Redis } from "ioredis";
import { afterAll, beforeAll, expect, test } from "vitest";
import { codedIdOf } from "@/lib/contract";
import { callApi } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { readEvents } from "../../support/console/event-reader";
import { cookieOf, PASSWORD } from "../../support/console/login-console";
import { settled } from "../../support/console/settled";
import { quickHash } from "../../support/fakes/quick-hash";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { startWebhookReceiver, type WebhookReceiver } from "../../support/servers/webhook-receiver";

const SECRET = "k3j9v0q8m2n7b5c1x4z6l8p0rt";
const NAME = `PHPREDIS_SESSION:${SECRET}_LOCK`;
const MASKED = /^PHPREDIS_SESSION:hidden-[\da-f]{12}_LOCK$/;
let started: TestServers;
let redis: Redis;
let receiver: WebhookReceiver;

afterAll(() => Promise.all([started.stop(), receiver.close()]));
startConsoleForFile(async (env) => {
  [started, receiver] = await Promise.all([startRedisServers(1), startWebhookReceiver()]);
  const [{ client, port }] = started.servers as [TestServers["servers"][number]];
  redis = client;
  env.REDLOCK_NODES = `redis://127.0.0.1:${port}`;
  env.REDLOCK_ALERTS = JSON.stringify([{ url: receiver.url, afterMs: 0 }]);
  const people = ["viewer", "operator", "admin"].map((role) => ({ name: role, role, password: quickHash(PASSWORD) }));
  env.REDLOCK_USERS = JSON.stringify(people);
});

beforeAll(async () => {
  await redis.set(NAME, "web-1|4242", "EX", 3600);
  await redis.set("lock:author:7", "3f2a9c1b-77d0-4e1a-9b3c-5d6e7f8a9b0c", "EX", 600);
  await settled();
});

async function call(name: string, path: string, body?: object) {
  const response = await callApi(path, { headers: await cookieOf(name), ...(body && { method: "POST", body }) });
  const answer = await response.json();
  expect(answer).toHaveProperty("data");
  return answer.data;
}

function expectMasked(data: unknown) {
  const text = JSON.stringify(data);
  expect(text).toContain("PHPREDIS_SESSION");
  for (const form of [SECRET, codedIdOf(NAME)]) expect(text).not.toContain(form);
}

test("a viewer sees the lock under a masked name, which leads an operator to the real one", async () => {
  const { locks } = await call("viewer", "locks?q=PHPREDIS");
  expect(locks).toMatchObject([{ resource: expect.stringMatching(MASKED), certainty: "confirmed" }]);
  expectMasked(locks);
  for (const id of [locks[0].id, locks[0].pathId]) {
    const lock = await call("viewer", `locks/${id}`);
    expect(lock).toMatchObject({ resource: locks[0].resource, verdict: "held" });
    expectMasked(lock);
    expect(await call("operator", `locks/${id}`)).toMatchObject({ resource: NAME });
  }
  expect((await call("viewer", "locks?q=author")).locks).toMatchObject([{ resource: "lock:author:7" }]);
});

test.each(["events", "events?limit=50"])("a viewer gets the masked name in %s", async (path) => {
  const read = async (name: string) => readEvents(path, (event) => event.name === "snapshot", await cookieOf(name));
  expect(JSON.stringify(await read("operator"))).toContain(NAME);
  expectMasked(await read("viewer"));
});

test("a viewer's search or cursor reveals no part of the ID", async () => {
  for (const query of ["q=k3j9", "q=*:k3*", "pattern=*:k3*"]) {
    expect((await call("operator", `locks?${query}`)).total).toBe(1);
    expect((await call("viewer", `locks?${query}`)).total).toBe(0);
  }
  expect(JSON.stringify(await call("viewer", "rules/preview?kind=not_locks&pattern=*:k3*"))).not.toContain("PHPREDIS");

  await redis.set("zone:lock", "3f2a9c1b-77d0-4e1a-9b3c-5d6e7f8a9b0d", "EX", 600);
  await settled();
  const names: string[] = [];
  for (let cursor = ""; cursor !== null;) {
    const page = await call("viewer", `locks?sort=resource&limit=1${cursor && `&cursor=${cursor}`}`);
    names.push(page.locks[0].resource);
    cursor = page.nextCursor;
    expect(Buffer.from(cursor ?? "", "base64url").toString()).not.toContain("k3j9");
  }
  expect(new Set(names).size).toBe(3);
});

test("the lock alerts, and neither the message nor the issue has the ID", async () => {
  await call("admin", "rules", { pattern: "PHPREDIS_SESSION:*", kind: "locks", expectedHoldMs: 1000 });
  await expect.poll(() => receiver.received.length).toBeGreaterThan(0);
  expectMasked(receiver.received);
  for (const path of ["causes", "alerts", "families"]) expectMasked(await call("viewer", path));
  expect(JSON.stringify(await call("operator", "causes"))).toContain(NAME);
});

test("a change refuses the masked name, which is no key", async () => {
  const { locks } = await call("viewer", "locks?q=PHPREDIS");
  const body = { fingerprint: locks[0].holder.fingerprint, reason: "Its request has ended" };
  const path = `locks/${locks[0].pathId}/force-expire`;
  const response = await callApi(path, { headers: await cookieOf("operator"), method: "POST", body });
  expect((await response.json()).error.message).toContain("use its real name");
});

test("the audit log has the ID only for operators", async () => {
  const path = `locks/${codedIdOf(NAME)}`;
  const body = {
    fingerprint: (await call("operator", path)).holder.fingerprint,
    reason: `The request of ${SECRET} has ended`,
  };
  const { holdId } = await call("operator", `${path}/force-expire`, { ...body, dryRun: true });
  await call("operator", `${path}/force-expire`, { ...body, holdId });
  expect((await call("operator", "audit?q=k3j9")).entries[0]).toMatchObject({ target: NAME });
  expectMasked(await call("viewer", "audit"));
  expectMasked(await call("viewer", "history"));
  expect((await call("viewer", "audit?q=k3j9")).entries).toEqual([]);
  expect((await call("viewer", "audit?q=k3j9")).entries).toEqual([]);
  expect((await call("viewer", "history?q=k3j9")).events).toEqual([]);
  for (const list of ["audit", "history"]) expect(JSON.stringify(await call("viewer", list))).not.toContain(SECRET);
});
