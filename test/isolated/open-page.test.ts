// The page's module remembers the cluster, so this file has its own process.

import { expect, onTestFinished, test, vi } from "vitest";
import { call } from "@/lib/web/requests/request";
import { callApi } from "../support/console/api";
import { startConsoleForFile } from "../support/console/api-console";
import { startRedisServers } from "../support/servers/redis-server";

startConsoleForFile();

test("a page that was opened before a connection was saved keeps showing the embedded nodes", async () => {
  const { servers, stop } = await startRedisServers(1);
  onTestFinished(stop);
  vi.stubGlobal("fetch", (address: string) => callApi(address.replace("/api/v1/", "")));
  expect(await call("GET /cluster", {})).toMatchObject({ n: 5 });
  await callApi("connections", { method: "POST", body: { id: "own", nodes: servers[0]?.url } });
  expect((await callApi("cluster")).status).toBe(400);
  expect(await Promise.all([call("GET /cluster", {}), call("GET /cluster", {})])).toMatchObject([{ n: 5 }, { n: 5 }]);
  expect(await call("GET /cluster", { cluster: "own" })).toMatchObject({ n: 1 });
});
