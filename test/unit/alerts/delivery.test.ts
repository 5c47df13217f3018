import { expect, test } from "vitest";
import { post } from "@/lib/alerts/post";
import { VirtualClock } from "@/lib/engine/testing";
import { MINUTE_MS, VirtualAlerts } from "../../support/console/virtual-alerts";

const WEBHOOK = { url: "https://webhook.invalid/", form: "json", causes: [], afterMs: 0, name: "" } as const;

async function loseQuorum(status: number, headers?: Record<string, string>) {
  const world = await VirtualAlerts.open();
  const started = world.start();
  world.answer(status, headers);
  world.voting = 2;
  await world.advance();
  return { world, ...started };
}

test("a refused message is sent again with growing delays, and the page says why", async () => {
  const { world, list } = await loseQuorum(500);
  expect((await list()).deliveries).toMatchObject([{ state: "waiting", tries: 1, failure: "HTTP status 500." }]);
  await world.advance(20_000);
  world.answer(200);
  await world.advance(MINUTE_MS);
  expect(world.requests.map(({ at }) => at / 1000)).toEqual([5, 10, 25, 85]);
  expect(new Set(world.received().map(({ id }) => id)).size).toBe(1);
  expect((await list()).deliveries).toMatchObject([{ state: "delivered" }]);
});

test.each([400, 401, 404, 410])("status %i fails at once and is counted", async (status) => {
  const { world, list, alerts } = await loseQuorum(status);
  await world.advance();
  expect((await list()).deliveries).toMatchObject([{ state: "failed" }]);
  expect([world.requests.length, alerts.counts().failuresTotal]).toEqual([1, 1]);
});

test("a message that waits for a retry holds back only its own resolved message", async () => {
  const { world } = await loseQuorum(500);
  await world.advance();
  world.answer(200);
  world.voting = 3;
  await world.advance(15_000);
  expect(
    world
      .received()
      .slice(2)
      .map(({ cause, event }) => `${cause} ${event}`),
  ).toEqual(["one_failure_away began", "no_quorum began", "no_quorum ended"]);
});

test("Retry-After pauses all messages to the webhook", async () => {
  const { world } = await loseQuorum(429, { "retry-after": "60" });
  world.answer(200);
  world.voting = 3;
  await world.advance();
  world.voting = 5;
  await world.advance(MINUTE_MS);
  expect(world.requests.map(({ at }) => at / 1000)).toEqual([5, 65, 65, 65, 65]);
});

test.each([
  ["120", 120_000],
  ["0", 1000],
  ["999999", 1_800_000],
  ["Fri, 01 Jan 2021 00:01:00 GMT", 60_000],
  ["-1", null],
  ["soon", null],
])("Retry-After: %s sets a delay of %s ms", async (value, delayMs) => {
  const headers = { "retry-after": value, date: "Fri, 01 Jan 2021 00:00:00 GMT" };
  const fetch = async (): Promise<Response> => new Response(null, { status: 429, headers });
  const { failure } = await post(WEBHOOK, {}, { fetch, clock: new VirtualClock(), wallClock: () => 0 });
  expect(failure).toMatchObject(delayMs === null ? { kind: "temporary" } : { waitMs: delayMs });
});

test("nothing is sent during a silence, and what lasts is sent when it is ended", async () => {
  const world = await VirtualAlerts.open();
  const { alerts, list, silence } = world.start();
  await silence(MINUTE_MS);
  world.voting = 2;
  await world.advance();
  expect(await list()).toMatchObject({ alerts: [{ isSilenced: true }], deliveries: [] });
  expect(await alerts.removeSilence("silence")).toMatchObject({ person: "ann" });
  await world.advance();
  expect(world.events).toEqual(["began"]);
});

test("Alertmanager gets a firing alert every 30 seconds, and its end, also during a silence", async () => {
  const world = await VirtualAlerts.open();
  world.webhooks = [{ form: "alertmanager" }];
  const { silence } = world.start();
  await world.advance();
  world.voting = 2;
  await world.advance();
  await silence(10 * MINUTE_MS);
  await world.advance(MINUTE_MS);
  world.voting = 5;
  await world.advance(MINUTE_MS);
  expect(world.requests.map(({ at }) => at / 1000)).toEqual([10, 35, 65, 75]);
  expect(world.received("alertmanager").map((alert) => "endsAt" in alert)).toEqual([false, false, false, true]);
});

test("each quarantine, and a quorum without a node to spare, is one message, and its end another one", async () => {
  const world = await VirtualAlerts.open();
  world.webhooks = [{ causes: ["one_failure_away", "quarantined"] }];
  world.start();
  for (const [voting, condition] of [
    [0, "quarantined"],
    [5, "admitted"],
    [3, "unreachable"],
    [3, "quarantined"],
    [5, "admitted"],
  ] as const) {
    world.voting = voting;
    world.missingNode = { condition };
    await world.advance(25_000);
  }
  expect(world.messages).toEqual([
    "began Nodes a, b, c, d, e are quarantined",
    "ended Nodes a, b, c, d, e are quarantined",
    "began One failure from losing quorum: 3 of 5 nodes available",
    "began Nodes d, e are quarantined",
    "ended One failure from losing quorum: 3 of 5 nodes available",
    "ended Nodes d, e are quarantined",
  ]);
});

test("retiring resolves a silenced alert with its reason in every form, also after a failed delivery", async () => {
  const world = await VirtualAlerts.open();
  const forms = ["json", "slack", "teams", "alertmanager"];
  world.webhooks = forms.map((form) => ({ form }));
  const { alerts, silence } = world.start();
  world.voting = 2;
  await world.advance();
  await silence(10 * MINUTE_MS);
  world.answer(500);
  await alerts.retire("The connection was removed.");
  world.answer(200);
  await world.advance(MINUTE_MS);
  expect(world.events).toEqual(["began", "ended", "ended"]);
  for (const form of forms) expect(JSON.stringify(world.received(form).at(-1))).toContain("connection was removed");
  expect(alerts.isRunning).toBe(false);
});
