// More locks than fit into the heap. The flag only sets the console's budget here, since this process is already running.

import { expect, onTestFinished, test, vi } from "vitest";
import { lockListSchema, restartChecksSchema } from "@/lib/contract";
import { computeLocksBytes } from "@/lib/server/readings";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";

const MB = 2 ** 20;

test("the room for locks does not depend on the size of V8's young generation", () => {
  for (const youngMb of [12, 96])
    expect(computeLocksBytes("--max-old-space-size=900 --max_old_space_size=200", (200 + youngMb) * MB)).toBe(24 * MB);
  expect(computeLocksBytes("", 296 * MB)).toBe(24 * MB);
});

test("the list is shorter, the log says so once, and a restart loses at least its locks", async () => {
  const { servers, stop } = await startRedisServers(1);
  onTestFinished(stop);
  const [{ client, url }] = servers as [TestServer];
  const script = "for i = 1, 1000 do redis.call('SET', ARGV[1] .. i, ARGV[2], 'EX', 600) end";
  await client.eval(script, 0, `lock:${"x".repeat(6000)}:`, "3f2a9c1b-77d0-4e1a-9b3c-5d6e7f8a9b0c");
  const written = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => written.mockRestore());
  const listWarnings = () => written.mock.calls.filter(([line]) => String(line).includes("too little memory"));
  await startConsoleForTest((env) => {
    Object.assign(env, { REDLOCK_NODES: url, REDLOCK_LOG_LEVEL: "warn", NODE_OPTIONS: "--max-old-space-size=160" });
  });
  await expect.poll(listWarnings).not.toEqual([]);
  const { total } = await dataOf(callApi("locks?limit=1"), lockListSchema);
  expect(total).toBeLessThan(1000);
  const { nodes } = await dataOf(callApi("cluster/can-restart"), restartChecksSchema);
  expect(nodes[0]?.summary).toMatch(/loses its data, at least \d+ locks are lost/);
  expect(listWarnings()).toHaveLength(1);
});
