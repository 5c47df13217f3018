import { expect, test } from "vitest";
import { RecentChanges } from "@/lib/masters/reading/recent-changes";

test("a flush leaves behind which keys changed in the seconds before it, and when", () => {
  let now = 0;
  const changes = new RecentChanges(() => now);
  const noteAt = (at: number, resources: readonly string[] | null) => {
    now = at;
    changes.note(resources);
  };
  noteAt(1000, ["long ago"]);
  noteAt(5000, ["a", "b"]);
  expect(changes.beforeLoss).toBeUndefined();
  noteAt(9000, ["b"]);
  noteAt(9500, null);
  noteAt(9600, ["after"]);
  expect(changes.beforeLoss?.at).toBe(9500);
  expect(Object.fromEntries(changes.beforeLoss?.keys ?? [])).toEqual({ a: 5000, b: 9000 });
});

test("what changed before this process stood still is not forgotten for that", () => {
  let now = 1000;
  const changes = new RecentChanges(() => now);
  changes.note(["released"]);
  now = 60_000;
  changes.note(["other"]);
  changes.note(null);
  expect(changes.beforeLoss?.keys.get("released")).toBe(1000);
});
