import type { Redis } from "ioredis";
import { afterAll, expect, test } from "vitest";
import { auditListSchema, type LockList, lockListSchema } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { cookieOf, PASSWORD } from "../../support/console/login-console";
import { quickHash } from "../../support/fakes/quick-hash";
import { startRedisServers, type TestServer, type TestServers } from "../../support/servers/redis-server";

const WORKER = "1@import-worker-abc123-8qc25";
const LOCKS = 501;
let started: TestServers;
let client: Redis;

afterAll(() => started.stop());
startConsoleForFile(async (env) => {
  started = await startRedisServers(1);
  const server = started.servers[0] as TestServer;
  client = server.client;
  const fill = "for i = 1, ARGV[3] do redis.call('set', ARGV[1] .. i, ARGV[2], 'EX', 600) end";
  await client.eval(fill, 0, "import:lock:", WORKER, LOCKS);
  await client.eval(fill, 0, "flag:lock:", "1", LOCKS);
  env.REDLOCK_NODES = `${server.url}#a`;
  env.REDLOCK_USERS = JSON.stringify(
    ["admin", "viewer"].map((role) => ({ name: role, role, password: quickHash(PASSWORD) })),
  );
});

test("a rule names the holder for operators only, and all of its locks are one action", async () => {
  const [admin, viewer] = [await cookieOf("admin"), await cookieOf("viewer")];
  const post = (path: string, body: object): Promise<Response> =>
    callApi(path, { method: "POST", body, headers: admin });
  const readText = async (path: string, headers: typeof admin): Promise<string> =>
    (await callApi(path, { headers })).text();
  const list = (q: string, headers = admin): Promise<LockList> =>
    dataOf(callApi(`locks?limit=1000&q=${encodeURIComponent(q)}`, { headers }), lockListSchema);
  const expire = ({ locks }: LockList): Promise<Response> =>
    post("locks/bulk/force-expire", {
      reason: "the worker is gone",
      statuses: "any",
      items: locks.map(({ resource, holder }) => ({ resource, fingerprint: holder?.fingerprint, expiry: "any" })),
    });
  const paths = ["locks?q=import", "locks/import:lock:1", "locks/import:lock:1/holds", "review", "causes"];
  await expect.poll(async () => (await list("is:possible")).total).toBe(2 * LOCKS);
  for (const path of paths) expect(await readText(path, admin)).not.toContain("import-worker");

  expect((await post("rules", { pattern: "*:lock:*", kind: "locks" })).status).toBe(200);
  await expect.poll(async () => (await list(WORKER)).total, { timeout: 90_000 }).toBe(LOCKS);
  expect(await readText("locks/import:lock:1", admin)).toContain(WORKER);
  for (const path of paths) expect(await readText(path, viewer)).not.toContain("import-worker");
  expect((await list(WORKER, viewer)).total).toBe(0);

  expect((await expire(await list("flag:"))).status).toBe(400);
  expect((await expire(await list(WORKER))).status).toBe(200);
  expect(await client.dbsize()).toBe(LOCKS);
  const audit = await dataOf(callApi("audit", { headers: admin }), auditListSchema);
  expect(
    audit.entries.filter(({ action, outcome }) => action === "lock.force_expired" && outcome === "expired"),
  ).toHaveLength(1);
  expect(JSON.stringify(audit)).not.toContain("import-worker");
});
