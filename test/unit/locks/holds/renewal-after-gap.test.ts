import { expect, test } from "vitest";
import type { KeyChange } from "@/lib/locks/observe/mirror/column";
import { contextAt, newLockStore, onAll, statesAt } from "../diagnose/lock-store-rig";

const RETURNED_AT = 5000;

/** Reads a lock before, during and after an outage, in which its expiry moved. Node a's key has also changed since. */
function readAfterOutage(change: Partial<KeyChange>) {
  const store = newLockStore();
  store.judge("r", statesAt(0, onAll("t@600000")), contextAt(0));
  store.judge("r", statesAt(1000, onAll("?t@600000")), contextAt(1000, 0));
  const now = RETURNED_AT + 100;
  const unreported = { changedAt: Number.POSITIVE_INFINITY, writtenAt: Number.POSITIVE_INFINITY };
  const changes = [
    { node: "a", fingerprint: "t", readAt: RETURNED_AT, knownUntil: RETURNED_AT, ...unreported, ...change },
  ];
  const context = { ...contextAt(now), findWatchedSince: () => RETURNED_AT };
  store.judge("r", statesAt(now, onAll("t@603000")), context, { kind: "none" }, changes);
  return store.holds.factsOf("r");
}

test("a more exact second reading after an outage gives no time to a renewal during the outage", () => {
  expect(readAfterOutage({})).toMatchObject({ renewals: 1, lastRenewedAt: null });
});

test("a renewal that was reported after an outage has a time", () => {
  const reported = { changedAt: RETURNED_AT + 50, writtenAt: RETURNED_AT + 50 };
  expect(readAfterOutage(reported)).toMatchObject({ renewals: 1, lastRenewedAt: RETURNED_AT + 100 });
});
