import { expect, test } from "vitest";
import { contextAt, newLockStore, statesAt } from "./lock-store-rig";

test("a lock is not sent again because a silent node has been silent for longer", () => {
  const store = newLockStore();
  const judge = (now: number, silent: string) => {
    const known = statesAt(1000, "A@90000 A@90000 A@90000 A@90000 ?");
    const states = known.map((state) => (state.silent === null ? state : { ...state, silent }));
    return store.judge("r", states, contextAt(now)).kind;
  };
  expect(judge(1000, "Silent for 0.9s")).toBe("changed");
  expect(judge(2000, "Silent for 1.9s")).toBe("same");
});
