import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Store } from "@/lib/database";
import { addPossibleHolders, PossibleHolderWriter } from "@/lib/history";
import { simulateTrace } from "@/test/support/scorecard/simulated-trace";
import { Simulation } from "@/test/support/scorecard/simulation";

const KEY = "nightly:export";

test("a command names the connection that the console's trace saw take a possible lock", async () => {
  const folder = mkdtempSync(join(tmpdir(), "redlock-possible-"));
  const store = await Store.open({ kind: "file", path: join(folder, "console.db") }, { cluster: "main", console: "a" });
  const simulation = new Simulation({ nodeCount: 1, library: "unidentified", identifiesHolders: true });
  onTestFinished(async () => {
    simulation.stopConsole();
    await store.close();
    rmSync(folder, { recursive: true });
  });
  const client = simulateTrace(simulation)("10.4.1.17:51844");
  const running = await simulation.startConsole();
  simulation.at(5, () => client.acquire(KEY, "8f3a91c21b77d0ab8f3a91c25b77d0a1", 600_000));
  await simulation.advanceTo(20);
  const operator = { role: "operator", patterns: null } as const;
  const api = await simulation.clock.until(running.lookup.detail(KEY, operator));
  expect(api).toMatchObject({ certainty: "possible", holder: { connection: { address: expect.any(String) } } });
  await new PossibleHolderWriter(store, (max) => running.record.listPossibleHolders(max)).write(api.readAt);
  expect(JSON.stringify(await store.database.selectFrom("store_values").selectAll().execute())).not.toContain(KEY);

  simulation.stopConsole();
  const lock = await simulation.clock.until((await simulation.startConsole()).lookup.detail(KEY, operator));
  expect(lock.holder?.connection).toBeNull();
  const findConnection = async (change: Partial<typeof lock>, maySee = true) =>
    (await addPossibleHolders(store, [{ ...lock, ...change }], () => maySee))[0]?.holder?.connection;
  expect(await findConnection({})).toEqual(api.holder?.connection);
  expect(await findConnection({}, false)).toMatchObject({ status: "open", address: null });
  const expiringIn = (remainingMs: number) => lock.nodes.map((node) => ({ ...node, remainingMs }));
  expect(await findConnection({ nodes: expiringIn(600_000) })).toBeNull();
  const later = { readAt: lock.readAt + 100_000, nodes: expiringIn((lock.nodes[0]?.remainingMs ?? 0) - 100_000) };
  expect(await findConnection(later)).toBeNull();
});
