// One primary, two replicas and three Sentinels, while the replicas fall behind.

import { expect, onTestFinished, test } from "vitest";
import { GET as metrics } from "@/app/metrics/route";
import { alertListSchema } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { callApi, dataOf } from "../../support/console/api";
import { replicaViews, TOKEN } from "../../support/console/replica-views";
import { addressOf, startBehindSentinels, startReplicated } from "../../support/servers/replicated";

const LOCK = "lock:stock";
const open = replicaViews();

test("replicas that keep up are listed, and suspended ones are a warning without an alert", async () => {
  const { url, primary, replicas } = await startBehindSentinels();
  const views = await open(url);
  await primary.client.set(LOCK, TOKEN, "PX", 600_000);
  const readStates = async () => (await views.groups())[0]?.servers.map(({ role, sync }) => sync ?? role);
  await expect.poll(readStates).toEqual(["primary", "in_sync", "in_sync"]);
  expect(await views.findings(LOCK)).toEqual([]);
  expect(await views.issues()).toEqual([]);
  expect(await (await metrics(new Request("http://localhost/metrics"))).text()).toContain(
    `redlock_replicas_in_sync{node="main",primary="${addressOf(primary)}"} 2`,
  );
  expect(await views.direct("why", LOCK)).toMatch(/^Replicas: +2 replicas linked$/m);
  expect(await views.direct("nodes")).toMatch(new RegExp(`${addressOf(replicas[0] ?? primary)} +replica +linked`));
  // The console has sent a replica nothing that writes, scans, tracks or traces.
  for (const { client } of replicas)
    expect(await client.info("commandstats")).not.toMatch(/cmdstat_(eval|scan|monitor|client\|tracking|get)/);

  for (const replica of replicas) replica.pause();
  await primary.client.del(LOCK);
  await expect.poll(() => views.findings(LOCK)).toEqual(["no_replica"]);
  expect((await views.lock(LOCK)).advice.nextStep).toContain("start no failover");
  await expect
    .poll(() => views.direct("why", LOCK))
    .toMatch(/^No replica of \S+ is in sync, for at least \d+s\. .*clients that wait for a replica may fail/);
  expect(await views.direct("nodes")).toMatch(/replica +\d+s behind/);

  await expect
    .poll(views.issues, { timeout: 60_000 })
    .toMatchObject([{ severity: "warning", serverFinding: { kind: "no_replica" } }]);
  expect((await dataOf(callApi("alerts"), alertListSchema)).alerts).toEqual([]);
  for (const replica of replicas) replica.resume();
  await expect.poll(views.issues).toEqual([]);
});

test("a stopped Sentinel is shown, and is no issue while the others can fail over", async () => {
  const { url, sentinels } = await startBehindSentinels({ replicas: 1 });
  const views = await open(url);
  await expect.poll(views.groups).toMatchObject([{ sentinels: { reached: 3, known: 3, needed: 2 }, findings: [] }]);
  expect(await views.direct("nodes")).toMatch(/ {2}3 Sentinels/);
  await sentinels[0]?.stop();
  await expect.poll(views.groups).toMatchObject([{ sentinels: { reached: 2, known: 3, needed: 2 }, findings: [] }]);
  expect(await views.direct("nodes")).toContain("2 of 3 Sentinels; a failover needs 2");
  for (const { client } of sentinels.slice(1)) await client.call("SENTINEL", "SET", "main", "quorum", 3);
  await expect.poll(views.groups).toMatchObject([{ findings: [{ kind: "few_sentinels" }] }]);
  expect(await views.findings(LOCK)).not.toContain("few_sentinels");
});

test("WAIT counts a replica with priority 0, and stalls if it asks for one that is behind", async () => {
  const { url, primary, replicas } = await startBehindSentinels({ args: ["--replica-priority", "0"] });
  const views = await open(url);
  const client = primary.client.duplicate({ connectionName: "billing" });
  let wanted = 1;
  const take = () => client.pipeline().set(LOCK, TOKEN, "PX", 5000, "NX").wait(wanted, 100).del(LOCK).exec();
  const timer = setInterval(() => void take().catch(() => undefined), 200);
  onTestFinished(() => {
    clearInterval(timer);
    client.disconnect();
  });
  const why = () => views.direct("why", LOCK, "--trace");
  const healthy = await why();
  expect(healthy).toContain("billing");
  expect(healthy).not.toContain("stall or fail");
  replicas[0]?.pause();
  wanted = 2;
  await expect.poll(why, { timeout: 60_000 }).toMatch(/billing waits for more replicas.*stall or fail/);
});

test("a replica that loads its copy is not in sync, also if only the primary is read", async () => {
  const { primary, replicas } = await startReplicated({ replicas: 1 });
  const views = await open(primary.url);
  const readState = async () => (await views.groups())[0]?.servers[1]?.sync;
  await expect.poll(readState).toBe("in_sync");
  await primary.client.mset(Object.fromEntries(Array.from({ length: 600 }, (_, index) => [`data:${index}`, 1])));
  await replicas[0]?.client.replicaof("NO", "ONE");
  await replicas[0]?.client.config("SET", "key-load-delay", 100_000);
  await replicas[0]?.client.replicaof("127.0.0.1", primary.port);
  await expect.poll(() => primary.client.info("replication")).toContain("state=online,offset=0,");
  expect(await views.direct("nodes")).toMatch(/replica +copying/);
  await expect.poll(readState).toBe("copying");
});

test("nodes names a client that writes to a replica if both servers are configured", async () => {
  const { primary, replicas } = await startReplicated({ replicas: 1 });
  const views = await open([primary, ...replicas].map(({ url }) => url).join(","));
  expect(await views.direct("nodes")).not.toContain("A client writes");
  const timer = setInterval(() => void replicas[0]?.client.set(LOCK, TOKEN).catch(() => undefined), 100);
  onTestFinished(() => clearInterval(timer));
  await expect.poll(views.groups).toMatchObject([{ findings: [{ kind: "refused_writes" }] }]);
  expect(await views.direct("nodes")).toMatch(/A client writes to \S+, which is a replica and answers READONLY/);
  await expect
    .poll(views.issues, { timeout: 60_000 })
    .toMatchObject([{ severity: "warning", serverFinding: { kind: "refused_writes" } }]);
  expect((await dataOf(callApi("alerts"), alertListSchema)).alerts).toEqual([]);
});

test("a failover would lose a lock that was acquired after the replicas were unlinked", async () => {
  const { url, primary, unlink } = await startBehindSentinels();
  const views = await open(url);
  await unlink();
  await primary.client.set(LOCK, TOKEN, "PX", 600_000);
  await expect
    .poll(async () => (await views.lock(LOCK)).servers?.findings)
    .toMatchObject([{ kind: "no_replica", effect: expect.stringContaining("A failover now would lose this lock") }]);
  const why = await views.direct("why", LOCK);
  expect(why).toMatch(/^No replica of \S+ is in sync.*would lose this lock/);
  expect(why.match(/replica +unlinked +no key/g)).toHaveLength(2);
  expect(why).not.toContain("No action advised");
  const flags = ["--holder", fingerprintOf(TOKEN), "--reason", "test"];
  expect(await views.direct("force-expire", LOCK, ...flags, "--dry-run")).toContain("could bring the lock back");
  expect(await views.direct("force-expire", LOCK, ...flags, "--expiry", "any", "--yes")).toContain(
    "Outcome: force-expired",
  );
});
