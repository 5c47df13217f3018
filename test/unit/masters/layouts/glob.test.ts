import { expect, test } from "vitest";
import { globMatcher, prefixesOf } from "@/lib/masters/layouts";

// Which keys a pattern matches is compared with a real server.

test("a key full of what a pattern asks for is judged at once, fitting or not", () => {
  // As an expression this would try each way to spread the stars over the key: longer than anybody lives.
  expect(globMatcher("*:*:*:*:*:lock")(":".repeat(100_000))).toBe(false);
  expect(globMatcher("*:*:*:*:*:lock")(`${":".repeat(100_000)}lock`)).toBe(true);
});

test.each([
  ["lock:*", "lock:"],
  ["a?b", "a"],
  ["x[ab]*", "x"],
  ["exact", "exact"],
  ["odd\\*\\[:*", "odd*[:"],
  ["*", ""],
])("every key that fits %s begins with %s", (pattern, prefix) => {
  expect(prefixesOf([pattern])).toEqual(prefix === "" ? [] : [prefix]);
});

test("prefixes leave out those that begin with another, since a server refuses overlapping ones", () => {
  expect(prefixesOf(["orders:eu:*", "orders:*", "jobs:[ab]", "orders:*:x"])).toEqual(["orders:", "jobs:"]);
});

test("a pattern without a beginning of its own needs every key", () => {
  expect(prefixesOf(["orders:*", "*:lock"])).toEqual([]);
});
