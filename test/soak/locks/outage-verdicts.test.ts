import { once } from "node:events";
import { createRequire } from "node:module";
import { Redis } from "ioredis";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { getCluster } from "@/lib/server";
import { apiConsole, FINGERPRINT } from "../../support/console/api-console";
import { makeCommandLine } from "../../support/console/command-line";
import { until } from "../../support/until";

const { act, detail, list, ownConsole, server, setByHand } = apiConsole(5);
beforeEach(ownConsole);
const NodeRedlock: typeof Redlock = createRequire(import.meta.url)("redlock-5").default;

async function firingAlerts(): Promise<string[]> {
  const { alerts } = await (await getCluster()).alerts.list(Date.now());
  return alerts.filter(({ endedAt }) => endedAt === null).map(({ cause }) => cause);
}

test("a force-expire counts as two holders only once the old token is written again", async () => {
  const { incidents, tally } = await getCluster();
  const counted = (): number => [...tally.incidents.series()].reduce((sum, { value }) => sum + value, 0);
  await setByHand("door");
  await until(async () => (await list()).locks[0]?.votes === 5, "the first holder");
  expect(
    (await act("door", "force-expire", { fingerprint: FINGERPRINT, expiry: "any", reason: "worker died" })).status,
  ).toBe(200);
  await setByHand("door", "abcd", "f".repeat(32));
  await until(() => incidents.list().length > 0, "the possible overlap");
  expect([...tally.possibleOverlaps.series()]).toMatchObject([{ value: 1 }]);
  expect(counted()).toBe(0);

  await setByHand("door", "e");
  await until(async () => (await firingAlerts()).includes("two_holders"), "the alert");
  expect([counted(), incidents.list().length]).toEqual([1, 1]);
});

test("locks whose holders aborted in an outage are not held, for a running console or a command started later", async () => {
  const commands = await makeCommandLine();
  const urls = [..."abcde"].map((name) => server(name).url);
  const clients = urls.map((url) => new Redis(url, { maxRetriesPerRequest: 0 }).on("error", () => undefined));
  const settings = { retryCount: 2, automaticExtensionThreshold: 2000 };
  const libraries = {
    ours: new Redlock(urls, { ...settings, nodeTimeoutMs: 1000 }),
    theirs: new NodeRedlock(clients, settings),
  };
  const checks = new AbortController();
  const checked = once(checks.signal, "abort");
  let aborted = 0;
  const jobs = Object.entries(libraries).map(([resource, redlock]) =>
    redlock.using([resource], 20_000, async (signal) => {
      await once(signal, "abort");
      aborted += 1;
      await checked;
    }),
  );
  const settled = Promise.allSettled(jobs);
  onTestFinished(async () => {
    checks.abort();
    await libraries.ours.shutdown();
    for (const client of clients) client.disconnect();
    await Promise.all([settled, commands.remove()]);
  });
  await until(async () => (await list()).locks.filter(({ votes }) => votes === 5).length === 2, "both locks");

  await Promise.all([server("d").kill(), server("e").kill()]);
  await until(async () => (await firingAlerts()).includes("one_failure_away"), "the first alert");
  await server("c").kill();
  await until(async () => (await firingAlerts()).includes("no_quorum"), "the worse alert");
  expect(await firingAlerts()).not.toContain("one_failure_away");

  await until(() => aborted === 2, "both holders to abort");
  for (const resource of Object.keys(libraries)) {
    const expected = { verdict: "possibly_held", votes: 2, renewals: 0 };
    expect(await detail(resource)).toMatchObject(expected);
    expect((await list()).locks.find((lock) => lock.resource === resource)).toMatchObject(expected);
    const { out } = await commands.run(["show", resource, "--json"], {
      REDLOCK_NODES: urls.join(","),
      REDLOCK_NODE_TIMEOUT_MS: "1000",
    });
    expect(out).toMatch(/"verdict":\s*"possibly_held"/);
  }
});
