import { expect, test } from "vitest";
import { ownPath } from "@/lib/contract";

test.each([
  ["/locks?q=orders#x", "/locks?q=orders"],
  ["locks", "/locks"],
  ["https://evil.example/locks", "/"],
  ["//evil.example/locks", "/"],
  ["\\\\evil.example/locks", "/"],
  ["/.//evil.example/locks", "/evil.example/locks"],
  ["javascript:alert(1)", "/"],
  ["//", "/"],
])("after a login, %j leads to %s of this console", (next, path) => {
  expect(ownPath(next)).toBe(path);
});
