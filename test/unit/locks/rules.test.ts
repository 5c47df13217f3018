import { expect, test } from "vitest";
import { type Rule, suggestPattern } from "@/lib/contract";
import { isPatternWithin, LockRules } from "@/lib/locks";
import { assessStall } from "@/lib/locks/problems/queues";
import { evidenceOf } from "@/lib/locks/timeline/evidence";
import { UsualTimes } from "@/lib/locks/timeline/usual-times";
import { globMatcher } from "@/lib/masters/layouts";

function createRule(pattern: string, expectedHoldMs: number | null = null): Rule {
  return { id: pattern, pattern, kind: "locks", expectedHoldMs, runbookUrl: null, author: "ann", time: 0 };
}

test("the most specific rule applies", () => {
  const rules = new LockRules(["*", "a:*", "a:*:lock", "a:1*", "a:1"].map((pattern) => createRule(pattern)));
  expect(["b", "a:2", "a:1:lock", "a:1"].map((name) => rules.match(name)?.id)).toEqual(["*", "a:*", "a:*:lock", "a:1"]);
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
  ["session:abc", "session:*"],
  ["team:7:leader", "team:*:leader"],
  ["PHPREDIS_SESSION:abc_LOCK", "PHPREDIS_SESSION:*_LOCK"],
  ["app:jobs:gc:lock", "app:jobs:gc:lock"],
  ["cache:framework/schedule-9f3a", "cache:framework/schedule*"],
  ["shop_cache:2fa_secret:7", "shop_cache:2fa_secret:*"],
  ["app:v2:session:abc", "app:v2:session:*"],
  ["app:lock42", "app:lock*"],
  ["a[1]:2", "a\\[1\\]:*"],
  ["deploy", "deploy"],
])("%s suggests %s", (resource, pattern) => {
  expect(suggestPattern(resource)).toBe(pattern);
  expect(globMatcher(pattern)(resource)).toBe(true);
});

test.each([
  [100, null, ["held_long", "queue_stalled"]],
  [100, 120_000, []],
  [100_000, null, []],
  [100_000, 10_000, ["held_long", "queue_stalled"]],
  [null, null, ["queue_stalled"]],
  [null, 120_000, []],
])("a one-minute hold with a waiter, usually %s ms and expected %s ms, shows %j", (usualMs, expectedMs, kinds) => {
  const times = new UsualTimes(undefined, new LockRules([createRule("a:*", expectedMs)]));
  for (let n = 0; usualMs !== null && n < 10; n += 1)
    times.note("a:1", { heldMs: usualMs, renewals: 0, renewedAtPercent: null });
  const facts = {
    firstSeenAt: 0,
    renewals: 0,
    lastRenewedAt: null,
    fullMs: 600_000,
    unrenewed: null,
    ...times.of("a:1"),
  };
  const verdict = { kind: "held", fingerprint: "0a1b2c3d", votes: 1, noExpiry: false } as const;
  const { evidence } = evidenceOf({
    verdict,
    facts,
    readAt: 60_000,
    heldMs: 60_000,
    maxTtlMs: null,
    spreadMs: 0,
    unevenForMs: 0,
    unreadMs: 0,
    nodes: () => [],
  });
  const stall = assessStall([{ waiters: 1, stalledMs: 60_000 }], facts, evidence, true);
  expect([...evidence, stall].flatMap((each) => each?.kind ?? [])).toEqual(kinds);
});
