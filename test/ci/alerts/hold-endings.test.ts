import { assert, expect, onTestFinished, test } from "vitest";
import { FORMS } from "@/lib/alerts/forms";
import { resourceIdOf } from "@/lib/contract";
import { Redlock } from "@/lib/engine/redis";
import { AlertWorld, expectBriefHolds } from "../../support/console/alert-world";
import { connectWorker, keepSending, newToken, startWatching } from "../../support/console/holder-world";
import { IS_SOAK } from "../../support/soak";

const LOCK = "lock:report";

async function startWithHolder(ttlMs: number) {
  const world = await AlertWorld.start(1, ["stuck"]);
  const watching = await startWatching(world);
  await expectBriefHolds(watching.call);
  const [worker, token] = [await connectWorker(world.servers.map(({ url }) => url)), newToken()];
  await worker.acquire(LOCK, token, ttlMs);
  const act = async (verb: "revoke" | "force-expire") => {
    const body = {
      fingerprint: (await watching.read(LOCK)).holder?.fingerprint ?? "",
      expiry: "any",
      reason: "It hangs.",
    };
    return watching.call(`POST /locks/{id}/${verb}`, { params: { id: resourceIdOf(LOCK) }, body });
  };
  const readResolved = async () => {
    await world.untilMessages(2);
    return world.messages[1];
  };
  return { ...watching, world, worker, token, act, readResolved };
}

test("the alert of a hold that expired says that its holder may still be working", async () => {
  const { world, worker, token, call, readResolved } = await startWithHolder(3000);
  const stopRenewing = keepSending(300, () => worker.renew(LOCK, token, 3000));
  await world.untilMessages(1);
  stopRenewing();
  const ending = {
    text: "The hold expired without a release.",
    nextStep: expect.stringMatching(/may still be working/),
  };
  expect(await readResolved()).toMatchObject({
    event: "ended",
    text: expect.stringMatching(/^The hold expired without a release\. While the alert fired: /),
    nextStep: ending.nextStep,
  });
  const [alert] = (await call("GET /alerts", {})).alerts;
  assert(alert?.endedAt);
  expect(alert.ending).toEqual(ending);
  const frame = { cluster: "main", linkTo: (page: string) => `https://locks.example.com${page}` };
  const delivery = { webhook: "", tries: 0, nextAt: 0, failure: null };
  const message = { ...alert, ...delivery, event: "ended", at: alert.endedAt } as const;
  for (const form of [FORMS.slack, FORMS.teams, FORMS.alertmanager])
    expect(JSON.stringify(form(message, frame))).toContain("still be working");
});

if (IS_SOAK)
  test("the alert of a hold that was released needs no action", async () => {
    const { world, worker, token, readResolved } = await startWithHolder(600_000);
    await world.untilMessages(1);
    await worker.release(LOCK, token);
    expect(await readResolved()).toMatchObject({
      text: expect.stringMatching(/^The hold was released\./),
      nextStep: "No action is needed for this alert.",
    });
  });

if (IS_SOAK)
  test.each(["the engine", "another library"])(
    "a revoked lock with an hour left warns of a waiter that uses %s, until a force-expire lets it in",
    async (library) => {
      const { world, act, call, read, readResolved } = await startWithHolder(3_600_000);
      await world.untilMessages(1);
      const urls = world.servers.map(({ url }) => url);
      if (library === "the engine") {
        const redlock = new Redlock(urls, { retryCount: 10_000, retryDelay: 100 });
        onTestFinished(() => redlock.quit());
        redlock.acquire([LOCK], 60_000).catch(() => undefined);
      } else {
        const [waiter, token] = [await connectWorker(urls, "waiter"), newToken()];
        keepSending(100, () => waiter.acquire(LOCK, token));
      }
      await act("revoke");

      await expect
        .poll(async () => (await call("GET /causes", { query: {} })).causes)
        .toMatchObject([{ severity: "warning", waiting: { count: 1 }, advice: { buttons: ["force_expire"] } }]);
      expect(await readResolved()).toMatchObject({
        text: expect.stringMatching(/^The hold was revoked\./),
        nextStep: expect.stringContaining("blocks other clients until it expires"),
      });
      await act("force-expire");
      await expect.poll(() => read(LOCK)).toMatchObject({ verdict: "held", revoked: false });
    },
  );
