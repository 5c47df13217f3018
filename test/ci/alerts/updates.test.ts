import { expect, test } from "vitest";
import type { Facts } from "@/lib/alerts";
import { codedIdOf, type DoubleHolder } from "@/lib/contract";
import { readValue, writeValue } from "@/lib/database";
import { SeededRandom } from "@/lib/engine/testing";
import { createIssues, createNames, MINUTE_MS, VirtualAlerts } from "../../support/console/virtual-alerts";
import { causeOf, incidentOf } from "../../support/fakes/view-fixtures";
import { cases, IS_SOAK, runs } from "../../support/soak";

const HOUR_MS = 60 * MINUTE_MS;

/** One issue for each family, which is a name up to its last colon. @param holds `NAME` or `NAME=TOKEN` */
function stuck(holds: readonly string[]): Facts["issues"] {
  const families = new Map<string, { id: string; resource: string; pathId: string; fingerprint: string }[]>();
  for (const [resource = "", fingerprint = "token"] of holds.map((hold) => hold.split("="))) {
    const family = resource.replace(/[^:]+$/, "*");
    families.set(family, [
      ...(families.get(family) ?? []),
      { id: resource, resource, pathId: codedIdOf(resource), fingerprint },
    ]);
  }
  return [...families].map(([family, items]) => {
    const names = items.length === 1 ? (items[0]?.resource ?? null) : family;
    const cause = { ...causeOf({ kind: "stuck" }), id: `stuck-${family}`, names, items, locks: items.length };
    return { ...cause, locks: items, describe: (max: number) => ({ ...cause, items: items.slice(0, max) }) };
  });
}

function overlap(world: VirtualAlerts, resource: string, isProven: boolean): DoubleHolder {
  const at = world.wallClock();
  const { first, lock, ...common } = incidentOf({ at });
  const times = { oldHolderActiveAt: isProven ? at : undefined, first: { ...first, promisedUntil: at + 1000 } };
  return { ...common, ...times, id: `${resource} ${at}`, lock: { ...lock, resource } };
}

async function start(webhook: object = {}) {
  const world = await VirtualAlerts.open();
  world.webhooks = [{ afterMs: 30_000, ...webhook }];
  return { world, ...world.start() };
}

test("a lock that replaces another in an open alert is named", async () => {
  const { world } = await start();
  world.issues = stuck(["lock:job:20"]);
  await world.advance(2 * MINUTE_MS);
  world.issues = [];
  await world.advance(15_000);
  world.issues = stuck(["lock:job:21"]);
  await world.advance(25_000);
  expect(world.messages).toHaveLength(1);
  await world.advance(MINUTE_MS);
  world.issues = [];
  await world.advance(MINUTE_MS);
  expect(world.messages).toEqual([
    "began Stuck lock: lock:job:20",
    "began Stuck lock: lock:job:21",
    "ended Stuck lock: lock:job:21",
  ]);
});

test.for<[string[], string[]]>([
  [["lock:job:1"], []],
  [["lock:job:1", "lock:job:2"], ["New since the last message: lock:job:2."]],
])("an alert that 0.13 announced is sent again only for a lock that it never had: %j", async ([locks, expected]) => {
  const { world, stop } = await start();
  world.issues = stuck(["lock:job:1"]);
  await world.advance(2 * MINUTE_MS);
  await stop();
  const name = "alerts main";
  const state = JSON.parse((await readValue(world.store.database, name)) ?? "");
  for (const alert of state.alerts) {
    alert.members = undefined;
    for (const [id, { since, ends, at }] of Object.entries<Record<string, number>>(alert.told))
      alert.told[id] = { since, ends, at };
  }
  await world.store.write((transaction) => writeValue(transaction, { name, value: JSON.stringify(state) }));

  world.issues = stuck(locks);
  world.start();
  await world.advance(5 * MINUTE_MS);
  const [, ...updates] = world.received();
  expect(updates.map(({ text }) => text)).toEqual(expected.map((text) => expect.stringContaining(text)));
});

test("a lock that leaves before it was due does not become the title of the end", async () => {
  const { world } = await start();
  for (const [holds, forMs] of [
    [["lock:job:20"], 2 * MINUTE_MS],
    [["lock:job:21"], 10_000],
    [[], MINUTE_MS],
  ] as const) {
    world.issues = stuck(holds);
    await world.advance(forMs);
  }
  expect(world.messages).toEqual(["began Stuck lock: lock:job:20", "ended Stuck lock: lock:job:20"]);
});

test("a first proven overlap is sent at once, although a possible one has just been", async () => {
  const { world } = await start();
  world.incidents = [overlap(world, "lock:export", false)];
  await world.advance();
  world.incidents = [...world.incidents, overlap(world, "billing:nightly", true)];
  await world.advance();
  expect(world.messages).toEqual([
    "began Two clients may have held a lock at the same time: lock:export",
    "began Two clients held a lock at the same time: billing:nightly; possibly also lock:export",
  ]);
});

test("an alert that only loses locks, or keeps its many overlaps, is not sent again", async () => {
  const { world } = await start();
  const often = overlap(world, "lock:export", true);
  world.incidents = createNames("incident", 13).map((id) => ({
    ...often,
    id,
    first: { ...often.first, promisedUntil: null },
  }));
  for (const count of [20, 12, 3]) {
    world.issues = stuck(createNames("lock:job", count));
    await world.advance(3 * MINUTE_MS);
  }
  expect(world.events).toEqual(["began", "began"]);
  world.issues = stuck(createNames("lock:job", 13));
  await world.advance(2 * MINUTE_MS);
  expect(world.messages.at(-1)).toBe("began 13 stuck locks: lock:job:*");
});

test("the summary after an outage has a proof that came in an update", async () => {
  const { world } = await start();
  world.answer(503);
  for (const [resource, isProven] of [
    ["lock:export", false],
    ["billing:nightly", true],
  ] as const) {
    world.incidents = [...world.incidents, overlap(world, resource, isProven)];
    await world.advance();
  }
  await world.advance(25 * MINUTE_MS);
  expect(world.received().at(-1)).toMatchObject({ event: "missed", text: expect.stringContaining("billing:nightly") });
});

test("Alertmanager gets each update as a new label set, and the end of all", async () => {
  const { world } = await start({ form: "alertmanager" });
  const firing = () => {
    const last = new Map(
      world.received("alertmanager").map((alert) => [(alert.labels as { update?: string }).update ?? "first", alert]),
    );
    return [...last].flatMap(([update, alert]) => ("endsAt" in alert ? [] : update));
  };
  const seen = [];
  for (const count of [1, 2, 3, 0]) {
    world.issues = stuck(createNames("lock:job", count));
    await world.advance(3 * MINUTE_MS);
    seen.push(firing());
  }
  expect(seen).toEqual([["first"], ["first", "1"], ["first", "2"], []]);
});

test("after a receiver's outage, a firing alert arrives, and the others as one summary", async () => {
  const { world, alerts } = await start();
  world.answer(503);
  world.issues = stuck(["a:lasting", "b:over", "c:over"]);
  await world.advance(MINUTE_MS);
  world.issues = stuck(["a:lasting"]);
  await world.advance(25 * MINUTE_MS);
  expect(alerts.counts().failuresTotal).toBe(3);
  world.requests.length = 0;
  world.answer(200);
  await world.advance(2 * MINUTE_MS);
  expect(world.messages.sort()).toEqual([
    "began Stuck lock: a:lasting",
    "missed 2 alerts ended before they could be delivered",
  ]);
  expect(world.received().find(({ event }) => event === "missed")?.text).toBe(
    "Stuck lock: b:over; Stuck lock: c:over.",
  );
});

test("an alert that ends while the queue is full arrives in the summary", async () => {
  const { world } = await start({ afterMs: 0 });
  world.answer(503);
  for (let count = 10; count <= 100; count += 10) {
    world.issues = createIssues(createNames("lock", count));
    await world.advance();
  }
  const { issues } = world;
  world.issues = [...issues, ...createIssues(["late"])];
  await world.advance();
  world.issues = issues;
  world.answer(200);
  await world.advance(2 * MINUTE_MS);
  expect(world.received().findLast(({ event }) => event === "missed")?.text).toBe("Lock with no TTL: late.");
});

test("a silence of one lock does not mark an earlier occurrence with another", async () => {
  const { world, list, silence } = await start();
  for (const holds of [["lock:job:1"], [], ["lock:job:2"]]) {
    world.issues = stuck(holds);
    await world.advance(2 * MINUTE_MS);
  }
  await silence(HOUR_MS, "lock:lock:job:2");
  expect((await list()).alerts).toMatchObject([{ isSilenced: true, occurrences: [{ isSilenced: false }] }]);
});

test("a storm of 1,000 locks in families that are firing is a few messages a minute", async () => {
  const { world } = await start();
  const families = createNames("family", 20);
  for (const count of [10, 20]) {
    world.issues = stuck(families.slice(0, count).map((family) => `${family}:first`));
    await world.advance(2 * MINUTE_MS);
  }
  world.requests.length = 0;
  for (let count = 1; count <= 120; count += 1) {
    world.issues = stuck(
      families.flatMap((family) => [`${family}:first`, ...createNames(family, Math.min(count, 50))]),
    );
    await world.advance();
  }
  const perMinute = world.requests.map(
    ({ at }) => world.requests.filter((other) => other.at >= at && other.at < at + MINUTE_MS).length,
  );
  expect(Math.max(...perMinute)).toBeLessThanOrEqual(3);
  for (const family of families) expect(world.messages.join()).toContain(`${family}:*`);
});

test.each(cases([7], [1, 25, 50]))(
  "a lock that gets a new stuck holder every %i minutes is at most 40 messages a day",
  async (minutes) => {
    const { world } = await start();
    // Once the delay has reached an hour, each further hour adds at most one message.
    const hours = IS_SOAK ? 24 : 4;
    for (let turn = 0; turn * minutes < hours * 60; turn += 1) {
      world.issues = stuck([`lock:job:1=${turn}`]);
      await world.advance(minutes * MINUTE_MS - 10_000);
      world.issues = [];
      await world.advance(10_000);
    }
    expect(world.messages.length).toBeGreaterThan(hours / 2);
    expect(world.messages.length).toBeLessThanOrEqual(40 - (24 - hours));
  },
);

test.each(Array.from({ length: runs(4, 40) }, (_, seed) => seed))(
  "random locks, overlaps and outages are all told: seed %i",
  async (seed) => {
    const random = new SeededRandom(seed);
    const below = (limit: number) => Math.floor(random.fraction() * limit);
    const { world } = await start();
    const delivered: Record<string, unknown>[] = [];
    let isDown = false;
    world.fetch = async (_, init) => {
      if (!isDown) delivered.push(JSON.parse(String(init.body)));
      return new Response(null, { status: isDown ? 503 : 200 });
    };
    const holds = new Set<string>();
    const proven: string[] = [];
    for (let step = 0; step < 30; step += 1) {
      const name = `family-${below(3)}:${below(5)}-job`;
      const action = below(10);
      if (action < 5) holds.add(name);
      else if (action < 7) holds.delete([...holds][below(holds.size)] ?? "");
      else if (action < 8) isDown = !isDown;
      else {
        const isProven = proven.length < 3 && below(2) === 0;
        world.incidents = [...world.incidents, overlap(world, `overlap-${step}-job`, isProven)];
        if (isProven) proven.push(`overlap-${step}-job`);
      }
      world.issues = stuck([...holds]);
      await world.advance([5000, 20_000, MINUTE_MS, 8 * MINUTE_MS][below(4)]);
    }
    isDown = false;
    await world.advance(HOUR_MS + 5 * MINUTE_MS);

    const firing = delivered.filter(({ event }) => event === "began").map(({ title, text }) => `${title} ${text}`);
    for (const name of holds) {
      const isTold = (words: string) =>
        words.includes(name) || words.includes(`stuck locks: ${name.replace(/[^:]+$/, "*")}`);
      expect(firing.some(isTold), name).toBe(true);
    }
    const hasSummary = delivered.some(({ event }) => event === "missed");
    for (const name of proven) expect(hasSummary || JSON.stringify(delivered).includes(name), name).toBe(true);
    for (const [index, { event, title }] of delivered.entries()) {
      const earlier = delivered.slice(0, index).filter((each) => each.event === "began");
      const names = String(title).match(/family-\d:\S+|overlap-\d+-job/g) ?? [];
      const hasBegun = (name: string) =>
        JSON.stringify(earlier).includes(name.replace("*", "")) ||
        earlier.some((each) => String(each.title).endsWith(name.replace(/[^:]+$/, "*")));
      if (event === "ended")
        expect(
          names.filter((name) => !hasBegun(name)),
          `${title}`,
        ).toEqual([]);
    }
  },
);
