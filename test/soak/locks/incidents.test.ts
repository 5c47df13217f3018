import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { incidentListSchema } from "@/lib/contract";
import { buildServerShim } from "@/lib/embedded";
import { fingerprintOf } from "@/lib/engine/redis";
import { getCluster } from "@/lib/server";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole, FINGERPRINT } from "../../support/console/api-console";
import { skipWithoutShim } from "../../support/skip";
import { until } from "../../support/until";

// Foreign clients, which know of no restart guard, on real servers: every fault lets a second one in while the first may still act.

const folder = mkdtempSync(join(tmpdir(), "redlock-incidents-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const build = await buildServerShim(folder);
/** Moves the clocks of all servers; null where that cannot be done. */
const shim = build.kind === "built" ? build.forServer("clocks") : null;

const { act, cluster, detail, holders, list, ownConsole, server, setByHand } = apiConsole(5, shim?.env);
beforeEach(ownConsole);

const OTHER = "f".repeat(40);
const EVERYWHERE = "abcde";
/** What is known of a node is up to so old: a fault sooner than this after an acquire may have come before it, milliseconds. */
const KNOWN_WELL_MS = 2500;

/** The second one takes ten seconds more. */
const CLOCK_STEPS = [
  { how: "beyond the end of the lock", aheadMs: 90_000, by: "1m" },
  { how: "to shortly before its end", aheadMs: 50_000, by: "(49|50)" },
];

const incidents = async () =>
  (await dataOf(callApi("incidents"), incidentListSchema)).incidents.flatMap((incident) =>
    incident.kind === "double_holder" ? [incident] : [],
  );
const about = async (resource: string) => (await incidents()).find(({ lock }) => lock.resource === resource);

const READ_EVERY_MS = 100;

/** Reads like an open page until the condition holds. */
async function watchUntil(condition: () => Promise<boolean>, what: string): Promise<void> {
  let readAt = Number.NEGATIVE_INFINITY;
  await until(async () => {
    if (performance.now() - readAt < READ_EVERY_MS) return false;
    await list();
    readAt = performance.now();
    return condition();
  }, what);
}

/** The first client acquires these locks, and the console has known it for a while. */
async function holdFirst(names: string, ...resources: readonly string[]): Promise<void> {
  await Promise.all(resources.map((resource) => setByHand(resource, names)));
  const isHeld = async (resource: string) => (await detail(resource)).holder?.fingerprint === FINGERPRINT;
  await watchUntil(async () => (await Promise.all(resources.map(isHeld))).every(Boolean), "the first holder");
  const seenAt = performance.now();
  await watchUntil(async () => performance.now() - seenAt > KNOWN_WELL_MS, "the first holder to be known for a while");
}

/** What `node-redlock` does: `SET NX PX` everywhere. @returns how many nodes granted */
async function acquireAsAnother(resource: string): Promise<number> {
  const votes = await Promise.all(
    [...EVERYWHERE].map((name) => server(name).client.set(resource, OTHER, "PX", 60_000, "NX")),
  );
  return votes.filter((vote) => vote === "OK").length;
}

async function expectIncident(resource: string, kind: string, text: RegExp) {
  await watchUntil(async () => (await about(resource)) !== undefined, "the incident");
  const incident = await about(resource);
  expect(incident).toMatchObject({
    first: { fingerprint: FINGERPRINT },
    second: { fingerprint: fingerprintOf(OTHER) },
    cause: { kind, text: expect.stringMatching(text) },
  });
  // The first had 60 s; whoever waits longest for a fault still leaves most of it.
  expect(incident?.overlapMs).toBeGreaterThan(20_000);
  expect(incident?.overlapMs).toBeLessThan(60_000);
  return incident;
}

describe("two tokens with a majority at a time, and why", () => {
  test("a node restarted empty, whether the console has found it again by then or not", async () => {
    const resources = Array.from({ length: 50 }, (_, index) => `restarted-${index}`);
    await holdFirst("abc", ...resources);
    await server("c").restart();
    for (const resource of resources) {
      expect(await acquireAsAnother(resource)).toBe(3);
      await cluster(); // takes its time, so that some come before the console's connections are back and some after
    }
    const isTold = async () => {
      const told = (await incidents()).map(({ lock }) => lock.resource);
      return resources.every((resource) => told.includes(resource));
    };
    await watchUntil(isTold, "an incident for each lock");
    const incident = await expectIncident("restarted-0", "restarted", /^Node c restarted/);
    expect(incident?.nodes.map(({ node, fate }) => `${node} ${fate}`)).toEqual(["a kept", "b kept", "c restarted"]);
    const { timeline } = incident ?? { timeline: [] };
    expect(timeline.map(({ at }) => at)).toEqual(timeline.map(({ at }) => at).toSorted((x, y) => x - y));
  });

  test("nodes flushed without a restart, and an open page hears of it", async () => {
    const heard: string[] = [];
    const unsubscribe = (await getCluster()).events.subscribe((event) => {
      if (event.name === "incident") heard.push(event.data.lock.resource);
    });
    await holdFirst(EVERYWHERE, "flushed");
    await Promise.all([..."cde"].map((name) => server(name).client.flushall()));
    expect(await acquireAsAnother("flushed")).toBe(3);
    await expectIncident("flushed", "flushed", /flushed .* on nodes c, d, e/);
    await until(() => heard.includes("flushed"), "the event");
    unsubscribe();
  });

  test("an expiry shortened by somebody", async () => {
    await holdFirst(EVERYWHERE, "shortened");
    await Promise.all([..."cde"].map((name) => server(name).client.pexpire("shortened", 2000)));
    for (const name of "cde")
      await watchUntil(async () => (await server(name).client.exists("shortened")) === 0, "the shortened expiry");
    await watchUntil(async () => (await acquireAsAnother("shortened")) > 0, "the second holder");
    await expectIncident("shortened", "shortened", /^The TTL was shortened by .* on nodes c, d, e/);
  });

  test.for(CLOCK_STEPS)("clocks put forward $how", async ({ aheadMs, by }, context) => {
    if (build.kind === "unavailable") return skipWithoutShim(context, build.reason);
    const resource = `forward-${aheadMs}`;
    await holdFirst(EVERYWHERE, resource);
    shim?.stepClock(aheadMs);
    await watchUntil(async () => (await holders(resource)).every((token) => token === null), "the early end");
    expect(await acquireAsAnother(resource)).toBe(5);
    await expectIncident(resource, "clock", new RegExp(`^The clock of nodes a, b, c, d, e jumped forward by ${by}`));
    shim?.stepClock(0);
  });

  test("a lock that an operator of this console forced", async () => {
    await holdFirst(EVERYWHERE, "forced");
    const body = { fingerprint: FINGERPRINT, expiry: "any", reason: "the job hangs" };
    expect((await act("forced", "force-expire", body)).status).toBe(200);
    expect(await acquireAsAnother("forced")).toBe(5);
    await expectIncident("forced", "forced", /^Force-expired by .*: “the job hangs”/);
    expect((await detail("forced")).timeline.map(({ kind }) => kind)).toContain("forced");
  });
});

test("a release and the next holder are no incident, and neither is a release that missed a node", async () => {
  await holdFirst(EVERYWHERE, "released", "releasede");
  for (const left of ["", "e"]) {
    const released = [...EVERYWHERE].filter((name) => !left.includes(name));
    await Promise.all(released.map((name) => server(name).client.del(`released${left}`)));
    await acquireAsAnother(`released${left}`);
  }
  const startedAt = performance.now();
  await watchUntil(async () => performance.now() - startedAt > 4000, "the watch to make up its mind");
  expect((await incidents()).map(({ lock }) => lock.resource)).not.toContain("released");
  expect((await incidents()).map(({ lock }) => lock.resource)).not.toContain("releasede");
});
