import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import type { Values } from "@/lib/cli/command";
import { rules } from "@/lib/cli/commands/rules";
import type { Session } from "@/lib/cli/session";

const folder = mkdtempSync(join(tmpdir(), "rules-"));
afterAll(() => rmSync(folder, { recursive: true }));

function ruleOf(pattern: string, more: object = {}): object {
  const settings = { kind: "locks", expectedHoldMs: null, runbookUrl: null };
  return { id: `id-${pattern}`, pattern, ...settings, author: "ann", time: 1, warning: null, ...more };
}

const CURRENT = [ruleOf("kept:*"), ruleOf("changed:*"), ruleOf("old:*")];
const WANTED = [
  ruleOf("new:*", { kind: "not_locks" }),
  ruleOf("kept:*", { id: "other", author: "bob" }),
  { pattern: "changed:*", kind: "locks", expectedHoldMs: 60_000 },
];
const DIFFERENCE = [
  "- changed:*  locks",
  "- old:*  locks",
  "+ new:*  not locks",
  "+ changed:*  locks, expected hold 60000ms",
];

/** @returns the exit code or the error, and what was printed and changed, in order */
async function apply(content: unknown, values: Values, warning: string | null = null) {
  const file = join(folder, "rules.json");
  writeFileSync(file, typeof content === "string" ? content : JSON.stringify({ rules: content, warning: null }));
  const steps: string[] = [];
  const call = async (name: string, { body, params }: { body?: { pattern: string }; params?: { rule: string } }) => {
    if (name !== "GET /rules") steps.push(`${name.split(" ")[0]} ${body?.pattern ?? params?.rule}`);
    return { rules: CURRENT, warning };
  };
  const output = { isTerminal: false, print: (line: string) => void steps.push(line), answer() {}, note() {} };
  const given = { words: ["apply", file], values, rest: [], output, signal: new AbortController().signal };
  const result = await rules.run(given, { call, check() {} } as unknown as Session).catch(String);
  return { result, steps };
}

test("rules apply shows the difference, and then saves and removes only what differs", async () => {
  expect(await apply(WANTED, { yes: true })).toEqual({
    result: 0,
    steps: [...DIFFERENCE, "POST changed:*", "POST new:*", "DELETE id-old:*"],
  });
  expect(await apply(CURRENT, {})).toEqual({ result: 0, steps: [] });
});

test("rules apply changes nothing in a dry run, without confirmation, or while the rules are unknown", async () => {
  expect(await apply(WANTED, { "dry-run": true, yes: true })).toEqual({ result: 0, steps: DIFFERENCE });
  expect(await apply(WANTED, {})).toEqual({ result: expect.stringContaining("add --yes"), steps: DIFFERENCE });
  expect(await apply(WANTED, { yes: true }, "The database is down.")).toEqual({ result: 3, steps: [] });
});

test.each([
  ["", "not valid JSON"],
  ["{}", "rules: "],
  [[ruleOf("a"), ruleOf("a")], "a pattern occurs twice"],
  [[ruleOf("a"), ruleOf("b", { expectedHoldMs: 1 })], "rules[1].expectedHoldMs: must be at least 100ms"],
  [[ruleOf("a", { expectedHold: 1000 })], "expectedHold"],
])("rules apply refuses the whole file %j", async (content, words) => {
  expect(await apply(content, { yes: true })).toEqual({ result: expect.stringContaining(words), steps: [] });
});
