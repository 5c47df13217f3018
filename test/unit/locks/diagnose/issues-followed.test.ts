import { expect, test } from "vitest";
import { type AuditEntry, createHold, type HoldRecord } from "@/lib/contract";
import { listActionOutcomes, summarizeActions } from "@/lib/locks/diagnose/issues/action-outcomes";
import { entriesByLock, readAction } from "@/lib/locks/holds/removals/operator-actions";
import { createState } from "@/lib/locks/holds/state";
import type { ViewContext } from "@/lib/locks/observe/context";

const AT = 1_800_000_000_000;

function entry(details: unknown, more: Partial<AuditEntry> = {}): AuditEntry {
  return {
    ...{ id: "1", correlationId: "c", at: AT, phase: "outcome", actor: "ann", action: "lock.force_expired" },
    ...{ target: "a", reason: "crashed", outcome: "expired", details },
    ...more,
  };
}

const seen = (at: number, fingerprint: string, kind: HoldRecord["kind"] = "hold"): HoldRecord => ({
  ...createHold("a", fingerprint, at),
  kind,
});

function followed(action: AuditEntry, holdsOf: Readonly<Record<string, readonly HoldRecord[]>>, now = AT + 10_000) {
  const outcomes = entriesByLock(action).flatMap((each) => {
    const tokenRemovals = [readAction(each, 0)?.tokenRemoval ?? []].flat();
    const holds = holdsOf[each.target] ?? [seen(AT, "old", "unseen")];
    return listActionOutcomes(
      holds.map((hold, index) => ({ ...createState(hold), tokenRemovals: index === 0 ? tokenRemovals : [] })),
      undefined,
      { now } as ViewContext,
    );
  });
  return summarizeActions(outcomes, now, (at) => at);
}

test("the next holder is the first other token after the one that was freed", () => {
  const holds = [seen(AT - 9000, "0000aaaa"), seen(AT - 5000, "old"), seen(AT + 4000, "new")];
  expect(followed(entry({ fingerprint: "old" }), { a: holds })).toMatchObject([
    { locks: 1, taken: 1, firstAfterMs: 4000, reason: "crashed" },
  ]);
  expect(followed(entry({ fingerprint: "old" }), { a: holds.slice(0, 2) })).toMatchObject([
    { taken: 0, firstAfterMs: null },
  ]);
});

test("a value that is written again is reported, whether or not it is a token", () => {
  const holds = [seen(AT - 5000, "old"), seen(AT + 4000, "old")];
  expect(followed(entry({ fingerprint: "old" }), { a: holds })).toMatchObject([{ taken: 0, returned: 1 }]);
});

test("an action that may have left clients blocked is shown until one acquires or they time out", () => {
  const action = entry({ fingerprint: "old", stillBlocked: { kinds: ["waiters_not_woken"], forMs: 600_000 } });
  const holds = [seen(AT - 5000, "old"), seen(AT + 4000, "new")];
  expect(followed(action, {}, AT + 599_000)).toMatchObject([{ stillBlocked: ["waiters_not_woken"] }]);
  expect(followed(action, {}, AT + 600_000)).toEqual([]);
  expect(followed(action, { a: holds })).toMatchObject([{ taken: 1, stillBlocked: undefined }]);
});

test("deleting leftover keys is not credited with an earlier acquire", () => {
  const holds = [seen(AT - 60_000, "old"), seen(AT - 41_000, "new"), seen(AT, "old", "unseen")];
  expect(followed(entry({ fingerprint: "old" }), { a: holds })).toMatchObject([{ firstAfterMs: null }]);
});

test("the value that a revoke puts in place is no client", () => {
  const holds = [seen(AT - 5000, "old"), seen(AT - 1, "mine", "marker")];
  const action = entry({ fingerprint: "old", replacement: "mine" }, { action: "lock.revoked", outcome: "revoked" });
  expect(followed(action, { a: holds })).toMatchObject([{ taken: 0 }]);
});

test.each([
  ["the old token returns after it", [seen(AT - 9, "old"), seen(AT + 5, "new"), seen(AT + 9, "old")], 1],
  ["it precedes the audit entry", [seen(AT - 9, "old"), seen(AT - 1, "new"), seen(AT, "old", "unseen")], 1],
  ["it has no quorum", [seen(AT - 9, "old"), seen(AT + 5, "new", "keys")], 0],
  ["it held the lock all along", [seen(AT - 9000, "other"), seen(AT, "old", "unseen")], 0],
])("another token counts only if it acquired the freed lock: %s", (_, holds, taken) => {
  expect(followed(entry({ fingerprint: "old" }), { a: holds })).toMatchObject([{ taken }]);
});

test("a bulk action counts the locks that it took, and those taken since", () => {
  const items = [
    { resource: "a", fingerprint: "old", outcome: "expired" },
    { resource: "b", fingerprint: "old", outcome: "expired" },
    { resource: "c", fingerprint: "old", outcome: "refused: lock_changed" },
  ];
  const holdsOf = { b: [seen(AT - 5000, "old"), seen(AT + 2000, "new")] };
  expect(followed(entry({ items }, { outcome: "partial" }), holdsOf)).toMatchObject([
    { locks: 2, resource: "a", taken: 1, firstAfterMs: 2000 },
  ]);
});

test("after a minute, and for an action that did nothing, there is nothing to follow", () => {
  expect(followed(entry({ fingerprint: "old" }), {}, AT + 60_000)).toEqual([]);
  expect(followed(entry({ fingerprint: "old" }, { outcome: "none" }), {})).toEqual([]);
});
