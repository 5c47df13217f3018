import { describe, expect, it } from "vitest";
import { formatAgo, formatMoment, formatMomentExactly, formatRange, zoneName } from "@/lib/web";

const AT = Date.UTC(2026, 11, 1, 14, 3, 22, 120);
const DAY_MS = 86_400_000;

describe("an absolute time", () => {
  it("leaves its zone to the header", () => {
    expect(formatMoment(AT, "utc", AT + 5000)).toBe("14:03:22");
    expect(zoneName("utc", AT)).toBe("UTC");
    expect(formatMoment(Date.now(), "local", null)).not.toContain(zoneName("local"));
  });

  it("says the day when it was not today, and when today is not known", () => {
    expect(formatMoment(AT, "utc", AT + DAY_MS)).toBe("Tue 1 Dec 14:03:22");
    expect(formatMoment(AT, "utc", null)).toBe("Tue 1 Dec 14:03:22");
  });

  it("says the day a minute after midnight of its own zone, not of another", () => {
    const beforeMidnight = Date.UTC(2026, 11, 1, 23, 59, 50);
    expect(formatMoment(beforeMidnight, "utc", beforeMidnight + 20_000)).toBe("Tue 1 Dec 23:59:50");
  });

  it("says the year when it was another", () => {
    expect(formatMoment(AT, "utc", AT + 60 * DAY_MS)).toBe("Tue 1 Dec 2026 14:03:22");
  });

  it("has every digit on hover", () => {
    expect(formatMomentExactly(AT, "utc")).toMatch(/Tue.* 1 Dec 2026.* 14:03:22\.120 UTC/);
  });
});

describe("a range", () => {
  it.each([0, 1, 2])("over midnight has both dates, %i days after its start", (days) => {
    expect(formatRange(AT, AT + DAY_MS - 180_000, "utc", AT + days * DAY_MS)).toEqual([
      "Tue 1 Dec 14:03:22",
      "Wed 2 Dec 14:00:22",
    ]);
  });

  it("within a day has its date once, unless that is today", () => {
    expect(formatRange(AT, AT + 1000, "utc", AT + DAY_MS)).toEqual(["Tue 1 Dec 14:03:22", "14:03:23"]);
    expect(formatRange(AT, AT + 1000, "utc", AT)).toEqual(["14:03:22", "14:03:23"]);
  });
});

describe("a relative time", () => {
  it.each([
    [-3000, "just now"],
    [900, "just now"],
    [12_400, "12s ago"],
    [61_000, "1m ago"],
    [600_000, "10m ago"],
    [3 * DAY_MS, "3d ago"],
  ])("of %i ms is %s", (ageMs, text) => expect(formatAgo(ageMs)).toBe(text));
});
