import { expect, test } from "vitest";
import type { Rule } from "@/lib/contract";
import { monotonicMs, nodeId } from "@/lib/engine/core";
import type { LockStoreOptions } from "@/lib/locks/diagnose/inspector";
import { LockStore } from "@/lib/locks/diagnose/lock-store";
import type { ViewContext } from "@/lib/locks/observe/context";
import { ReplyTimes, storedKeyOf } from "@/lib/locks/observe/mirror/key-state";
import { FamilyRecords } from "@/lib/locks/recognize/family-records";
import { LockRules } from "@/lib/locks/recognize/rules";
import { KNOWN_LAYOUTS, revokedValue } from "@/lib/masters/layouts";
import { contextAt } from "../diagnose/lock-store-rig";

const [A = "", B = "", C = ""] = ["a", "b", "c"].map((digit) => `${digit}b0e7c1e-52f1-4c57-9d0a-6f3b8e21d4a9`);
const REVOKED = revokedValue("5e".repeat(20));

/** Each `read` is a second later, with a value per node (`-` = no key, `?` = unreachable), and returns how the key is listed. */
function watch(resource: string, options: Partial<LockStoreOptions> = {}, extra: Partial<ViewContext> = {}) {
  const store = new LockStore({ listsEverything: false, isShared: true, maxTtlMs: null, ...options });
  let now = monotonicMs(0);
  const read = (values: readonly string[], remainingMs: number | null = 30_000): string => {
    now = monotonicMs(now + 1000);
    const states = values.map((value, index) => {
      const type = value === "-" || value === "?" ? "none" : "string";
      const reading = { resource, type, value, remainingMs, elements: null };
      const key = storedKeyOf(reading, new ReplyTimes(now, now, false), KNOWN_LAYOUTS);
      return { node: nodeId(`n${index}`), key, silent: value === "?" ? "timeout" : null, roundTripMs: 1 };
    });
    store.judge(resource, states, { ...contextAt(now, values.length), ...extra });
    const row = store.rows.all.get(resource);
    return row === undefined ? "unlisted" : (row.confirmedBy ?? "possible");
  };
  return Object.assign(read, { holds: () => store.holds.list(resource) });
}

test.each([
  ["JOB_LOCK", A, "name_and_token"],
  ["importSemaphore", `web-1:4242:${A}`, "name_and_token"],
  ["job:lock", "01ARZ3NDEKTSV4RRFFQ69G5FAV", "name_and_token"],
  ["job", `ADDED:2026-01-05T10:00:00Z@web1:${A}`, "layout"],
  ["shop_cache:lock:x", A, "name_and_token"],
  ["job.lock", A, "name_and_token"],
  ["lock:yarn.lock", A, "name_and_token"],
  ["logo.svg.lock", A, "name_and_token"],
  ["lock_photo.png", A, "name_and_token"],
  ["package-lock:7", A, "name_and_token"],
  ["cache:etag:package-lock.json", A, "possible"],
  ["etag:/app/yarn.lock", A, "possible"],
  ["pnpm-lock.yaml:sha", A, "possible"],
  ["etag:lock.svg", A, "possible"],
  ["img/lock-open@2x.png", A, "possible"],
  ["job:locked", A, "possible"],
  ["job:lease", A, "possible"],
  ["sherlock", A, "possible"],
  ["job-lock:a", "true", "possible"],
  ["user:7:lock_until", "1767607200000", "possible"],
  ["lock:door:7", `{"id":"${A}"}`, "possible"],
  ["lock:door:7", `https://example.com/${A}`, "possible"],
  ["lock:door:7", "Please_contact_the_manager", "possible"],
  ["sherlock", "1", "unlisted"],
  ["greeting", "hello", "unlisted"],
])("%s = %s is %s", (resource, value, expected) => {
  expect(watch(resource)([value], null)).toBe(expected);
});

test("only a token on independent masters confirms", () => {
  expect(watch("job")([A, A, "-"])).toBe("masters");
  const replicated = watch("job", {}, { notCounted: (node) => (node === "n0" ? null : "a replica") });
  expect(replicated([A, A, A])).toBe("possible");
  expect(replicated(["hello", "hello", "hello"])).toBe("unlisted");
  for (const value of ["1", "true", "b:1;"]) expect(watch("job:lock")([value, value, value])).toBe("possible");
});

test("a lock stays confirmed through an outage and a revoke, but the next value does not inherit that", () => {
  const read = watch("job");
  read([A, A, A]);
  expect([read([A, "?", "?"]), read([A, "-", "-"]), read([REVOKED, "-", "-"])]).toEqual(Array(3).fill("masters"));
  expect(read([B, "-", "-"])).toBe("possible");
});

test("unrelated data on another node does not become the lock after a release", () => {
  const read = watch("job");
  expect([read([A, A, "x"]), read(["-", "-", "x"])]).toEqual(["masters", "unlisted"]);
});

test("a revoke does not confirm a possible lock", () => {
  const read = watch("job:lock");
  read(["1", "1", "1"]);
  expect(read([REVOKED, REVOKED, REVOKED])).toBe("possible");
});

test.each([
  ["a lock with a watchdog", "job", [A, A, "-", B, B, "-", C], 30_000, "behavior"],
  ["a sliding session", "u:7", [A, A, A, A, A], 30_000, "possible"],
  ["repeated logins", "u:7", [A, A, "-", B, B, "-", C], 1_800_000, "possible"],
  ["short sessions", "session:7", [A, A, "-", B, B, "-", C], 30_000, "possible"],
  ["a rotated token", "u:7", [A, A, B, B, C], 30_000, "possible"],
  ["a refilled cache entry", "u:7", [A, "-", B, "-", C], 30_000, "possible"],
  ["a counter", "gc:lock", ["1", "1", "-", "2", "2", "-", "3"], 30_000, "possible"],
])("the behavior of %s", (_, resource, values, ttlMs, expected) => {
  const read = watch(resource);
  expect(values.map((value) => read([value], ttlMs)).at(-1)).toBe(expected);
});

test("configured patterns confirm, unless they match everything", () => {
  expect(watch("jobs:1", { patterns: ["jobs:*"] })(["1"])).toBe("configuration");
  expect(watch("jobs:1", { patterns: ["*"] })([A])).toBe("possible");
});

test("a rule confirms or hides a key until it is deleted", () => {
  const rules = new LockRules();
  const read = watch("jobs:1", { rules });
  const under = (...kinds: Rule["kind"][]): string => {
    const rule = { id: "1", pattern: "jobs:*", expectedHoldMs: null, runbookUrl: null, author: "admin", time: 0 };
    rules.replace(kinds.map((kind) => ({ ...rule, kind })));
    return read([A]);
  };
  expect([under("locks"), under(), under("not_locks"), under()]).toEqual(["rule", "possible", "unlisted", "possible"]);
  expect(read.holds().map(({ end }) => end)).not.toContain("released");
});

test("what version 0.5 stored of a family's traces is kept, except its week-long exception", () => {
  const stored = { keepsConnections: true, isConfirmed: true, comparesToken: true };
  const records = new FamilyRecords();
  const traced = [{ ...stored, name: "invoice:*", survivedIdleMs: 40_000, outlastedAt: Date.now() }];
  records.restore({ traced });
  expect(records.findHabits({ resource: "invoice:7", purpose: "mutex" })).toMatchObject({
    keepsConnections: "yes",
    isConfirmed: true,
    isReleasedElsewhere: false,
  });
  expect(records.toStored().traced).toMatchObject([stored]);
});
