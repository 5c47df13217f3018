import { afterAll, expect, onTestFinished, test } from "vitest";
import { getCluster } from "@/lib/server";
import { startConsoleForFile } from "../../support/console/api-console";
import { makeCommandLine } from "../../support/console/command-line";
import { MasterWorld } from "../../support/engine/test-master";

const MANAGED = ["--maxmemory", "1gb", "--maxmemory-policy", "volatile-lru", "--rename-command", "CONFIG", ""];
const world = new MasterWorld();
afterAll(() => world.clear());
let url = "";
startConsoleForFile(async (env) => {
  ({ url } = await world.server(...MANAGED));
  env.REDLOCK_NODES = url;
});

test("a managed Redis is a voting node with one warning and no fault", async () => {
  const cluster = await getCluster();
  await expect
    .poll(() => cluster.status().nodes, { timeout: 20_000 })
    .toMatchObject([
      { voting: true, condition: "admitted", faults: [], notes: [expect.stringMatching(/^Warning: .*volatile-lru/)] },
    ]);
});

test("acquire and run work on a managed Redis", async () => {
  const commands = await makeCommandLine();
  onTestFinished(() => commands.remove());
  const env = { REDLOCK_NODES: url };
  expect(await commands.run(["acquire", "a", "--ttl", "30s"], env)).toMatchObject({ code: 0 });
  const { finished } = commands.start(["run", "--lock", "b", "--", "echo", "done"], env);
  expect(await finished).toMatchObject({ code: 0, out: "done\n" });
});
