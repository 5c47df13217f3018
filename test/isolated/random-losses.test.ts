import { expect, test, vi } from "vitest";
import type { step } from "@/lib/locks/holds/step";
import { LOSS_SETUPS, scoreLosses } from "@/test/support/scorecard/random-losses";

vi.setConfig({ testTimeout: 120_000 });

const steps = vi.hoisted(() => ({ afterEnd: 0, reopened: 0 }));

// Every step of these simulations gets frozen input, so one that changes it throws.
vi.mock("@/lib/locks/holds/step", async (importOriginal) => {
  const original = await importOriginal<{ step: typeof step }>();
  const freeze = (value: unknown): void => {
    if (typeof value !== "object" || value === null || Object.isFrozen(value)) return;
    for (const each of Object.values(Object.freeze(value))) freeze(each);
  };
  const checked: typeof step = (before, observation, disruptions) => {
    freeze([before, observation, disruptions]);
    const result = original.step(before, observation, disruptions);
    if (before.record.end !== null) steps[result.hold.record.end === null ? "reopened" : "afterEnd"] += 1;
    return result;
  };
  return { ...original, step: checked };
});

// test/soak plays many more seeds.
test.for(LOSS_SETUPS)("pure steps record random faults truly and reopen no hold: $nodes, $library", async (setup) => {
  const { errors, counts } = await scoreLosses(setup, [
    setup.nodes === "five masters" ? 30 : setup.library === "engine" ? 20 : 11,
  ]);
  expect(errors).toEqual([]);
  expect(counts.lost).toBeGreaterThan(0);
  expect(counts.unknown + counts.unseen).toBeLessThan(counts.holds / 4);
  expect(steps.afterEnd).toBeGreaterThan(0);
  expect(steps.reopened).toBe(0);
});

test("an incident counts a short successor that is decided after a later one", async () => {
  expect((await scoreLosses({ nodes: "one server", library: "unidentified" }, [43])).errors).toEqual([]);
});

test.for(LOSS_SETUPS)("a suspended console states nothing false: $nodes, $library", async (setup) => {
  const { errors, counts } = await scoreLosses({ ...setup, isSuspended: true }, [setup.library === "engine" ? 1 : 15]);
  expect(errors).toEqual([]);
  expect(counts.holds).toBeGreaterThan(counts.unknown + counts.unseen);
});
