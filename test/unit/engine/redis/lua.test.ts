import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { ACQUIRE } from "@/lib/engine/redis/lua/scripts.generated";
import { EXPIRY_TOLERANCE_MS, VALUE_BYTES_MAX } from "@/lib/masters";
import { COMPARE_AND_SWAP, READ } from "@/lib/masters/lua/scripts.generated";
import { ELEMENT_BYTES_MAX, ELEMENTS_MAX } from "@/lib/masters/master";
import { generateLuaModules } from "@/lib/setup/generate-lua.mjs";
import { SCRIPT_HASHES } from "@/lib/trace/parse/hashes.generated";

test("the generated modules match the Lua files", () => {
  for (const [path, source] of generateLuaModules()) {
    expect(readFileSync(path, "utf8"), `${path} is stale: run "npm run lua"`).toBe(source);
  }
});

test("a trace knows the console's scripts by the hashes that the servers have", () => {
  expect(SCRIPT_HASHES).toMatchObject({ READ: READ.sha, COMPARE_AND_SWAP: COMPARE_AND_SWAP.sha });
});

test("a malformed include is an error, not a comment", () => {
  expect(() => generateLuaModules(() => "-- @include guard")).toThrow(/\.lua: expected --- @include/);
});

test("Lua and TypeScript use the same limits", () => {
  for (const { source } of [ACQUIRE, READ]) {
    expect(source).toContain(`VALUE_BYTES_MAX, LAST_BYTE = ${VALUE_BYTES_MAX}, '${VALUE_BYTES_MAX}'\n`);
  }
  expect(READ.source).toContain(`ELEMENTS_MAX = ${ELEMENTS_MAX}\n`);
  expect(READ.source).toContain(`ELEMENT_BYTES_MAX = ${ELEMENT_BYTES_MAX}\n`);
  expect(COMPARE_AND_SWAP.source).toContain(`EXPIRY_TOLERANCE_MS = ${EXPIRY_TOLERANCE_MS}\n`);
});
