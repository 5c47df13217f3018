import { fireEvent, screen, waitFor, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { HistorySection } from "@/components/history/history-section";
import type { AuditEntry, History, HistoryEvent } from "@/lib/contract";
import { formatInput } from "@/lib/web";
import {
  type Answer,
  chooseRange,
  clearBrowser,
  type SeenRequest,
  show,
  stubApi,
} from "../../support/browser/browser-rig";
import { clusterOf, incidentOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);
afterEach(() => vi.restoreAllMocks());

const DATA_FROM = 1_799_990_000_000;
const HOUR_MS = 3_600_000;
const AT = 1_800_000_000_000;

const FREED: HistoryEvent = {
  ...{ at: AT - 60_000, kind: "action", id: "c1", action: "lock.force_expired", target: "orders:42" },
  ...{ actor: "ann", reason: "=1+1", outcome: "expired" },
};
const ENTRIES = (["outcome", "intent"] as const).map(
  (phase): AuditEntry => ({
    ...{ id: phase, correlationId: "c1", at: FREED.at, phase, actor: "ann", action: "lock.force_expired" },
    ...{ target: "orders:42", reason: "=1+1", outcome: phase === "outcome" ? "expired" : null },
    details:
      phase === "outcome"
        ? { nodes: [{ node: "b", result: "unreachable", reason: null }] }
        : { fingerprint: "8f3a91c2" },
  }),
);

/** Opens the page. @returns the requests that it sent */
function open(events: readonly HistoryEvent[], more: Readonly<Record<string, () => Answer>> = {}, search = "") {
  const historyOf = ({ query }: SeenRequest): History => {
    const [from, to] = [Number(query.get("from")), Number(query.get("to"))];
    return {
      ...{ from, to, stepMs: 10_000, summary: "One hour without a quorum.", locks: [], events: [...events] },
      defaultFrom: DATA_FROM,
      quorum: [{ at: from, voting: 3, n: 3 }],
      nodes: [{ node: "a", states: [{ at: from, state: "admitted" }] }],
    };
  };
  const requests = stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /audit": () => [{ entries: ENTRIES, nextCursor: null }],
    "GET /history": (request) => [historyOf(request)],
    ...more,
  });
  show(<HistorySection />, { query: search });
  return requests;
}

const lastQuery = (requests: readonly SeenRequest[]) => requests.findLast(({ path }) => path === "/history")?.query;
const rows = () => within(screen.getByRole("list", { name: "Events" })).getAllByRole("listitem");

describe("the history page", () => {
  it("names the process that held a stuck lock", async () => {
    const client = { id: "c", name: "billing", host: "web-1", pid: 7 };
    const lasting = { at: AT - 60_000, until: AT, name: "orders:42", locks: 1 };
    open([{ ...lasting, kind: "stuck", severity: "critical", evidence: ["holder_disconnected"], client }]);
    await screen.findByText("held by billing (PID 7 on web-1): holder disconnected");
    expect(screen.getByText("Issues").closest("div")?.textContent).toBe(
      "IssuesStuck: orders:42 held by billing on web-11 stuck period",
    );
  });

  it("counts overlaps as incidents, but neither stuck locks nor a new holder after a force-expire", async () => {
    const overlap = incidentOf();
    const forced = {
      ...overlap,
      id: "forced",
      at: overlap.at + 1,
      cause: { ...overlap.cause, kind: "forced" as const },
    };
    open([
      ...[forced, overlap].map((incident) => ({ at: incident.at, kind: "double_holder" as const, incident })),
      { at: AT, until: null, kind: "stuck", name: "orders:*", locks: 13, severity: "critical", evidence: [] },
    ]);
    expect((await screen.findByText("Issues")).closest("div")?.textContent).toMatch(/\D1 incident\n1 stuck period$/);
  });

  it("shows an outage as one row, but hides neither lost locks nor a node that is still down", async () => {
    const period = { at: AT - 60_000, until: AT - 30_000, isEndKnown: true };
    open([
      { id: "1", kind: "restart", nodes: ["a"], at: period.until, until: period.until, lost: 3, holds: [] },
      { ...period, kind: "node", node: "a", state: "unreachable" },
      { ...period, kind: "outage", voting: 1, n: 3, nodes: ["a", "b"] },
      { ...period, kind: "node", node: "b", state: "unreachable", until: null },
    ]);
    const outage = await screen.findByText(/1 of 3 nodes available/);
    expect(rows().map((row) => row.textContent?.match(/3 locks lost|outage|Node b/)?.[0])).toEqual([
      "3 locks lost",
      "outage",
      "Node b",
    ]);
    await userEvent.click(outage);
    await waitFor(() => expect(outage.closest("li")?.textContent).toContain("Node ano reply"));
  });

  it("offers to extend the range to an older action that the search finds", async () => {
    const requests = open([], {}, "?q=orders:42&from=2027-01-20T00:00:00Z&to=2027-01-21T00:00:00Z");
    const time = (await screen.findByText(/Older actions match/)).querySelector("time");
    expect(time?.dateTime).toBe(new Date(FREED.at).toISOString());
    expect(Object.fromEntries(requests.findLast(({ query }) => query.get("limit") === "1")?.query ?? [])).toMatchObject(
      {
        q: "orders:42",
        to: String(Date.parse("2027-01-20T00:00:00Z") - 1),
      },
    );
    await userEvent.click(screen.getByRole("button", { name: "Extend the range" }));
    await waitFor(() => expect(Number(lastQuery(requests)?.get("from"))).toBeLessThan(FREED.at));
    expect(screen.queryByText(/Older actions match/)).toBeNull();
  });

  it("has no row for a gap of under a second, and no second telling of the events", async () => {
    open([999, 1000].map((lengthMs) => ({ kind: "gap", at: AT - 9 * lengthMs, until: AT - 8 * lengthMs })));
    await screen.findByText("Not observed");
    expect(rows().map((row) => row.textContent)).toEqual([expect.stringMatching(/observed1s$/)]);
    expect(screen.queryByText("One hour without a quorum.")).toBeNull();
  });

  it("says what is missing from the events", async () => {
    const history = { from: 0, to: AT, stepMs: 10_000, summary: "", locks: [], events: [], quorum: [], nodes: [] };
    open([], { "GET /history": () => [{ ...history, omissions: [{ cause: "deleted", text: "Deleted." }] }] });
    await screen.findByText("Deleted.");
  });

  it.each([
    ["#50%", false],
    [`#incident-${incidentOf().id}`, true],
  ])("opens an incident only if the fragment names it: %s", async (fragment, isOpen) => {
    window.location.hash = fragment;
    onTestFinished(() => void window.history.replaceState(null, "", window.location.pathname));
    open([{ at: AT, kind: "double_holder", incident: incidentOf() }]);
    const word = await screen.findByText(/overlap/, { selector: "summary *" });
    await waitFor(() => expect(word.closest("details")?.open).toBe(isOpen));
  });

  it("explains the colors of the quorum that are drawn", async () => {
    open([]);
    await screen.findByText("all nodes available");
    expect(screen.queryByText("no quorum")).toBeNull();
  });

  it("folds the lanes of nodes", async () => {
    open([]);
    const unfold = await screen.findByRole("button", { name: "Show actions and nodes" });
    expect(screen.queryByTitle("a")).toBeNull();
    await userEvent.click(unfold);
    expect(screen.getByTitle("a")).toBeTruthy();
  });

  it("opens a flush with links to the locks that were lost in it", async () => {
    const holds = [{ id: "orders%3A42", resource: "orders:42", fingerprint: "8f3a91c2" }];
    open([{ id: "1", kind: "flush", nodes: ["a"], at: AT, until: AT, lost: 3, holds }]);
    await userEvent.click(await screen.findByText("3 locks lost (orders:42)"));
    expect((await screen.findByRole("link", { name: "orders:42" })).getAttribute("href")).toBe("/locks/orders%3A42");
    expect(screen.getByText("2 locks not listed")).toBeTruthy();
  });

  it("opens where the data starts, and shows another range as soon as it is chosen", async () => {
    const requests = open([]);
    await screen.findByText("No events");
    expect(lastQuery(requests)?.get("from")).toBe(String(DATA_FROM));
    await chooseRange("Last hour");
    const lengths = () =>
      requests
        .filter(({ path }) => path === "/history")
        .map(({ query }) => (Number(query.get("to")) - Number(query.get("from"))) / HOUR_MS);
    await waitFor(() => expect(lengths().at(-1)).toBe(1));
  });

  it("opens an action with what was asked for and what each node replied", async () => {
    open([FREED]);
    await userEvent.click(await screen.findByText("Force-expired"));
    expect(await screen.findByText("b: no reply")).toBeTruthy();
    expect(rows()[0]?.textContent).toMatch(/orders:42.*ann.*Holder ID8f3a91c2/);
    expect(screen.getByText("View lock").getAttribute("href")).toBe("/locks/orders%3A42");
  });

  it("opens a lock with two holders with the overlap, the cause and the next step", async () => {
    const incident = incidentOf({ oldHolderActiveAt: AT });
    open([{ at: incident.at, kind: "double_holder", incident }]);
    await userEvent.click(await screen.findByText("overlap", { selector: "summary *" }));
    expect(screen.getByRole("img", { name: "Overlap of 8f3a91c2 and 1c77d0ab: up to 26s" })).toBeTruthy();
    expect(screen.getByText(/Use a restart guard/)).toBeTruthy();
    expect(screen.getByText("lost in a restart")).toBeTruthy();
  });

  it("takes its filter from the address, and asks the server for what fits", async () => {
    const requests = open([FREED], {}, "?q=noon&action=node,cluster&person=ann&resource=orders:42");
    await screen.findByText("user: ann");
    const asked = { q: "noon", action: "node,cluster", actor: "ann", resource: "orders:42" };
    expect(Object.fromEntries(lastQuery(requests) ?? [])).toMatchObject(asked);
    await userEvent.click(screen.getByRole("button", { name: /user: ann/ }));
    await waitFor(() => expect(lastQuery(requests)?.has("actor")).toBe(false));
  });

  it("marks the timeline's counts as filtered, so that hidden incidents are no all-clear", async () => {
    const requests = open([FREED]);
    await userEvent.selectOptions(await screen.findByLabelText("Event type"), "Actions (audit log)");
    await waitFor(() => expect(lastQuery(requests)?.get("kind")).toBe("action"));
    expect(screen.getByText("Issues").closest("div")?.textContent).toBe("Issuesnone\n(filtered)");
  });

  it("shows a custom range, and closes its form", async () => {
    const requests = open([], {}, "?from=2026-01-10T00:00:00Z&to=2026-01-10T08:00:00Z");
    await chooseRange("Custom range…");
    const from = formatInput(Date.parse("2026-01-10T03:00:00Z"), "local");
    fireEvent.change(await screen.findByLabelText("From"), { target: { value: from } });
    await userEvent.click(screen.getByRole("button", { name: "Apply" }));
    await waitFor(() => expect(Number(lastQuery(requests)?.get("from"))).toBe(Date.parse("2026-01-10T03:00:00Z")));
    expect(screen.queryByLabelText("From")).toBeNull();
  });

  it("shows a moment and a shorter range around it, with the keyboard alone", async () => {
    const moment = { voting: 2, n: 5, problems: 0, locks: [], doubleHolders: [] };
    const nodes = [{ node: "c", state: "unreachable", since: null }];
    const requests = open(
      [],
      { "GET /history/moment": () => [{ ...moment, nodes, at: AT }] },
      "?from=2026-01-10T00:00:00Z&to=2026-01-10T08:00:00Z",
    );
    const slider = await screen.findByRole("slider", { name: "Snapshot time" });
    slider.focus();
    await userEvent.keyboard("{PageUp}");
    expect((await screen.findByText("no reply")).textContent).toBeTruthy();
    const at = Number(requests.find(({ path }) => path === "/history/moment")?.query.get("at"));
    await chooseRange("Zoom in");
    await waitFor(() => {
      const [from, to] = ["from", "to"].map((name) => Number(lastQuery(requests)?.get(name)));
      expect([(to ?? 0) - (from ?? 0), ((to ?? 0) + (from ?? 0)) / 2]).toEqual([2 * HOUR_MS, at]);
    });
  });

  it("copies the summary with a link that shows the same range tomorrow", async () => {
    const copied = vi.fn(async (_: string) => undefined);
    vi.stubGlobal("navigator", { ...navigator, clipboard: { writeText: copied } });
    open([]);
    await userEvent.click(await screen.findByRole("button", { name: /Copy summary/ }));
    await waitFor(() => expect(copied).toHaveBeenCalled());
    expect(copied.mock.calls[0]?.[0]).toMatch(/^One hour without a quorum\.\nhttp.*from=\d{4}-.*&to=\d{4}-/);
  });

  it("says why actions are refused, and that lines of the old audit log cannot be read", async () => {
    const unreadable = { lines: 2, firstByte: 171, begins: '{"id":"half wri' };
    open([], { "GET /audit": () => [{ entries: [], nextCursor: null, unreadable }] });
    expect((await screen.findByRole("note")).textContent).toMatch(
      /2 lines of the old audit log cannot be read.*byte 171/,
    );
  });

  it("saves every action in the range as a file that no spreadsheet runs", async () => {
    open([FREED, { at: AT, until: null, isEndKnown: true, kind: "outage", voting: 2, n: 5, nodes: ["a", "b", "c"] }]);
    const saved: Blob[] = [];
    vi.spyOn(URL, "createObjectURL").mockImplementation((blob) => {
      saved.push(blob as Blob);
      return "blob:saved";
    });
    vi.spyOn(HTMLAnchorElement.prototype, "click").mockImplementation(() => undefined);
    await userEvent.click(await screen.findByRole("button", { name: "Export" }));
    await userEvent.click(await screen.findByRole("menuitem", { name: /CSV/ }));
    await waitFor(() => expect(saved).toHaveLength(1));
    const bytes = new Uint8Array((await saved[0]?.arrayBuffer()) ?? []);
    expect([...bytes.slice(0, 3)]).toEqual([0xef, 0xbb, 0xbf]);
    const lines = new TextDecoder().decode(bytes).split("\r\n");
    expect(lines[1]).toContain(",outage,a b c,");
    expect(lines[2]).toContain(",action,orders:42,lock.force_expired,ann,expired,'=1+1,");
    expect(lines).toHaveLength(4);
  });
});
