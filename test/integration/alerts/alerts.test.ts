import { afterAll, beforeAll, expect, test } from "vitest";
import { alertListSchema } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole } from "../../support/console/api-console";
import { startWebhookReceiver, WEBHOOK_SECRET, type WebhookReceiver } from "../../support/servers/webhook-receiver";
import { until } from "../../support/until";

let receiver: WebhookReceiver;
beforeAll(async () => {
  receiver = await startWebhookReceiver();
  process.env.REDLOCK_ALERTS = JSON.stringify([{ url: receiver.url, causes: ["no_quorum", "no_expiry"], afterMs: 0 }]);
});
afterAll(() => receiver.close());
const { server } = apiConsole(3);

const told = () => receiver.received.map(({ event, cause }) => `${cause} ${event}`);

test("each problem is one message, and its end another one, but not because a node stopped answering", async () => {
  await server("a").client.set("lock:endless", "0123456789abcdef0123456789abcdef");
  await until(() => told().length > 0, "the message about the lock");
  await Promise.all([server("a").kill(), server("b").kill()]);
  // By then the console has looked at the lock again.
  await until(() => told().length > 1, "the message about the quorum");
  expect(told()).toEqual(["no_expiry began", "no_quorum began"]);
  expect(receiver.received[1]).toMatchObject({ cluster: "main", link: expect.stringMatching(/^http.*\/nodes$/) });

  // They come back without their data.
  await Promise.all([server("a").restart(), server("b").restart()]);
  await until(() => told().length > 3, "the messages about both ends");
  expect(told().slice(2).sort()).toEqual(["no_expiry ended", "no_quorum ended"]);

  const tries = async () => {
    const { deliveries } = await dataOf(callApi("alerts"), alertListSchema);
    return deliveries.map((each) => `${each.state} ${each.tries}`).join();
  };
  // The receiver has the last message a moment before its answer is noted.
  const expected = Array(4).fill("delivered 1").join();
  await until(async () => (await tries()) === expected, "four messages that were delivered at once");
  expect(await (await callApi("alerts")).text()).not.toContain(WEBHOOK_SECRET);
});
