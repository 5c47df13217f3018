import { randomBytes } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { makeRoutedCommandLine } from "../../support/console/command-routes";
import { PATIENT } from "../../support/console/maintenance";
import { until } from "../../support/until";

const LOCK = "billing:nightly";
const TTL_MS = 15_000;

test("why explains a second run by a restart, also after the lost hold's validity", { timeout: 120_000 }, async () => {
  const { servers, run, remove } = await makeRoutedCommandLine("through a console");
  onTestFinished(remove);
  const ask = async (...words: string[]) => (await run(words)).out;
  const acquire = async (ttlMs: number) => {
    const token = randomBytes(16).toString("hex");
    await Promise.all(servers.map(({ client }) => client.set(LOCK, token, "PX", ttlMs)));
    await expect.poll(() => ask("holds", LOCK), PATIENT).toContain("still held");
  };
  const from = new Date().toISOString();
  await acquire(TTL_MS);
  const validUntil = Date.now() + TTL_MS;
  for (const server of servers) await server.restart();
  await expect.poll(() => ask("holds", LOCK), PATIENT).toContain("lost in a restart");
  await until(() => Date.now() > validUntil, "the end of the lost hold's validity", 2 * TTL_MS);
  await acquire(300_000);

  const why = await ask("why", LOCK, "--from", from);
  expect(why).toMatch(/If a job ran twice: one possibility.*Possible cause: The first hold was lost in a restart/s);
  expect(why).not.toContain("No action advised");
  expect((await run(["nodes"])).err.match(/Restarted in the last 10 minutes/g)).toHaveLength(3);

  await Promise.all(servers.map(({ client }) => client.del(LOCK)));
  await expect
    .poll(async () => JSON.parse(await ask("why", LOCK, "--json")).advice.reason, PATIENT)
    .toMatch(/If a job ran twice.*lost in a restart/);
});
