import { expect, onTestFinished, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import { createOutboundFetch } from "@/lib/server/outbound-fetch";
import { VirtualAlerts } from "../../support/console/virtual-alerts";
import { startTinyproxy } from "../../support/servers/tinyproxy";
import { startWebhookReceiver } from "../../support/servers/webhook-receiver";

test("webhooks use the proxy except for NO_PROXY, and report its refusals", async () => {
  const receiver = await startWebhookReceiver();
  onTestFinished(() => receiver.close());
  const world = await VirtualAlerts.open();
  const proxy = await startTinyproxy("BasicAuth ann S3CRET\nConnectPort 443");
  onTestFinished(() => proxy.stop());
  const withLogin = proxy.url.replace("//", "//ann:S3CRET@");
  const send = async (env: Record<string, string>, url = receiver.url) => {
    world.webhooks = [{ url }];
    world.fetch = createOutboundFetch(readEnvironment(env).config);
    return world.start().sendTest();
  };
  expect(await send({ HTTP_PROXY: withLogin })).toBeNull();
  expect(await send({ HTTP_PROXY: withLogin.replace("http://", "") })).toBeNull();
  expect(await send({ HTTP_PROXY: withLogin, NO_PROXY: "example.com, 127.0.0.1" })).toBeNull();
  expect(receiver.requestHeaders.map(({ via }) => via !== undefined)).toEqual([true, true, false]);
  expect(await send({ HTTP_PROXY: proxy.url })).toContain("status 407. Check the credentials");
  expect(await send({ HTTPS_PROXY: withLogin }, receiver.url.replace("http", "https"))).toBe(
    "The proxy responded with HTTP status 403.",
  );
  expect(await send({ HTTP_PROXY: withLogin.replace("http", "ftp") })).toMatch(/^HTTP_PROXY must be a URL/);
});
