import { fireEvent, screen, waitFor, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it } from "vitest";
import { buildLanes, foldLanes, getDrawnRange } from "@/components/locks/holds/hold-lanes";
import { HoldFindings, LockHolds } from "@/components/locks/holds/lock-holds";
import { printHolds } from "@/lib/cli/output/holds-table";
import type { HoldList } from "@/lib/contract";
import { formatInput } from "@/lib/web";
import { chooseRange, clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { holdListOf, holdOf, NOW, workerOf } from "../../support/fakes/hold-fixtures";
import { clusterOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const ago = (seconds: number): number => NOW - seconds * 1000;
const OVERLAPPING = holdListOf([
  holdOf(20, 17, {
    ...{ client: workerOf(1), end: "expired", releasedAt: ago(15), provenFrom: ago(20), provenUntil: ago(15) },
    waits: [{ client: workerOf(2), count: 1, from: ago(19), until: ago(17) }],
  }),
  holdOf(16, 14, {
    ...{ client: workerOf(2), end: "force_expired", provenFrom: ago(16), provenUntil: ago(14) },
    actions: [{ action: "force_expire", at: ago(14), actor: "ann", reason: "<b>hung</b>" }],
  }),
]);

describe("the lanes of a lock", () => {
  it("show a wait in the waiter's lane, and an overlap only from the next acquire to the late release", () => {
    const [first, second] = buildLanes(OVERLAPPING);
    expect(first?.marks).toEqual([
      { kind: "expired", from: ago(20), until: ago(17) },
      { kind: "late", from: ago(17), until: ago(15) },
      { kind: "overlap", from: ago(16), until: ago(15) },
    ]);
    expect(second?.marks).toContainEqual({ kind: "waiting", from: ago(19), until: ago(17) });
  });

  it("show a possible overlap if the next holder may have acquired after the late release", () => {
    const holds = OVERLAPPING.holds.map((hold) => (hold.end === "expired" ? hold : { ...hold, provenFrom: ago(15) }));
    expect(buildLanes({ ...OVERLAPPING, holds })[0]?.marks.at(-1)?.kind).toBe("possible_overlap");
  });

  it("are one per label without a client, and one for all unidentified holders", () => {
    const holds = [holdOf(9, 8), holdOf(7, 6, { label: "web-2" }), holdOf(5, 4), holdOf(3, 2, { label: "web-2" })];
    expect(buildLanes(holdListOf(holds)).map(({ name, marks }) => [name, marks.length])).toEqual([
      ["Unidentified", 2],
      ["web-2", 2],
    ]);
  });

  it("keep the latest holders apart when there are many, and lose no hold", () => {
    const holds = Array.from({ length: 50 }, (_, pid) => holdOf(100 - pid, 99 - pid, { client: workerOf(pid) }));
    const lanes = foldLanes(buildLanes(holdListOf(holds)), 3);
    expect(lanes.map(({ client, name }) => client?.pid ?? name)).toEqual([48, 49, "48 others"]);
    expect(lanes.flatMap(({ marks }) => marks)).toHaveLength(50);
  });

  it("do not draw the time whose holds were not listed, nor a long idle time after the latest", () => {
    const cut = holdListOf([holdOf(20, 10)], { hasMore: true });
    expect(getDrawnRange(cut, { from: ago(3600), to: NOW })).toEqual({ from: ago(20), to: NOW });
    expect(getDrawnRange(holdListOf([holdOf(7200, 7180)]), null).to).toBe(ago(7179));
  });

  it("start a relative range where the record starts, and keep an entered one whole", () => {
    const list = holdListOf([holdOf(20, 10)], { gaps: [{ from: ago(3600), until: ago(60) }] });
    const hour = { from: ago(3600), to: NOW };
    expect([true, false].map((isRelative) => getDrawnRange(list, hour, isRelative).from)).toEqual([ago(60), ago(3600)]);
  });
});

describe("the holds on a lock's page", () => {
  function open(list: HoldList, at?: number): () => Record<string, string> {
    const requests = stubApi({ "GET /cluster": () => [clusterOf()], "GET /locks/settle/holds": () => [list] });
    show(
      <>
        <HoldFindings id="settle" />
        <LockHolds id="settle" />
      </>,
      { query: at === undefined ? "" : `?at=${new Date(at).toISOString()}` },
    );
    return () => Object.fromEntries(requests.findLast(({ path }) => path.endsWith("/holds"))?.query ?? []);
  }

  it.each([
    ["fact", "expired", true],
    ["unobserved", "lost", true],
    ["unobserved", "expired", false],
  ] as const)("explain a second run unasked only with evidence: %s, %s", async (certainty, kind, isShown) => {
    const hold = { fingerprint: null, holder: "billing", from: NOW, until: NOW, releasedAt: null };
    const cause = { kind, text: "", nextStep: "" };
    open(
      holdListOf([holdOf(20, 10)], {
        overlaps: [{ certainty, summary: "", first: hold, second: hold, overlapMs: null, cause }],
      }),
    );
    const fold = await screen.findByRole("button", { name: /^\d+ holds?/ });
    expect(screen.queryByText(/r[au]n twice/) !== null).toBe(isShown);
    await userEvent.click(fold);
    expect(screen.getAllByText(/r[au]n twice/)).toHaveLength(1);
  });

  it.each([undefined, ago(30)])("are not called absent where they were deleted, at %s", async (at) => {
    open(holdListOf([], { gaps: [{ from: ago(60), until: ago(9), reason: "Over the limit.", deleted: true }] }), at);
    await screen.findByText(/Over the limit/);
    expect(screen.queryByText(/no holds? recorded/i)).toBeNull();
  });

  it("are not called absent below a previous hold that was not recorded", async () => {
    stubApi({ "GET /cluster": () => [clusterOf()], "GET /locks/settle/holds": () => [holdListOf([])] });
    show(<LockHolds hasPreviousHold id="settle" />);
    await screen.findByText(/^The previous hold is not listed/);
    expect(screen.queryByText(/no holds? recorded/i)).toBeNull();
  });

  it("say that the lock is saturated, even if all were too short to be listed", async () => {
    open(holdListOf([], { saturation: { busyShare: 0.9, holds: 700, observedMs: 30_000 } }));
    await screen.findByText(/held about 90% of the last 30s, in 700 holds/);
  });

  it("show server events, with one legend entry for each mark", async () => {
    const restart = (node: string, at: number) => ({
      id: node,
      kind: "restart" as const,
      nodes: [node],
      at,
      until: at,
      holds: [],
    });
    open({ ...OVERLAPPING, serverEvents: [restart("a", ago(16)), restart("b", ago(18)), restart("c", ago(900))] });
    await screen.findByText("Servers");
    expect(screen.getByText(/restart on/).textContent).toBe("restart on a / restart on b");
  });

  it("give a force-expired hold no second duration beside the page's countdown", async () => {
    open(holdListOf([holdOf(60, 30, { end: "force_expired", validUntil: NOW + 600_000 })]));
    expect((await screen.findByText(/^Valid for its holder/)).textContent).toMatch(
      /^Valid for its holder until [^m]*\d:\d\d[^m]* at the latest$/,
    );
  });

  it("are called released only if their client would have reported a deletion, as in the CLI", async () => {
    const list = holdListOf([holdOf(9, 8), holdOf(7, 6, { client: workerOf(1) })]);
    open(list);
    const rows = within(await screen.findByRole("list", { name: "Last holds" })).getAllByRole("listitem");
    expect(rows.map(({ textContent }) => /(released|ended) after/.exec(textContent)?.[1])).toEqual([
      "released",
      "ended",
    ]);
    const lines: string[] = [];
    printHolds(list, { print: (line: string) => lines.push(line), note() {} } as never);
    expect(lines.join("\n").match(/released|ended/g)).toEqual(["released", "ended"]);
  });

  it("are all available as text, and lead to their pattern in Insights", async () => {
    open(OVERLAPPING);
    await userEvent.click(await screen.findByRole("button", { name: "2 holds, 1 expired" }));
    const [forced, expired] = within(screen.getByRole("list", { name: "Holds, newest first" })).getAllByRole(
      "listitem",
    );
    expect(forced?.textContent).toMatch(/PID 2 on web-1.*force-expired by ann at .*“<b>hung<\/b>”/);
    expect(expired?.textContent).toMatch(
      /expired after 3s · TTL 3s.*released 2s later.*Waiting: worker \(PID 2.* for at least 2s/,
    );
    expect(screen.getByRole("link", { name: /Insights/ }).getAttribute("href")).toBe("/insights?pattern=orders:*");
  });

  it.each([
    [18, /: held\..*PID 1 on/],
    [16.5, /: ended, but not yet released\./],
    [15.5, /: 2 holders\./],
    [12, /: no hold recorded\. The previous hold:.*PID 2 on/],
    [5, /: unknown, because this time was not observed\./],
  ])("say who held it %d seconds ago", async (seconds, text) => {
    open(
      { ...OVERLAPPING, holds: [holdOf(1, 0), ...OVERLAPPING.holds], gaps: [{ from: ago(8), until: ago(2) }] },
      ago(seconds),
    );
    expect((await screen.findByRole("region", { name: "Chosen time" })).textContent).toMatch(text);
  });

  it("are read around an entered time, and then for the time before", async () => {
    const getQuery = open(OVERLAPPING);
    await screen.findByRole("list", { name: "Last holds" });
    await chooseRange("Go to time…");
    fireEvent.change(await screen.findByLabelText("Time"), { target: { value: formatInput(ago(3600), "local") } });
    fireEvent.submit(screen.getByLabelText("Time"));
    await screen.findByRole("region", { name: "Chosen time" });
    expect(getQuery()).toEqual({ from: String(ago(3660)), to: String(ago(3540)) });
    await chooseRange("Earlier");
    await waitFor(() => expect(getQuery()).toEqual({ from: String(ago(3780)), to: String(ago(3660)) }));
  });
});
