// Text from a lock's value is masked or hidden on output, and searches still match it.

import { expect, test } from "vitest";
import { ENDPOINTS } from "@/lib/api/actions";
import type { Call } from "@/lib/api/run-endpoint";
import { createHold, resourceIdOf } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { encodeHold, writeHolds } from "@/lib/history/holds/hold-rows";
import { AlertWorld, expectBriefHolds } from "../../support/console/alert-world";
import { until } from "../../support/until";

const TOKEN = "3b0e7c1e-52f1-4c57-9d0a-6f3b8e21d4a9";
const SETTINGS = {
  REDLOCK_LAYOUTS: JSON.stringify([{ id: "pay", pattern: "pay:*", type: "hash", holder: { field: "owner" } }]),
};

/** Each listed lock with its holder's name. */
async function listNames(call: Call, query: { q?: string; exclude?: string } = {}) {
  const { locks } = await call("GET /locks", { query });
  return Object.fromEntries(locks.map(({ resource, holder }) => [resource, holder?.label]));
}

/** The endpoints whose answers about these locks contain a text. */
async function listRevealing(call: Call, resources: readonly string[], text: string): Promise<string[]> {
  const answers: [string, unknown][] = [
    ["search", await call("POST /holds/search", { body: { q: resources[0]?.split(":")[0] ?? "" } })],
    ["moment", await call("GET /history/moment", { query: { at: Date.now() } })],
  ];
  const withoutInput = /^\/(locks|causes|families|alerts|stats|incidents|history|discovery|review|audit)$/;
  for (const { name, method, path } of ENDPOINTS) {
    if (method !== "GET") continue;
    const read = (params?: object) => call(name as "GET /locks/{id}", { params: params as { id: string } });
    if (withoutInput.test(path)) answers.push([path, await read()]);
    if (path.startsWith("/locks/{id}"))
      for (const resource of resources) answers.push([path, await read({ id: resourceIdOf(resource) })]);
  }
  return answers.flatMap(([path, answer]) => (JSON.stringify(answer).includes(text) ? path : []));
}

test("a token that a custom layout reads as the holder is in no answer or alert, and is still found", async () => {
  const world = await AlertWorld.start(1, ["no_expiry"]);
  const { call } = await world.startConsole("a", SETTINGS);
  await expectBriefHolds(call, "pay:*");
  const owners = { "pay:1": TOKEN, "pay:2": `worker-${TOKEN}`, "pay:3": "worker-2:32586" };
  for (const [key, owner] of Object.entries(owners))
    await world.redis.multi().hset(key, "owner", owner).expire(key, 600).exec();
  await world.redis.persist("pay:2");
  await until(async () => Object.keys(await listNames(call)).length === 3, "the locks");
  await world.untilMessages(1);

  expect(await listNames(call)).toEqual({ "pay:1": null, "pay:2": "worker-…", "pay:3": "worker-2:32586" });
  expect(await listRevealing(call, Object.keys(owners), TOKEN)).toEqual([]);
  expect(JSON.stringify(world.messages)).toContain("worker-…");
  expect(JSON.stringify(world.messages)).not.toContain(TOKEN);
  for (const q of [`holder:${TOKEN}`, "holder:52f1-4c57"]) {
    expect(Object.keys(await listNames(call, { q })).sort()).toEqual(["pay:1", "pay:2"]);
    expect(Object.keys(await listNames(call, { exclude: q }))).toEqual(["pay:3"]);
  }
});

test("a token that an earlier release stored as the holder's name is masked", async () => {
  const world = await AlertWorld.start();
  const earlier = await world.startConsole("a", SETTINGS);
  const [{ store }, at, label] = [earlier.cluster, Date.now(), `worker-${TOKEN}`];
  const claim = { fingerprint: fingerprintOf(label), label, heldFrom: at };
  const hold = { ...createHold("pay:1", claim.fingerprint, at), label, end: "released", endedAt: at } as const;
  await store.database.transaction().execute((each) => writeHolds(each, store.owner.cluster, [encodeHold(hold)]));
  const incident = JSON.stringify({
    id: "1",
    kind: "double_holder",
    at,
    lock: { id: resourceIdOf("pay:1"), resource: "pay:1" },
    first: { ...claim, promisedUntil: null },
    second: claim,
    overlapMs: null,
    nodes: [],
    timeline: [],
    cause: { kind: "flushed", text: `${label} lost the lock.`, nextStep: "" },
  });
  const row = { ...store.owner, id: "1", at, resource: "pay:1", incident };
  await store.database.insertInto("double_holders").values(row).execute();
  await earlier.stop();

  const { call } = await world.startConsole("a", SETTINGS);
  expect(await listRevealing(call, ["pay:1"], TOKEN)).toEqual([]);
  expect(await listRevealing(call, ["pay:1"], "worker-…")).toEqual(
    expect.arrayContaining(["search", "/locks/{id}/holds", "/incidents", "/history"]),
  );
});

test("a value with a password or personal data is not a holder's name, and is still found", async () => {
  const world = await AlertWorld.start();
  const { call } = await world.startConsole();
  await expectBriefHolds(call, "job:*");
  const values = {
    "job:1": "postgres:Winter2026@db1",
    "job:2": "user=a@example.com pin=4821",
    "job:3": "worker-2:32586",
  };
  for (const [key, value] of Object.entries(values)) await world.redis.set(key, value, "EX", 600);
  await until(async () => (await listNames(call))["job:3"] === "worker-2:32586", "the holder's name");

  expect(await listNames(call)).toEqual({ "job:1": null, "job:2": null, "job:3": "worker-2:32586" });
  expect(await listNames(call, { q: "holder:Winter2026" })).toEqual({ "job:1": null });
  expect(Object.keys(await listNames(call, { exclude: "a@example.com" })).sort()).toEqual(["job:1", "job:3"]);
  for (const isHeld of [true, false]) {
    if (!isHeld) await world.redis.del(...Object.keys(values));
    await until(async () => "job:1" in (await listNames(call)) === isHeld, "the list");
    for (const secret of ["Winter2026", "a@example.com", "pin=4821"])
      expect(await listRevealing(call, Object.keys(values), secret)).toEqual([]);
  }
});
