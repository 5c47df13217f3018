import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { readSettings } from "@/lib/config";
import { clusterSchema } from "@/lib/contract";
import { metrics } from "@/lib/server";
import { redirectToCluster } from "@/lib/server/http/cluster-pages";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { cookieOf, PASSWORD } from "../../support/console/login-console";
import { quickHash } from "../../support/fakes/quick-hash";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";

// Ann may only use the second of two clusters.

let servers: TestServers;
let headers: { readonly cookie: string };
afterAll(() => servers.stop());
startConsoleForFile(async (env) => {
  servers = await startRedisServers(2);
  const [prod, staging] = servers.servers.map(({ url }) => [url]);
  env.REDLOCK_CLUSTERS = JSON.stringify([
    { id: "prod", nodes: prod, environment: "production" },
    { id: "staging", nodes: staging, environment: "staging" },
  ]);
  const ann = { name: "ann", role: "operator", clusters: ["staging"], password: quickHash(PASSWORD) };
  env.REDLOCK_USERS = JSON.stringify([ann]);
});
beforeAll(async () => {
  headers = await cookieOf("ann");
});

test("a read without a cluster is about the only one that the person may use", async () => {
  expect(await dataOf(callApi("cluster", { headers }), clusterSchema)).toMatchObject({ environment: "staging" });
  expect(await errorOf(callApi("cluster?cluster=prod", { headers }))).toMatchObject({ status: 403 });
});

test("a page without a cluster leads to the first that the person may use", async () => {
  const { config } = readSettings();
  const server = createServer((request, response) => {
    void redirectToCluster(request, response, request.url ?? "/", config);
  });
  await new Promise<void>((resolve) => {
    server.listen(0, "127.0.0.1", resolve);
  });
  const { port } = server.address() as AddressInfo;
  const answer = await fetch(`http://127.0.0.1:${port}/locks?q=job`, {
    headers: { ...headers, accept: "text/html" },
    redirect: "manual",
  });
  server.close();
  expect(answer.headers.get("location")).toBe("/locks?q=job&cluster=staging");
});

test("the metrics have only permitted clusters", async () => {
  const read = (query: string) => metrics(new Request(`http://127.0.0.1:3000/metrics${query}`, { headers }));
  const text = await (await read("")).text();
  expect(text).toContain('redlock_voting_nodes{cluster="staging"}');
  expect(text).not.toContain("prod");
  expect((await read("?cluster=prod")).status).toBe(403);
});
