import { expect, test } from "vitest";
import {
  includesFree,
  LOCK_STATUS_LABELS,
  LOCK_STATUSES,
  type LockStatusKind,
  searchedTest,
  splitSearch,
} from "@/lib/contract";
import { HELD_SPECS, lockView } from "../../support/fakes/view-fixtures";

function findStatuses(text: string, resource = "a"): LockStatusKind[] {
  const fits = searchedTest(splitSearch(text));
  const lock = {
    ...lockView("held", HELD_SPECS, { resource }),
    hasKeyOn: () => true,
    remainingMs: () => 0,
    ageMs: () => 0,
  };
  return LOCK_STATUSES.filter((status) =>
    fits({ ...lock, revoked: false, status, certainty: status === "possible" ? status : "confirmed" }, null),
  );
}

test.each(LOCK_STATUSES)("is: finds and excludes the status %s in every spelling", (status) => {
  const label = LOCK_STATUS_LABELS[status];
  for (const value of [status, `"${label}"`, label.replaceAll(" ", "-"), ...(status === "possible" ? [] : [label])]) {
    expect(findStatuses(`is:${value}`)).toEqual([status]);
    expect(findStatuses(`-is:${value}`)).toEqual(LOCK_STATUSES.filter((other) => other !== status));
  }
});

test("an unknown status, and the word after is:possible, match names", () => {
  expect(findStatuses("is:stuk")).toEqual([]);
  expect(findStatuses("is:stuk", "redis:stuk")).toEqual(LOCK_STATUSES);
  expect(findStatuses("is:possible lock")).toEqual([]);
});

test("a status that needs no key also finds free locks", () => {
  expect(["is:lost", "is:no leader", "is:stuck"].map((q) => includesFree({ q }))).toEqual([true, true, false]);
});
