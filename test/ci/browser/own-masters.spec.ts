import { expect } from "@playwright/test";
import { Redlock } from "@sesamecare-oss/redlock";
import type { Calls } from "@/lib/api/actions";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const STAGE = "redlock-console:stage";

let redis: TestServers;
let running: RunningConsole;

test.beforeAll(async () => {
  redis = await startRedisServers(5);
  running = await startConsole({ REDLOCK_NODES: redis.servers.map(({ url }) => url).join(",") });
});
test.afterAll(async () => {
  await running?.stop();
  await redis?.stop();
});

const readKeys = (name: string): Promise<number[]> =>
  Promise.all(redis.servers.map(({ client }) => client.exists(name)));

/** For each server, whether it got a command with a token for this key during `work`. The console's readings have no token. */
async function findRequests(name: string, work: () => Promise<void>): Promise<boolean[]> {
  // Unlike MONITOR, the slow log is complete when it is read.
  for (const { client } of redis.servers) {
    await client.config("SET", "slowlog-log-slower-than", 0);
    await client.config("SET", "slowlog-max-len", 100_000);
    await client.slowlog("RESET");
  }
  await work();
  return Promise.all(
    redis.servers.map(async ({ client }) => {
      const log = (await client.slowlog("GET", 100_000)) as [number, number, number, string[]][];
      // The first argument may be a script's hash.
      return log.some(([, , , args]) => args.includes(name) && /[0-9a-f]{40}/.test(args.slice(2).join(" ")));
    }),
  );
}

test("Alice and Bob lose and regain the quorum on external masters, while an application keeps locking", async ({
  page,
}) => {
  const redlock = new Redlock(
    redis.servers.map(({ client }) => client),
    { retryCount: 0 },
  );
  const application = { isRunning: true, holds: 0, failures: 0 };
  const lockOnce = async (): Promise<boolean> => {
    try {
      await (await redlock.acquire(["lock:orders"], 30_000)).release();
      application.holds += 1;
    } catch {
      application.failures += 1;
    }
    return !application.isRunning;
  };
  const working = until(lockOnce, "the end of the presentation", test.info().timeout);
  const press = async (keys: string, headline: string): Promise<void> => {
    for (const key of keys) await page.keyboard.press(key);
    await expect(page.getByRole("heading", { level: 1 })).toHaveText(headline);
  };
  try {
    await openPage(page, `${running.url}/nodes`);
    await page.getByRole("link", { name: "Present", exact: true }).click();
    await expect(page.getByRole("button", { name: /^Node .*: free/ })).toHaveCount(5);

    // The guard takes a new node that the first lock does not reach for one that restarted empty.
    await press("a", "Alice acquired the lock: 5 votes, 3 needed");
    await press("a", "Alice released the lock");
    await press("345", "Quorum lost: 2 of 5 nodes can vote, 3 needed");
    await expect(page.getByText("Server still running")).toHaveCount(3);
    const refuse = () => press("b", "Bob was refused: no quorum (2 votes, 3 needed)");
    expect(await findRequests(STAGE, refuse)).toEqual([true, true, false, false, false]);
    const { holds } = application;
    await expect.poll(() => application.holds).toBeGreaterThan(holds);
    expect((await running.cluster()).voting).toBe(5);

    const regain = async (): Promise<void> => {
      await press("3", "3 of 5 nodes can vote, 3 needed");
      await press("b", "Bob acquired the lock: 3 votes, 3 needed");
      await press("a", "Alice was refused: Bob holds the lock");
      await press("b", "Bob released the lock");
    };
    expect(await findRequests(STAGE, regain)).toEqual([true, true, true, false, false]);

    await press("45a", "Alice acquired the lock: 5 votes, 3 needed");
    await press("12a", "Alice released the lock");
    expect(await readKeys(STAGE)).toEqual([1, 1, 0, 0, 0]);
    await press("b", "Bob acquired the lock: 3 votes, 3 needed");
  } finally {
    application.isRunning = false;
    await working;
  }
  expect(application.failures).toBe(0);
  expect(await running.get("/api/v1/alerts")).toMatchObject({ alerts: [] });
  expect(await running.get("/api/v1/incidents")).toMatchObject({ incidents: [] });
});

test("extensions and the release skip the same nodes, until a request names others", async () => {
  const ids = (await running.cluster()).nodes.map(({ id }) => id);
  const post = (path: string, body: object) => running.send("POST", `/api/v1/locks${path}`, body);
  const acquire = async (body: object): Promise<string | undefined> => {
    const { data } = (await post("", { resources: ["kept"], ttlMs: 30_000, ...body })).body;
    return (data as Calls["POST /locks"]["answer"] | undefined)?.lock?.token;
  };
  const hold = async (): Promise<void> => {
    const token = await acquire({ ttlMs: 3000, keepAlive: true, skipNodes: ids.slice(3) });
    await expect.poll(async () => (await running.lock("kept")).renewals, { intervals: [100] }).toBeGreaterThan(0);
    expect((await post("/kept/release", { token, skipNodes: ["typo"] })).status).toBe(400);
    await post("/kept/extend", { token, ttlMs: 3000 });
    expect(await readKeys("kept")).toEqual([1, 1, 1, 0, 0]);
    await post("/kept/extend", { token, ttlMs: 3000, skipNodes: ids.slice(4) });
    expect((await post("/kept/release", {})).body.data).toMatchObject({ outcome: "released" });
  };
  expect(await findRequests("kept", hold)).toEqual([true, true, true, true, false]);

  const token = await acquire({});
  expect((await post("/kept/release", { token, skipNodes: ids.slice(4) })).status).toBe(400);
  expect(await readKeys("kept")).toEqual([1, 1, 1, 1, 1]);
});
