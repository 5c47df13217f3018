import { beforeEach, expect, test } from "vitest";
import { forceExpireAnswerSchema } from "@/lib/api/actions";
import { type Issue, issueListSchema } from "@/lib/contract";
import { getCluster } from "@/lib/server";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole, FINGERPRINT, TOKEN } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { until } from "../../support/until";

const { remove, cluster, detail, everywhere, list, ownConsole, server, setByHand } = apiConsole(5);
beforeEach(ownConsole);
const POLL = { timeout: 15_000 };

/** Only issues about locks and unavailable nodes matter here. */
const listIssues = async (): Promise<Issue[]> =>
  (await dataOf(callApi("causes"), issueListSchema)).causes.filter(({ trouble }) => trouble !== "faulty");
const forceExpire = (resource: string) =>
  dataOf(remove(resource, "force-expire", { fingerprint: FINGERPRINT, reason: "crashed" }), forceExpireAnswerSchema);

/** @param expiresAt epoch milliseconds; null without a TTL */
async function forceExpireDuringOutage(resource: string, expiresAt: number | null): Promise<void> {
  const words = [resource, TOKEN, ...(expiresAt === null ? [] : ["PXAT", expiresAt])];
  await everywhere((client) => client.call("SET", words));
  await detail(resource);
  // A key that is written after the restart would be a later holder's, once the console sees that write.
  for (const name of "de") await server(name).client.save();
  for (const name of "de") await server(name).kill();
  await until(async () => (await cluster()).voting === 3, "two nodes to be down");
  await forceExpire(resource);
  for (const name of "de") await server(name).restart();
}

test("remaining keys without a TTL keep the kind that fires an alert, and are not known to be old", async () => {
  await forceExpireDuringOutage("lock:report", null);
  await expect.poll(listIssues, POLL).toMatchObject([{ kind: "no_expiry", advice: { action: "investigate" } }]);
  await expect.poll(() => detail("lock:report"), POLL).toMatchObject({ unclearKeys: { nodes: ["d", "e"] } });
  expect((await detail("lock:report")).missedKeys).toBeUndefined();
});

test("locks that end while a request waits for the database are left out of its issues", async () => {
  await forceExpireDuringOutage("invoice:7", Date.now() + 3_600_000);
  await everywhere((client) => client.set("lock:forever", TOKEN));
  await expect.poll(listIssues, POLL).toMatchObject([{ kind: "no_expiry" }, { kind: "leftover" }]);
  const { inventory, status } = await getCluster();
  const waiting = await inventory.issues(status());
  await everywhere((client) => client.del("invoice:7", "lock:forever"));
  await expect.poll(() => list(), POLL).toMatchObject({ total: 0 });
  expect(waiting.list().causes.flatMap(({ items }) => items)).toEqual([]);
});

test("an unfinished force-expire is one issue until its keys are gone, also during the next outage", async () => {
  await forceExpireDuringOutage("invoice:9", Date.now() + 3_600_000);
  await settled();
  // Nobody force-expired this one.
  await setByHand("invoice:8", "de");
  const issue = { kind: "leftover", names: "invoice:9", advice: { action: "force_expire" } };
  await expect.poll(listIssues, POLL).toMatchObject([{ ...issue, counts: { leftover: 1 } }]);
  const [before] = await listIssues();

  await server("a").kill();
  const outage = { kind: "nodes", items: [{ resource: "invoice:8" }] };
  await expect.poll(listIssues, POLL).toMatchObject([outage, { ...issue, counts: { possibly_held: 1 } }]);
  const [, during] = await listIssues();
  expect(during).toMatchObject({ id: before?.id, advice: (await detail("invoice:9")).advice });
  const { locks } = await list(`?q=${encodeURIComponent(during?.search ?? "")}`);
  expect(locks.map(({ resource }) => resource)).toContain("invoice:9");

  await forceExpire("invoice:9");
  await expect.poll(listIssues, POLL).toMatchObject([outage]);
  await server("a").restart();
});
