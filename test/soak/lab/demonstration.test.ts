import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import {
  alertListSchema,
  clusterSchema,
  issueListSchema,
  lockDetailSchema,
  lockListSchema,
  resourceIdOf,
  statsSchema,
} from "@/lib/contract";
import { bundleDemonstrationClient } from "../../../lib/setup/bundle.mjs";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { redisCli } from "../../support/console/console";

startConsoleForFile(() => bundleDemonstrationClient(process.cwd()));

const POLL = { timeout: 45_000, interval: 500 };
const INVOICES = Array.from({ length: 12 }, (_, index) => `invoices:${2041 + index}`);
const REPORT = "reports:daily-sales";

const readLock = (resource: string) => dataOf(callApi(`locks/${resourceIdOf(resource)}`), lockDetailSchema);
const readCluster = () => dataOf(callApi("cluster"), clusterSchema);
const listLocks = async () => (await dataOf(callApi("locks"), lockListSchema)).locks.map(({ resource }) => resource);
const listKinds = async (): Promise<string[]> =>
  (await dataOf(callApi("causes"), issueListSchema)).causes.map(({ kind }) => kind);
/** Without the mail worker's issue, which no action resolves. */
const listIssues = async () => (await listKinds()).filter((kind) => kind !== "expiring");
const readAdvice = async (resources: string[]) =>
  (await Promise.all(resources.map(readLock))).map(({ advice }) => advice?.action).sort();

async function post(path: string, body: object): Promise<void> {
  const response = await callApi(path, { method: "POST", body });
  expect(response.ok, await response.text()).toBe(true);
}
const setRunning = (running: boolean): Promise<void> => post("demonstration", { running });

function countProcesses(): number {
  const lines = execFileSync("ps", ["-Aww", "-o", "ppid=,args="], { encoding: "utf8" }).split("\n");
  return lines.filter((line) => Number.parseInt(line, 10) === process.pid && line.includes("demonstration-client"))
    .length;
}

test("following the advice resolves the crashed holder, which comes first, and the hung holder", {
  timeout: 200_000,
}, async () => {
  await setRunning(true);
  await expect.poll(() => readAdvice(INVOICES.slice(0, 2)), POLL).toEqual(["force_expire", "force_expire"]);
  // Work counts as progressing for a minute after its last report.
  await expect.poll(() => readAdvice([REPORT]), { ...POLL, timeout: 105_000 }).toEqual(["request_release"]);
  expect(await readLock("reports:yearly-archive")).toMatchObject({ status: "held", advice: { action: "none" } });
  await expect.poll(listKinds, POLL).toEqual(["client", "stuck", "expiring"]);
  expect((await readLock("invoices:2041")).heldForAtLeastMs).toBeGreaterThan(30 * 60_000);
  expect((await readCluster()).guard.quarantineMs).toBeLessThan(120_000);
  expect((await readLock(REPORT)).waiters?.clients).toMatchObject([{ name: "checkout-api" }, { name: "checkout-api" }]);

  for (const { id, advice, holder } of await Promise.all([...INVOICES, REPORT].map(readLock))) {
    const body = { fingerprint: holder?.fingerprint, reason: "as advised" };
    if (advice?.action === "request_release") await post(`locks/${id}/request-release`, body);
    if (holder?.client?.name !== "invoice-worker") continue;
    expect(() => process.kill(Number(holder?.client?.pid), 0)).toThrow("ESRCH");
    await post(`locks/${id}/force-expire`, body);
  }
  const listHolders = async () =>
    (await Promise.all([...INVOICES, REPORT].map(readLock))).flatMap(({ holder }) =>
      holder === null || holder.client?.name === "checkout-api" ? [] : [holder.client?.name],
    );
  await expect.poll(listHolders, POLL).toEqual([]);
  await expect.poll(listIssues, POLL).toEqual([]);
});

test("the holder of a plain lock is identified, and healthy work fills the statistics", async () => {
  await setRunning(true);
  const readConnection = async () =>
    (await dataOf(callApi("locks?q=shop:lock:image:*"), lockListSchema)).locks[0]?.holder?.connection;
  await expect.poll(readConnection, POLL).toMatchObject({ name: "image-resizer", status: "open" });
  const listHealthy = async () => {
    const { patterns } = await dataOf(callApi("stats"), statsSchema);
    return patterns.filter(({ holds, expired }) => holds > 0 && expired === 0).map(({ pattern }) => pattern);
  };
  await expect
    .poll(listHealthy, POLL)
    .toEqual(
      expect.arrayContaining(["shop:lock:cart:*", "shop:lock:payment:*", "shop:lock:export:*", "shop:lock:image:*"]),
    );
});

test("stopping leaves no process, lock, issue or alert, including those of the crashed holder", {
  timeout: 60_000,
}, async () => {
  await setRunning(false);
  await setRunning(true);
  await expect.poll(countProcesses, POLL).toBe(5);
  await expect.poll(listLocks, POLL).toEqual(expect.arrayContaining([...INVOICES, REPORT]));
  await setRunning(false);
  expect(countProcesses()).toBe(0);
  for (const resource of [...INVOICES, REPORT, "newsletter:weekly"])
    expect((await readLock(resource)).verdict).toBe("free");
  await expect.poll(listKinds, POLL).toEqual([]);
  await expect.poll(listLocks, POLL).toEqual([]);
  for (const { address } of (await readCluster()).nodes)
    await expect.poll(() => redisCli(address, "CLIENT", "LIST"), POLL).not.toMatch(/flags=\w*O/);
  const listFiring = async () =>
    (await dataOf(callApi("alerts"), alertListSchema)).alerts.filter(({ endedAt }) => endedAt === null);
  await expect.poll(listFiring, POLL).toEqual([]);
});

test("stopping removes the crashed holder's revoked keys, but no key that a user wrote under its names", {
  timeout: 60_000,
}, async () => {
  await setRunning(true);
  await expect.poll(countProcesses, POLL).toBe(5);
  const { nodes } = await readCluster();
  const onNodes = (...args: string[]) => Promise.all(nodes.map(({ address }) => redisCli(address, ...args)));
  const findTarget = async (resource: string) => ({
    fingerprint: (await readLock(resource)).holder?.fingerprint,
    expiry: "any",
  });
  const revoke = async (resource: string) =>
    post(`locks/${resourceIdOf(resource)}/revoke`, { ...(await findTarget(resource)), reason: "test" });
  await revoke("invoices:2041");
  const items = [{ resource: "invoices:2042", ...(await findTarget("invoices:2042")) }];
  await post("locks/bulk/revoke", { items, statuses: "any", reason: "test" });
  await revoke("invoices:2043");
  const users = ["invoices:2043", "invoices:2044", "invoices:2045"];
  for (const name of users) await onNodes("SET", name, "f".repeat(40), "PX", "600000");
  await revoke("invoices:2045");
  for (const name of ["invoices:2041", "invoices:2042", "invoices:2045"])
    expect(await onNodes("GET", name)).toEqual(nodes.map(() => expect.stringMatching(/^revoked:/)));

  await setRunning(false);
  for (const name of INVOICES)
    await expect.poll(() => onNodes("EXISTS", name), POLL).toEqual(nodes.map(() => (users.includes(name) ? "1" : "0")));
});
