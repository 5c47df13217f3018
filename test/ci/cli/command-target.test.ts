// REDLOCK_CONSOLE_URL names production, while the user means staging.

import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { openDatabase, readLastConsole } from "@/lib/database";
import { makeRoutedCommandLine, type RoutedCommandLine } from "../../support/console/command-routes";
import { startRedisServers, type TestServer, type TestServers } from "../../support/servers/redis-server";
import { TestSentinels } from "../../support/servers/sentinels";
import { cases } from "../../support/soak";

let production: RoutedCommandLine;
let started: TestServers;
let staging: TestServer;
beforeAll(async () => {
  production = await makeRoutedCommandLine("through a console");
  started = await startRedisServers(1);
  [staging] = started.servers as [TestServer];
  for (const { client } of [...production.servers, staging]) await client.set("lock:deploy", "1");
  await staging.client.set("lock:staging-only", "1");
  await staging.client.call("ACL", "SETUSER", "ann", "on", ">S3CRET", "~*", "&*", "+@all");
}, 300_000);
afterAll(() => Promise.all([production.remove(), started.stop()]));

function write(name: string, text: string): string {
  const path = join(production.folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

const envFile = (text: string): string[] => ["--env-file", write("chosen.env", text)];

test("no change reaches production while a flag names staging, and a read warns", async () => {
  const { holder } = JSON.parse((await production.run(["show", "lock:deploy", "--json"])).out);
  write("staging/cluster/1/nodes.json", JSON.stringify([staging.url]));
  mkdirSync(join(production.folder, "other"));
  const database = await openDatabase({ kind: "file", path: join(production.folder, "other/console.db") });
  await database.insertInto("runs").values({ cluster: "main", console: "staging:3000", since: 1, until: 2 }).execute();
  await database.destroy();
  const address = `127.0.0.1:${staging.port}`;
  for (const [setting, named] of [
    [`REDLOCK_NODES=${staging.url}`, address],
    [`REDLOCK_NODES=${production.servers.map(({ url }) => `${url}/3`)}`, "/3"],
    [`REDLOCK_CLUSTERS='[{"id":"main","nodes":["${staging.url}"]}]'`, address],
    [`REDLOCK_CONSOLE_URL=http://${address}`, address],
    ["REDLOCK_DATA_DIR=staging", address],
    ["REDLOCK_DATA_DIR=other", "staging:3000"],
    [null, address],
  ] as const) {
    const flags = setting === null ? ["--data-dir", "staging"] : envFile(setting);
    const err = expect.stringMatching(`${production.url}.* but .*${named}`);
    for (const line of [
      `force-expire lock:deploy --holder ${holder.fingerprint} --reason test --yes`,
      "acquire job",
      "rules add job --yes",
      "drain a --reason test",
    ])
      expect(await production.run([...line.split(" "), ...flags]), line).toEqual({ code: 2, out: "", err });
    expect(await production.run(["show", "lock:deploy", ...flags])).toMatchObject({ code: 0, err });
  }
  expect(await production.servers[0]?.client.exists("lock:deploy")).toBe(1);
});

test("a read that warns of two targets suggests no command that chooses one", async () => {
  const { err } = await production.run(["show", "lock:free", ...envFile(`REDLOCK_NODES=${staging.url}`)]);
  const [, url = ""] = /run: .* --url '([^']+)'/.exec(err) ?? [];
  expect(url).toContain("that you mean");
  expect(await production.run(["show", "lock:deploy", "--url", url])).toMatchObject({ code: 2, out: "" });
});

test("the console's own settings are no conflict, --url decides, and ignored settings are named", async () => {
  const acquire = (...words: string[]) => production.run(["acquire", ...words]);
  expect(await acquire("own:1", ...envFile(`REDLOCK_NODES="${production.nodes}"`))).toMatchObject({ code: 0 });
  expect(await acquire("own:2", ...envFile(`REDLOCK_CONSOLE_URL=${production.url}/`))).toMatchObject({ code: 0 });
  const flags = envFile(`REDLOCK_NODES=${staging.url}`);
  expect(await acquire("own:3", ...flags, "--url", production.url)).toMatchObject({ code: 0 });
  await expect.poll(() => readLastConsole(join(production.dataDir, "console.db"))).not.toBeNull();
  expect(await acquire("own:4", "--data-dir", production.dataDir)).toMatchObject({
    code: 0,
    err: expect.stringContaining("--data-dir is ignored"),
  });
  const direct = { REDLOCK_CONSOLE_URL: undefined, REDLOCK_TOKEN: undefined, REDLOCK_NODES: production.nodes.join() };
  expect((await production.run(["nodes", ...flags], direct)).err).toMatch(/REDLOCK_NODES in .* is ignored/);
});

test("Sentinels are compared by the address of their master", async () => {
  const sentinels = new TestSentinels();
  onTestFinished(() => sentinels.stop());
  for (const [master, code] of [
    [staging, 2],
    [production.servers[0] as TestServer, 0],
  ] as const) {
    const [sentinel] = await sentinels.start("mymaster", [master]);
    const flags = envFile(`REDLOCK_NODES=sentinel://127.0.0.1:${sentinel?.port}/mymaster`);
    expect(await production.run(["acquire", "watched", ...flags])).toMatchObject({ code });
  }
});

test.each(
  cases<[string, boolean, boolean]>(
    [
      ["a file", true, true],
      ["a flag", true, false],
    ],
    [
      ["a flag", false, true],
      ["a variable", false, true],
      ["a file", false, true],
      ["a variable", true, false],
    ],
  ),
)("with nodes in %s (password: %s), a pasted suggestion reaches staging or fails", async (source, hasSecret, works) => {
  const url = hasSecret ? staging.url.replace("//", "//ann:S3CRET@") : staging.url;
  const flags = { "a flag": ["--nodes", url], "a file": envFile(`REDLOCK_NODES=${url}`) }[source] ?? [];
  const { child, finished } = production.start(["list", "staging-only", "--exclude", "lock", ...flags], {
    REDLOCK_CONSOLE_URL: undefined,
    REDLOCK_TOKEN: undefined,
    REDLOCK_NODES: source === "a variable" ? url : undefined,
  });
  const { err } = await finished;
  expect(err).not.toContain("S3CRET");
  const [, command = ""] = /run: (.* find .*)/.exec(err) ?? [];
  const program = child.spawnargs
    .slice(0, 2)
    .map((word) => `'${word}'`)
    .join(" ");
  const pasted = spawnSync("sh", ["-c", command.replace("npm start --", program)], {
    cwd: production.folder,
    env: { NODE_ENV: "production", PATH: process.env.PATH, REDLOCK_CONSOLE_URL: production.url },
    encoding: "utf8",
  });
  expect(pasted.stdout + pasted.stderr).toContain(works ? "lock:staging-only" : "SAME_NODES");
  expect(pasted.status === 0).toBe(works);
});
