import { expect, test } from "vitest";
import type { Facts } from "@/lib/alerts/facts";
import { twoHolders } from "@/lib/alerts/holder-rule";
import type { Problem } from "@/lib/alerts/state";
import { type DoubleHolder, isPossibleOverlap } from "@/lib/contract";
import { eachOnce } from "@/lib/history/past/double-holders";
import { HELD, IncidentRig, type Step, twice } from "./incident-rig";

const TAKEN = "B@60000 B@60000 B@60000 B@60000";

/** Force-expires A on four nodes, where B then acquires the lock. */
function takeOver(fifthNode: string, steps: readonly Step[], actor = "ann"): IncidentRig {
  const rig = new IncidentRig();
  rig.play([HELD, 1000, () => rig.force("A", "abcd", { actor }), twice(`${TAKEN} ${fifthNode}`), ...steps, 3000]);
  return rig;
}

function findAlerts(incidents: readonly DoubleHolder[]): readonly Problem[] {
  const facts = { incidents, now: incidents[0]?.at } as Facts;
  return twoHolders.find(facts, { alerts: [], mutes: [], maintenance: [], seenHere: new Set() });
}

test.each<[string, string, Step[]]>([
  ["the old holder does nothing", "B@60000", []],
  ["a key of the old holder remains", "A@40000", [3000, `${TAKEN} A@40000`]],
  ["a returning node shows an earlier renewal", "?A@40000", [3000, `${TAKEN} A@41000`]],
])("a force-expire is a possible overlap without an alert when %s", (_, fifthNode, steps) => {
  const incidents = takeOver(fifthNode, steps).list();
  expect(incidents.map(isPossibleOverlap)).toEqual([true]);
  expect(findAlerts(incidents)).toEqual([]);
});

test.each([100, 10_000])("an old holder that renews %i ms later is one incident and raises an alert", (delayMs) => {
  const rig = takeOver("A@40000", [delayMs, `${TAKEN} A@50000`, `${TAKEN} A@55000`]);
  expect(rig.list().map(isPossibleOverlap)).toEqual([false]);
  expect(eachOnce(rig.raised)).toEqual(rig.list());
  expect(findAlerts(rig.list())).toHaveLength(1);
});

test("an alert attributes each action to its own operator", () => {
  const incidents = ["ann", "bob"].flatMap((actor) => takeOver("A@40000", [`${TAKEN} A@50000`], actor).list());
  expect(findAlerts(incidents)[0]?.text).toMatch(/Force-expired by ann.*Force-expired by bob/);
});

test("an overlap after a revoke also names the force-expire that let the next client in", () => {
  const nodes = [..."abcde"].map((node) => ({ node, result: "revoked" }));
  const revoke = { action: "lock.revoked", details: { fingerprint: "A", replacement: "R", nodes } } as const;
  const rig = new IncidentRig();
  rig.play([
    HELD,
    1000,
    () => rig.force("A", "abcde", revoke),
    twice("R@40000 R@40000 R@40000 R@40000 R@40000"),
    5000,
    () => rig.force("R", "abcde", { actor: "bob" }),
    twice(`${TAKEN} B@60000`),
    3000,
  ]);
  expect(rig.list().map(({ cause }) => cause.text)).toEqual([
    expect.stringMatching(/Revoked by ann.*Force-expired by bob/),
  ]);
});
