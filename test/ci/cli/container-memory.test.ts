// A direct command in the console's container, whose memory is described by files that the test writes.

import { mkdirSync, mkdtempSync, renameSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { until } from "../../support/until";

const MB = 2 ** 20;
const LIMIT = 1000 * MB;
const VERSIONS = [
  { version: 2, below: "", limit: "memory.max", usage: "memory.current", prefix: "", unlimited: "max" },
  {
    version: 1,
    below: "memory",
    limit: "memory.limit_in_bytes",
    usage: "memory.usage_in_bytes",
    prefix: "total_",
    unlimited: "9223372036854771712",
  },
];

let cli: CommandLine;
beforeAll(async () => {
  cli = await makeCommandLine();
});
afterAll(() => cli.remove());

describe.each(VERSIONS)("with cgroup v$version", ({ below, limit, usage, prefix, unlimited }) => {
  /** The container is at its limit, and only its file cache can be freed. */
  function createContainer(cacheBytes: number, limitText = String(LIMIT)) {
    const root = mkdtempSync(join(cli.folder, "cgroup-"));
    const folder = join(root, below);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, limit), `${limitText}\n`);
    writeFileSync(join(folder, usage), `${LIMIT}\n`);
    const setCache = (bytes: number): void => {
      writeFileSync(join(root, "next"), `${prefix}inactive_file ${bytes / 2}\n${prefix}active_file ${bytes / 2}\n`);
      renameSync(join(root, "next"), join(folder, "memory.stat"));
    };
    setCache(cacheBytes);
    const preload = resolve("test/support/fakes/container-memory.cjs");
    return { setCache, env: { IS_REDLOCK_IMAGE: "1", TEST_CGROUP: root, NODE_OPTIONS: `--require "${preload}"` } };
  }

  test("a command that has no room changes nothing, and names --url", async () => {
    const { code, err } = await cli.start(["acquire", "full", "--ttl", "30s"], createContainer(10 * MB).env).finished;
    expect([code, err]).toEqual([3, expect.stringMatching(/almost out of memory.*--url/)]);
    expect(await cli.servers[0]?.client.exists("full")).toBe(0);
  });

  test("a command runs while the file cache can be freed, and stops when the room is gone", async () => {
    const { env, setCache } = createContainer(500 * MB);
    const watch = cli.start(["watch"], env);
    onTestFinished(() => void watch.child.kill());
    let hasStarted = false;
    watch.child.stderr.once("data", () => (hasStarted = true));
    await until(() => hasStarted || watch.output() !== "", "the command to start");
    setCache(10 * MB);
    expect(await watch.finished).toMatchObject({ code: 3, err: expect.stringMatching(/\n.*out of memory.*--url/) });
  });

  if (below === "")
    test("a command runs while the kernel's cache of file names can be freed", async () => {
      const { env } = createContainer(0);
      writeFileSync(join(env.TEST_CGROUP, "memory.stat"), `slab_reclaimable ${500 * MB}\n`);
      expect(await cli.start(["list"], env).finished).toMatchObject({ code: 0 });
    });

  test("a command runs without a limit, and outside the console's image", async () => {
    const outside = { ...createContainer(0).env, IS_REDLOCK_IMAGE: undefined };
    for (const env of [createContainer(0, unlimited).env, outside])
      expect(await cli.start(["list"], env).finished).toMatchObject({ code: 0 });
  });
});
