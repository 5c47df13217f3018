import { afterAll, beforeAll, expect, test } from "vitest";
import { type AlertList, alertListSchema } from "@/lib/contract";
import { callApi, dataOf } from "../support/console/api";
import { apiConsole, PATIENT_MS, TOKEN } from "../support/console/api-console";
import { startWebhookReceiver, type WebhookReceiver } from "../support/servers/webhook-receiver";
import { until } from "../support/until";

let receiver: WebhookReceiver;
beforeAll(async () => {
  receiver = await startWebhookReceiver();
  process.env.REDLOCK_ALERTS = JSON.stringify([{ url: receiver.url, causes: ["no_expiry", "no_quorum"], afterMs: 0 }]);
});
afterAll(() => receiver.close());
const { everywhere, server } = apiConsole(3, {}, PATIENT_MS);

const list = (): Promise<AlertList> => dataOf(callApi("alerts"), alertListSchema);
function silence(scope: object, durationMs = 600_000): Promise<AlertList> {
  const body = { ...scope, until: new Date(Date.now() + durationMs).toISOString() };
  return dataOf(callApi("alerts/mutes", { method: "POST", body }), alertListSchema);
}

test("a silence covers only its own locks in a large group, expires, and never hides an outage", async () => {
  await silence({ pattern: "lock:order:1??" });
  await silence({ resource: "lock:order:*" });
  const names = Array.from({ length: 30 }, (_, index) => `lock:order:${100 + index}`);
  await everywhere((client) => client.mset(names.flatMap((name) => [name, TOKEN])));
  await until(async () => (await list()).alerts.some(({ title }) => title.startsWith("30 ")), "the grouped alert");
  expect(await list()).toMatchObject({ alerts: [{ isSilenced: true }], deliveries: [] });

  await everywhere((client) => client.set("lock:order:999", TOKEN));
  await until(() => receiver.received.length === 1, "the notification for the other lock");
  expect((await list()).alerts).toMatchObject([{ isSilenced: false }]);

  await silence({ resource: "lock:order:999" }, 12_000);
  await until(async () => (await list()).alerts[0]?.isSilenced === true, "the whole group to be silenced");
  await until(() => receiver.received.length === 2, "the notification after the silence expires");

  await silence({ pattern: "*" });
  await Promise.all(["b", "c"].map((node) => server(node).kill()));
  await until(() => receiver.received.length === 3, "the outage notification");
  expect(receiver.received.map(({ event, cause }) => `${event} ${cause}`)).toEqual([
    "began no_expiry",
    "began no_expiry",
    "began no_quorum",
  ]);
});
