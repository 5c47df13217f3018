// The harm that a trace finds reaches the lock's detail, the list of issues and `why`.

import { createHash, randomUUID } from "node:crypto";
// biome-ignore lint/style/noRestrictedImports: the times of the commands are what is traced
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { issueListSchema, lockDetailSchema, traceSchema } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { PATIENT_MS, startConsoleForTest } from "../../support/console/api-console";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { settled } from "../../support/console/settled";
import { connectFrom } from "../../support/locks/host-client";
import { until } from "../../support/until";

const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");
const as = (role: string) => ({ authorization: `Bearer ${sha256(role)}` });
const TOKENS = ["viewer", "admin"].map((role) => ({ name: role, role, sha256: sha256(sha256(role)) }));

let cli: CommandLine;
beforeAll(async () => {
  cli = await makeCommandLine();
}, 300_000);
afterAll(() => cli.remove());

/** The letters and servers of the running console's nodes. */
let all: string;
const listServers = () => cli.servers.slice(0, all.length);

async function start(nodes: string): Promise<string> {
  all = nodes;
  const dataDir = await startConsoleForTest((env) => {
    env.REDLOCK_NODES = cli.nodes.slice(0, all.length).join(",");
    env.REDLOCK_NODE_TIMEOUT_MS = String(PATIENT_MS);
    env.REDLOCK_TOKENS = JSON.stringify(TOKENS);
  });
  await settled();
  return dataDir;
}

async function trace(key: string, work: () => Promise<unknown>): Promise<void> {
  const body = { durationMs: 30_000, allNodes: "always" };
  const answer = dataOf(callApi(`locks/${key}/trace`, { method: "POST", body, headers: as("admin") }), traceSchema);
  for (const { client } of listServers())
    await until(async () => /flags=O/.test(String(await client.client("LIST"))), "MONITOR");
  await pause();
  await work();
  await pause();
  await callApi("trace/running", { method: "DELETE", headers: as("admin") });
  await answer;
}

/** The join leaves out commands within 100 ms of either end of a trace. */
const pause = () => sleep(300);
const readLock = (key: string, role: string) =>
  dataOf(callApi(`locks/${key}`, { headers: as(role) }), lockDetailSchema);
const readIssues = (role: string) => dataOf(callApi("causes", { headers: as(role) }), issueListSchema);

async function traceDeletion(key: string) {
  const holder = await connectFrom("127.0.0.11", cli.servers, key);
  const rival = await connectFrom("127.0.0.12", cli.servers, key);
  const [first, second] = [randomUUID(), randomUUID()];
  await trace(key, async () => {
    await holder.acquire(all, first);
    await pause();
    await rival.acquire(all, randomUUID());
    await rival.send(all, "DEL", key);
    await rival.acquire(all, second);
    await pause();
    await holder.release(all, first);
    await rival.release(all, second);
  });
  return holder;
}

test("harm is a warning without an alert, until a trace sees the lock work", async () => {
  const key = "lock:charge";
  const dataDir = await start("abc");
  const holder = await traceDeletion(key);

  const { traceWarning, advice, status } = await readLock(key, "admin");
  expect(traceWarning?.text).toContain("127.0.0.12 deleted the keys of 127.0.0.11");
  expect({ status, advice }).toMatchObject({ status: "free", advice: { nextStep: traceWarning?.fix, buttons: [] } });
  // Alerts are derived from `causes`.
  expect(await readIssues("admin")).toMatchObject({ causes: [], traceWarnings: [{ ...traceWarning, resource: key }] });

  const concealed = { text: expect.stringContaining("A client deleted the keys of another client") };
  expect((await readLock(key, "viewer")).traceWarning).toMatchObject(concealed);
  expect((await readIssues("viewer")).traceWarnings).toMatchObject([{ ...concealed, resource: key }]);
  const audit = await (await callApi("audit", { headers: as("viewer") })).text();
  expect(audit).toContain("deleted_by_other");
  expect(audit).not.toMatch(/127\.0\.0\.1[12]/);

  // Another process learns of it from the audit log.
  const { out, err } = await cli.run(["why", key], { REDLOCK_DATA_DIR: dataDir });
  expect(out).toMatch(/^Warning from a trace .* ago: A client deleted .*\nFix: After a refused attempt/);
  expect(out + err).not.toMatch(/Inferred from a trace|No action|run:? .*trace/);

  await trace(key, async () => {});
  expect((await readLock(key, "admin")).traceWarning).toEqual(traceWarning);
  const token = randomUUID();
  await trace(key, () => holder.acquire(all, token).then(() => holder.release(all, token)));
  expect((await readLock(key, "admin")).traceWarning).toBeUndefined();
  expect((await readIssues("admin")).traceWarnings).toBeUndefined();
});

test("a viewer gets the warning of a hidden key without its name", async () => {
  const key = "session:qzxnameqzx";
  // One token on several masters would confirm the key as a lock, which everybody sees.
  await start("a");
  await traceDeletion(key);
  expect((await readIssues("admin")).traceWarnings).toMatchObject([{ resource: key }]);
  expect((await readIssues("viewer")).traceWarnings).toMatchObject([{ resource: null }]);
  expect((await readLock(key, "viewer")).traceWarning).toBeUndefined();
  expect(await (await callApi("audit", { headers: as("viewer") })).text()).not.toContain(key);
});
