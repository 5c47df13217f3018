import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { AlertList } from "@/lib/contract";
import { startConsole } from "../../support/console/console";
import { Authority } from "../../support/servers/certificates";
import { freePort, startRedisServers } from "../../support/servers/redis-server";
import { startTinyproxy } from "../../support/servers/tinyproxy";
import { until } from "../../support/until";

test("the built console reaches an HTTPS webhook through the proxy in its settings file", async () => {
  const authority = new Authority();
  onTestFinished(() => authority.remove());
  const { cert, key } = authority.issue("receiver");
  const credentials: unknown[] = [];
  const receiver = createServer({ cert: readFileSync(cert), key: readFileSync(key) }, ({ headers }, response) => {
    credentials.push([headers.authorization, headers["proxy-authorization"]]);
    response.writeHead(404).end(headers.authorization);
  });
  const port = await freePort();
  receiver.listen(port, "127.0.0.1");
  onTestFinished(() => void receiver.close());
  const proxy = await startTinyproxy("BasicAuth ann S3CRET");
  onTestFinished(() => proxy.stop());
  const redis = await startRedisServers(1);
  onTestFinished(() => redis.stop());
  const folder = mkdtempSync(join(tmpdir(), "redlock-proxy-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "settings"), `https_proxy=${proxy.url.replace("//", "//ann:S3CRET@")}\n`);
  const inherited = Object.keys(process.env).filter((name) => /_proxy$/i.test(name));
  const running = await startConsole({
    ...Object.fromEntries(inherited.map((name) => [name, ""])),
    NODE_EXTRA_CA_CERTS: authority.cert,
    REDLOCK_ENV_FILE: join(folder, "settings"),
    REDLOCK_NODES: redis.servers.map(({ url }) => url).join(),
    REDLOCK_ALERTS: JSON.stringify([
      { url: `https://127.0.0.1:${port}/hook`, headers: { Authorization: "Bearer S3CRET" } },
    ]),
  });
  onTestFinished(async () => void (await running.stop()));

  const { webhooks } = await running.get<AlertList>("/api/v1/alerts");
  await running.send("POST", "/api/v1/alerts/test", { webhook: webhooks[0]?.id });
  const list = await running.get<AlertList>("/api/v1/alerts");
  expect(list.deliveries).toMatchObject([{ failure: "HTTP status 404." }]);
  expect(credentials).toEqual([["Bearer S3CRET", undefined]]);
  await until(() => proxy.log().includes(`CONNECT 127.0.0.1:${port}`), "the proxy's log");
  expect(JSON.stringify([list, await running.get("/api/v1/audit"), running.output()])).not.toContain("S3CRET");
  expect(await (await fetch(`${running.url}/metrics`)).text()).toContain("redlock_alert_delivery_failures_total 1");
});
