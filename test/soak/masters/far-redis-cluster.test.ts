import { readFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { makeCommandLine } from "../../support/console/command-line";
import { Authority, tlsArguments } from "../../support/servers/certificates";
import { Link } from "../../support/servers/link";
import { startRedisCluster } from "../../support/servers/redis-cluster";
import { freePort } from "../../support/servers/redis-server";
import { until } from "../../support/until";

test("a command waits for TLS and the login of a Redis Cluster that is 300 ms away", async () => {
  const authority = new Authority();
  onTestFinished(() => authority.remove());
  const certificate = authority.issue("member");
  const secured = "--tls-cluster yes --tls-replication yes".split(" ");
  const cluster = await startRedisCluster(
    async () => [...tlsArguments(await freePort(), certificate, authority, "no"), ...secured],
    { tls: { ca: readFileSync(authority.cert) } },
  );
  onTestFinished(() => cluster.stop());
  const cli = await makeCommandLine();
  onTestFinished(() => cli.remove());
  await cluster.client.set("lock:far", "0123456789".repeat(4), "EX", 600);
  const seed = new URL(`${cluster.url(0)}?cacert=${authority.cert}`);
  for (const [index, { client }] of cluster.servers.entries()) {
    const link = await Link.start(Number(new URL(cluster.url(index)).port));
    onTestFinished(() => link.close());
    link.delay(150);
    await client.config("SET", "cluster-announce-tls-port", link.port);
    seed.port = `${link.port}`;
  }
  const readViews = () => Promise.all(cluster.servers.map((_, index) => cluster.call(index, "SHARDS")));
  const direct = cluster.servers.map((_, index) => `tls-port,${new URL(cluster.url(index)).port},`);
  await until(
    async () => (await readViews()).every((view) => !direct.some((port) => view.includes(port))),
    "the members to announce their links",
  );

  const { code, out, err } = await cli.run(["why", "lock:far"], { REDLOCK_NODES: seed.href });
  expect(out, err).toContain("lock:far: held");
  expect(code).toBe(0);
});
