import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { Redlock } from "@/lib/engine/compat";
import { compileManual, type ManualPrograms } from "../../support/engine/manual-programs";
import { startRedisServers } from "../../support/servers/redis-server";

const NO_QUORUM = "The operation was unable to achieve a quorum during its retry window.";

let manual: ManualPrograms;
let runUnlessHeld: (redlock: Redlock, job: () => Promise<void>) => Promise<void>;
beforeAll(async () => {
  manual = await compileManual([]);
  runUnlessHeld = (await manual.load("skip-if-held")).runUnlessHeld as typeof runUnlessHeld;
});
afterAll(() => manual.remove());

async function setUp(count: number, changeUrl = (url: string): string => url) {
  const { servers, stop } = await startRedisServers(count);
  const redlock = new Redlock(
    servers.map(({ url }) => changeUrl(url)),
    { retryCount: 0, nodeTimeoutMs: 5000 },
  );
  onTestFinished(async () => {
    await redlock.quit();
    await stop();
  });
  return { servers, redlock, job: vi.fn(async () => {}) };
}

test("the manual's job is skipped for a held lock, also with a node down, and fails without a quorum", async () => {
  const { servers, redlock, job } = await setUp(3);
  await runUnlessHeld(redlock, job);
  await redlock.acquire(["nightly-report"], 60_000);
  await runUnlessHeld(redlock, job);
  await servers[0]?.kill();
  await runUnlessHeld(redlock, job);
  await Promise.all(servers.slice(1).map((server) => server.kill()));
  await expect(runUnlessHeld(redlock, job)).rejects.toMatchObject({
    message: NO_QUORUM,
    cause: expect.stringContaining("unreachable"),
  });
  expect(job).toHaveBeenCalledOnce();
});

test("the cause names a wrong password without repeating it", async () => {
  const { redlock, job } = await setUp(1, (url) => url.replace("//", "//app:mistyped@"));
  const { cause } = await runUnlessHeld(redlock, job).catch((error) => error);
  expect(cause).toMatch(/password/i);
  expect(cause).not.toContain("mistyped");
});

test("the cause names a server's refusal to write", async () => {
  const { servers, redlock, job } = await setUp(1);
  await runUnlessHeld(redlock, job);
  await servers[0]?.client.config("SET", "maxmemory", "1");
  await expect(runUnlessHeld(redlock, job)).rejects.toHaveProperty("cause", expect.stringMatching(/memory/i));
});

test("extend and release have a cause in an outage, and none for a lost lock", async () => {
  const { servers, redlock } = await setUp(1);
  const lost = await redlock.acquire(["lost"], 60_000);
  await servers[0]?.client.del("lost");
  await expect(lost.extend(60_000)).rejects.not.toHaveProperty("cause");
  await expect(lost.release()).rejects.not.toHaveProperty("cause");

  // Both calls wait for the node until the lock's validity ends.
  const [extended, released] = await Promise.all([redlock.acquire(["a"], 2000), redlock.acquire(["b"], 2000)]);
  await servers[0]?.kill();
  const outage = { reason: { message: NO_QUORUM, cause: expect.stringContaining("unreachable") } };
  expect(await Promise.allSettled([extended.extend(2000), released.release()])).toMatchObject([outage, outage]);
});
