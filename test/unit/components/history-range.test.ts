import { expect, test } from "vitest";
import { rangeOf } from "@/components/history/range";

const at = (text: string) => Date.parse(`2026-12-${text}Z`);

test.each([
  ["08:12", "the whole night", "20T08:12", "19T22:00", "20T06:00"],
  ["23:30", "the night before, not the one that has just begun", "20T23:30", "19T22:00", "20T06:00"],
  ["02:00", "the night so far", "20T02:00", "19T22:00", "20T02:00"],
])("last night, at %s, is %s", (_, __, now, from, to) => {
  expect(rangeOf("night", at(now), "utc")).toEqual({ from: at(from), to: at(to) });
});

test("last night is that of the reader's time zone", () => {
  const local = (day: number, hour: number) => new Date(2026, 11, day, hour).getTime();
  expect(rangeOf("night", local(20, 12), "local")).toEqual({ from: local(19, 22), to: local(20, 6) });
});
