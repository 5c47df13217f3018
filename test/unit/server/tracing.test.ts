import { afterEach, expect, test } from "vitest";
import { RedlockEngine } from "@/lib/engine/core";
import { systemClock, systemRandom } from "@/lib/engine/redis";
import { tracingOf } from "@/lib/server/telemetry/tracing";
import { fakeMasters } from "../../support/fakes/fake-master";
import { startWebhookReceiver } from "../../support/servers/webhook-receiver";

const NAME = "OTEL_EXPORTER_OTLP_ENDPOINT";
afterEach(() => Reflect.deleteProperty(process.env, NAME));

async function engineClass(): Promise<unknown> {
  const { engineOf, stop } = await tracingOf();
  const engine = engineOf(fakeMasters(1), { clock: systemClock, random: systemRandom });
  await stop();
  return engine.constructor;
}

test("without an endpoint for spans the engine is the plain one", async () => {
  Reflect.deleteProperty(process.env, NAME);
  expect(await engineClass()).toBe(RedlockEngine);
  const collector = await startWebhookReceiver();
  process.env[NAME] = new URL(collector.url).origin;
  expect(await engineClass()).not.toBe(RedlockEngine);
  await collector.close();
});
