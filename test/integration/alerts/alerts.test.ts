import { randomUUID } from "node:crypto";
import { expect, test } from "vitest";
import { AlertWorld, expectBriefHolds } from "../../support/console/alert-world";
import { WEBHOOK_SECRET } from "../../support/servers/webhook-receiver";
import { until } from "../../support/until";

const EVENTUALLY = { timeout: 30_000, interval: 100 };

const listEvents = ({ messages }: AlertWorld): string[] => messages.map(({ event, cause }) => `${cause} ${event}`);

test("each problem is one message, and its end another one, but not because a node stopped answering", async () => {
  const world = await AlertWorld.start(3, ["no_quorum", "no_expiry"]);
  const { call } = await world.startConsole();
  await expectBriefHolds(call);
  const majority = world.servers.slice(0, 2);
  await world.redis.set("lock:endless", randomUUID());
  await world.untilMessages(1);
  await Promise.all(majority.map((server) => server.kill()));
  // By then the console has looked at the lock again.
  await world.untilMessages(2);
  expect(listEvents(world)).toEqual(["no_expiry began", "no_quorum began"]);
  expect(world.messages[1]).toMatchObject({ cluster: "main", link: expect.stringMatching(/^http.*\/nodes$/) });

  // They come back without their data.
  await Promise.all(majority.map((server) => server.restart()));
  await world.untilMessages(4);
  expect(listEvents(world).slice(2).sort()).toEqual(["no_expiry ended", "no_quorum ended"]);
  await expect
    .poll(() => call("GET /alerts", {}), EVENTUALLY)
    .toMatchObject({ deliveries: Array(4).fill({ state: "delivered", tries: 1 }) });
  expect(JSON.stringify(await call("GET /alerts", {}))).not.toContain(WEBHOOK_SECRET);
});

test("a silence covers only its own locks in a large group, and never hides an outage", async () => {
  const world = await AlertWorld.start(1, ["no_quorum", "no_expiry"]);
  const { call } = await world.startConsole();
  await expectBriefHolds(call);
  const list = () => call("GET /alerts", {});
  const silence = (scope: object) => call("POST /alerts/mutes", { body: { ...scope, until: Date.now() + 600_000 } });
  await silence({ pattern: "lock:order:1??" });
  await expect(silence({ resource: "lock:order:*" })).rejects.toThrow("send it as `pattern`");
  await silence({ resource: "lock:order:???" });
  const token = randomUUID();
  await world.redis.mset(new Map(Array.from({ length: 30 }, (_, index) => [`lock:order:${100 + index}`, token])));
  await until(async () => (await list()).alerts.some(({ title }) => title.startsWith("30 ")), "the grouped alert");
  expect(await list()).toMatchObject({ alerts: [{ isSilenced: true }], deliveries: [] });

  await world.redis.set("lock:order:999", token);
  await world.untilMessages(1);
  expect((await list()).alerts).toMatchObject([{ isSilenced: false }]);
  await silence({ resource: "lock:order:999" });
  await until(async () => (await list()).alerts[0]?.isSilenced === true, "the whole group to be silenced");

  await silence({ pattern: "*" });
  await world.servers[0]?.kill();
  await world.untilMessages(2);
  expect(listEvents(world)).toEqual(["no_expiry began", "no_quorum began"]);
});

test("a warning announces no alert that a silence will cover", async () => {
  const world = await AlertWorld.start(1, ["stuck"]);
  const { call, cluster } = await world.startConsole();
  await call("POST /alerts/mutes", { body: { pattern: "mail:*", until: Date.now() + 600_000 } });
  const announce = async (inMs: number, ...resources: string[]) =>
    (await cluster.alerts.applySilences({ inMs }, resources))?.inMs;
  expect(await announce(1000, "mail:1")).toBeNull();
  expect([await announce(1000, "mail:1", "other"), await announce(700_000, "mail:1")]).toEqual([1000, 700_000]);
});
