import { createRequire } from "node:module";
import { Redis } from "ioredis";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { incidentListSchema, isPossibleOverlap, issueListSchema, TIMING_ERROR_MS } from "@/lib/contract";
import { fingerprintOf, Redlock } from "@/lib/engine/redis";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole } from "../../support/console/api-console";
import { ageMarkers } from "../../support/engine/default-guard";
import { until } from "../../support/until";

const OtherRedlock: typeof import("@/lib/engine/compat").default = createRequire(import.meta.url)("redlock-5").default;

const { detail, ownConsole, server } = apiConsole(5);
beforeEach(ownConsole);

const TTL_MS = 60_000;

const listIssues = async () =>
  (await dataOf(callApi("causes"), issueListSchema)).causes.map(({ severity, kind }) => `${severity} ${kind}`);
const listIncidents = async (resource: string) =>
  (await dataOf(callApi("incidents"), incidentListSchema)).incidents.flatMap((incident) =>
    incident.kind === "double_holder" && incident.lock.resource === resource ? incident : [],
  );
const untilIssue = (issue: string) => until(async () => (await listIssues()).includes(issue), issue);

function openEngine(letters: string, clientName: string): Redlock {
  const urls = [...letters].map((name) => server(name).url);
  const redlock = new Redlock(urls, { clientName, nodeTimeoutMs: 5000 });
  onTestFinished(() => redlock.quit());
  return redlock;
}

test("clients of the engine on different masters are a warning first, and a proven overlap when both hold one lock", async () => {
  const [old, young] = [openEngine("abc", "old"), openEngine("cde", "new")];
  await (await old.acquire(["orders:2"], TTL_MS)).release();
  await (await young.acquire(["orders:3"], TTL_MS)).release();
  await untilIssue("warning different_masters");
  expect(await listIncidents("orders:1")).toEqual([]);
  // While d and e are new, the restart guard prevents the overlap.
  await ageMarkers([..."abcde"].map(server), 2 * TTL_MS);

  const first = await old.acquire(["orders:1"], TTL_MS);
  // The console cannot order two starts that are closer than its timing error.
  const distinctAt = Date.now() + 2 * TIMING_ERROR_MS;
  await until(() => Date.now() > distinctAt, "the timing error to pass");
  const askedAt = Date.now();
  const second = await young.acquire(["orders:1"], TTL_MS);
  await untilIssue("critical two_holders");
  await until(async () => (await listIncidents("orders:1")).some((each) => !isPossibleOverlap(each)), "the proof");
  expect((await detail("orders:1")).advice?.action).toBe("investigate");
  const releasedAt = Date.now();
  await Promise.all([first.release(), second.release()]);
  await until(async () => !(await listIssues()).includes("critical two_holders"), "the issue to end");

  const incidents = await listIncidents("orders:1");
  expect(incidents).toMatchObject([
    {
      cause: { kind: "different_masters" },
      first: { fingerprint: fingerprintOf(first.value), label: "old" },
      second: { fingerprint: fingerprintOf(second.value), label: "new" },
    },
  ]);
  expect(incidents[0]?.at).toBeGreaterThan(askedAt - TIMING_ERROR_MS);
  expect(incidents[0]?.overlapMs).toBeLessThan(releasedAt - askedAt + TIMING_ERROR_MS);
});

test("node-redlock on different masters is a possible overlap, and its minority is not called harmless", async () => {
  const open = (letters: string) => {
    const clients = [...letters].map((name) => new Redis(server(name).url));
    onTestFinished(() => void clients.map((client) => client.disconnect()));
    return new OtherRedlock(clients);
  };
  const first = await open("abc").acquire(["lock:report"], TTL_MS);
  let second = await open("cde").acquire(["lock:report"], TTL_MS);
  await until(async () => {
    second = await second.extend(TTL_MS);
    return (await listIssues()).includes("warning two_holders");
  }, "the warning");
  await until(async () => (await listIncidents("lock:report")).length > 0, "the incident");
  const incidents = await listIncidents("lock:report");
  expect(incidents).toMatchObject([
    {
      cause: { kind: "different_masters" },
      first: { fingerprint: fingerprintOf(first.value) },
      second: { fingerprint: fingerprintOf(second.value) },
    },
  ]);
  expect(incidents.map(isPossibleOverlap)).toEqual([true]);

  await first.release();
  await until(async () => (await detail("lock:report")).verdict === "possibly_held", "the minority to count");
  expect((await detail("lock:report")).advice?.action).not.toBe("none");
  await second.release();
});
