import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { holdListSchema } from "@/lib/contract";
import { Store } from "@/lib/database";
import { fingerprintOf } from "@/lib/engine/redis";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { recordIn } from "../../support/console/record";
import { smallDisk } from "../../support/servers/small-disk";
import { skipOnThisMachine } from "../../support/skip";
import { cases } from "../../support/soak";

const OWNER = { cluster: "main", console: "test" };
const TOKEN = "0123456789".repeat(4);

async function startWithLocks(names: readonly string[]): Promise<CommandLine> {
  const cli = await makeCommandLine();
  onTestFinished(() => cli.remove());
  for (const { client } of cli.servers)
    await Promise.all(names.map((name) => client.set(name, TOKEN, "PX", 3_600_000)));
  return cli;
}

test("after a bulk action was killed, why names it and the gap for a lock that it had deleted", async () => {
  const deleted = "lock:import:1";
  const cli = await startWithLocks(["lock:import:0", deleted, "lock:import:10"]);
  const search = ["--search", "lock:import:*", "--exclude", "import:10", "--include", "held,suspect", "--count", "2"];
  expect(await cli.run(["force-expire", ...search, "--reason", "cleanup", "--yes"])).toMatchObject({ code: 0 });
  // A kill before the action's end leaves only its intent.
  const store = await Store.open({ kind: "file", path: join(cli.dataDir, "console.db") }, OWNER);
  await store.write((transaction) => transaction.deleteFrom("actions").where("phase", "=", "outcome").execute());
  await store.close();
  const [intent] = await recordIn(cli.dataDir);

  const why = await cli.run(["why", deleted]);
  expect(why.out).toMatch(/Gap from .*: A force-expire of this lock by .* has no outcome in the audit log/);
  expect(why.out).toContain("No observations are on record");
  expect(why.out).not.toMatch(/none was observed/i);
  const { gaps } = holdListSchema.parse(JSON.parse((await cli.run(["holds", deleted, "--json"])).out));
  expect(gaps).toContainEqual(expect.objectContaining({ until: intent?.at, unfinishedAction: intent?.correlationId }));

  await Promise.all(cli.servers.map(({ client }) => client.set("lock:done", TOKEN, "PX", 60_000)));
  await cli.run([
    "force-expire",
    "lock:done",
    "--holder",
    fingerprintOf(TOKEN),
    "--expiry=any",
    "--reason",
    "cleanup",
    "--yes",
  ]);
  expect((await cli.run(["why", "lock:done", "--verbose"])).out).not.toContain("has no outcome");
});

test.for(cases(["in use"], ["not yet created"]))(
  "on a full disk with a database that is %s, each advice leads to a force-expire that works",
  async (database, context) => {
    const disk = smallDisk();
    if (disk === null) return skipOnThisMachine(context, "only root can mount a file system");
    onTestFinished(() => disk.remove());
    const cli = await startWithLocks(["first", "second"]);
    const env = { REDLOCK_DATA_DIR: join(disk.path, "data") };
    const expire = (name: string, ...more: string[]) =>
      cli.start(
        ["force-expire", name, "--holder", fingerprintOf(TOKEN), "--expiry=any", "--reason", "stuck", "--yes", ...more],
        env,
      ).finished;
    if (database === "in use") {
      // Like a running console, it keeps the database open.
      const store = await Store.open({ kind: "file", path: join(env.REDLOCK_DATA_DIR, "console.db") }, OWNER);
      onTestFinished(() => store.close());
    }
    disk.fill();

    const refused = await expire("first");
    expect(refused.err).toMatch(/is full\. Free disk space/);
    expect(refused.err).not.toContain("--emergency");
    const emergency = await expire("first", "--emergency");
    expect(emergency.err).toMatch(/Free disk space.*--nodes.*--data-dir/);
    expect(emergency.err).not.toContain("works");
    expect(await cli.servers[0]?.client.exists("first")).toBe(1);

    const elsewhere = ["--nodes", cli.nodes.join(), "--data-dir", join(cli.folder, "other")];
    expect(await expire("first", "--emergency", ...elsewhere)).toMatchObject({ code: 0 });
    disk.free();
    const second = await expire("second");
    expect(second.code, second.err).toBe(0);
    expect(await cli.servers[0]?.client.exists("first", "second")).toBe(0);
  },
);
