import { expect, test } from "vitest";
import { type Rule, ruleBodySchema, suggestPattern } from "@/lib/contract";
import { isPatternWithin, LockRules } from "@/lib/locks";
import { globMatcher } from "@/lib/masters/layouts";

function createRule(pattern: string): Rule {
  return { id: pattern, pattern, kind: "locks", expectedHoldMs: null, runbookUrl: null, author: "ann", time: 0 };
}

test("the most specific rule applies", () => {
  const rules = new LockRules(["*", "a:*", "a:*:lock", "a:1*", "a:1"].map((pattern) => createRule(pattern)));
  expect(["b", "a:2", "a:1:lock", "a:1"].map((name) => rules.match(name)?.id)).toEqual(["*", "a:*", "a:*:lock", "a:1"]);
});

test("a mere confirmation hides no settings of a wider rule, and still overrides one that hides locks", () => {
  const rules = new LockRules([
    ...["a:1", "b:1"].map((pattern) => createRule(pattern)),
    { ...createRule("a:2"), intent: "leader" },
    { ...createRule("a:*"), expectedHoldMs: 60_000 },
    { ...createRule("b:*"), kind: "not_locks" },
  ]);
  expect(["a:1", "a:2", "b:1", "b:2"].map((name) => rules.match(name)?.id)).toEqual(["a:*", "a:2", "b:1", "b:*"]);
});

test.each([
  ["locks", "leader", true],
  ["locks", "expire", true],
  ["locks", "forever", false],
  ["not_locks", "expire", false],
  ["not_locks", null, true],
])("a rule of kind %s accepts the intent %s: %s", (kind, intent, expected) => {
  expect(ruleBodySchema.safeParse({ pattern: "a:*", kind, intent }).success).toBe(expected);
});

test.each([
  ["a:*:lock", "a:*", true],
  ["a:1", "a:[0-9]", true],
  ["a:[0-9]", "a:?", true],
  ["a*", "a:*", false],
  ["a:*", "a:?", false],
  ["a:*", "a:\\*", false],
  ["[a:b]", "*:*", false],
])("%s lies within %s: %s", (pattern, outer, expected) => {
  expect(isPatternWithin(pattern, [outer])).toBe(expected);
});

test.each([
  ["session:9f3a", "session:*"],
  ["team:7:leader", "team:*:leader"],
  ["PHPREDIS_SESSION:9f3a_LOCK", "PHPREDIS_SESSION:*_LOCK"],
  ["app:jobs:gc:lock", "app:jobs:gc:lock"],
  ["cache:framework/schedule-9f3a", "cache:framework/schedule-*"],
  ["shop_cache:2fa_secret:7", "shop_cache:2fa_secret:*"],
  ["app:v2:session:9f3a", "app:v2:session:*"],
  ["app:report", "app:report"],
  ["a[b]:2", "a\\[b\\]:*"],
  ["deploy", "deploy"],
])("%s suggests %s", (resource, pattern) => {
  expect(suggestPattern(resource)).toBe(pattern);
  expect(globMatcher(pattern)(resource)).toBe(true);
});
