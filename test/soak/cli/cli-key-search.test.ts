import { randomUUID } from "node:crypto";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import type { TestServer } from "../../support/servers/redis-server";
import { TestSentinels } from "../../support/servers/sentinels";

let commands: CommandLine;
let server: TestServer;
beforeAll(async () => {
  commands = await makeCommandLine();
  server = commands.servers[0] as TestServer;
});
beforeEach(() => server.client.flushall());
afterAll(() => commands.remove());

const run = (...words: string[]) => commands.run(words, { REDLOCK_NODES: server.url });
const set = (database: number, key: string) =>
  server.client.multi().select(database).set(key, randomUUID(), "EX", 3600).select(0).exec();

test("a name from a log leads to its prefixed key, which no action touches", async () => {
  const key = "gitlab:exclusive_lease:geo_bulk:7";
  await set(0, key);
  const hint = expect.stringContaining(key);
  for (const command of ["why", "show"]) expect(await run(command, "geo_bulk:7")).toMatchObject({ code: 1, out: hint });
  for (const command of ["why", "show"]) {
    const json = await run(command, "geo_bulk:7", "--json");
    expect(json).toMatchObject({ code: 1, err: hint });
    expect(JSON.parse(json.out)).toMatchObject({
      verdict: "free",
      similarKeys: { keys: [{ resource: key, database: 0 }], complete: true, gaps: [] },
    });
  }
  expect((await run("why", "geo_bulk:7", "--exact")).out).not.toContain(key);
  expect(await run("force-expire", "geo_bulk:7", "--reason", "stuck")).toMatchObject({ code: 2, err: hint });
  expect(await run("find", "geo_bulk:7")).toMatchObject({ code: 0, out: hint });
  expect(await run("find", "absent")).toMatchObject({ code: 1, out: "" });
  expect((await run("list", "absent", "no-expiry")).err).toContain(" find absent");
});

test("a lock in another database is reached with the URL that is printed", async () => {
  await set(1, "lock:a");
  const listed = await run("list");
  expect(listed).toMatchObject({ code: 3, err: expect.stringContaining("database 1 has 1 key") });
  expect(listed.err.split("Scanning keys").length).toBeLessThan(20);
  const [url = ""] = /redis:\S+/.exec((await run("why", "lock:a")).out) ?? [];
  expect((await run("why", "lock:a", "--nodes", url)).code).toBe(0);
});

test("look-alike names are listed differently, with IDs that open them", async () => {
  const names = ["lock:caf\u00e9", "lock:cafe\u0301", "lock:caf\u00e9 "];
  for (const name of names) await set(0, name);
  const { out } = await run("list");
  expect(out).toContain("lock:cafe\\u0301");
  const [, id = ""] = /\\x20 \((~\S+)\)/.exec(out) ?? [];
  expect(JSON.parse((await run("show", id, "--json")).out).resource).toBe(names[2]);
  expect((await run("rules", "add", "job ", "--yes")).out).toContain("job\\x20");
});

test("searches through Sentinel", async () => {
  const sentinels = new TestSentinels();
  onTestFinished(() => sentinels.stop());
  const [sentinel] = await sentinels.start("main", [server]);
  await set(2, "app:job");
  const env = { REDLOCK_NODES: `sentinel://127.0.0.1:${sentinel?.port}/main`, REDLOCK_GUARD: "full" };
  expect(await commands.run(["find", "job"], env)).toMatchObject({ code: 0, out: expect.stringContaining("/main/2") });
});

test("searches a million keys, and reports a timeout as incomplete", async () => {
  await server.client.eval("for i = 1, 1e6 do redis.call('set', 'cache:' .. i, 1) end", 0);
  await set(0, "app:job");
  await set(1, "other:job");
  expect(await run("find", "job", "--timeout", "20ms")).toMatchObject({
    code: 3,
    out: expect.stringContaining("other:job"),
  });
  expect(await run("find", "job")).toMatchObject({ code: 0, out: expect.stringContaining("app:job") });
});

test("a match in another database comes first, and all missing options are named at once", async () => {
  await set(3, "lock:b");
  expect((await run("why", "lock:b")).out).toMatch(/^No key .* in database 3\..*^lock:b: held/ms);
  expect((await run("show", "lock:b")).out).toMatch(/^Other keys.*database 3.*free in database 0/s);
  await set(0, "lock:b");
  expect(await run("force-expire", "lock:b")).toMatchObject({
    code: 2,
    err: expect.stringMatching(/--reason.*--holder.*--yes/),
  });
});

test("a rule over cache entries warns, and commands name the rule", async () => {
  await server.client.mset(Array.from({ length: 1500 }, (_, n) => [`cache:${n}`, '{"a":1}']).flat());
  expect(await run("rules", "add", "cache:*")).toMatchObject({
    code: 2,
    err: expect.stringContaining("1500 keys that do not look like locks, such as cache:0"),
  });
  expect((await run("rules", "add", "lock:pay[1]")).err).toContain("lock:pay\\[1\\]");
  await run("rules", "add", "cache:*", "--yes", "--expected-hold", "10m", "--runbook", "https://example.com/a");
  expect((await run("show", "cache:1")).out).toMatch(/Rule: cache:\*.*Expected hold.*Runbook: https/s);
  expect((await run("force-expire", "cache:1", "--dry-run")).err).toContain("looks like a document");
  await run("rules", "add", "cache:*", "--yes", "--not-locks");
  expect((await run("why", "cache:1")).out).toContain("cache:* marks this key as not a lock");
  expect((await run("force-expire", "cache:1", "--dry-run")).err).toContain("The rule cache:*");
});

test("guidance for an absent key names the lock first, and a dry run is conditional", async () => {
  await server.client.mset("cache:invoice:7", "{}", "shop_database_lock:invoice:7", randomUUID());
  const { code, err } = await run("force-expire", "invoice:7", "--reason", "stuck", "--yes");
  expect(code).toBe(2);
  expect(err).toMatch(/lock:invoice:7 .*confirmed lock\ncache:invoice:7.*does not exist/s);
  expect(err).not.toContain("--holder");
  expect((await run("force-expire", "shop_database_lock:invoice:7", "--dry-run")).out).toMatch(
    /key will be deleted +no TTL/,
  );
});

test("guidance for a rule has prefixed keys, examples and the command to undo it", async () => {
  await set(0, "shop:payout:1");
  expect((await run("rules", "add", "payout:*")).err).toMatch(
    /shop:payout:1 .*possible lock.*rules remove .payout:\*/s,
  );
  expect((await run("rules", "add", "shop:payout:*", "--expected-hold", "1m")).err).toContain("  shop:payout:1");
  expect((await run("rules", "add", "shop:payout:*", "--yes")).err).toMatch(
    /To undo.*rules add .*--expected-hold 60000ms/,
  );
});

test("guidance after a partial force-expire removes the remaining key", async () => {
  const token = randomUUID();
  for (const { client } of commands.servers) await client.set("lock:partial", token);
  const { holder } = JSON.parse((await commands.run(["show", "lock:partial", "--json"])).out);
  const words = [
    "force-expire",
    "lock:partial",
    "--holder",
    holder.fingerprint,
    "--expiry=any",
    "--reason",
    "stuck",
    "--yes",
  ];
  await server.client.config("SET", "min-replicas-to-write", "1");
  const partial = await commands.run(words).finally(() => server.client.config("SET", "min-replicas-to-write", "0"));
  expect(partial).toMatchObject({ code: 3, err: expect.stringMatching(/may remain on a\..*\n.*--old-keys-only/) });
  // A key without a TTL is never known to be old, so finishing leads to a preview of that node.
  const finish = await commands.run([...words, "--old-keys-only"]);
  expect(finish).toMatchObject({ code: 1, err: expect.stringContaining("--only-nodes a --dry-run") });
  expect((await commands.run([...words, "--only-nodes", "a"])).code).toBe(0);
  expect(await server.client.exists("lock:partial")).toBe(0);
});
