// One primary, two replicas and three Sentinels, while the replicas fall behind.

import { expect, test } from "vitest";
import { GET as metrics } from "@/app/metrics/route";
import { alertListSchema } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { callApi, dataOf } from "../../support/console/api";
import { replicaViews, TOKEN } from "../../support/console/replica-views";
import { addressOf, startBehindSentinels } from "../../support/servers/replicated";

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
  expect(await views.direct("force-expire", LOCK, ...flags, "--yes")).toContain("Outcome: force-expired");
});
