import { expect, test } from "vitest";
import { locksQuerySchema } from "@/lib/contract";
import { monotonicMs, nodeId } from "@/lib/engine/core";
import { fingerprintOf } from "@/lib/engine/redis";
import { type NodeKeyState, ReplyTimes, storedKeyOf } from "@/lib/locks/observe/mirror/key-state";
import { pageOf } from "@/lib/locks/query/page";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { contextAt, newLockStore } from "./lock-store-rig";

const TOKEN = "0123456789abcdef0123456789abcdef01234567";
const FINGERPRINT = fingerprintOf(TOKEN);

/** A key with a token of this engine's form on five nodes. */
function states(resource = "orders:42", value = TOKEN): readonly NodeKeyState[] {
  const reading = { resource, type: "string", value, elements: null, remainingMs: 60_000 } as const;
  const times = new ReplyTimes(monotonicMs(1000), monotonicMs(1000), false);
  const key = storedKeyOf(reading, times, KNOWN_LAYOUTS);
  return ["a", "b", "c", "d", "e"].map((node) => ({ node: nodeId(node), key, silent: null, roundTripMs: 1 }));
}

test("the form of a token is said for what it is; a lock of this console is known to be its own, in lists and filters too", () => {
  const store = newLockStore();
  const known = states();
  const layoutWhen = (own: Readonly<Record<string, string>>) => {
    const context = { ...contextAt(1100), ownerOf: (fingerprint: string) => own[fingerprint] ?? null };
    const { kind } = store.judge("orders:42", known, context);
    const list = (q: string) => pageOf(store, locksQuerySchema.parse({ q }), context);
    const [lock] = list("").locks;
    return { kind, layout: lock?.layout, ours: list("client:console").total };
  };
  const byForm = { id: "redlock4j", label: "this engine, redlock4j", confidence: "probable", locksOn: "majority" };
  expect(layoutWhen({})).toEqual({ kind: "changed", layout: byForm, ours: 0 });
  // The mirror may have read it before the acquire was over.
  const ours = { id: "redlock4j", label: "this console", confidence: "certain", locksOn: "majority" };
  const own = { [FINGERPRINT]: "this console" };
  expect(layoutWhen(own)).toEqual({ kind: "changed", layout: ours, ours: 1 });
  expect(layoutWhen(own)).toEqual({ kind: "same", layout: ours, ours: 1 });
  const demonstration = { ...ours, label: "demonstration client 3" };
  expect(layoutWhen({ [FINGERPRINT]: "demonstration client 3" })).toEqual({
    kind: "changed",
    layout: demonstration,
    ours: 0,
  });
  expect(layoutWhen({})).toEqual({ kind: "changed", layout: byForm, ours: 0 });
});

test("a lock of a client that locks on one server is held there; others need a majority", () => {
  const on = (resource: string, value: string) => {
    const alone = states(resource, value).map((state, index) => (index === 1 ? state : { ...state, key: null }));
    const store = newLockStore();
    store.judge(resource, alone, contextAt(1100));
    return pageOf(store, locksQuerySchema.parse({}), contextAt(1100)).locks[0];
  };
  const value = "ADDED:2025-12-01T06:00:00.000Z@web-01:123e4567-e89b-42d3-a456-426614174000";
  expect(on("job-lock:default:nightly", value)).toMatchObject({
    verdict: "held",
    votes: 1,
    layout: { id: "shedlock", isOneServer: true },
    evidence: [],
  });
  expect(on("orders:42", TOKEN)).toMatchObject({ verdict: "leftover", votes: 1, evidence: [{ kind: "minority" }] });
});
