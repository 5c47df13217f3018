import { expect, test } from "vitest";
import { listAuditFields } from "@/components/history/audit-fields";

function show(details: unknown) {
  const fields = listAuditFields(details);
  return Object.fromEntries(fields.map((field) => [field.label, field.kind === "time" ? field.at : field.lines]));
}

test("a refused acquire has the labels of its form, durations and one line per vote", () => {
  const votes = [
    { node: "a", vote: "refused", roundTripMs: 0.4, resource: "orders:1", holder: "8f3a91c2", remainingMs: 584_000 },
    { node: "b", vote: "quarantined", roundTripMs: null, remainingMs: 30_000, reason: "it restarted" },
  ];
  expect(show({ resources: ["orders:1"], ttlMs: 250, waitMs: 0, keepAlive: false, fencingToken: null, votes })).toEqual(
    {
      Resources: ["orders:1"],
      TTL: ["250ms"],
      "Wait timeout": ["0s"],
      "Keep alive": ["no"],
      Votes: ["a: refused, orders:1, held by 8f3a91c2, TTL 9m 44s", "b: quarantined, ends in 30s, it restarted"],
    },
  );
});

test("a bulk action shows each lock once, with its holder and the result on each node", () => {
  const nodes = ["deleted", "deleted", "unreachable"].map((result, index) => ({ node: "abc"[index], result }));
  const items = [
    { resource: "orders:1", fingerprint: "8f3a91c2", outcome: "partial", nodes },
    { resource: "orders:2", fingerprint: "1c77d0ab", outcome: "refused: lock_changed" },
  ];
  expect(show({ resources: ["orders:1", "orders:2"], items })).toEqual({
    Locks: [
      "orders:1: partially applied, holder ID 8f3a91c2 (a, b: key deleted; c: no reply)",
      "orders:2: refused: lock changed, holder ID 1c77d0ab",
    ],
  });
});

test("a force-expire does not show what is stored to finish or undo it", () => {
  const records = [{ node: "127.0.0.1:6379", kind: "shown", expiresAt: 17 }];
  expect(show({ fingerprint: "8f3a91c2", records, undoId: "u1" })).toEqual({ "Holder ID": ["8f3a91c2"] });
});

test("a silence shows its end as a time, and a user's text unchanged", () => {
  const until = "2026-01-10T08:00:00.000Z";
  expect(show({ until, cause: "pattern:daily_report:*", node: null, pattern: "daily_report:*" })).toEqual({
    Ends: Date.parse(until),
    Pattern: ["daily_report:*"],
  });
});

test("fields of other releases are shown, whatever their name and type", () => {
  expect(show({ retryAfterMs: -1500, until: "never", constructor: { someList: [1] }, tokenExpiresAt: null })).toEqual({
    "Retry after": ["-1.5s"],
    Ends: ["never"],
    Constructor: ["some list: [1]"],
    "Original expiry": ["no TTL"],
  });
  expect(show(null)).toEqual({});
});
