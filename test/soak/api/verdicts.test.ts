// Verdicts and summaries of another library's locks on five real servers.

import { expect, onTestFinished, test } from "vitest";
import { describeHeadline } from "@/components/overview/issue-words";
import {
  clusterSchema,
  familyListSchema,
  issueListSchema,
  lockDetailSchema,
  noteAcquireRisk,
  resourceIdOf,
} from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { startLinkedNodes } from "../../support/servers/linked-nodes";
import { until } from "../../support/until";

const JOB = "lock:job";
const A = "0b6f3c1e-52a7-4d19-9c4e-7a81d2f0b351";
const B = "c41d77e0-9a3b-4f52-8e16-05b9f3a6d2c8";
const C = "7e15a9d2-3c08-4b67-a1f4-d92e6b0c5a73";

const detail = (name = JOB) => dataOf(callApi(`locks/${resourceIdOf(name)}`), lockDetailSchema);
const readCluster = () => dataOf(callApi("cluster"), clusterSchema);
const listIssues = async () => (await dataOf(callApi("causes"), issueListSchema)).causes;
const listFamilies = async () => (await dataOf(callApi("families"), familyListSchema)).families;
const remove = (verb: string, value: string) =>
  callApi(`locks/${resourceIdOf(JOB)}/${verb}`, {
    method: "POST",
    body: { fingerprint: fingerprintOf(value), expiry: "any", reason: "stuck job" },
  });

/**
 * @param keys the value on each group of nodes, written before the console starts
 * @param restarted the nodes that restart before that
 */
async function start(keys: Record<string, string> = {}, restarted = "") {
  const nodes = await startLinkedNodes(5);
  onTestFinished(() => nodes.stop());
  const write = async (name: string, values: Record<string, string>) => {
    for (const [names, value] of Object.entries(values)) await nodes.acquire(names, name, value);
  };
  if (restarted !== "") await nodes.restart(restarted);
  await write(JOB, keys);
  await startConsoleForTest((env) => {
    env.REDLOCK_NODES = nodes.setting;
  });
  await settled();
  async function reachOnly(names: string): Promise<void> {
    nodes.cut([...nodes.names].filter((name) => !names.includes(name)).join(""));
    await nodes.restore(names);
    const hasNoticed = async () =>
      (await readCluster()).nodes.every(({ id, state }) => (state === "down") !== names.includes(id));
    await until(hasNoticed, `only "${names}" to be up`);
    if (names === nodes.names) await settled();
  }
  return { nodes, write, reachOnly };
}

test("three tokens on 2, 2 and 1 nodes are a split, and the single key does not hold the lock afterwards", async () => {
  const { nodes, write } = await start();
  await write(JOB, { e: C });
  await settled();
  expect(await detail()).toMatchObject({
    verdict: "held",
    hints: expect.arrayContaining([expect.stringContaining("assumption")]),
  });
  await write(JOB, { ab: A, cd: B });
  await until(async () => (await listIssues()).some(({ kind }) => kind === "split"), "the issue");
  expect(await detail()).toMatchObject({ verdict: "split", holder: null, heldForAtLeastMs: 0 });
  await nodes.on("abcd", (client) => client.del(JOB));
  await settled();
  const { verdict, restartWarning, advice } = await detail();
  expect([verdict, restartWarning, advice.action]).toEqual(["leftover", undefined, "investigate"]);
});

test("a console that starts after a restart warns of the holder that may have lost its key there", async () => {
  await start({ ab: A, cde: B }, "cde");
  const lock = await detail();
  expect(lock).toMatchObject({ verdict: "at_risk", holder: { fingerprint: fingerprintOf(B) } });
  expect(lock.restartWarning).toMatch(
    /[cde] (re)?started .* may have lost a key of this lock.* another client, whose token is on a and b/,
  );
  expect(lock.advice.reason).toContain("may have lost its other keys in a restart");
  expect((await listIssues()).map(({ severity }) => severity)).toEqual(["warning"]);
});

test("an acquire warns of a holder that may have lost its quorum in a restart, and nothing says that it expires soon", async () => {
  await start({ ab: A }, "c");
  const lock = await detail();
  expect(lock).toMatchObject({ verdict: "leftover", severity: "warning", advice: { action: "investigate" } });
  expect(noteAcquireRisk(lock, 0)?.before).toContain("restart");
});

test("an outage adds no split or revoked lock to the held ones", async () => {
  const { write, reachOnly } = await start({ abcde: A });
  await write("lock:split", { ab: B, cd: C });
  await remove("revoke", A);
  const listRows = async () => (await listFamilies()).map(({ status, held }) => `${status} ${held}`).join();
  await until(async () => (await listRows()) === "split 0,revoked 0", "both rows");
  await reachOnly("abc");
  await until(async () => (await listRows()).startsWith("possibly_held"), "the outage");
  expect(await listRows()).toBe("possibly_held 0,revoked 0");
});

test("nodes that are blocked by a script do not vote", async () => {
  const { nodes } = await start();
  await nodes.on("abc", async (client) => {
    await client.config("SET", "lua-time-limit", "20");
    const blocker = client.duplicate().on("error", () => {});
    onTestFinished(() => blocker.disconnect());
    blocker.eval("while true do end", 0).catch(() => {});
  });
  const isBusy = async () =>
    (await readCluster()).nodes.filter(({ faults }) => /BUSY/.test(faults.join())).length === 3;
  await until(isBusy, "three nodes to be busy");
  // The three scripts take the processor, so the other two nodes can be slow for a moment.
  await expect
    .poll(() => Promise.all([readCluster(), listIssues()]))
    .toMatchObject([{ voting: 2 }, [{ kind: "no_quorum", severity: "critical", nodes: ["a", "b", "c"] }]]);
  await nodes.on("abc", (client) => client.script("KILL"));
  await until(async () => (await readCluster()).voting === 5, "all nodes to vote again");
});

test("a token that a force-expire left on a quorum still holds the lock", async () => {
  const { reachOnly } = await start({ abcde: A });
  await reachOnly("ab");
  await remove("force-expire", A);
  await reachOnly("abcde");
  await until(async () => (await listIssues()).some((issue) => issue.forceExpireUnfinished), "the issue");
  const { votes, diagnosis, advice } = await detail();
  expect([votes, diagnosis.headline]).toEqual([3, "A force-expired token still holds the lock"]);
  expect(advice.reason).toContain("still holds the lock");
  expect((await listIssues()).map(describeHeadline)).toEqual([
    `${JOB} has an unfinished force-expire, and is still held`,
  ]);
});

test("a hold that has ended stays ended when the quorum is lost", async () => {
  const { reachOnly } = await start({ abcde: A });
  await reachOnly("abc");
  await remove("force-expire", A);
  await until(
    async () => (await detail()).facts?.previousHold.text.includes("Force-expired") === true,
    "the hold to end",
  );
  await reachOnly("ab");
  await until(async () => (await listFamilies())[0]?.status === "possibly_held", "the row");
  const lock = await detail();
  expect(lock).toMatchObject({ verdict: "possibly_held", firstSeenAt: null, facts: { held: { isKnown: false } } });
  expect(JSON.stringify(lock.advice)).toMatch(/Restore (the node|at least)/);
  expect(await listFamilies()).toMatchObject([{ held: 0, oldestSince: null }]);
});

test("a family counts its locks by status, with the age of the oldest hold", async () => {
  const { write } = await start();
  await write("lock:order:1001", { abcde: A });
  await settled();
  await write("lock:order:1002", { ab: A, cd: B, e: C });
  await until(async () => (await listFamilies())[0]?.severity === "warning", "the split to become an issue");
  expect(await listFamilies()).toMatchObject([
    {
      held: 1,
      statuses: [
        { status: "split", locks: 1 },
        { status: "held", locks: 1 },
      ],
      oldest: { resource: "lock:order:1001" },
      worstLock: { resource: "lock:order:1002" },
    },
  ]);
});
