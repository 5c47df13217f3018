import { afterAll, beforeAll, expect, test } from "vitest";
import { formatAdvice } from "@/lib/contract";
import { apiConsole, PATIENT_MS, TOKEN } from "../../support/console/api-console";
import { startWebhookReceiver, type WebhookReceiver } from "../../support/servers/webhook-receiver";
import { until } from "../../support/until";

// From the keys on real nodes to the message in the receiver.

let receiver: WebhookReceiver;
beforeAll(async () => {
  receiver = await startWebhookReceiver();
  process.env.REDLOCK_ALERTS = JSON.stringify([{ url: receiver.url, causes: ["stuck", "two_holders"], afterMs: 0 }]);
});
afterAll(() => receiver.close());
const { detail, everywhere, list, server } = apiConsole(3, {}, PATIENT_MS);

const OTHER = "f".repeat(32);
/** What is known of a node may be this old, milliseconds: a fault must come later than that after an acquire. */
const KNOWN_WELL_MS = 2500;
const told = (cause: string) => receiver.received.filter((message) => message.cause === cause);

test("a stuck lock sends its advice and a message when it ends; a long TTL sends nothing", async () => {
  const names = Array.from({ length: 30 }, (_, index) => `order:${index}`);
  // Holds that a scan finds, as after the flush before this test, do not count for the baseline.
  await until(async () => {
    await everywhere((client) => Promise.all(names.map((name) => client.set(name, TOKEN, "PX", 60_000))));
    await until(async () => (await list()).total === names.length, "the usual locks to be listed");
    await everywhere((client) => client.del(names));
    await until(async () => (await list()).total === 0, "the usual locks to end");
    return ((await detail("order:stuck")).usual.pattern?.holds ?? 0) >= names.length;
  }, "a baseline");
  await everywhere((client) => client.set("order:long", TOKEN, "PX", 7_200_000));
  await everywhere((client) => client.set("order:stuck", OTHER, "PX", 60_000));
  await until(() => told("stuck").length > 0, "the message");
  expect(told("stuck")).toMatchObject([{ nextStep: formatAdvice((await detail("order:stuck")).advice) }]);
  await everywhere((client) => client.del("order:stuck"));
  await until(() => told("stuck").length > 1, "the message about the end");
  expect(told("stuck")).toMatchObject([
    { event: "began", title: "Stuck lock: order:stuck", link: expect.stringMatching(/\/locks\/order%3Astuck$/) },
    { event: "ended" },
  ]);
});

test("a second holder is a message that names the lock", async () => {
  await everywhere((client) => client.set("door", TOKEN, "PX", 60_000));
  await until(async () => (await detail("door")).votes === 3, "the first holder");
  const seenAt = performance.now();
  await until(() => performance.now() - seenAt > KNOWN_WELL_MS, "the first holder to be known for a while");
  await Promise.all(["b", "c"].map((name) => server(name).client.flushall()));
  await everywhere((client) => client.set("door", OTHER, "PX", 60_000, "NX"));
  await until(() => told("two_holders").length > 0, "the message");
  expect(told("two_holders")).toMatchObject([{ event: "began", title: expect.stringContaining("door") }]);
});
