import { expect, test } from "vitest";
import { assess } from "@/lib/locks/diagnose/assess/assess";
import { type FactChanges, factsOf } from "./facts-rig";
import { onAll } from "./lock-store-rig";

const withLayout = (id: string): FactChanges => ({ layout: { id } as FactChanges["layout"] });

test.each<[string, string, FactChanges]>([
  ["a thread's ID", "critical", withLayout("redisson-lock")],
  ["a writer's ID", "critical", withLayout("redisson-write")],
  ["a constant or a process's ID", "warning", withLayout("lock-key")],
  ["a thread's ID, if only a trace shows them", "warning", { ...withLayout("redisson-lock"), isWaitingTraced: true }],
])("with waiters behind %s, a lock that may have been retaken is rated %s", (_, severity, changes) => {
  const facts = factsOf(onAll("a@60000"), {
    now: 400_000,
    heldMs: 100,
    hold: { firstSeenAt: 0, maybeRetakenAt: 399_900, expected: { holdMs: 30_000, pattern: "*" } },
    waiting: { count: 1, longestMs: 300_000 },
    isWaitingTraced: false,
    ...changes,
  });
  expect(assess(facts)).toMatchObject({ status: "blocking", issue: { severity } });
});
