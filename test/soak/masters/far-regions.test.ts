import { expect, test } from "vitest";
import { doMainJob, farConsole } from "../../support/console/far-console";

const { cluster } = farConsole([{ ms: 40 }, { ms: 80 }, { ms: 100 }]);

test("masters 40, 80 and 100 ms away can be seen, locked and freed with the default settings", async () => {
  await doMainJob(cluster);
  const { nodes } = await cluster();
  expect(nodes.map(({ state }) => state)).toEqual(["up", "up", "up"]);
  for (const [index, { voteLimitMs }] of nodes.entries()) {
    expect(voteLimitMs).toBeGreaterThan(2 * ([40, 80, 100][index] ?? 0));
  }
});
