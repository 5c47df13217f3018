import { expect, test } from "vitest";
import { coalesce } from "@/lib/locks/timing";

test("the calls during one run share the next, which begins after them", async () => {
  let runs = 0;
  const run = coalesce(async () => ++runs);
  const calls = [run(), run(), run()];
  expect(runs).toBe(1);
  expect(await Promise.all(calls)).toEqual([1, 2, 2]);
  expect(await run()).toBe(3);
});

test("a run that fails does not fail the next", async () => {
  let runs = 0;
  const run = coalesce(async () => {
    if (++runs === 1) throw new Error("first");
    return runs;
  });
  expect(await Promise.allSettled([run(), run()])).toMatchObject([{ status: "rejected" }, { value: 2 }]);
});
