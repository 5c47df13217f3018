// A force-expire changes only the server that its preview read, wherever the console's new connections lead.

import { afterEach, describe, expect, onTestFinished, test } from "vitest";
import { forceExpireAnswerSchema } from "@/lib/api/actions";
import { resourceIdOf } from "@/lib/contract";
import { fingerprintOf, systemClock } from "@/lib/engine/redis";
import { getCluster } from "@/lib/server";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { MasterWorld } from "../../support/engine/test-master";
import { Authority, tlsArguments } from "../../support/servers/certificates";
import { Link } from "../../support/servers/link";
import { startRedisCluster } from "../../support/servers/redis-cluster";
import { freePort, type TestServer } from "../../support/servers/redis-server";
import { addRedisUser } from "../../support/servers/redis-users";
import { TestSentinels } from "../../support/servers/sentinels";
import { until } from "../../support/until";

/** In a Redis Cluster, it is on the third shard. */
const KEY = "lock:{a}:job";
const UUID = "0b6f3c1e-52a7-4d19-9c4e-7a81d2f01234";

const world = new MasterWorld();
afterEach(() => world.clear());

/** A node whose address leads through a link, and a second server that accepts the same login. */
interface Setup {
  readonly url: string;
  readonly server: TestServer;
  readonly link: Link;
  readonly other: TestServer;
  readonly otherPort?: number;
}

async function startPlain(denied: readonly string[] = []): Promise<Setup> {
  const [server, other] = await Promise.all([world.server(), world.server()]);
  const link = await world.proxy(server);
  for (const each of [server, other]) await addRedisUser(each, "Operator", denied);
  return { url: `redis://Operator:PASSWORD@127.0.0.1:${link.port}`, server, link, other };
}

async function startTls(): Promise<Setup> {
  const authority = new Authority();
  const certificate = authority.issue("server");
  const [port, otherPort] = [await freePort(), await freePort()];
  const server = await world.server(...tlsArguments(port, certificate, authority, "no"));
  const other = await world.server(...tlsArguments(otherPort, certificate, authority, "no"));
  for (const each of [server, other]) await addRedisUser(each, "Operator");
  const link = await Link.start(port);
  onTestFinished(() => {
    link.close();
    authority.remove();
  });
  const url = `rediss://Operator:PASSWORD@127.0.0.1:${link.port}?cacert=${authority.cert}`;
  return { url, server, link, other, otherPort };
}

async function startSentinel(): Promise<Setup> {
  const setup = await startPlain();
  const sentinels = new TestSentinels();
  onTestFinished(() => sentinels.stop());
  const [sentinel] = await sentinels.start("main", [setup.link]);
  return { ...setup, url: `sentinel://Operator:PASSWORD@127.0.0.1:${sentinel?.port}/main` };
}

async function startCluster(): Promise<Setup> {
  const cluster = await startRedisCluster();
  onTestFinished(() => cluster.stop());
  const [server, other] = [cluster.member(2), await world.server()];
  const link = await world.proxy(server);
  const { username, password } = new URL(cluster.url(0));
  await other.client.call("ACL", "SETUSER", username, "on", `>${password}`, "~*", "&*", "+@all");
  await server.client.config("SET", "cluster-announce-port", link.port);
  await until(async () => {
    const views = await Promise.all(cluster.servers.map((_, index) => cluster.call(index, "NODES")));
    return views.every((view) => view.includes(`:${link.port}@`));
  }, "every member to know the announced port");
  return { url: cluster.url(0), server, link, other };
}

/** Unlike `settled`, it does not wait for a complete scan, which needs INFO. */
async function untilWatched(): Promise<void> {
  const { inventory } = await getCluster();
  const since = systemClock.now();
  const isTracked = () => inventory.progress.scan().nodes.every(({ mode }) => mode === "tracking");
  await until(async () => isTracked() && (await inventory.freshness.catchUpTo(since)), "the node to be tracked");
}

async function open(setup: Setup): Promise<Setup> {
  await startConsoleForTest((env) => Object.assign(env, { REDLOCK_NODES: `${setup.url}#a` }));
  await untilWatched();
  return setup;
}

function send(value: string, body: object): Promise<Response> {
  const whole = { fingerprint: fingerprintOf(value), reason: "stuck", ...body };
  return callApi(`locks/${resourceIdOf(KEY)}/force-expire`, { method: "POST", body: whole });
}

/** Writes and previews the key. @returns a function that confirms the preview */
async function preview(
  { client }: TestServer,
  value = "locked",
  ttl = false,
): Promise<(expiry?: "any") => Promise<Response>> {
  await (ttl ? client.set(KEY, value, "EX", 600) : client.set(KEY, value));
  await untilWatched();
  const { holdId } = await dataOf(send(value, { dryRun: true }), forceExpireAnswerSchema);
  return (expiry) => send(value, { holdId, expiry });
}

async function readOutcome(response: Promise<Response>): Promise<string> {
  return (await response).ok
    ? (await dataOf(response, forceExpireAnswerSchema)).outcome
    : (await errorOf(response)).code;
}

async function moveName({ link, other, otherPort }: Setup): Promise<void> {
  await other.client.set(KEY, "locked");
  link.redirect(otherPort ?? other.port);
}

const readKeys = ({ server, other }: Setup) => Promise.all([server.client.get(KEY), other.client.get(KEY)]);

/** Ends one of the console's connections, and waits until its replacement has reached the other server. */
async function reconnect({ server, other }: Setup, purpose: "changes" | "reading" | "tracking"): Promise<void> {
  const [master] = (await getCluster()).masters;
  const connection = Reflect.get(master as object, purpose === "changes" ? "locks" : "reads");
  const { epoch } = connection;
  if (purpose === "tracking") await server.client.call("CLIENT", "KILL", "TYPE", "pubsub");
  else await server.client.client("KILL", "ID", (await connection.send("CLIENT", "ID")).value);
  await until(async () => {
    if (purpose !== "tracking") return connection.isOpen && connection.epoch !== epoch;
    return (await other.client.info("commandstats")).includes("cmdstat_client|tracking");
  }, "the new connection");
}

test.for([
  ["a login", () => startPlain()],
  ["TLS and a login", startTls],
  ["Sentinel", startSentinel],
  ["a Redis Cluster", startCluster],
] as const)("with %s, a key without a TTL is deleted on the previewed server only", async ([, start]) => {
  const setup = await open(await start());
  const { client } = setup.server;
  expect(await readOutcome((await preview(setup.server))())).toBe("expired");
  expect(await client.info("commandstats")).toContain("cmdstat_exec:calls=1,");
  await until(async () => !String(await client.client("LIST")).includes("cmd=exec"), "the guard to disconnect");

  let confirm = await preview(setup.server);
  await client.config("SET", "maxclients", 1);
  await client.multi().del(KEY).set(KEY, "locked").exec();
  expect(await readOutcome(confirm())).toBe("lock_changed");
  // Without a connection for WATCH, the operator has to accept that.
  confirm = await preview(setup.server);
  expect(await errorOf(confirm())).toMatchObject({ details: { activeHolder: { reason: "unseen" } } });
  expect(await readOutcome(confirm("any"))).toBe("expired");
  await client.config("SET", "maxclients", 100);

  confirm = await preview(setup.server);
  await moveName(setup);
  expect([await readOutcome(confirm()), await readOutcome(confirm("any"))]).toEqual(["lock_changed", "expired"]);
  expect(await readKeys(setup)).toEqual([null, "locked"]);
});

describe.each([
  ["with run IDs", []],
  ["without INFO", ["-info"]],
])("after the name has moved, %s", (_, denied) => {
  test.for(["changes", "reading", "tracking"] as const)(
    "a new connection for %s costs the other server no key",
    async (purpose) => {
      const setup = await open(await startPlain(denied));
      const confirm = await preview(setup.server);
      await moveName(setup);
      await reconnect(setup, purpose);
      const outcome = await readOutcome(confirm());
      // The console may take the handshake with another server for a restart, which breaks the watch.
      expect(purpose === "changes" ? ["expired", "lock_changed"] : ["lock_changed"]).toContain(outcome);
      expect(await readKeys(setup)).toEqual([outcome === "expired" ? null : "locked", "locked"]);
    },
  );

  test("a change goes over the reading connection if only that is still on the server", async () => {
    const setup = await open(await startPlain(denied));
    await preview(setup.server);
    await moveName(setup);
    await reconnect(setup, "changes");
    await until(async () => (await readOutcome((await preview(setup.server))("any"))) === "expired", "the deletion");
    expect(await readKeys(setup)).toEqual([null, "locked"]);
  });
});

test("tracking on another server does not vouch for a later preview", async () => {
  const setup = await open(await startPlain());
  await preview(setup.server);
  await moveName(setup);
  await reconnect(setup, "tracking");
  const { inventory } = await getCluster();
  await until(() => inventory.progress.scan().nodes[0]?.mode !== "tracking", "the node to be polled");
  const { activeHolder } = await dataOf(send("locked", { dryRun: true }), forceExpireAnswerSchema);
  expect(activeHolder).toEqual({ reason: "unseen", mayBeLater: true });
  setup.link.redirect(setup.server.port);
  await untilWatched();
});

test("a name's use in another database is named as a cause, and costs one more confirmation", async () => {
  const { server } = await open(await startPlain());
  const { client } = server;
  const lockElsewhere = async (): Promise<void> => {
    await client.select(1);
    for (let round = 0; round < 20; round += 1) {
      await client.set(KEY, "other");
      await client.del(KEY);
    }
    await client.select(0);
  };
  const confirm = await preview(server, UUID, true);
  await lockElsewhere();
  expect((await errorOf(confirm())).message).toContain("another database");
  expect(await readOutcome(confirm("any"))).toBe("expired");
});
