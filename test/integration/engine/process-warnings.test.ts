import { expect, onTestFinished, test } from "vitest";
import { Redlock as Compat } from "@/lib/engine/compat";
import { Redlock } from "@/lib/engine/package";
import { startRedisServers } from "../../support/servers/redis-server";

const PATIENT = { nodeTimeoutMs: 5000 };
const MAY_EVICT = ["--maxmemory", "1gb", "--maxmemory-policy", "volatile-lru"];

/** Warnings are printed once per process and node, so each test gives its nodes names of their own. */
async function setUp(name: string, count: number, serverArguments: string[] = []) {
  const { servers, stop } = await startRedisServers(count, serverArguments);
  const printed: string[] = [];
  const collect = ({ code, message, detail = "" }: Error & { code?: string; detail?: string }): void => {
    if (code?.startsWith("REDLOCK_")) printed.push(`${code} ${message} ${detail}`);
  };
  process.on("warning", collect);
  onTestFinished(() => {
    process.off("warning", collect);
    return stop();
  });
  return { servers, printed, urls: servers.map(({ url }, index) => `${url}#${name}-${index}`) };
}

/** Node.js emits a process warning in the next tick. */
const flushWarnings = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));

async function lockAndQuit(redlock: Redlock | Compat): Promise<void> {
  await (await redlock.acquire(["job"], 10_000)).release();
  await redlock.quit();
  await flushWarnings();
}

test.each([
  ["engine", Redlock],
  ["compat", Compat],
])("%s prints each node's risk once, however many clients the process has", async (name, Client) => {
  const { urls, printed } = await setUp(name, 2, MAY_EVICT);
  for (let count = 0; count < 3; count += 1) await lockAndQuit(new Client(urls, PATIENT));
  expect(printed.toSorted()).toEqual(
    [0, 1].map((index) => expect.stringMatching(`^REDLOCK_EVICTION_POLICY .*${name}-${index}: .*volatile-lru`)),
  );
});

test("a node that cannot be guarded is printed with the remedy", async () => {
  const { servers, urls, printed } = await setUp("denied", 1);
  await servers[0]?.client.call("ACL", "SETUSER", "default", "resetkeys", "~job");
  await lockAndQuit(new Redlock(urls, PATIENT));
  expect(printed).toContainEqual(expect.stringMatching(/^REDLOCK_UNGUARDED .*denied-0: .*grant its user/));
});

test("a warning is printed only while it has no listener", async () => {
  const { urls, printed } = await setUp("heard", 1, MAY_EVICT);
  const codes: string[] = [];
  const listener = ({ code }: { code: string }): void => void codes.push(code);
  await lockAndQuit(new Redlock(urls, PATIENT).on("warning", listener));
  await lockAndQuit(new Compat(urls, PATIENT).on("warning", listener));
  expect({ codes, printed }).toEqual({ codes: ["eviction_policy", "eviction_policy"], printed: [] });
  await lockAndQuit(new Compat(urls, PATIENT).on("warning", listener).off("warning", listener));
  expect(printed).toHaveLength(1);
});

test("a server with default settings causes no warning, also when it restarts", async () => {
  const { servers, urls, printed } = await setUp("plain", 1);
  const redlock = new Redlock(urls, PATIENT);
  await (await redlock.acquire(["job"], 1000)).release();
  await servers[0]?.restart();
  await expect.poll(() => redlock.status()[0]?.condition).not.toBe("unreachable");
  await redlock.quit();
  await flushWarnings();
  expect(printed).toEqual([]);
});

test("the error of an event listener is printed", async () => {
  const { urls, printed } = await setUp("listener", 1);
  await lockAndQuit(new Redlock(urls, PATIENT).on("acquired", () => Promise.reject(new Error("no such metric"))));
  expect(printed).toEqual([expect.stringMatching(/^REDLOCK_LISTENER_FAILED .*"acquired".*no such metric/s)]);
});
