import { expect, test } from "vitest";
import { measureBelievedValidityMs } from "@/lib/locks/holds/validity/validity";
import { contextAt, newLockStore, statesAt } from "../diagnose/lock-store-rig";

/** What is known of `t`'s promise at 3000 after these readings, one a second. */
function promisedAfter(...readings: readonly string[]): number | null {
  const store = newLockStore();
  for (const [index, text] of readings.entries()) {
    const now = 1000 * (index + 1);
    store.judge("r", statesAt(now, text), contextAt(now));
  }
  return measureBelievedValidityMs(store.holds.listStates("r"), "t", 3000);
}

test.each([
  ["keys that were flushed", ["t@9000 t@9000 t@8000 t@7000 -", "t@9000 - - - -"], 5000],
  [
    "an extension before the flush",
    ["t@9000 t@9000 t@9000 - -", "t@12000 t@12000 t@12000 - -", "t@12000 - - - -"],
    9000,
  ],
  ["another's key beside what was left", ["t@9000 t@9000 t@9000 - -", "t@9000 u@9000 - - -"], 6000],
  ["a key without an end", ["t t t - -", "t - - - -"], Number.POSITIVE_INFINITY],
])("a holder's promise outlives %s", (_, readings, promisedMs) => {
  expect(promisedAfter(...readings)).toBe(promisedMs);
});

test("what never was on a majority promised nobody anything", () => {
  expect(promisedAfter("t@9000 t@9000 - - -")).toBe(0);
  expect(promisedAfter("t@9000 ? - - -")).toBe(0);
  expect(promisedAfter("t@9000 t@9000 u@9000 u@9000 -")).toBe(0);
});

test("nothing is known where silent nodes may have made it a majority, or of a lock that is none of the list", () => {
  expect(promisedAfter("t@9000 t@9000 ? - -")).toBeNull();
  expect(promisedAfter()).toBeNull();
});
