// What the console reads on replicas, what it sends to their addresses, and what it does without their replies.

import { once } from "node:events";
import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { lockListSchema, resourceIdOf } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { callApi, dataOf } from "../../support/console/api";
import { OTHER_TOKEN, replicaViews, TOKEN } from "../../support/console/replica-views";
import type { TestServer } from "../../support/servers/redis-server";
import { addressOf, startBehindSentinels, startReplicated } from "../../support/servers/replicated";
import { until } from "../../support/until";

const LOCK = "lock:stock";
const OTHER_LOCK = "lock:orders";
const open = replicaViews();

test("a client that locks on a writable replica is named, and a lock from the primary is not", async () => {
  const { url, primary, replicas } = await startBehindSentinels({ args: ["--replica-read-only", "no"] });
  const replica = replicas[0] as TestServer;
  const views = await open(url);
  await primary.client.set(OTHER_LOCK, TOKEN, "PX", 600_000);
  await replica.client.set(LOCK, OTHER_TOKEN, "PX", 600_000, "NX");

  await expect.poll(async () => (await views.findings(LOCK))[0]).toBe("writable_replica");
  expect(await views.direct("why", LOCK)).toMatch(
    new RegExp(`^A client has written this lock on ${addressOf(replica)}, which is a writable replica`),
  );
  expect(await views.findings(OTHER_LOCK)).toEqual([]);
  expect(await views.direct("why", OTHER_LOCK)).toMatch(/^lock:orders: held/);
});

test("another service at the address of a replica that is down gets no password", async () => {
  const password = "console-password";
  const args = ["--user", "console", "on", `>${password}`, "~*", "&*", "+@all"];
  const { url, primary, replicas, sentinels } = await startBehindSentinels({ args });
  const gone = replicas[0] as TestServer;
  await primary.client.set(LOCK, TOKEN, "PX", 600_000);
  gone.client.disconnect();
  await gone.kill();
  for (const { client } of sentinels)
    await until(async () => String(await client.call("SENTINEL", "REPLICAS", "main")).includes("s_down"), "s_down");
  let received = "";
  const service = createServer((socket) => {
    socket.on("error", () => {});
    socket.on("data", (bytes) => {
      received += bytes;
    });
  });
  await once(service.listen(gone.port, "127.0.0.1"), "listening");
  onTestFinished(() => void service.close());

  const views = await open(url.replace("//", `//console:${password}@`));
  const readServers = async () => (await views.groups())[0]?.servers ?? [];
  await expect.poll(readServers).toContainEqual(expect.objectContaining({ sync: "in_sync" }));
  expect(await readServers()).toContainEqual(
    expect.objectContaining({ address: addressOf(gone), problem: expect.stringContaining("password") }),
  );
  expect(await views.findings(LOCK)).toEqual([]);
  expect(await views.direct("nodes")).toMatch(new RegExp(`${addressOf(gone)} +replica +failed +Not read`));
  expect(await views.direct("why", LOCK)).toMatch(/^lock:stock: held/);
  // The Sentinels keep trying the address.
  await until(() => received.includes("PING"), "a Sentinel's request");
  expect(received).not.toContain(password);
});

test("a replica that refuses the login is not asked again with each reading", async () => {
  const args = ["--user", "console", "on", ">console-password", "~*", "&*", "+@all"];
  const { url, replicas } = await startBehindSentinels({ args });
  const [refusing, other] = replicas as [TestServer, TestServer];
  await refusing.client.acl("DELUSER", "console");
  const views = await open(url.replace("//", "//console:console-password@"));
  await expect
    .poll(async () => (await views.groups())[0]?.servers)
    .toContainEqual(
      expect.objectContaining({ address: addressOf(refusing), problem: expect.stringMatching(/WRONGPASS/) }),
    );
  const countRefusals = async () =>
    /errorstat_WRONGPASS:count=(\d+)/.exec(await refusing.client.info("errorstats"))?.[1];
  const before = await countRefusals();
  expect(before).toBeDefined();

  const monitor = await other.client.monitor();
  onTestFinished(() => monitor.disconnect());
  const [, port] = /addr=\S+:(\d+) .* user=console/.exec(String(await other.client.client("LIST"))) ?? [];
  let readings = 0;
  monitor.on("monitor", (_: string, [name]: string[], source: string) => {
    if (name?.toUpperCase() === "INFO" && source.endsWith(`:${port}`)) readings += 1;
  });
  await until(async () => (await views.groups()).length > 0 && readings >= 3, "three readings of the other replica");
  expect(await countRefusals()).toBe(before);
});

test("a master and its replicas, each configured, get the same facts", async () => {
  const { primary, replicas, unlink } = await startReplicated();
  const views = await open([primary, ...replicas].map(({ url }) => url).join(","));
  const readStates = async () => (await views.groups()).map(({ servers }) => servers.map(({ sync }) => sync));
  await expect.poll(readStates).toEqual([[undefined, "in_sync", "in_sync"]]);
  expect(await views.findings(LOCK)).not.toContain("no_replica");

  await unlink();
  await primary.client.set(LOCK, TOKEN, "PX", 600_000);
  await expect.poll(readStates).toEqual([[undefined, "unlinked", "unlinked"]]);
  expect(await views.findings(LOCK)).toEqual(["no_replica"]);
  const why = await views.direct("why", LOCK);
  expect(why).toMatch(new RegExp(`No replica of ${addressOf(primary)} is in sync.*would lose this lock`));
  expect(why.match(/replica +unlinked +no key/g)).toHaveLength(2);
});

test("a silent replica blocks no vote, list or force-expire", async () => {
  const { url, primary, replicas } = await startBehindSentinels();
  const silent = replicas[0] as TestServer;
  const views = await open(url, { REDLOCK_KEY_PATTERNS: "lock:*" });
  await expect.poll(async () => (await views.groups())[0]?.servers[2]?.sync).toBe("in_sync");
  silent.pause();
  await silent.untilPaused();
  for (const name of [LOCK, OTHER_LOCK]) await primary.client.set(name, TOKEN, "PX", 600_000);

  expect((await views.lock(LOCK)).verdict).toBe("held");
  await expect.poll(async () => (await dataOf(callApi("locks"), lockListSchema)).locks).toHaveLength(2);
  expect(await views.direct("list")).toContain(OTHER_LOCK);
  const body = { fingerprint: fingerprintOf(TOKEN), expiry: "any", reason: "test" };
  const response = await callApi(`locks/${resourceIdOf(LOCK)}/force-expire`, { method: "POST", body });
  expect(response.status, await response.text()).toBe(200);
  const flags = ["--holder", fingerprintOf(TOKEN), "--expiry=any", "--reason", "test", "--yes"];
  expect(await views.direct("force-expire", OTHER_LOCK, ...flags)).toContain("Outcome: force-expired");
  expect(await primary.client.exists(LOCK, OTHER_LOCK)).toBe(0);
  expect(await views.direct("nodes")).toMatch(new RegExp(`${addressOf(silent)} +replica .*Not read`));
});
