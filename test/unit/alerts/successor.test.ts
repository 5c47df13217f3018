import { expect, test } from "vitest";
import { createIssues, MINUTE_MS, VirtualAlerts } from "../../support/console/virtual-alerts";

const FORMS = ["json", "slack", "teams", "alertmanager"];

/** Raises a stuck alert for `job:1`, and replaces its issue with one of `next` without a TTL. */
async function replaceStuck(next: string) {
  const world = await VirtualAlerts.open();
  world.webhooks = FORMS.map((form) => ({ form, causes: ["stuck"] }));
  const running = world.start();
  world.issues = createIssues(["job:1"], "stuck");
  await world.advance(MINUTE_MS);
  world.issues = createIssues([next], "no_expiry");
  await world.advance(MINUTE_MS);
  const resolved = (await running.list()).alerts.find(({ endedAt }) => endedAt !== null);
  return { resolved, messages: FORMS.map((form) => JSON.stringify(world.received(form).at(-1))) };
}

test("an alert that another one replaces names it in every form", async () => {
  const { resolved, messages } = await replaceStuck("job:1");
  expect(resolved?.successor?.title).toBe("Lock with no TTL: job:1");
  for (const message of messages) {
    expect(message).toContain("Another alert continues: Lock with no TTL: job:1.");
    expect(message).not.toContain("No action is needed");
  }
});

test("an alert about another lock is no successor", async () => {
  const { resolved, messages } = await replaceStuck("job:2");
  expect(resolved).toMatchObject({ cause: "stuck", successor: undefined });
  expect(messages[0]).toContain("The hold ended, but it was not seen how.");
  expect(messages.join()).not.toContain("Another alert continues");
  expect(messages.join()).not.toContain("job:2");
});

test("a quorum that returns without a spare node names the remaining alert", async () => {
  const world = await VirtualAlerts.open();
  world.start();
  world.voting = 2;
  await world.advance(MINUTE_MS);
  world.voting = 3;
  await world.advance(MINUTE_MS);
  const remaining = world.received().find(({ cause }) => cause === "one_failure_away");
  expect(world.received().find(({ event }) => event === "ended")).toMatchObject({
    cause: "no_quorum",
    nextStep: expect.stringContaining(`Another alert continues: ${remaining?.title}.`),
  });
});
