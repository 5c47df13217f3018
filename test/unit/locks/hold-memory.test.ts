import { setFlagsFromString } from "node:v8";
import { expect, test } from "vitest";
import { type Assessed, Holds } from "@/lib/locks/holds/holds";
import type { Observation } from "@/lib/locks/holds/observation";

/** Enough for V8 to leave the slow path of a function's first calls. */
const LOCKS = 200;

const HELD = { at: 0, writtenAt: 0, remainingMs: 1000, expiresAt: 1000, expiry: null, verdict: "held", votes: 3 };
const ASSESSED: Assessed = {
  now: 0,
  isConfirmed: true,
  observedBy: null,
  label: null,
  holder: null,
  isHolderAbsent: false,
  isInOutage: false,
  isNotable: false,
  condition: { evidence: [], verdict: "at_risk", status: "at_risk", severity: "warning" },
};

test("the conditions of all holds share one hidden class", () => {
  setFlagsFromString("--allow-natives-syntax");
  const haveSameClass = new Function("a", "b", "return %HaveSameMap(a, b)");
  setFlagsFromString("--no-allow-natives-syntax");
  const holds = new Holds();
  const conditions = Array.from({ length: LOCKS }, (_, index) => {
    const resource = `lock:orders:${index}`;
    holds.observe(resource, { ...HELD, fingerprint: resource } as Observation);
    holds.noteAssessment(resource, ASSESSED);
    return holds.findCurrent(resource)?.conditions[0];
  });

  expect(conditions.at(-1)).toEqual({ ...ASSESSED.condition, from: 0, until: null });
  expect(conditions.filter((each) => haveSameClass(each, conditions[0]))).toHaveLength(LOCKS);
});
