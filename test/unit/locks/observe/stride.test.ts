import { expect, test } from "vitest";
import { StepSize } from "@/lib/locks/observe/mirror/scanner";

/** Steps that take so long each. @returns the rests, milliseconds */
function rests(stride: StepSize, steps: readonly number[]): readonly number[] {
  return steps.map((tookMs) => stride.answered(tookMs));
}

test("an idle node is read in long steps without a rest", () => {
  const stride = new StepSize();
  expect(rests(stride, [1, 2, 1.5, 2, 1, 1.9])).toEqual([0, 0, 0, 0, 0, 0]);
  expect(stride.keys).toBe(1000);
});

test("a node that takes longer than when idle is left alone for half of that, in rests that a timer can keep", () => {
  const stride = new StepSize();
  rests(stride, [1, 1]);
  expect(rests(stride, [14])).toEqual([5]);
  expect(rests(stride, [6, 6, 6])).toEqual([0, 2, 0]);
});

test("a node that is busy all the time is left alone all the same", () => {
  const stride = new StepSize();
  expect(rests(stride, [40, 40, 60])).toEqual([10, 10, 20]);
  expect(stride.keys).toBe(500);
});

test("a node that is far away is not taken for a busy one", () => {
  const stride = new StepSize();
  expect([62, 61, 75].map((tookMs) => stride.answered(tookMs, 60))).toEqual([0, 0, 0]);
});

test("a node that is slow for long gets shorter steps, and again long ones when it is quick", () => {
  const stride = new StepSize();
  rests(stride, [1, 1]);
  rests(stride, [50]);
  expect(stride.keys).toBe(500);
  rests(stride, [2]);
  expect(stride.keys).toBe(1000);
});

test("steps that bring no answer become short, but not endlessly", () => {
  const stride = new StepSize();
  for (let failure = 0; failure < 10; failure += 1) stride.failed();
  expect(stride.keys).toBe(25);
});
