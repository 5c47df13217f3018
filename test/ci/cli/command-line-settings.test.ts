import { createHash } from "node:crypto";
import { existsSync, symlinkSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { isPasswordOf } from "@/lib/access/password";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { recordIn } from "../../support/console/record";
import { freePort } from "../../support/servers/redis-server";

// The commands where the settings have a login, several clusters or the restart guard.

const TOKEN = "secret-of-the-deployment";
const sha256 = createHash("sha256").update(TOKEN).digest("hex");
let commands: CommandLine;
beforeAll(async () => {
  commands = await makeCommandLine();
});
afterAll(() => commands.remove());
beforeEach(() => Promise.all(commands.servers.map(({ client }) => client.flushall())));

describe("a settings error never selects other masters or another database", () => {
  const path = (name: string): string => join(commands.folder, name);
  const countKeys = () => Promise.all(commands.servers.map(({ client }) => client.exists("orders:1")));
  beforeEach(() => {
    writeFileSync(path(".env"), `REDLOCK_NODES=${commands.nodes.join()}\nREDLOCK_DATA_DIR=other`);
    writeFileSync(path("empty"), "\n");
  });
  afterEach(() => unlinkSync(path(".env")));

  test.each<[string[], Record<string, string>, string]>([
    [["--nodes", ""], {}, "--nodes is empty"],
    [["--nodes= "], {}, "--nodes is empty"],
    [["--nodes", '""'], {}, "REDLOCK_NODES is empty"],
    [["--cluster", ""], {}, "--cluster is empty"],
    [["--cluster", "staging"], {}, "REDLOCK_CLUSTERS is not set"],
    [["--data-dir", ""], {}, "--data-dir is empty"],
    [["--data-dir", "a", "--data-dir", "b"], {}, "given twice"],
    [["--database-url", ""], {}, "--database-url"],
    [["--token", ""], {}, "--token is empty"],
    [["--", "--cluster", "staging"], {}, "Usage"],
    [[], { REDLOCK_NODES: "" }, ".env sets REDLOCK_NODES"],
    [[], { REDLOCK_DATA_DIR: "" }, ".env sets REDLOCK_DATA_DIR"],
    [[], { REDLOCK_NODES: "", REDLOCK_NODES_FILE: "empty" }, "REDLOCK_NODES_FILE"],
    [[], { REDLOCK_DATABASE_URL_FILE: "missing" }, "REDLOCK_DATABASE_URL_FILE"],
    [[], { REDLOCK_ENV_FILE: "missing" }, "missing cannot be read"],
  ])("%j with %j is refused", async (options, env, message) => {
    const refused = { code: 2, err: expect.stringContaining(message) };
    expect(await commands.run(["acquire", "orders:1", ...options], env)).toMatchObject(refused);
    expect(await commands.run(["backup", "copy.db", ...options], env)).toMatchObject(refused);
    expect(await countKeys()).toEqual([0, 0, 0]);
    expect(existsSync(path("copy.db"))).toBe(false);
  });

  test("a .env that links to a missing file is refused", async () => {
    unlinkSync(path(".env"));
    symlinkSync(path("missing"), path(".env"));
    expect(await commands.run(["nodes"])).toMatchObject({
      code: 2,
      err: expect.stringContaining(".env cannot be read"),
    });
  });

  test("--nodes overrides every other source", async () => {
    const [first = "", ...others] = commands.nodes;
    writeFileSync(path(".env"), `REDLOCK_CLUSTERS=${JSON.stringify([{ id: "prod", nodes: others }])}`);
    const env = { REDLOCK_NODES_FILE: "empty", redlock_nodes: others.join() };
    expect(await commands.run(["acquire", "orders:1", "--nodes", first], env)).toMatchObject({ code: 0 });
    expect(await countKeys()).toEqual([1, 0, 0]);
  });

  test("config shows flags over the environment and files, and masks secrets", async () => {
    const flags = ["--guard", "off", "config", "--database-url", "postgres://user:s3cr3t@127.0.0.1/locks"];
    const text = await commands.run(flags, { REDLOCK_GUARD: "connection" });
    expect(text).toMatchObject({ code: 0, out: expect.stringContaining("REDLOCK_GUARD=off") });
    const json = await commands.run([...flags, "--json"]);
    expect(JSON.parse(json.out).settings).toContainEqual(expect.objectContaining({ name: "REDLOCK_DATABASE_URL" }));
    expect(JSON.stringify([text, json])).not.toContain("s3cr3t");
  });

  test("config shows a token's clusters, and warns of an unknown one and of a repeated key", async () => {
    const rights = '"role": "viewer",\n"role": "admin", "clusters": ["main", "prdo"]';
    writeFileSync(path("tokens.json"), `[{ "name": "ann", "sha256": "${"a".repeat(64)}", ${rights} }]`);
    const { code, out, err } = await commands.run(["config"], { REDLOCK_TOKENS: path("tokens.json") });
    expect(code).toBe(0);
    expect(out).toContain("REDLOCK_TOKENS=ann (admin; clusters: main prdo)");
    expect(err).toMatch(/REDLOCK_TOKENS: "role" is repeated.*tokens.json, line 2,/);
    expect(err.match(/unknown cluster.*/g)).toEqual(['unknown cluster "prdo". This console has: main.']);
  });

  test("run keeps flags out of its program's environment", async () => {
    const { finished } = commands.start(["--environment", "from-flag", "run", "--lock", "job", "--", "env"]);
    const { code, out } = await finished;
    expect(code).toBe(0);
    expect(out).toContain("PATH=");
    expect(out).not.toContain("from-flag");
  });

  test("misspelled and empty settings get a warning", async () => {
    const { err } = await commands.run(["nodes"], { REDLOCK_DATABASE_URI: "x", REDLOCK_DATABASE_URL_FILE: "" });
    expect(err).toContain("Unknown setting REDLOCK_DATABASE_URI");
    expect(err).toContain("REDLOCK_DATABASE_URL_FILE is empty");
  });
});

describe("with a login", () => {
  const login = {
    REDLOCK_TOKENS: JSON.stringify([{ name: "deploy", role: "operator", sha256, patterns: ["orders:*"] }]),
  };

  test("a change needs a token, which gives it a name, a role and limits", async () => {
    const { run } = commands;
    const named = { ...login, REDLOCK_TOKEN: TOKEN };
    const acquire = ["acquire", "orders:5"];
    expect(await run(acquire, login)).toMatchObject({ code: 1, err: expect.stringContaining("REDLOCK_TOKEN") });
    expect(await run(acquire, { ...login, REDLOCK_TOKEN: "another" })).toMatchObject({ code: 2 });
    expect(await run(["acquire", "pay:5"], named)).toMatchObject({ code: 1, err: expect.stringContaining("pay:5") });
    expect(await run(["run", "--lock", "pay:5", "--", "true"], named)).toMatchObject({ code: 1 });
    const draining = await run(["drain", "a", "--reason", "new disk"], named);
    expect(draining).toMatchObject({ code: 1, err: expect.stringContaining("the admin role") });
    const withToken = commands.start([...acquire, "--token", TOKEN], login);
    expect(await withToken.finished).toMatchObject({ code: 0 });
    const [last] = await recordIn(commands.dataDir);
    expect(last).toMatchObject({ actor: "deploy (operator, token)", target: "orders:5", outcome: "acquired" });
  });

  test("password prints the hash of what it reads", async () => {
    const { child, finished } = commands.start(["password"]);
    child.stdin.end("correct horse\n");
    const { code, out } = await finished;
    expect(code).toBe(0);
    expect(await isPasswordOf("correct horse", out.trim())).toBe(true);
  });
});

describe("with several clusters", () => {
  let clusters: Readonly<Record<string, string>>;
  beforeAll(async () => {
    // Nothing listens on the port of the first one.
    const down = { id: "down", nodes: [`redis://127.0.0.1:${await freePort()}`] };
    clusters = { REDLOCK_NODES: "", REDLOCK_CLUSTERS: JSON.stringify([down, { id: "up", nodes: commands.nodes }]) };
  });
  const run = (...words: readonly string[]) => commands.run(words, clusters);

  test("a change needs the name of one, and is done and recorded only there", async () => {
    // `recordIn` reads the record of the first cluster.
    const before = await recordIn(commands.dataDir);
    const unnamed = await run("acquire", "orders:5");
    expect(unnamed).toMatchObject({ code: 2, err: expect.stringContaining("Available: down, up.") });
    expect(await run("acquire", "orders:5", "--cluster", "none")).toMatchObject({ code: 2 });

    const { code, out } = await run("acquire", "orders:5", "--cluster", "up");
    expect(code).toBe(0);
    const held = await Promise.all(commands.servers.map(({ client }) => client.get("orders:5")));
    expect(held).toEqual([out.trim(), out.trim(), out.trim()]);
    expect(await recordIn(commands.dataDir)).toEqual(before);
  });

  test("a token that is limited to one works there, and nowhere else", async () => {
    const token = { name: "deploy", role: "operator", sha256, clusters: ["up"] };
    const env = { ...clusters, REDLOCK_TOKENS: JSON.stringify([token]), REDLOCK_TOKEN: TOKEN };
    expect(await commands.run(["acquire", "orders:6", "--cluster", "up"], env)).toMatchObject({ code: 0 });
    expect(await commands.run(["nodes"], env)).toMatchObject({ code: 0, err: "" });
    const elsewhere = await commands.run(["acquire", "orders:6", "--cluster", "down"], env);
    expect(elsewhere).toMatchObject({ code: 2, err: expect.stringContaining("Available: up.") });
  });

  test("a trace needs the name of one, also in why", async () => {
    const { code, err } = await run("why", "orders:5", "--trace");
    expect({ code, err }).toEqual({ code: 2, err: expect.stringContaining("Select a cluster with --cluster.") });
  });

  test("a read needs the name of one", async () => {
    expect(await run("nodes")).toMatchObject({
      code: 2,
      out: "",
      err: expect.stringContaining("Available: down, up."),
    });
    expect(await run("nodes", "--cluster", "up")).toMatchObject({ code: 0 });
  });
});

test("with the restart guard new masters vote after bootstrap, and a node between drain and undrain does not", async () => {
  const run = (...words: readonly string[]) => commands.run(words, { REDLOCK_GUARD: "full" });
  expect(await run("nodes")).toMatchObject({ code: 1, out: expect.stringContaining("Voting nodes: 0 of 3") });
  const because = ["--reason", "first start"];
  expect(await run("bootstrap", ...because)).toMatchObject({ code: 2 });
  expect(await run("bootstrap", "--no-lock-is-held", ...because)).toMatchObject({ code: 0 });
  expect(await run("nodes")).toMatchObject({ code: 0, out: expect.stringContaining("Voting nodes: 3 of 3") });

  expect(await run("drain", "b", "--reason", "new disk")).toMatchObject({ code: 0 });
  const drained = expect.stringMatching(/^Voting nodes: 2 of 3.*^b .* drained /ms);
  expect(await run("nodes")).toMatchObject({ code: 0, out: drained });
  // Another process does not know whether the node kept its keys.
  const back = await run("undrain", "b");
  expect(back).toMatchObject({ code: 1, out: expect.stringMatching(/^undrained, but quarantined for another/) });
  expect((await run("nodes")).err).toContain("b: Quarantined: it may have lost locks while it was drained.");
  expect(await run("nodes")).toMatchObject({ out: expect.stringMatching(/^b .* quarantined /m) });
});
