import { expect, onTestFinished, test } from "vitest";
import { readState } from "@/lib/alerts/state";
import { labelAdvice } from "@/lib/contract";
import { BusyMeter } from "@/lib/history/holds/busy-meter";
import { evaluate } from "@/test/support/scorecard/evaluate";
import { findDisagreements } from "@/test/support/scorecard/invariants";
import { readIssues, readPages } from "@/test/support/scorecard/observe";
import { Simulation } from "@/test/support/scorecard/simulation";

const KEY = "semaphore:api";
const TOKEN_END = "-e89b-42d3-a456-426614174000";

/** redis-semaphore with its default TTL and refresh interval. For two minutes, a permit is taken each second. */
async function startSemaphore({ rules = {}, nodeCount = 1 }) {
  const simulation = new Simulation({ nodeCount, library: "unidentified", rules });
  const inventory = await simulation.startConsole();
  onTestFinished(() => simulation.stopConsole());
  let permits = 0;
  const write = (token: string, isHeld: boolean): void => {
    for (const master of simulation.masters) {
      const members = new Map(master.getSortedSet(KEY));
      members.delete(token);
      if (isHeld) members.set(token, simulation.wallClock());
      if (members.size === 0) master.delete(KEY);
      else master.set(KEY, members, isHeld ? 10_000 : master.remainingMs(KEY));
    }
  };
  const hold = (from: number, until: number): void => {
    permits += 1;
    const token = String(permits).padStart(8, "0") + TOKEN_END;
    for (let time = from; time < until; time += 8) simulation.at(time, () => write(token, true));
    simulation.at(until, () => write(token, false));
  };
  for (let time = 0.2; time < 120; time += 1) hold(time, time + 1.5);
  return { simulation, inventory, hold };
}

test("a semaphore shows its holders' ages, without tokens, figures or an all-clear", async () => {
  const { simulation, inventory, hold } = await startSemaphore({});
  hold(10, 100);
  await simulation.advanceTo(70.5);
  const lock = await simulation.clock.until(inventory.lookup.detail(KEY));
  const ages = lock.sharers?.map(({ firstSeenAt }) => (lock.readAt - firstSeenAt) / 1000);
  expect(ages).toEqual([60, 1, 0].map((age) => expect.closeTo(age, -0.5)));
  expect(JSON.stringify(lock)).not.toContain(TOKEN_END);
  expect([lock.severity, labelAdvice(lock.advice, lock)]).toEqual([null, null]);
  const changes = inventory.record.takeHolds();
  expect(changes).toMatchObject({ ended: [], inferred: [] });
  expect(new BusyMeter().add(changes, simulation.wallClock(), 70_000)).toEqual([]);
});

test.each([1, 3])(
  "a hung permit is one critical issue, alert and period while others come and go; nodes: %i",
  async (nodeCount) => {
    const { simulation, inventory, hold } = await startSemaphore({ rules: { [KEY]: 20 }, nodeCount });
    hold(30, 80);
    await simulation.advanceTo(48);
    expect(await readIssues(simulation, inventory)).toEqual([]);
    let state = readState(null);
    const seen = new Set<string>();
    for (let time = 53; time < 80; time += 1) {
      await simulation.advanceTo(time);
      const pages = await readPages(simulation, inventory, []);
      expect(findDisagreements(pages)).toEqual([]);
      expect(pages.issues).toMatchObject([{ kind: "stuck", severity: "critical", advice: { action: "investigate" } }]);
      state = await evaluate(state, simulation, inventory);
      expect(state.alerts).toMatchObject([{ goneAt: null }]);
      const [issue, alert] = [pages.issues[0], state.alerts[0]];
      seen.add(
        JSON.stringify([
          issue?.id,
          issue?.since,
          alert?.id,
          alert?.text.replace(/^Held for (at least )?\w+/, ""),
          inventory.record.takeIssuePeriods([KEY]),
        ]),
      );
    }
    expect([...seen]).toHaveLength(1);
    await simulation.advanceTo(83);
    expect(await readIssues(simulation, inventory)).toEqual([]);
  },
);

test("a hung permit keeps its age over a restart of the console", async () => {
  const { simulation, hold } = await startSemaphore({ rules: { [KEY]: 20 } });
  hold(5, 80);
  await simulation.advanceTo(30);
  simulation.stopConsole();
  await simulation.advanceTo(35);
  const inventory = await simulation.startConsole();
  await simulation.advanceTo(37);
  expect(await readIssues(simulation, inventory)).toMatchObject([{ kind: "stuck", severity: "critical" }]);
});

test("holders that come after a flush do not overlap those before it", async () => {
  const { simulation, inventory } = await startSemaphore({});
  inventory.subscribe(() => {});
  simulation.at(10.3, () => simulation.onNodes("a", (master) => master.flush("all")));
  await simulation.advanceTo(30);
  expect(simulation.incidents.list()).toEqual([]);
});
