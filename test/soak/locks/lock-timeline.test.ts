import { beforeEach, expect, onTestFinished, test } from "vitest";
import { forceExpireAnswerSchema, revokeAnswerSchema } from "@/lib/api/actions";
import { type Followed, issueListSchema } from "@/lib/contract";
import { Redlock } from "@/lib/engine/redis";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole, FINGERPRINT } from "../../support/console/api-console";
import { until } from "../../support/until";

const { act, cluster, detail, everywhere, holders, ownConsole, server, setByHand } = apiConsole(5);
beforeEach(ownConsole);
const ACTION = { fingerprint: FINGERPRINT, expiry: "any", reason: "stuck" };

function openClient(): Redlock {
  const urls = [..."abcde"].map((name) => server(name).url);
  const redlock = new Redlock(urls, { clientName: "mailer", nodeTimeoutMs: 1000 });
  onTestFinished(() => redlock.quit());
  return redlock;
}

async function readTimeline(resource: string): Promise<string> {
  return (await detail(resource)).timeline.map(({ text }) => text).join("\n");
}

async function readFollowUp(resource: string): Promise<Followed | undefined> {
  return (await dataOf(callApi("causes"), issueListSchema)).followed.find((action) => action.resource === resource);
}

function untilVerdict(resource: string, verdict: string): Promise<void> {
  return until(async () => (await detail(resource)).verdict === verdict, verdict);
}

test("a revoked lock has no new holder until it expires, and its short-lived successor is named", async () => {
  await setByHand("payouts");
  await untilVerdict("payouts", "held");
  await dataOf(act("payouts", "revoke", ACTION), revokeAnswerSchema);
  expect.soft(await readTimeline("payouts")).not.toContain("New holder");
  expect(await readFollowUp("payouts")).toMatchObject({ taken: 0 });

  // The pause delays the reply from which the console learns the TTL.
  await everywhere((client) => client.pipeline().pexpire("payouts", 3000).client("PAUSE", 400).exec());
  await until(async () => (await holders("payouts")).every((value) => value === null), "the keys to expire");
  await until(async () => /Expired|Released/.test(await readTimeline("payouts")), "the expiry");
  expect.soft(await readTimeline("payouts")).toMatch(/Revoked by.*\nExpired\.$/);

  const lock = await openClient().acquire(["payouts"], 30_000);
  await untilVerdict("payouts", "held");
  await lock.release();
  await expect.poll(() => readTimeline("payouts"), { timeout: 5000 }).toContain("Client: mailer.");
});

test("a force-expired token that returns with its nodes is no new holder, and does not hide the real one", async () => {
  const down = [server("d"), server("e")];
  await setByHand("settlement");
  await untilVerdict("settlement", "held");
  for (const node of down) await node.client.save();
  await Promise.all(down.map((node) => node.kill()));
  await until(async () => (await cluster()).voting === 3, "the outage");
  await dataOf(act("settlement", "force-expire", ACTION), forceExpireAnswerSchema);

  const lock = await openClient().acquire(["settlement"], 30_000);
  await until(async () => (await readTimeline("settlement")).includes("Client: mailer"), "the successor");
  await lock.release();
  await untilVerdict("settlement", "free");
  await Promise.all(down.map((node) => node.restart()));
  await until(async () => (await detail("settlement")).timeline.at(-1)?.fingerprint === FINGERPRINT, "the old token");

  expect.soft(await readFollowUp("settlement")).toMatchObject({ taken: 1, firstAfterMs: expect.any(Number) });
  const timeline = await readTimeline("settlement");
  expect(timeline).not.toContain(`New holder ${FINGERPRINT}`);
  expect(timeline).toMatch(
    /Released or deleted before expiry\.\n(Changed from .*\n)?Earlier token seen again, leftover/,
  );
});
