import { expect, test } from "vitest";
import type { AuditEntry } from "@/lib/contract";
import { classifyKeys } from "@/lib/locks/holds/removals/old-keys";
import { addLostOutcomes, readAction } from "@/lib/locks/holds/removals/operator-actions";

const NODES = ["a", "b", "c"];
const END = 600_500;
const NEVER = Number.NEGATIVE_INFINITY;

function createIntent(end: number): AuditEntry {
  const records = NODES.map((node) => ({ node, kind: "shown", expiresAt: end, at: 1000 }));
  const details = { fingerprint: "f", nodes: "all", records, expiries: [end] };
  return {
    id: "1",
    correlationId: "1",
    at: 2000,
    actor: "ann",
    action: "lock.force_expired",
    target: "lock:a",
    reason: null,
    phase: "intent",
    outcome: null,
    details,
  };
}

/** The nodes whose keys a finish may delete. @param ends of each node's key; null without one */
function listOldNodes(entries: readonly AuditEntry[], ends: readonly (number | null)[], writtenAt = NEVER): string[] {
  const removals = addLostOutcomes(entries).flatMap((entry) => readAction(entry, 0)?.tokenRemoval ?? []);
  const keys = NODES.map((node, index) => {
    const end = ends[index] ?? null;
    const past = { startedAt: NEVER, writtenAt, rewrittenAt: NEVER, foundAt: NEVER, watchedSince: NEVER };
    const key = { fingerprint: end === null ? null : "f", expiresAt: end ?? 0, exactExpiry: end };
    return { node, isRead: true, errorMs: 0, clockOffsetMs: 0, hasClientTag: false, ...key, ...past };
  });
  return classifyKeys(removals, keys, 9000).flatMap(({ node, age }) => (age === "old" ? node : []));
}

test("the keys that a killed force-expire has left are old", () => {
  expect(listOldNodes([createIntent(END)], [null, END, END])).toEqual(["b", "c"]);
});

test("a key that may be a later hold's is not old", () => {
  expect(listOldNodes([createIntent(END)], [null, END + 700, END + 700])).toEqual([]);
  expect(listOldNodes([createIntent(END)], [END, END, END])).toEqual([]);
  expect(listOldNodes([createIntent(END)], [null, END, END], 5000)).toEqual([]);
  expect(listOldNodes([createIntent(600_000)], [null, 600_000, 600_000])).toEqual([]);
});

test("neither a refused request nor an intent without records leaves anything to finish", () => {
  const intent = createIntent(END);
  const refusal: AuditEntry = { ...intent, id: "2", phase: "outcome", outcome: "refused: lock_changed" };
  expect(listOldNodes([refusal, intent], [null, END, END])).toEqual([]);
  expect(listOldNodes([{ ...intent, details: { fingerprint: "f", nodes: "all" } }], [null, END, END])).toEqual([]);
});
