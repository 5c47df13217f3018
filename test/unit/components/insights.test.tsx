import { screen, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it } from "vitest";
import { binDurations } from "@/components/insights/hold-times";
import { InsightsSection } from "@/components/insights/insights-section";
import { buildChart, formatShare } from "@/components/insights/metrics";
import { codedIdOf, type Stats } from "@/lib/contract";
import { clearBrowser, type SeenRequest, show, stubApi } from "../../support/browser/browser-rig";
import { NOW, patternOf, statsOf } from "../../support/fakes/hold-fixtures";
import { clusterOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const minute = (ago: number): number => NOW - ago * 60_000;

describe("the chart of Insights", () => {
  it("starts at the first observed step, divides holds by the observed time, and has no value for what is unknown", () => {
    const steps = [
      { at: minute(4), holds: 30, expired: 0, waitMs: 60_000 },
      { at: minute(1), holds: 6, expired: 0, waitMs: null },
    ];
    const observed = [4, 2, 1].map((ago) => ({ at: minute(ago), ms: ago === 4 ? 30_000 : 60_000 }));
    const stats = statsOf([patternOf("orders:*", { waitMs: 60_000, steps })], { observed });
    expect(buildChart(stats, "waiting").columns.map(({ values }) => values)).toEqual([[60_000], null, [0], null]);
    expect(buildChart(stats, "holds").columns.map(({ values }) => values)).toEqual([[60], null, [0], [6]]);
  });

  it("sums the patterns beyond the first five with the row for all others", () => {
    const names = ["*", "a", "b", "c", "d", "e", "f"];
    const { series } = buildChart(statsOf(names.map((name) => patternOf(name, { expired: 1 }))), "expired");
    expect(series.map(({ name, value }) => `${name} ${value}`)).toEqual([
      "a 1",
      "b 1",
      "c 1",
      "d 1",
      "e 1",
      "Other families 2",
    ]);
  });
});

it("draws a hold that lasted its TTL before the TTL's line, and a renewed one after it", () => {
  const durations = [
    { upToMs: 3158, holds: 9 },
    { upToMs: 100_000, holds: 1 },
  ];
  expect(binDurations({ ttlMs: 3000, durations }).filter(({ holds }) => holds > 0)).toEqual([
    { fromMs: 2750, toMs: 3000, holds: 9 },
    { fromMs: 24_000, toMs: null, holds: 1 },
  ]);
});

it("rounds no share to none or all", () => {
  expect([0, 1, 110, 999, 1000].map((part) => formatShare(part, 1000))).toEqual(["0%", "<1%", "11%", "99%", "100%"]);
});

describe("the Insights page", () => {
  function open(stats: Stats, query = ""): readonly SeenRequest[] {
    const rule = {
      id: "r",
      pattern: "invoice:*",
      kind: "locks",
      intent: "expire",
      expectedHoldMs: null,
      runbookUrl: null,
    };
    const requests = stubApi({
      "GET /cluster": () => [clusterOf()],
      "GET /stats": () => [stats],
      "GET /rules": () => [{ rules: [rule], warning: null }],
    });
    show(<InsightsSection />, { query });
    return requests;
  }
  const listPatterns = (): unknown[] => screen.getAllByRole("rowheader").map(({ textContent }) => textContent);

  it("ranks by waiting or another column, and shows unknown waiting as unknown", async () => {
    const invoices = patternOf("invoice:*", {
      expired: 11,
      waitMs: 5000,
      holders: [{ name: "billing", holds: 79, heldMs: 42_000 }],
    });
    open(statsOf([patternOf("*", { holds: 500 }), patternOf("orders:*", { waitMs: 0 }), invoices]), "?range=8h");
    const row = await screen.findByRole("row", { name: /invoice/ });
    expect(listPatterns()).toEqual(["invoice:*", "orders:*", "Other families"]);
    expect(row.textContent).toMatch(/11% \(11\)5s10% of the timebilling 42s/);
    expect(within(row).getByRole("link").getAttribute("href")).toBe("/insights?pattern=invoice:*&range=8h");
    expect(within(screen.getByRole("row", { name: /Other/ })).getAllByRole("cell")[6]?.textContent).toMatch(/^–/);
    await userEvent.click(screen.getByRole("button", { name: "Holds" }));
    expect(listPatterns()[0]).toBe("Other families");
  });

  it.each([
    [1, "100% of the time"],
    [0.5, "≥ 50% of the time"],
  ])("marks a share of %d as a lower bound only if it can be higher", async (busyShare, text) => {
    open(statsOf([patternOf("leader", { busyShare, partial: true })]), "");
    const cell = await screen.findByText(/of the time$/);
    expect(cell.textContent.replace(/\s/g, " ")).toBe(text);
  });

  it("shows a pattern's rule, and links an expired hold to its lock at that time", async () => {
    const example = {
      id: "invoice%3A7",
      resource: "invoice:7",
      pathId: codedIdOf("invoice:7"),
      startedAt: minute(5),
      heldMs: 3000,
    };
    const stats = statsOf([patternOf("invoice:*", { examples: { longest: [], expired: [example] } })]);
    const requests = open(stats, "?pattern=invoice:*");
    const link = await screen.findByRole("link", { name: /invoice:7/ });
    const { pathname, searchParams } = new URL(link.getAttribute("href") ?? "", "http://localhost");
    expect([pathname, Date.parse(searchParams.get("at") ?? "")]).toEqual(["/locks/invoice%3A7", minute(5) + 1500]);
    expect(requests.find(({ path }) => path === "/stats")?.query.get("pattern")).toBe("invoice:*");
    await within(screen.getByRole("region", { name: "Rule" })).findByText("Left to expire on purpose");
  });

  it("lists no hold below the median among the longest", async () => {
    const longest = [9000, 4000, 900].map((heldMs) => {
      const resource = `invoice:${heldMs}`;
      return { id: resource, resource, pathId: codedIdOf(resource), startedAt: minute(5), heldMs };
    });
    const figures = { holdMs: { p50: 4000, p99: 9000 }, examples: { longest, expired: [] } };
    open(statsOf([patternOf("invoice:*", figures)]), "?pattern=invoice:*");
    const links = within(await screen.findByRole("region", { name: "Longest recorded holds" })).getAllByRole("link");
    expect(links.map(({ textContent }) => /invoice:\d\d00/.test(textContent ?? ""))).toEqual([true, true]);
  });

  it("labels saturation, estimates and partial figures in their rows", async () => {
    const hot = patternOf("sku:*", { estimated: true, busyShare: 0.93, saturated: true, ttlMs: null });
    open(
      statsOf([hot, patternOf("polled:*", { estimated: true, partial: true }), patternOf("leader", { busyShare: 1 })]),
    );
    expect((await screen.findByRole("row", { name: /sku/ })).textContent).toMatch(/~100~1s~2s–.*~93% saturated/);
    expect(screen.getByRole("row", { name: /polled/ }).textContent).toMatch(/≥\s?100.*≥\s?10%/);
    expect(screen.getByRole("button", { name: /About the figures/ })).toBeTruthy();
    expect(screen.getByRole("row", { name: /leader/ }).textContent).not.toMatch(/saturated|~/);
  });

  it.each([
    [
      "waiting",
      /orders:\* 474ms.*The wait for mail:\* is unknown: no hold has ended, or the clients do not report it\./,
    ],
    ["holds", /mail:\* 2\/minorders:\* 12\/day/],
  ])("gives each figure of %s a unit that suits it, and says what is unknown", async (metric, text) => {
    const patterns = [
      patternOf("orders:*", { holds: 1, waitMs: 474 }),
      patternOf("mail:*", { holds: 240, waitMs: null }),
    ];
    const observed = Array.from({ length: 120 }, (_, ago) => ({ at: minute(ago + 1), ms: 60_000 }));
    open(statsOf(patterns, { observed }), `?by=${metric}`);
    expect((await screen.findByRole("region", { name: "Legend" })).textContent).toMatch(text);
  });

  it("does not call a minute unobserved whose waiters are unknown", async () => {
    const steps = [2, 1].map((ago) => ({ at: minute(ago), holds: 6, expired: 0, waitMs: ago === 2 ? null : 500 }));
    const observed = steps.map(({ at }) => ({ at, ms: 60_000 }));
    open(statsOf([patternOf("orders:*", { waitMs: 500, steps })], { observed }));
    const legend = await screen.findByRole("region", { name: "Legend" });
    expect(legend.textContent).toContain("waiters unknown");
    expect(legend.textContent).not.toContain("not observed");
  });

  it("opens a merged pattern as its family, with the percentiles of the chosen step", async () => {
    const steps = [{ at: minute(1), holds: 9, expired: 0, waitMs: null, holdMs: { p50: 3000, p99: 7000 } }];
    open(statsOf([patternOf("user:*", { steps })]), `?pattern=user:ann&at=${new Date(minute(0.5)).toISOString()}`);
    expect((await screen.findByRole("region", { name: "Percentiles" })).textContent).toMatch(/p99 7sp50 3s/);
    expect(screen.getByRole("heading", { level: 1 }).textContent).toBe("user:*");
  });

  it("leaves out the columns that are unknown in every row", async () => {
    open(statsOf([patternOf("sku:*", { estimated: true, ttlMs: null }), patternOf("job:*", { holds: 0 })]));
    await screen.findByRole("columnheader", { name: "p50" });
    expect(screen.queryAllByRole("columnheader", { name: /^(TTL|Total wait|Most time held by)$/ })).toEqual([]);
  });

  it("does not count a lock that is still held as zero holds", async () => {
    open(statsOf([patternOf("job:*", { holds: 0, busyShare: 1 })]));
    expect((await screen.findAllByRole("cell"))[0]?.textContent).toBe("still held");
  });

  it("says how to confirm locks when nothing was counted", async () => {
    open(statsOf([]));
    await screen.findByText(/holds of confirmed locks/);
    expect(screen.getByRole("link", { name: "Open Discovery" })).toBeTruthy();
  });
});
