import { expect, test } from "vitest";
import type { AuditEntry, LockEvent } from "@/lib/contract";
import { FollowedActions } from "@/lib/locks/issues/followed";
import type { TimelineEvent } from "@/lib/locks/timeline/observation";

const AT = 1_800_000_000_000;

function entry(details: unknown, more: Partial<AuditEntry> = {}): AuditEntry {
  return {
    ...{ id: "1", correlationId: "c", at: AT, phase: "outcome", actor: "ann", action: "lock.force_expired" },
    ...{ target: "a", reason: "crashed", outcome: "expired", details },
    ...more,
  };
}

const seen = (at: number, fingerprint: string, kind: LockEvent["kind"] = "seen"): TimelineEvent => ({
  at,
  kind,
  text: "",
  fingerprint,
  isAcquisition: kind === "seen" || kind === "handed_over",
});

function followed(action: AuditEntry, timelines: Readonly<Record<string, readonly LockEvent[]>>, now = AT + 10_000) {
  const actions = new FollowedActions();
  actions.note(action);
  return actions.list(now, (resource) => timelines[resource] ?? []);
}

test("the next holder is the first other token after the one that was freed", () => {
  const timeline = [
    seen(AT - 9000, "0000aaaa"),
    seen(AT - 5000, "old"),
    seen(AT, "old", "forced"),
    seen(AT + 4000, "new"),
  ];
  expect(followed(entry({ fingerprint: "old" }), { a: timeline })).toMatchObject([
    { locks: 1, taken: 1, firstAfterMs: 4000, reason: "crashed" },
  ]);
  expect(followed(entry({ fingerprint: "old" }), { a: timeline.slice(0, 3) })).toMatchObject([
    { taken: 0, firstAfterMs: null },
  ]);
});

test("deleting leftover keys is not credited with an earlier acquire", () => {
  const timeline = [seen(AT - 60_000, "old"), seen(AT - 41_000, "new"), seen(AT, "old", "forced")];
  expect(followed(entry({ fingerprint: "old" }), { a: timeline })).toMatchObject([{ firstAfterMs: null }]);
});

test("the value that a revoke puts in place is no client", () => {
  const timeline = [seen(AT - 5000, "old"), seen(AT - 1, "mine", "handed_over")];
  const action = entry({ fingerprint: "old", replacement: "mine" }, { action: "lock.revoked", outcome: "revoked" });
  expect(followed(action, { a: timeline })).toMatchObject([{ taken: 0 }]);
});

test.each([
  ["the old token returns after it", [seen(AT - 9, "old"), seen(AT + 5, "new"), seen(AT + 9, "old")], 1],
  ["it precedes the audit entry", [seen(AT - 9, "old", "renewed"), seen(AT - 1, "new"), seen(AT, "old", "forced")], 1],
  ["it has no quorum", [seen(AT - 9, "old"), { ...seen(AT + 5, "new"), isAcquisition: false }], 0],
  ["it held the lock all along", [seen(AT - 9000, "other"), seen(AT, "old", "forced")], 0],
])("another token counts only if it acquired the freed lock: %s", (_, timeline, taken) => {
  expect(followed(entry({ fingerprint: "old" }), { a: timeline })).toMatchObject([{ taken }]);
});

test("a bulk action counts the locks that it took, and those taken since", () => {
  const items = [
    { resource: "a", fingerprint: "old", outcome: "expired" },
    { resource: "b", fingerprint: "old", outcome: "expired" },
    { resource: "c", fingerprint: "old", outcome: "refused: lock_changed" },
  ];
  const timelines = { b: [seen(AT - 5000, "old"), seen(AT + 2000, "new")] };
  expect(followed(entry({ items }, { outcome: "partial" }), timelines)).toMatchObject([
    { locks: 2, resource: "a", taken: 1, firstAfterMs: 2000 },
  ]);
});

test("after a minute, and for an action that did nothing, there is nothing to follow", () => {
  expect(followed(entry({ fingerprint: "old" }), {}, AT + 60_000)).toEqual([]);
  expect(followed(entry({ fingerprint: "old" }, { outcome: "none" }), {})).toEqual([]);
});

test("a truncated timeline does not move the time of the next acquisition", () => {
  const action = entry({ fingerprint: "old" });
  const actions = new FollowedActions();
  actions.note(action);
  actions.list(AT + 5000, () => [seen(AT - 5000, "old"), seen(AT + 100, "new")]);
  const truncated = [seen(AT + 9100, "later")];
  expect(actions.list(AT + 53_000, () => truncated)).toMatchObject([{ taken: 1, firstAfterMs: 100 }]);
  expect(followed(action, { a: truncated })).toMatchObject([{ taken: 1, firstAfterMs: null }]);
});
