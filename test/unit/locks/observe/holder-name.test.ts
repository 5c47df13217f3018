import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { type Reader, toApiHold } from "@/lib/contract";
import { monotonicMs, nodeId } from "@/lib/engine/core";
import { decodeHold, encodeHold } from "@/lib/history/holds/hold-rows";
import { LockStore } from "@/lib/locks/diagnose/lock-store";
import { readHolderName } from "@/lib/locks/observe/mirror/holder-name";
import { ReplyTimes, type StoredKey, storedKeyOf } from "@/lib/locks/observe/mirror/key-state";
import { pageOf } from "@/lib/locks/query/page";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { contextAt } from "../diagnose/lock-store-rig";

const UUID = "3b0e7c1e-52f1-4c57-9d0a-6f3b8e21d4a9";
const WORKER = "1@import-worker-abc123-8qc25";

test.each([
  [WORKER, WORKER],
  ["4242@web1.example.com", "4242@web1.example.com"],
  ["10.0.0.5:4242", "10.0.0.5:4242"],
  ["ImportWorker01/thread-7", "ImportWorker01/thread-7"],
  [`web-1:4242:${UUID}`, "web-1:4242:…"],
  ["billing-7d9f8b6c5d-8qc25:1767607200000", "billing-…-8qc25:…"],
  ["worker-V1StGXR8_Z5jdHi6B-myT", "worker-…"],
  ...[UUID, "V1StGXR8_Z5jdHi6B-myT", "01ARZ3NDEKTSV4RRFFQ69G5FAV", "1", "locked", "in_progress", ""].map((v) => [
    v,
    null,
  ]),
  ...["2026-01-05T10:00:00Z", '{"host":"web-1"}', "web-1\u001b[2J", "web-1 ".repeat(30)].map((v) => [v, null]),
] as [string, string | null][])("%j names %j", (value, name) => {
  expect(readHolderName("import:1", value)).toBe(name);
});

test.each(["hex", "base64", "base64url"] as const)("random %s tokens get no name", (encoding) => {
  const tokens = Array.from({ length: 3000 }, (_, n) =>
    createHash("sha256")
      .update(String(n))
      .digest()
      .toString(encoding, 0, 12 + (n % 20)),
  );
  expect(tokens.filter((token) => readHolderName("import:1", token) !== null)).toEqual([]);
});

test("a credential that a broad rule confirms gets no name", () => {
  expect(readHolderName("password:7", "correct-horse")).toBeNull();
});

function read(resource: string, isLock: boolean, known?: StoredKey | null): StoredKey | null {
  const reading = { resource, type: "string", value: WORKER, remainingMs: 30_000, elements: null };
  const times = new ReplyTimes(monotonicMs(0), monotonicMs(0), false);
  return storedKeyOf(reading, times, KNOWN_LAYOUTS, known?.content, () => isLock);
}

test("a value is kept only once its key is known to be a lock", () => {
  const possible = read("import:lock", false);
  expect(JSON.stringify(possible)).not.toContain("import-worker");
  expect(read("import:lock", true, possible)?.holderName).toBe(WORKER);
});

test("only an operator with access to a confirmed lock sees and finds the name", () => {
  const store = new LockStore({ listsEverything: false, patterns: ["job:*"], maxTtlMs: null });
  const context = contextAt(0, 1);
  for (const resource of ["job:1", "other:lock"])
    store.judge(resource, [{ node: nodeId("a"), key: read(resource, true), silent: null, roundTripMs: 1 }], context);
  const list = (reader: Reader | undefined, q: string): unknown[] =>
    pageOf(store, { q, sort: "resource", limit: 10, reader }, context).locks.map(({ holder }) => holder?.label);
  const operator: Reader = { role: "operator", patterns: null };
  expect(list(operator, "")).toEqual([WORKER, null]);
  for (const q of [WORKER, "holder:IMPORT-worker"]) expect(list(operator, q)).toEqual([WORKER]);
  for (const reader of [undefined, { role: "viewer", patterns: null }, { ...operator, patterns: ["x:*"] }] as const) {
    expect(list(reader as Reader | undefined, "")).toEqual([null, null]);
    for (const q of [WORKER, "holder:import"]) expect(list(reader as Reader | undefined, q)).toEqual([]);
  }
  const stored = store.holds.list("job:1").map((hold) => decodeHold(encodeHold(hold)));
  expect(stored.map((hold) => toApiHold(hold, true).label)).toEqual([WORKER]);
  expect(JSON.stringify(stored.map((hold) => toApiHold(hold, false)))).not.toContain("import-worker");
  expect(JSON.stringify(store.holds.list("other:lock"))).not.toContain("import-worker");
});
