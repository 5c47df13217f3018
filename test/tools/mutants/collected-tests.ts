// Takes the place of "vitest" in test files that are loaded over a mutant: their tests are listed instead of run.

export { expect, vi } from "vitest";

type Run = (...row: readonly never[]) => unknown;

/** By name, without the values of a table. A test with a table has an entry per row. */
export const tests = new Map<string, (() => unknown)[]>();

function add(name: string, run: Run): void {
  tests.set(name, [...(tests.get(name) ?? []), run]);
}

const eachOf = (call: (name: string, run: Run) => void) => (rows: readonly unknown[]) => (name: string, run: Run) => {
  for (const row of rows) call(name, () => run(...([row].flat() as never[])));
};

const define = (_name: string, tests: Run): unknown => tests();

export const test = Object.assign(add, { each: eachOf(add) });
export const describe = Object.assign(define, { each: eachOf(define) });
