import { randomUUID } from "node:crypto";
import { expect, test } from "vitest";
import { familyListSchema, resourceIdOf } from "@/lib/contract";
import { AlertWorld } from "../../support/console/alert-world";
import { until } from "../../support/until";

test("the families show what is held now and what is wrong, and keep those that are free", async () => {
  const world = await AlertWorld.start();
  const { call } = await world.startConsole();
  await call("POST /rules", { body: { pattern: "lock:*", kind: "locks" } });
  await call("POST /rules", { body: { pattern: "lock:report", kind: "locks", expectedHoldMs: 1000 } });
  const acquire = (name: string) => world.redis.set(name, randomUUID(), "PX", 600_000);
  for (const name of ["lock:report", "lock:mail:1", ...Array.from({ length: 8 }, (_, n) => `lock:order:${n}`)])
    await acquire(name);
  await world.redis.set("cache:page:1", randomUUID(), "PX", 600_000);
  const read = async (query = {}) => familyListSchema.parse(await call("GET /families", { query }));
  await until(async () => (await read()).total.held === 10, "the locks");
  await world.redis.del("lock:mail:1");
  await until(async () => {
    const { families } = await read();
    return families[0]?.severity !== null && families.some(({ held, lastHeldAt }) => held === 0 && lastHeldAt !== null);
  }, "the stuck lock and the statistics");

  const { families, total } = await read({ open: resourceIdOf("lock:order:*") });
  expect(families.map(({ family, held, status, locks }) => [family, held, status, locks?.length])).toEqual([
    ["lock:report", 1, "stuck", undefined],
    ["lock:mail:*", 0, "free", undefined],
    ["lock:order:*", 8, "held", 5],
  ]);
  expect(families.map(({ oldest }) => oldest && [oldest.resource, oldest.nodes[0]?.reading])).toEqual([
    ["lock:report", "token"],
    undefined,
    [families[2]?.locks?.[0]?.resource, "token"],
  ]);
  expect(families.filter(({ worstLock }) => worstLock)).toEqual([]);
  expect(total).toMatchObject({ families: 3, held: 9 });
  expect(await read({ limit: "1" })).toMatchObject({ matches: 3, families: [{ family: "lock:report" }] });
  expect(await read({ q: "ORDER" })).toMatchObject({ matches: 1, total: { families: 3 } });

  await world.redis.set("lock:order:9", randomUUID());
  await expect
    .poll(async () => (await read({ q: "order" })).families[0], { timeout: 30_000 })
    .toMatchObject({ status: "no_expiry", oldest: { status: "held" }, worstLock: { resource: "lock:order:9" } });
});

test("a force-expired key that was never confirmed has a former holder, without its value", async () => {
  const world = await AlertWorld.start();
  const { call } = await world.startConsole();
  await world.redis.set("migration", randomUUID(), "PX", 600_000);
  const params = { id: "migration" };
  const { holder, certainty } = await call("GET /locks/{id}", { params });
  expect(certainty).toBe("possible");
  const body = { fingerprint: holder?.fingerprint ?? "", expiry: "any", isLock: true, reason: "holder crashed" };
  await call("POST /locks/{id}/force-expire", { params, body });
  await expect
    .poll(async () => (await call("GET /locks/{id}", { params })).formerHolder)
    .toMatchObject({ end: "force_expired", fingerprint: null, label: null });
});
