import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, expect, test } from "vitest";
import { MasterWorld, request, untilState } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const world = new MasterWorld();
const folder = mkdtempSync(join(tmpdir(), "redlock-password-"));
const file = join(folder, "password");
afterEach(() => world.clear());
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** As a secret store does it: the file is never half written. */
function write(password: string): void {
  writeFileSync(`${file}.new`, `${password}\n`);
  renameSync(`${file}.new`, file);
}

function allow(server: TestServer, ...passwords: readonly string[]) {
  return server.client.call("ACL", "SETUSER", "locker", "on", "resetpass", "~*", "&*", "+@all", ...passwords);
}

/** Closes every connection of the user, as a restart of the server would. */
const cut = (server: TestServer) => server.client.call("CLIENT", "KILL", "USER", "locker");

const connections = async (server: TestServer) =>
  String(await server.client.call("CLIENT", "LIST")).match(/^.* user=locker .*$/gm) ?? [];

test("after a change of the password new connections use it, and no reading shows a refusal", async () => {
  const server = await world.server();
  write("first");
  await allow(server, ">first");
  const node = world.master(`redis://locker@127.0.0.1:${server.port}?password_file=${file}#a`);
  await untilState(node, "up");
  const faults = new Set<string>();
  node.onChange(() => node.status().faults.map((fault) => faults.add(fault)));
  await allow(server, ">first", ">second");
  write("second");
  await allow(server, ">second");
  const ids = (await connections(server)).map((line) => /^id=\d+/.exec(line)?.[0]);
  expect(await node.acquire(request())).toEqual({ kind: "granted" });
  await cut(server);
  await until(async () => (await connections(server)).length === 2, "new connections");
  expect((await connections(server)).map((line) => /^id=\d+/.exec(line)?.[0])).not.toEqual(ids);
  await until(() => node.status().isVoting, "the node to vote");
  expect((await node.acquire(request({ resources: ["other"] }))).kind).toBe("granted");
  expect([...faults].join()).not.toMatch(/WRONGPASS|NOAUTH|password/);
});

test("open connections authenticate with a replaced token, and survive a wrong one", async () => {
  const server = await world.server();
  write("first");
  await allow(server, ">first");
  const node = world.master(`redis://locker@127.0.0.1:${server.port}?password_file=${file}#a`);
  const feed = node.follow([], { armed() {}, changed() {}, lost() {} });
  world.adopt(feed);
  await untilState(node, "up");
  await until(() => feed.fence(), "tracking");
  const listIds = async () => (await connections(server)).map((line) => /^id=\d+/.exec(line)?.[0]);
  await expect.poll(listIds).toHaveLength(3);
  const ids = await listIds();
  await allow(server, ">second");
  for (const token of ["wrong", "second"]) {
    await server.client.config("RESETSTAT");
    write(token);
    await expect
      .poll(() => server.client.info("commandstats"))
      .toMatch(new RegExp(`cmdstat_auth:calls=([3-9]|\\d\\d+),.*failed_calls=${token === "wrong" ? "[1-9]" : 0}`));
  }
  await expect.poll(listIds).toEqual(ids);
  expect(await feed.fence()).toBe(true);
  expect(await node.acquire(request())).toEqual({ kind: "granted" });
});

test("a refused password is shown with its file and when it was read, and a later one is used by itself", async () => {
  const server = await world.server();
  write("first");
  await allow(server, ">second");
  const node = world.master(`redis://locker@127.0.0.1:${server.port}?password_file=${file}#a`);
  const fault = () => node.status().faults[0] ?? "";
  await until(() => fault().includes("WRONGPASS"), "the refusal");
  expect(fault()).toMatch(
    /\(password from its `password_file`, read at \d\d:\d\d:\d\d UTC\): update the password in this file/,
  );
  expect(JSON.stringify([node.status(), await node.acquire(request())])).not.toContain("first");
  write("second");
  await until(() => node.status().isVoting, "the node to vote");
});

test("a file that is missing is named, and while one is being replaced the last password counts", async () => {
  const server = await world.server();
  await allow(server, ">first");
  rmSync(file, { force: true });
  const node = world.master(`redis://locker@127.0.0.1:${server.port}?password_file=${file}#a`);
  await until(
    () =>
      /^Its `password_file` cannot be read \(ENOENT: no such file.*correct the file/.test(
        node.status().faults[0] ?? "",
      ),
    "the missing file",
  );
  expect(JSON.stringify(node.status())).not.toContain(file);
  write("first");
  await untilState(node, "up");
  rmSync(file);
  await cut(server);
  await until(async () => (await connections(server)).length === 2, "new connections");
  await until(() => node.status().isVoting, "the node to vote");
});

test("the connection for changes of keys and a Unix socket have the password as well", async () => {
  write("first");
  const path = join(folder, "s.sock");
  const server = await world.server("--unixsocket", path);
  await allow(server, ">first");
  const node = world.master(`redis+unix://locker@${path}?password_file=${file}`);
  await untilState(node, "up");
  const events: string[] = [];
  const note = (name: string) => () => void events.push(name);
  const feed = node.follow([], { armed: note("armed"), changed: note("changed"), lost: note("lost") });
  await until(() => events.length > 0, "the feed to begin");
  expect(events).toEqual(["armed"]);
  await feed.close();
});

test("a continuous trace goes on when the token is replaced", async () => {
  const server = await world.server();
  write("first");
  await allow(server, ">first", ">second");
  const node = world.master(`redis://locker@127.0.0.1:${server.port}?password_file=${file}#a`);
  await untilState(node, "up");
  const events: string[] = [];
  const stop = new AbortController();
  const watching = node.listTracedServers()[0]?.watch(
    {
      started: () => void events.push("started"),
      called: ({ name, args }) => void (name === "set" && events.push(`set ${args[0]}`)),
      ended: () => void events.push("ended"),
    },
    stop.signal,
  );
  await until(() => events.includes("started"), "the trace to start");
  write("second");
  // The trace's connection is a subscriber, which Redis does not allow to authenticate.
  await expect.poll(() => server.client.info("commandstats")).toMatch(/cmdstat_auth:.*rejected_calls=[1-9]/);
  await server.client.set("lock:after", "1");
  await until(() => events.length > 1, "the next command");
  expect(events).toEqual(["started", "set lock:after"]);
  stop.abort();
  await watching;
});
