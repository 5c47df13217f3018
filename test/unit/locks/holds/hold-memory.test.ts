import { setFlagsFromString } from "node:v8";
import { expect, test } from "vitest";
import { contextAt, newLockStore, statesAt } from "../diagnose/lock-store-rig";

/** Enough for V8 to leave the slow path of a function's first calls. */
const LOCKS = 200;

test("the conditions of all holds share one hidden class", () => {
  setFlagsFromString("--allow-natives-syntax");
  const haveSameClass = new Function("a", "b", "return %HaveSameMap(a, b)");
  setFlagsFromString("--no-allow-natives-syntax");
  const store = newLockStore();
  const holds = Array.from({ length: LOCKS }, (_, index) => {
    const resource = `lock:orders:${index}`;
    store.judge(resource, statesAt(0, "t@1000 t@1000 t@1000 - ?"), contextAt(0));
    return store.holds.findCurrent(resource);
  });
  const conditions = holds.map((hold) => hold?.conditions[0]);

  expect(conditions.at(-1)).toMatchObject({ status: "at_risk", from: 0, until: null });
  expect(conditions.filter((each) => haveSameClass(each, conditions[0]))).toHaveLength(LOCKS);
  expect(holds.filter((each) => haveSameClass(each, holds.at(-1))).length).toBeGreaterThan(LOCKS / 2);
});
