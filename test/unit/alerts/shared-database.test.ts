import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { createIssues, MINUTE_MS, VirtualAlerts } from "../../support/console/virtual-alerts";

let world: VirtualAlerts;
beforeEach(async () => {
  world = await VirtualAlerts.open();
});

/** Plays more than a takeover needs, so that a repeat would show. */
async function expectEvents(...expected: string[]): Promise<void> {
  await world.advance(25_000);
  expect(world.events).toEqual(expected);
}

test("an alert and its end are one message each, whichever console is killed", async () => {
  const first = world.start();
  await world.advance();
  const others = [world.start(), world.start()];
  // It dies before it can store that the message was accepted.
  world.fetch = async () => {
    first.kill();
    return new Response();
  };
  world.voting = 2;
  await expectEvents("began", "began");
  expect(world.received()[1]?.id).toBe(world.received()[0]?.id);
  for (const other of others) other.kill();
  world.start();
  world.voting = 5;
  await expectEvents("began", "began", "ended");
});

test("a database that can be read but not written does not silence the alerts", async () => {
  const { list } = world.start();
  await world.advance();
  const { write } = world.store;
  world.mayFail = true;
  world.store.write = () => Promise.reject(new Error("The disk is full."));
  world.voting = 2;
  await expectEvents("began");
  world.voting = 5;
  await expectEvents("began", "ended");
  world.store.write = write;
  await expectEvents("began", "ended");
  expect((await list()).deliveries).toMatchObject([{ state: "delivered" }, { state: "delivered" }]);
  expect(world.failures).toHaveLength(1);
});

describe("without the database", () => {
  test("each console fires, and one resolves afterwards", async () => {
    const both = [world.start("a"), world.start("b")];
    await world.advance();
    world.isDatabaseDown = true;
    world.voting = 2;
    await expectEvents("began", "began");
    for (const { list } of both) expect((await list()).alerts).toMatchObject([{ cause: "no_quorum", endedAt: null }]);
    world.isDatabaseDown = false;
    await expectEvents("began", "began");
    for (const name of ["a", "b"])
      expect(JSON.parse(readFileSync(join(world.folder, name), "utf8")).unwritten).toBeNull();
    world.voting = 5;
    await expectEvents("began", "began", "ended");
  });

  test("a console with a damaged copy fires and resolves, and the stored alert does not resolve again", async () => {
    const first = world.start("a");
    world.voting = 2;
    await expectEvents("began");
    world.isDatabaseDown = true;
    await first.stop();
    writeFileSync(join(world.folder, "b"), '{"stored":');
    world.start("b");
    await expectEvents("began", "began");
    world.voting = 5;
    await expectEvents("began", "began", "ended");
    world.isDatabaseDown = false;
    await expectEvents("began", "began", "ended");
  });

  test("a silence applies after a restart", async () => {
    const first = world.start("a");
    await first.silence(10 * MINUTE_MS);
    await first.stop();
    world.isDatabaseDown = true;
    world.voting = 2;
    const { alerts, list } = world.start("a");
    await expectEvents();
    expect((await list()).alerts).toMatchObject([{ isSilenced: true }]);
    world.isDatabaseDown = false;
    await expectEvents();
    await alerts.removeSilence("silence");
    await expectEvents("began");
  });

  test("an alert that only a stopped console has sent resolves when that console returns", async () => {
    world.isDatabaseDown = true;
    world.voting = 2;
    const first = world.start("a");
    await expectEvents("began");
    await first.stop();
    world.voting = 5;
    world.start("b");
    await expectEvents("began");
    world.isDatabaseDown = false;
    await expectEvents("began");
    world.start("a");
    await expectEvents("began", "ended");
  });

  test("another process's pending alert is not sent if its issue is gone", async () => {
    const first = world.start("a");
    world.answer(500);
    world.issues = createIssues(["ledger"]);
    await world.advance();
    await first.stop();
    world.answer(200);
    world.issues = [];
    world.isDatabaseDown = true;
    world.start("a");
    await expectEvents("began");
  });
});

test("a process that evaluates no alerts, such as a direct command, announces none that a stored silence covers", async () => {
  const [console, command] = [world.start(), world.start()];
  await world.advance();
  await command.stop();
  const announce = async (inMs: number) => (await command.alerts.applySilences({ inMs }, ["mail:1"]))?.inMs;
  expect(await announce(1000)).toBe(1000);
  await console.silence(MINUTE_MS, "stuck");
  expect([await announce(1000), await announce(2 * MINUTE_MS)]).toEqual([null, 2 * MINUTE_MS]);
});
