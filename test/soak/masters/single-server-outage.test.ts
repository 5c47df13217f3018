import { afterAll, expect, test } from "vitest";
import { callApi } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { MasterWorld } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const world = new MasterWorld();
let server: TestServer;

afterAll(() => world.clear());
startConsoleForFile(async (env) => {
  server = await world.server("--maxmemory", "100mb", "--maxmemory-policy", "volatile-lru");
  env.REDLOCK_NODES = `${server.url}#cache`;
  env.REDLOCK_GUARD = "full";
});

const read = async (path: string): Promise<string> => (await callApi(path)).text();

test("a server that only the guard rejects is no outage, but a stopped one is", async () => {
  await server.client.set("lock:a", "0123456789abcdef0123456789abcdef", "EX", 600);
  await until(async () => (await read("locks")).includes("lock:a"), "the lock");
  await server.client.persist("lock:a");
  await until(async () => (await read("alerts")).includes("lock:a"), "alerts to be evaluated");
  expect(await read("cluster")).toContain('"voting":0');
  for (const path of ["alerts", "causes", "incidents"])
    expect(await read(path)).not.toMatch(/"(kind|cause)":"(no_quorum|one_failure_away|outage)"/);

  await server.kill();
  await until(async () => (await read("alerts")).includes("Redis server cache is unavailable"), "the alert");
  await until(async () => (await read("incidents")).includes('"kind":"outage"'), "the incident");
});
