import { expect, onTestFinished, test, vi } from "vitest";
import { applyWrite } from "@/test/support/frameworks/apply-write";
import { findDisagreements } from "@/test/support/scorecard/invariants";
import { readPages } from "@/test/support/scorecard/observe";
import { Simulation } from "@/test/support/scorecard/simulation";

const DAY_MS = 86_400_000;
const HEADLINE = "Held for about 3d, according to its value";

function createUuid1(at: number): string {
  const ticks = (BigInt(at + 12_219_292_800_000) * 10_000n).toString(16).padStart(15, "0");
  return `${ticks.slice(7)}${ticks.slice(3, 7)}1${ticks.slice(0, 3)}925a0242ac110002`;
}

const WRITES: Readonly<Record<string, (at: number) => string>> = {
  dogpile: (at) => `set _lockreport ${createUuid1(at)}`,
  sidekiq: (at) => `hset uniquejobs:8f3a:LOCKED job ${at / 1000}`,
  shedlock: (at) => `set job-lock:default:report ADDED:${new Date(at).toISOString()}@web-01 PX ${DAY_MS}`,
  redbeat: (at) => `set redbeat::lock ${createUuid1(at)} PX 1500000`,
};

/** @returns reads the lock at a time in seconds */
async function start(library: string, ageMs: number, { rules = {}, isObserved = false } = {}) {
  const simulation = new Simulation({ nodeCount: 1, library: "unidentified", rules });
  // The mirror compares the time in a UUID with the system's clock.
  const systemTime = vi.spyOn(Date, "now").mockImplementation(() => simulation.wallClock());
  onTestFinished(() => systemTime.mockRestore());
  const [command = "", key = "", ...words] =
    WRITES[library]?.(Math.round(simulation.wallClock()) - ageMs).split(" ") ?? [];
  simulation.at(isObserved ? 3 : 0, () =>
    simulation.onNodes("a", (node) => applyWrite(node, [0, command, key, ...words])),
  );
  await simulation.advanceTo(1);
  const inventory = await simulation.startConsole();
  onTestFinished(() => simulation.stopConsole());
  return async (at: number) => {
    await simulation.advanceTo(at);
    const pages = await readPages(simulation, inventory, [key]);
    expect(findDisagreements(pages)).toEqual([]);
    const find = async (q: string) =>
      (await simulation.clock.until(inventory.list({ q, sort: "resource", limit: 10 }))).total;
    return { ...pages.details[0], find };
  };
}

test.each(["dogpile", "sidekiq", "shedlock"])(
  "an old lock of %s is a warning at once, and stays one",
  async (library) => {
    const read = await start(library, 3 * DAY_MS);
    for (const at of [5, 400])
      expect(await read(at)).toMatchObject({ severity: "warning", stuck: false, diagnosis: { headline: HEADLINE } });
  },
);

test("a search by age uses the age that the page shows", async () => {
  const { find } = await (await start("sidekiq", 3 * 3_600_000))(5);
  expect([await find("age>1h"), await find("age>4h"), await find("age<1h")]).toEqual([1, 0, 0]);
});

test("a rule's hold time makes it critical only by the observed time", async () => {
  const read = await start("dogpile", 3 * DAY_MS, { rules: { _lockreport: 60 } });
  expect((await read(55))?.severity).toBe("warning");
  expect((await read(70))?.severity).toBe("critical");
});

test.each(["dogpile", "redbeat"])("a normal age of %s is only displayed", async (library) => {
  const lock = await (await start(library, 120_000))(5);
  expect(lock).toMatchObject({
    severity: null,
    facts: { held: { text: expect.stringMatching(/^About 2m \d+s, according to its value/) } },
  });
  expect(lock.advice?.reason).not.toContain("age is unknown");
});

test.each([
  ["a time in the future, also once it has passed", -20_000, false],
  ["the time in a lock that was seen to begin", 3 * DAY_MS, true],
])("%s is no start", async (_, ageMs, isObserved) => {
  const read = await start("dogpile", ageMs, { isObserved });
  for (const at of [5, 40]) expect(await read(at)).toMatchObject({ severity: null, diagnosis: { facts: [] } });
});
