import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import type { Reader, ReviewGroup } from "@/lib/contract";
import { monotonicMs, nodeId } from "@/lib/engine/core";
import { LockStore } from "@/lib/locks/diagnose/lock-store";
import { ReplyTimes, storedKeyOf } from "@/lib/locks/observe/mirror/key-state";
import { PossibleLocks } from "@/lib/locks/query/review/review";
import { LockRules } from "@/lib/locks/recognize/rules";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { contextAt } from "../diagnose/lock-store-rig";

const OPERATOR: Reader = { role: "operator", patterns: null };
const token = (seed: number): string => createHash("md5").update(String(seed)).digest("hex");

/** One shared server. Times are in seconds. */
function watchServer() {
  const rules = new LockRules();
  const store = new LockStore({ listsEverything: false, isShared: true, maxTtlMs: null, rules });
  const possible = new PossibleLocks(store, rules);
  const set = (at: number, resource: string, value: string | null, ttl: number | null = 30): void => {
    const now = monotonicMs(at * 1000);
    const reading = {
      resource,
      type: value ? "string" : "none",
      value,
      remainingMs: ttl && ttl * 1000,
      elements: null,
    };
    const key = storedKeyOf(reading, new ReplyTimes(now, now, false), KNOWN_LAYOUTS);
    const context = { ...contextAt(now, 1), singleServer: nodeId("a"), readUntil: () => now };
    store.judge(resource, [{ node: nodeId("a"), key, silent: null, roundTripMs: 1 }], context);
  };
  const review = (at: number, reader = OPERATOR): readonly ReviewGroup[] => possible.review(reader, at * 1000).groups;
  return { set, review, rules };
}

const summarize = ({ pattern, likelihood, evidence }: ReviewGroup): string =>
  `${pattern} ${likelihood} ${evidence.map(({ kind }) => kind)}`;

test("trouble comes first, then likely locks, and data last however it behaves", () => {
  const { set, review } = watchServer();
  for (let at = 0; at <= 310; at += 10) for (const name of ["printer", "session:7"]) set(at, name, token(1));
  for (let hold = 0; hold < 4; hold += 1) {
    for (const name of ["settle", "cache:7", "dedup:7"]) set(310 + 3.1 * hold, name, token(hold), 3);
    set(310 + 3.1 * hold + 0.5, "invoice:1", token(hold));
    set(310 + 3.1 * hold + 2, "invoice:1", null);
  }
  set(322, "upload:7", token(2), 86_400);
  set(322, "user:7:lock", "1");
  expect(review(322).map(summarize)).toEqual([
    "printer likely renewed_long,renewed,token,ttl",
    "settle likely expiring,token,ttl",
    "invoice:* likely released,token,ttl",
    "user:*:lock unclear lock_word,ttl",
    "upload:* unclear token,ttl",
    "cache:* data token,ttl,data_name",
    "dedup:* data token,ttl,data_name",
    "session:* data token,ttl,data_name",
  ]);
  expect(review(322).flatMap(({ examples }) => examples.flatMap(({ sign }) => sign ?? []))).toEqual([
    "renewed_long",
    "expiring",
  ]);
});

test("a key with a long hold is named in its pattern, but age does not turn data into locks", () => {
  const { set, review } = watchServer();
  for (const at of [0, 3600]) for (const name of ["export", "session:7"]) set(at, name, token(1), null);
  expect(review(3600)).toMatchObject([
    { pattern: "export", examples: [{ resource: "export", sign: "held_long" }] },
    { pattern: "session:*", likelihood: "data" },
  ]);
});

test("a pattern stays between holds, until a rule decides or nothing was seen for a while", () => {
  const { set, review, rules } = watchServer();
  for (const name of ["invoice:1", "invoice:2", "mail:1"]) {
    set(0, name, token(1));
    set(1, name, null);
  }
  rules.replace([
    { id: "1", pattern: "mail:*", kind: "locks", expectedHoldMs: null, runbookUrl: null, author: "", time: 0 },
  ]);
  expect(review(600)).toMatchObject([{ pattern: "invoice:*", keys: 0, recent: 2 }]);
  expect(review(1000)).toEqual([]);
});

test("a viewer learns nothing of hidden names, and one of them keeps its pattern from being selected", () => {
  const { set, review } = watchServer();
  for (const name of ["job:1", "job:secret42", "session:7"]) set(0, name, token(1));
  set(0, "cache:7:lock", "1");
  set(1, "cache:7:lock", null);
  expect(review(1).filter(({ likelihood }) => likelihood === "likely")).toEqual([]);
  expect(review(1)).toHaveLength(3);
  const seen = review(1, { role: "viewer", patterns: null });
  expect(seen).toMatchObject([{ pattern: "job:*", keys: 1 }]);
  expect(JSON.stringify(seen)).not.toMatch(/secret|session|cache/);
});

test("a counter and a login state are data, and a lock without a TTL stays likely while it is held", () => {
  const { set, review } = watchServer();
  for (let at = 0; at < 8; at += 2) {
    for (const name of ["report-mutex", "mail-lock"]) set(at, name, "1");
    set(at, "report", token(at), null);
    set(at + 1, "report-mutex", "0");
    for (const name of ["report", "mail-lock"]) set(at + 1, name, null);
  }
  set(9, "report", token(9), null);
  set(9, `state:${token(1)}`, token(2));
  expect(Object.fromEntries(review(9).map(({ pattern, likelihood }) => [pattern, likelihood]))).toEqual({
    report: "likely",
    "mail-lock": "likely",
    "report-mutex": "data",
    "state:*": "data",
  });
});

test("a lock word outweighs a data word, but the lock of a session is never confirmed along with others", () => {
  const { set, review } = watchServer();
  for (let at = 0; at < 8; at += 2)
    for (const name of ["app:lock:cache-warmup", "session:7:lock"]) {
      set(at, name, "1");
      set(at + 1, name, null);
    }
  expect(review(9).map(summarize)).toEqual([
    "app:lock:cache-warmup likely released,lock_word,ttl",
    "session:*:lock unclear released,lock_word,ttl",
  ]);
});
