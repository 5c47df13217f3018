// One primary, two replicas and three Sentinels, which fail over.

import { expect, onTestFinished, test } from "vitest";
import { alertListSchema, incidentListSchema } from "@/lib/contract";
import { getCluster } from "@/lib/server";
import { callApi, dataOf } from "../../support/console/api";
import { OTHER_TOKEN, replicaViews, TOKEN } from "../../support/console/replica-views";
import { settled } from "../../support/console/settled";
import { addressOf, startBehindSentinels } from "../../support/servers/replicated";
import { until } from "../../support/until";

const LOCK = "lock:stock";
const open = replicaViews();

/** Repeats a command until the test ends, and ignores its errors. */
function repeat(command: () => Promise<unknown>): void {
  const timer = setInterval(() => void command().catch(() => undefined), 200);
  onTestFinished(() => clearInterval(timer));
}

async function listAlerts() {
  return (await dataOf(callApi("alerts"), alertListSchema)).alerts;
}

test("a direct command dates a failover by the Sentinels, and says that an earlier holder may still work", async () => {
  const { url, primary, unlink, untilPromoted } = await startBehindSentinels();
  const views = await open(url);
  await unlink();
  await primary.client.set(LOCK, TOKEN, "PX", 600_000);
  await primary.kill();
  const promoted = await untilPromoted();
  await promoted.client.set(LOCK, OTHER_TOKEN, "PX", 600_000, "NX");
  await expect
    .poll(() => views.direct("why", LOCK))
    .toMatch(
      new RegExp(`According to the Sentinels, ${addressOf(promoted)} took over in a failover \\d+s ago.*still working`),
    );
  await expect.poll(views.groups).toMatchObject([{ failover: { from: addressOf(primary) } }]);
  expect(await views.findings(LOCK)).toContain("failover");
});

test("a client that keeps writing to the former primary is told to reconnect, and no alert is sent", async () => {
  const { url, primary, sentinels, untilPromoted } = await startBehindSentinels();
  const views = await open(url);
  const fail = () => sentinels[0]?.client.call("SENTINEL", "FAILOVER", "main").then(Boolean, () => false) ?? false;
  await until(fail, "a replica that can be promoted");
  const promoted = await untilPromoted();
  await until(async () => (await primary.client.info("replication")).includes("role:slave"), "the demotion", 90_000);
  repeat(() => primary.client.set(LOCK, TOKEN, "PX", 20_000, "NX"));
  const step = `Reconnect that client to the primary, ${addressOf(promoted)}`;
  await expect.poll(async () => (await views.lock(LOCK)).advice.nextStep).toContain(step);
  const why = await views.direct("why", LOCK);
  expect(why).toContain(`A client writes to ${addressOf(primary)}, which is a replica and answers READONLY`);
  expect(why).toContain(`Advice: Investigate. ${step}`);
  expect(await views.direct("nodes")).toMatch(/Refuses writes from a client: \d+ READONLY errors/);
  expect(await listAlerts()).toEqual([]);
});

test("two primaries with a holder each are shown with both keys, send an alert, and keep the lost lock's issue", async () => {
  const { url, primary, unlink, untilPromoted } = await startBehindSentinels();
  const views = await open(url, { REDLOCK_KEY_PATTERNS: "lock:*" });
  await primary.client.set("lock:other", TOKEN, "PX", 600_000);
  await settled();
  await unlink();
  // A loss is proven only if the console has read the primary's offset between the unlinking and the acquire.
  await (await getCluster()).masters[0]?.probe();
  await settled();
  await primary.client.set(LOCK, TOKEN, "PX", 30_000);
  await until(async () => (await views.lock(LOCK)).verdict === "held", "the first holder");
  await settled();
  await primary.client.call("ACL", "SETUSER", "sentinel", "-@all");
  const promoted = await untilPromoted();
  repeat(() => promoted.client.set(LOCK, OTHER_TOKEN, "PX", 15_000));
  const headline = `The former primary ${addressOf(primary)} still accepts writes, and has this lock with another value`;
  await expect
    .poll(async () => (await views.lock(LOCK)).servers?.findings[0])
    .toMatchObject({ headline, severity: "critical" });
  // A renewal that is still unread when the console leaves that server could have been a release.
  repeat(() => primary.client.set(LOCK, TOKEN, "PX", 15_000));
  const why = await views.direct("why", LOCK);
  expect(why.startsWith(headline), why).toBe(true);
  expect(why).toMatch(/ primary +has the key +\d.*former primary +another value +\d/s);
  expect(why).toContain("Making it a replica discards its writes");

  await expect
    .poll(listAlerts, { timeout: 90_000 })
    .toContainEqual(expect.objectContaining({ cause: "two_holders", title: expect.stringContaining("two primaries") }));
  // The first holder's key would have expired by now, had it not been renewed on the former primary.
  const issues = await views.issues();
  expect(issues[0]).toMatchObject({ severity: "critical", serverFinding: { kind: "two_primaries" } });
  expect(issues.filter(({ kind }) => kind === "lost")).toMatchObject([{ names: LOCK }]);
  expect(issues.find(({ kind }) => kind === "lost")?.past).toBeUndefined();
});

test("a lock that both primaries granted stays an incident and an issue after the demotion", async () => {
  const { url, primary, unlink, untilPromoted } = await startBehindSentinels();
  const views = await open(url, { REDLOCK_KEY_PATTERNS: "lock:*" });
  await unlink();
  await primary.client.call("ACL", "SETUSER", "sentinel", "-@all");
  const promoted = await untilPromoted();
  await promoted.client.set(LOCK, OTHER_TOKEN, "PX", 300_000, "NX");
  await until(async () => (await getCluster()).inventory.findListed([LOCK]).length > 0, "the lock on the new primary");
  await primary.client.set(LOCK, TOKEN, "PX", 300_000, "NX");
  const listOverlaps = async () =>
    (await dataOf(callApi("incidents"), incidentListSchema)).incidents.filter(({ kind }) => kind === "double_holder");
  const overlaps = [{ lock: { resource: LOCK }, cause: { kind: "failover" } }];
  await expect.poll(listOverlaps).toMatchObject(overlaps);

  await primary.client.call("REPLICAOF", "127.0.0.1", promoted.port);
  await expect.poll(() => views.findings(LOCK)).not.toContain("two_primaries");
  expect(await listOverlaps()).toMatchObject(overlaps);
  expect((await views.issues()).filter(({ kind }) => kind === "lost")).toMatchObject([{ names: LOCK }]);
});

test("a former primary that restarts without its replication ID, and cannot be demoted, is a second primary", async () => {
  const { url, primary, sentinels, untilPromoted } = await startBehindSentinels({ replicas: 1 });
  const views = await open(url);
  await primary.kill();
  const promoted = await untilPromoted();
  await expect
    .poll(views.groups)
    .toMatchObject([{ servers: [{ address: addressOf(promoted), uptimeMs: expect.any(Number) }, {}] }]);
  for (const { client } of sentinels)
    for (const command of ["SLAVEOF", "REPLICAOF"])
      await client.call("SENTINEL", "SET", "main", "rename-command", command, "UNKNOWN");
  await primary.restart();
  expect(await primary.client.info("replication")).toMatch(/role:master.*master_replid2:0{40}/s);
  await expect.poll(views.groups).toMatchObject([{ servers: [{}, { role: "second_primary" }] }]);
  expect(await views.findings(LOCK)).toContain("two_primaries");
  expect(await views.direct("nodes")).toMatch(/also accepts writes.*If it now belongs to another service/);
});
