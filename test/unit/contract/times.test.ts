import { describe, expect, test } from "vitest";
import { auditQuerySchema, formatDuration, momentSchema, readDuration, readMoment } from "@/lib/contract";

const AT = Date.UTC(2026, 0, 31, 8, 0, 0);

test("durations under a second are formatted in milliseconds", () => {
  expect([-5, 0, 1, 40, 999.9, 1000].map(formatDuration)).toEqual(["0s", "0s", "1ms", "40ms", "999ms", "1s"]);
});

describe("a moment", () => {
  test.each([
    ["2026-01-31T08:00:00Z", AT],
    ["2026-01-31T09:00:00+01:00", AT],
    ["2026-01-31T09:00:00 01:00", AT],
    ["2026-01-31T03:00-05:00", AT],
    ["2026-01-31T03:00:00-0500", AT],
    ["2026-01-31T09:00:00,5+01:00", AT + 500],
    ["2026-01-31 08:00:00+00", AT],
    ["2026-01-31 09:00:00 +0100", AT],
    ["2026-01-31 08:00:00 UTC", AT],
    ["2026-01-31 08:00z", AT],
    ["2026-01-31T08:00:00.250Z", AT + 250],
    ["2026-01-31", Date.UTC(2026, 0, 31)],
    ["2026-01-31T08:00:00", new Date(2026, 0, 31, 8).getTime()],
    ["1766102400", 1_766_102_400_000],
    ["1766102400.5", 1_766_102_400_500],
    ["1766102400000", 1_766_102_400_000],
    ["99999999999", 99_999_999_999_000],
    ["100000000000", 100_000_000_000],
    ["0", 0],
  ])("%s", (text, at) => expect(readMoment(text)).toEqual({ at }));

  test.each([
    ["01.02.2026", "ambiguous date format"],
    ["1/2/2026", "ambiguous date format"],
    ["01-02-26 08:00", "ambiguous date format"],
    ["2026-02-30", "invalid time"],
    ["2026-01-31T25:00Z", "invalid time"],
    ["20260131", "could be a date or a Unix time"],
    ["2026", "could be a date or a Unix time"],
    ["1766102400000000", "later than the year 9999"],
    ["Feb 30 2026", "invalid time"],
    ["1 juin 2026", "invalid time"],
    ["2026-01-31 13:00 PM", "invalid time"],
    ["yesterday", "invalid time"],
    ["-5", "invalid time"],
  ])("%s is refused with the form to write", (text, problem) => {
    expect(readMoment(text)).toEqual({ problem: expect.stringContaining(problem) });
    expect(readMoment(text)).toEqual({ problem: expect.stringContaining("2026-01-31T08:00:00Z") });
  });

  test("is accepted as the number that the API returns", () => {
    expect([AT, AT / 1000].map((time) => momentSchema.parse(time))).toEqual([AT, AT]);
    expect([-1, 1e21, null].map((time) => momentSchema.safeParse(time).success)).toEqual([false, false, false]);
  });

  test("of GET /audit is read by the same rules", () => {
    expect(auditQuerySchema.parse({ from: "1766102400" }).from).toBe(1_766_102_400_000);
    expect(auditQuerySchema.safeParse({ to: "01.02.2026" }).error?.issues[0]?.message).toContain(
      "ambiguous date format",
    );
  });
});

describe("a length of time", () => {
  test.each([
    ["1,5s", 1500],
    ["1.5 s", 1500],
    ["30 s", 30_000],
    ["１０s", 10_000],
    ["1h30m", 5_400_000],
    ["1 h 30 min", 5_400_000],
    ["1 hour 30 minutes", 5_400_000],
    ["2 Days", 172_800_000],
    ["90 secs", 90_000],
    ["250 milliseconds", 250],
    ["0.500s", 500],
    ["30 000 ms", 30_000],
    ["1.500.000ms", 1_500_000],
    ["1.1h", 3_960_000],
  ])("%s", (text, ms) => expect(readDuration(text)).toEqual({ ms }));

  test.each([
    ["30.000ms", "ambiguous, could mean 30ms or 30000ms"],
    ["1,500s", "ambiguous, could mean 1.5s or 1500s"],
    ["30", "a number with a unit"],
    ["1e3", "a number with a unit"],
    ["1e3s", "a number with a unit"],
    ["30m1h", "a number with a unit"],
    ["1h30", "a number with a unit"],
    ["1.5ms", "whole number of milliseconds"],
    ["-5s", "a number with a unit"],
    ["", "a number with a unit"],
  ])("%s is refused", (text, problem) => {
    expect(readDuration(text)).toMatchObject({ problem: expect.stringContaining(problem) });
  });
});
