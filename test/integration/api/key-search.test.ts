import type { Redis } from "ioredis";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import {
  followKeySearch,
  KEY_SEARCH_RESULTS_MAX,
  type KeySearchResult,
  keySearchSchema,
  lockDetailSchema,
} from "@/lib/contract";
import { searchKeys } from "@/lib/locks";
import { createMasters } from "@/lib/masters";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForTest, TOKEN } from "../../support/console/api-console";
import { cookieOf, PASSWORD } from "../../support/console/login-console";
import { quickHash } from "../../support/fakes/quick-hash";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";

const USERS = [{ name: "all" }, { name: "orders", patterns: ["orders:*"] }, { name: "main", clusters: ["main"] }];
let client: Redis;
let url: string;
let headers: { readonly cookie: string };

// A search covers the whole server, so each test has its own.
beforeEach(async () => {
  const started = await startRedisServers(1, ["--databases", "20", "--rename-command", "CONFIG", ""]);
  onTestFinished(started.stop);
  ({ client, url } = started.servers[0] as TestServer);
  await startConsoleForTest(configure);
  headers = await cookieOf("all");
});

function configure(env: NodeJS.ProcessEnv): void {
  env.REDLOCK_NODES = `${url}#a`;
  env.REDLOCK_READ_ONLY = "1";
  env.REDLOCK_KEY_PATTERNS = "lock:*";
  env.REDLOCK_USERS = JSON.stringify(
    USERS.map((user) => ({ ...user, role: "operator", password: quickHash(PASSWORD) })),
  );
}

function search(contains: string, more = "", session = headers): Promise<KeySearchResult> {
  return dataOf(callApi(`keys?contains=${encodeURIComponent(contains)}${more}`, { headers: session }), keySearchSchema);
}
function searchNodes(
  urls: readonly string[],
  contains: string,
  timeoutMs = 10_000,
  cursor?: string,
): Promise<KeySearchResult> {
  const masters = createMasters(urls);
  onTestFinished(async () => void (await Promise.all(masters.map((master) => master.close()))));
  const { signal } = new AbortController();
  return searchKeys(masters, {
    contains,
    timeoutMs,
    cursor,
    signal,
    mayReadOtherDatabases: true,
    isPermitted: () => true,
  });
}
const set = (database: number, key: string | Buffer) =>
  client.multi().select(database).set(key, TOKEN).select(0).exec();
const fill = (prefix: string, count: number, on = client) =>
  on.eval("for i = 1, ARGV[2] do redis.call('set', ARGV[1] .. i, 1) end", 0, prefix, count);
const found = ({ keys }: KeySearchResult): string[] => keys.map(({ database, resource }) => `${database} ${resource}`);

test("finds prefixed keys and other databases without values, and an unlisted match opens as a lock", async () => {
  await set(0, "gitlab:exclusive_lease:geo_bulk:7");
  await set(19, "geo_bulk:7");
  const result = await search("geo_bulk:7");
  expect(found(result)).toEqual(["19 geo_bulk:7", "0 gitlab:exclusive_lease:geo_bulk:7"]);
  expect(result).toMatchObject({
    complete: true,
    keys: [{ howToOpen: expect.stringContaining("/19") }, { howToOpen: null }],
  });
  expect(JSON.stringify(result)).not.toContain(TOKEN);
  expect(await dataOf(callApi(`locks/${result.keys[1]?.id}`, { headers }), lockDetailSchema)).toMatchObject({
    votes: 1,
  });
});

test("a key limit skips a server with that many keys in all its databases", async () => {
  await set(0, "app:job");
  await set(1, "job");
  expect(found(await search("job", "&keyLimit=3"))).toEqual(["1 job", "0 app:job"]);
  expect(await search("job", "&keyLimit=2")).toMatchObject({ keys: [], complete: false, nextCursor: null });
});

test("the text is literal, in either Unicode normalization, and binary names are found", async () => {
  for (const key of ["a*", "a?", "a[b]", "a\\", "a ", "ab", "cafe\u0301", "cafe", Buffer.from("raw\xff", "latin1")])
    await set(0, key);
  for (const text of ["a*", "a?", "a[b]", "a\\", "a "]) expect(found(await search(text))).toEqual([`0 ${text}`]);
  expect(found(await search("caf\u00e9"))).toEqual(["0 cafe\u0301"]);
  expect((await search("raw")).keys).toMatchObject([{ id: "~cmF3_w" }]);
});

test("case is ignored, and the same case comes first", async () => {
  for (const key of ["UserCache~lock", "app:old:usercache:7", "\u00dcber:\u0416"]) await set(0, key);
  expect(found(await search("usercache"))).toEqual(["0 app:old:usercache:7", "0 UserCache~lock"]);
  for (const text of ["\u00fcBER", "\u0436"]) expect(found(await search(text))).toEqual(["0 \u00dcber:\u0416"]);
});

test("keeps the closest matches at the result limit, and forbidden names do not count", async () => {
  await fill("job:7", 1500);
  await set(0, "orders:job:7");
  const result = await search("job:7");
  expect(result).toMatchObject({ complete: false, gaps: [{ kind: "result_limit" }] });
  expect(result.keys).toHaveLength(KEY_SEARCH_RESULTS_MAX);
  expect(found(result)[0]).toBe("0 orders:job:7");
  expect(await search("job:7", "", await cookieOf("orders"))).toMatchObject({
    complete: true,
    keys: [{ resource: "orders:job:7" }],
  });
});

test("a user limited to some clusters sees no names of other databases", async () => {
  await set(1, "job");
  expect(await search("job", "", await cookieOf("main"))).toMatchObject({
    complete: false,
    keys: [],
    gaps: [{ kind: "database" }],
  });
});

test("continued requests find what one request finds, and a cursor fits only its text", async () => {
  await fill("k:", 20_000);
  await set(3, "k:999");
  const pages: KeySearchResult[] = [];
  const request = ({ cursor }: { cursor?: string }) =>
    search("999", `&timeoutMs=1${cursor ? `&cursor=${cursor}` : ""}`);
  for await (const page of followKeySearch(request, "999", 60_000)) pages.push(page);
  expect(pages[0]).toMatchObject({ complete: false, gaps: [{ kind: "timeout" }] });
  expect(pages.at(-1)).toEqual({ ...(await search("999")), complete: true });
  for (const query of ["", "x&cursor=x", `x&cursor=${pages[0]?.nextCursor}`])
    expect((await callApi(`keys?contains=${query}`, { headers })).status).toBe(400);
});

test("refuses too many searches at once, and recovers", async () => {
  await client.call("CLIENT", "PAUSE", "200");
  const responses = await Promise.all(Array.from({ length: 8 }, () => callApi("keys?contains=x", { headers })));
  expect(new Set(responses.map(({ status }) => status))).toEqual(new Set([200, 429]));
  expect((await search("x")).complete).toBe(true);
});

test.each([
  ["-info", ["0 job", "19 job"], true],
  ["-select", ["0 job"], false],
  ["-info -select", ["0 job"], false],
  ["-scan", [], false],
])("with the ACL %s it searches what it can", async (rules, keys, complete) => {
  await set(0, "job");
  await set(19, "job");
  await client.call("ACL", "SETUSER", "limited", "reset", "on", ">secret", "~*", "+@all", ...rules.split(" "));
  const result = await searchNodes([url.replace("//", "//limited:secret@")], "job");
  expect([found(result), result.complete]).toEqual([keys, complete]);
});

test("a restarted node is scanned from the start, and a stopped one makes the search incomplete", async () => {
  const other = await startRedisServers(1);
  onTestFinished(other.stop);
  const server = other.servers[0] as TestServer;
  const urls = [`${url}#a`, `${server.url}#b`];
  await fill("k:", 20_000, server.client);
  const { nextCursor } = await searchNodes(urls, "job", 1);
  await server.kill();
  await server.restart();
  await fill("job:", 150, server.client);
  expect((await searchNodes(urls, "job", 10_000, String(nextCursor))).keys).toHaveLength(150);
  await server.kill();
  await set(0, "job");
  expect(await searchNodes(urls, "job")).toMatchObject({
    complete: false,
    keys: [{ nodes: ["a"] }],
    gaps: [{ kind: "node", message: expect.stringContaining("Node b") }],
  });
});

test("the server gets a short part of a repetitive text, and the console matches the rest", async () => {
  const text = `${"a".repeat(990)}b`;
  await set(0, `x${text.toUpperCase()}`);
  await set(0, "a".repeat(8000));
  await set(0, "caab");
  const monitor = await client.monitor();
  onTestFinished(() => monitor.disconnect());
  const glob = new Promise((resolve) =>
    monitor.on("monitor", (_time: string, words: string[]) => words[0] === "scan" && resolve(words[3])),
  );
  expect(found(await searchNodes([url], text))).toEqual([`0 x${text.toUpperCase()}`]);
  expect(await glob).toBe("*[aA][aA][bB]*");
});
