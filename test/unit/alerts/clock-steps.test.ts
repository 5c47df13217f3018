import { expect, test } from "vitest";
import { createIssues, MINUTE_MS, VirtualAlerts } from "../../support/console/virtual-alerts";

const STEP_MS = 10 * MINUTE_MS;

test("a step of the clock neither shortens nor lengthens the delay of an alert", async () => {
  const world = await VirtualAlerts.open();
  world.webhooks = [{ afterMs: MINUTE_MS }];
  world.start();
  world.voting = 2;
  for (const leadMs of [0, STEP_MS, -STEP_MS]) {
    world.wallLeadMs = leadMs;
    await world.advance(25_000);
  }
  expect(world.requests).toMatchObject([{ at: 5000 + MINUTE_MS }]);
  world.voting = 5;
  await world.advance(35_000);
  expect(world.events).toEqual(["began", "ended"]);
});

test("a failed message is retried after the clock has stepped back", async () => {
  const world = await VirtualAlerts.open();
  world.start();
  world.answer(500);
  world.voting = 2;
  await world.advance();
  world.answer(200);
  world.wallLeadMs = -STEP_MS;
  await world.advance();
  expect(world.events).toEqual(["began", "began"]);
});

test("a silence applies again after the clock has stepped past its end and back", async () => {
  const world = await VirtualAlerts.open();
  const { silence, list } = world.start();
  await silence(5 * MINUTE_MS);
  for (const leadMs of [0, STEP_MS, 0]) {
    world.wallLeadMs = leadMs;
    await world.advance();
  }
  world.voting = 2;
  await world.advance();
  expect(await list()).toMatchObject({ alerts: [{ isSilenced: true }], deliveries: [] });
});

test.each([0, -STEP_MS])("an alert fires again when its silence has run out, after a step of %i ms", async (stepMs) => {
  const world = await VirtualAlerts.open();
  const { silence } = world.start();
  world.issues = createIssues(["ledger"]);
  await world.advance();
  await silence(30_000, "pattern:ledger");
  await world.advance();
  world.wallLeadMs = stepMs;
  await world.advance(40_000);
  expect(world.requests).toMatchObject([5000, 35_000].map((at) => ({ at, body: { event: "began" } })));
});
