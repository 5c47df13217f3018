import { afterEach, expect, test, vi } from "vitest";
import { describeRange, readRange } from "@/lib/cli/input/time-range";

const NOW = Date.parse("2026-12-28T12:00Z");
afterEach(() => void vi.unstubAllEnvs());

test.each([
  ["2026-12-26", "2026-12-26", "2026-12-26T08:00:00Z to 2026-12-27T07:59:59Z"],
  ["2026-11-01", "2026-11-01", "2026-11-01T07:00:00Z to 2026-11-02T07:59:59Z"],
  ["2026-12-28", "2026-12-28", "2026-12-28T08:00:00Z to 2026-12-28T12:00:00Z"],
  ["2h", "now", "2026-12-28T10:00:00Z to 2026-12-28T12:00:00Z"],
])("in Los Angeles, from %s to %s is %s", (from, to, range) => {
  vi.stubEnv("TZ", "America/Los_Angeles");
  expect(describeRange(readRange({ from, to }, NOW))).toBe(`Range: ${range}.`);
});

test.each(["0300", "60", "03:00", "20261226", "1/2/2026", "2026-02-30", "Nov 1, 2026"])(
  "%s is refused with the forms",
  (from) => {
    expect(() => readRange({ from }, NOW)).toThrow("Use a local day (2026-01-31)");
  },
);
