import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  createHold,
  EVERY_KEY,
  familyOf,
  type HoldChanges,
  type HoldRecord,
  maskIds,
  type PatternStats,
  statsSchema,
} from "@/lib/contract";
import { Store, writeValue } from "@/lib/database";
import { HoldRecorder, LearnedSync, readLearned, readStats } from "@/lib/history";

/** Twenty seconds into a minute. */
const START = 1_800_000_020_000;
const SETTLE_MS = 2500;

async function openStore(): Promise<Store> {
  const folder = mkdtempSync(join(tmpdir(), "statistics-"));
  const store = await Store.open({ kind: "file", path: join(folder, "console.db") }, { cluster: "main", console: "a" });
  onTestFinished(() => store.close().then(() => rmSync(folder, { recursive: true })));
  return store;
}

function hold(resource: string, fromMs: number, heldMs: number, more: Partial<HoldRecord> = {}): HoldRecord {
  const endedAt = START + fromMs + heldMs;
  return {
    ...createHold(resource, "1", START + fromMs),
    pattern: maskIds(resource),
    end: "released",
    endedAt,
    seenAt: endedAt,
    ...more,
  };
}

function repeat(count: number, create: (index: number) => HoldRecord | HoldRecord[]): HoldRecord[] {
  return Array.from({ length: count }, (_, index) => create(index)).flat();
}

const slug = (index: number): string => `${index}`.replace(/\d/g, (digit) => "ghijklmnop".charAt(Number(digit)));

/** What the inventory reports for the second before `now`. */
function report(holds: readonly HoldRecord[], now: number): HoldChanges {
  const isDue = (at: number): boolean => now - 1000 < at && at <= now;
  const read = holds.filter(({ startedAt, seenAt }) => seenAt - startedAt > 250);
  return {
    ended: read
      .filter(({ seenAt }) => isDue(seenAt + SETTLE_MS))
      .map((hold) => ({ hold, isStored: true, areWaitersKnown: false })),
    inferred: holds
      .filter(({ startedAt, seenAt }) => isDue(seenAt) && seenAt - startedAt <= 250)
      .map((each) => ({ ...each, endedAt: each.seenAt, heldMs: each.seenAt - each.startedAt })),
    stored: read
      .filter(
        ({ startedAt, seenAt }) => (now - Math.max(START, startedAt)) % 60_000 === 3000 && now < seenAt + SETTLE_MS,
      )
      .map((each) => ({ hold: now < each.seenAt ? { ...each, end: null, seenAt: now } : each, isNotable: true })),
    waitedMs: new Map(),
  };
}

async function startConsole() {
  const [store, learned] = [await openStore(), new Set<string>()];
  let now = START;
  const findFamily = (name: string): string => familyOf(name, learned);
  const recorder = new HoldRecorder(store, () => now, { familyOf: findFamily, isPartial: (name) => name === "polled" });
  const read = async (only?: string, rangeMs = 3_600_000): Promise<PatternStats[]> =>
    statsSchema.parse(await readStats(store, { from: now - rangeMs, to: now }, now, only, EVERY_KEY, findFamily))
      .patterns;
  const play = async (seconds: number, holds: readonly HoldRecord[]): Promise<PatternStats[]> => {
    for (let second = 1; second <= seconds; second += 1) {
      now += 1000;
      recorder.add(report(holds, now), now, { observedMs: 1000, polledMs: 0 });
      if (second % 20 === 0 || second === seconds) await recorder.flush();
    }
    return read();
  };
  return { store, learned, recorder, read, play };
}

test("holds whose keys had several owners make their family's figures an estimate", async () => {
  const { recorder, play } = await startConsole();
  const ended = ["redlock", "plain"].map((name) => ({
    hold: hold(name, 0, 500),
    isStored: true,
    areWaitersKnown: false,
    isAssumed: name === "redlock",
  }));
  recorder.add({ ...report([], START), ended }, START + 500, { observedMs: 500, polledMs: 0 });
  const estimated = (await play(1, [])).map(({ pattern, estimated }) => [pattern, estimated]);
  expect(Object.fromEntries(estimated)).toEqual({ redlock: true, plain: false });
});

describe("the busiest lock's share", () => {
  const others = repeat(3000, (index) => hold(`sku:${index + 2}`, 10 * index, 150 + (index % 50)));
  test.each([
    ["short holds in the first seconds", 15, repeat(900, (index) => hold("sku:1", 20 * index, 18)), 0.9, true],
    ["longer holds in the first seconds", 15, repeat(20, (index) => hold("sku:1", 1000 * index, 900)), 0.9, true],
    ["one among thousands", 30, [...others, ...repeat(900, (index) => hold("sku:1", 200 * index, 100))], 0.5, false],
    ["holds that span steps", 280, repeat(4, (index) => hold("sku:1", 70_000 * index, 62_000)), 0.89, true],
    ["names that are used once", 300, repeat(60, (index) => hold(`sku:${index}`, 5000 * index, 60_000)), 0.2, false],
    ["a leader from before the start", 100, [hold("sku:1", -1e6, 1e8)], 1, false],
    ["time slots", 30, repeat(30, (index) => hold("sku:1", 1000 * index, 1000, { isExempt: true })), 1, false],
    [
      "thirty equally busy locks",
      240,
      repeat(240, (second) =>
        repeat(30, (id) => hold(`sku:${id}`, 1000 * second, 885 + ((id + 7 * Math.floor(second / 60)) % 30))),
      ),
      0.9,
      true,
    ],
  ])("is right for %s", async (_, seconds, holds, share, saturated) => {
    const { play, read, recorder } = await startConsole();
    const expected = [{ busyShare: expect.closeTo(share, 1), saturated }];
    expect(await play(seconds, holds)).toMatchObject(expected);
    expect(await read("sku:*", 7 * 24 * 3_600_000)).toMatchObject(expected);
    expect(recorder.busy.findSaturation("sku:1") !== undefined).toBe(saturated);
  });
});

test("a busy lock whose holder hangs is not saturated, and no estimate is listed as a longest hold", async () => {
  const { play, read, recorder } = await startConsole();
  const holds = [...repeat(600, (index) => hold("sku:1", 200 * index, 190)), hold("sku:1", 120_000, 1e8)];
  await play(120, holds);
  expect(recorder.busy.findSaturation("sku:1")).toBeDefined();
  await play(20, holds);
  expect(recorder.busy.findSaturation("sku:1")).toBeUndefined();
  expect(await read("sku:*")).toMatchObject([{ holds: 600, examples: { longest: [] } }]);
});

test("short holds are counted and timed, and each pattern says how far it can be trusted", async () => {
  const { play } = await startConsole();
  const holds = [
    ...repeat(200, (index) => hold(`order:${index}`, 0, index + 1)),
    hold("polled", 0, 900),
    hold("report", 0, 900),
  ];
  expect(await play(5, holds)).toMatchObject([
    {
      holds: 200,
      holdMs: { p50: expect.closeTo(100, -1), p99: expect.toSatisfy((ms: number) => Math.abs(ms / 198 - 1) < 0.05) },
      estimated: true,
      partial: false,
    },
    { pattern: "polled", partial: true },
    { pattern: "report", estimated: false, partial: false },
  ]);
});

test("the top holder is the one that blocked the lock", async () => {
  const { play } = await startConsole();
  const later = repeat(30, (index) => hold("a", 20_000 + 400 * index, 300, { label: `waiter ${index % 15}` }));
  const [stats] = await play(40, [hold("a", 0, 20_000, { label: "blocker" }), ...later]);
  expect(stats?.holders[0]).toEqual({ name: "blocker", holds: 1, heldMs: 20_000 });
});

test.each([
  [250, []],
  [50, [{ name: "slow" }]],
])("holders are ranked only if most of the time has a known one: %i short holds", async (count, holders) => {
  const { play } = await startConsole();
  const quick = repeat(count, (index) => hold("order:1", 110 * index, 100));
  const slow = repeat(4, (index) => hold("order:2", 3100 * index, 3000, { label: "slow" }));
  expect(await play(40, [...quick, ...slow])).toMatchObject([{ holds: count + 4, holders }]);
});

test("a family with more holders than the list has is still ranked", async () => {
  const { play } = await startConsole();
  const named = repeat(40, (index) => hold(`order:${index}`, 0, 1000 + 100 * index, { label: `pod ${index}` }));
  const [stats] = await play(10, [...named, hold("order:99", 0, 100)]);
  expect(stats?.holders).toHaveLength(10);
});

test("a holder that still blocks a lock is its top holder, and does not make it saturated", async () => {
  const { play } = await startConsole();
  const earlier = repeat(5, (index) => hold("a", 400 * index, 300, { label: "waiter" }));
  const [stats] = await play(40, [...earlier, hold("a", 2000, 600_000, { label: "blocker" })]);
  expect(stats).toMatchObject({ saturated: false, holders: [{ name: "blocker" }, { name: "waiter" }] });
  expect(stats?.busyShare).toBeGreaterThan(0.9);
});

test("stored patterns keep their totals in a merge, and still open", async () => {
  const { play, read, learned } = await startConsole();
  const articles = repeat(400, (index) => hold(`lock:article:${slug(index)}:edit`, 0, 50));
  await play(3, [...articles, ...repeat(25, (index) => hold("lock:payments:7", 100 * index, 50))]);
  learned.add("lock:article:*:edit");
  const merged = { pattern: "lock:article:*:edit", holds: 400 };
  expect(await read()).toMatchObject([merged, { pattern: "lock:payments:*", holds: 25 }]);
  expect(await read("lock:article:g:edit")).toMatchObject([
    { ...merged, steps: [{ holdMs: { p50: expect.closeTo(50, -1) } }] },
  ]);
});

test.each(["🔒".repeat(120), `a${"🔒".repeat(120)}`])(
  "the pattern of a long name opens from a URL (%#)",
  async (name) => {
    const { play, read } = await startConsole();
    const [stats] = await play(1, [hold(name, 0, 50)]);
    expect(await read(decodeURIComponent(encodeURIComponent(stats?.pattern ?? "")))).toMatchObject([{ holds: 1 }]);
  },
);

test("statistics without short holds and busy times open as partial, and can be added to", async () => {
  const { play, read, store } = await startConsole();
  const figures =
    '{"holds":2,"expired":0,"skipped":0,"waitMs":null,"heldMs":2000,"durations":{"80":2},"ttls":[],"holders":[["web",2]],"longest":[],"lastExpired":[]}';
  const row = { cluster: "main", step: 60_000, at: START - 20_000, pattern: "order:*", figures };
  await store.database.insertInto("hold_stats").values(row).execute();
  expect(await read()).toMatchObject([{ holds: 2, partial: true, busyShare: null, holders: [{ heldMs: 2000 }] }]);
  expect(await play(1, [hold("order:1", 0, 50)])).toMatchObject([{ holds: 3, partial: true }]);
});

test("stored statistics keep their time without a known holder", async () => {
  const { read, store } = await startConsole();
  const figures =
    '{"holds":3,"expired":0,"skipped":0,"waitMs":null,"heldMs":3000,"unnamedMs":2000,"durations":{"80":3},"ttls":[],"holders":[["web",1,1000]],"longest":[],"lastExpired":[]}';
  const row = { cluster: "main", step: 60_000, at: START - 20_000, pattern: "order:*", figures };
  await store.database.insertInto("hold_stats").values(row).execute();
  expect(await read()).toMatchObject([{ holds: 3, holders: [] }]);
});

describe("metric labels", () => {
  const count = ({ totals }: HoldRecorder): Record<string, number> =>
    Object.fromEntries([...totals.byLabel].map(([label, { holds }]) => [label, holds]));

  test("are families from the first hold, and other names once they recur", async () => {
    const { play, recorder } = await startConsole();
    const names = [
      "signup:ann@example.com",
      "fetch:https://user:secret@example.com/feed",
      "post:top-10-tips",
      "report",
    ];
    await play(2, [...names.map((name) => hold(name, 0, 50)), hold("report", 1000, 50)]);
    expect(count(recorder)).toEqual({ "signup:*": 1, "fetch:*": 1, "*": 2, report: 1 });
  });

  test("are bounded, and merged ones make room without moving their counts", async () => {
    const { play, recorder, learned } = await startConsole();
    await play(
      1,
      repeat(60, (index) => hold(`post:${slug(index)}:edit:1`, 0, 50)),
    );
    learned.add("post:*:edit:*");
    await play(1, [hold("post:p:edit:1", 1000, 50), hold("order:1", 1000, 50)]);
    expect(count(recorder)).toMatchObject({ "*": 10, "post:p:edit:*": 1, "post:*:edit:*": 1, "order:*": 1 });
    expect(recorder.totals.byLabel.size).toBe(51);
  });
});

test("consoles unite their families, replace an unreadable value, and store the rest at a stop", async () => {
  const store = await openStore();
  await writeValue(store.database, { name: "learned main", value: "{" });
  let [at, received]: [number, string[]] = [1, []];
  const addFamilies = (families: string[]): void => {
    received = families;
  };
  const start = (family: string): LearnedSync =>
    new LearnedSync(store, { takeLearned: () => ({ at, families: [family], expectations: [] }), addFamilies }, 0);
  const first = start("a:*");
  await first.sync(10_000);
  await start("b:*").sync(10_000);
  expect(received).toEqual(["a:*", "b:*"]);
  at = 2;
  await first.sync(30_000);
  expect((await readLearned(store))?.at).toBe(1);
  await first.sync(30_001, true);
  expect(await readLearned(store)).toMatchObject({ at: 2, families: ["a:*", "b:*"] });
});
