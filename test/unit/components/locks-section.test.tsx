import { act, screen, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it, vi } from "vitest";
import { LocksSection } from "@/components/locks/list/locks-section";
import { type LockList, listQuery } from "@/lib/contract";
import { keys } from "@/lib/web/requests/keys";
import { applyEvent } from "@/lib/web/stream/live-provider";
import { type Answer, clearBrowser, type SeenRequest, show, stubApi } from "../../support/browser/browser-rig";
import {
  causeList,
  clusterOf,
  HELD_SPECS,
  lockDetail,
  lockList,
  lockView,
  pageNowOf,
  scanOf,
} from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const held = lockView("held", HELD_SPECS, { resource: "orders:42" });
const token = ["1c77d0ab", 60_000] as const;
const risky = lockView("at_risk", [token, token, token, "-", "?"], { resource: "cron:nightly" });

const named = { ...risky, holder: { fingerprint: "1c77d0ab", label: "mailer", shortLabel: "mailer" } };

function open(locks: (request: SeenRequest) => Answer | Promise<Answer>, searchParams = "") {
  stubApi({ "GET /cluster": () => [clusterOf()], "GET /locks": locks });
  show(<LocksSection />, { query: searchParams });
}

function list(locks: LockList): () => Answer {
  return () => [locks];
}

describe("the list of locks", () => {
  it("is loading before the first answer", () => {
    vi.stubGlobal("fetch", () => new Promise(() => undefined));
    show(<LocksSection />);
    expect(screen.getByRole("status", { name: "Loading locks" })).toBeTruthy();
  });

  it.each([false, true])(
    "names an unfinished force-expire, and finishes it once its node is back: %s",
    async (isBack) => {
      const missedKeys = isBack ? { fingerprint: "1c77d0ab", nodes: ["c"], forceExpiredAt: 0 } : undefined;
      const action = {
        at: 0,
        action: "lock.force_expired",
        actor: "ann",
        reason: null,
        locks: 1,
        taken: 0,
        firstAfterMs: null,
      } as const;
      const followed = [
        { ...action, id: "1", resource: "missed", unfinished: 1 },
        { ...action, id: "2", resource: "done" },
      ];
      stubApi({
        "GET /cluster": () => [clusterOf()],
        "GET /locks": list(lockList([])),
        "GET /causes": () => [causeList([], { followed })],
        "GET /locks/missed": () => [lockDetail({ ...held, missedKeys })],
      });
      show(<LocksSection />);
      const { textContent } = await screen.findByRole("status", { name: "Unfinished force-expires" });
      expect(textContent).toMatch(/^missed unfinished force-expire/);
      expect(textContent).not.toContain("done");
      expect(screen.getByRole("link", { name: /^View lock/ }).getAttribute("href")).toBe("/locks/missed");
      if (isBack) await screen.findByRole("button", { name: "Finish force-expire…" });
      expect(screen.queryByText(/Once that node is back/) === null).toBe(isBack);
    },
  );

  it("shows a dash when the token reveals only a time", async () => {
    const holder = { fingerprint: "1c77d0ab", label: "since 2025-12-01T00:46:40.000Z", shortLabel: null };
    open(list(lockList([{ ...held, holder }, named])));
    expect((await screen.findByTitle(/^since 2025/)).textContent.trim()).toBe("–");
  });

  it.each([
    ["orders:7", [], "/locks/orders%3A7"],
    ["orders:4", [held], "/locks/orders%3A4"],
    ["orders:42", [held], undefined],
    ["orders:*", [], undefined],
    ["is:stuck", [], undefined],
  ])("offers the page of a searched name that has no key: %s", async (q, locks, path) => {
    open(list(lockList(locks)), `?q=${q}`);
    await screen.findByRole("group", { name: "Filter" });
    expect(screen.queryByRole("link", { name: "Open or trace this exact name" })?.getAttribute("href")).toBe(path);
  });

  it("counts a free lock that it lists", async () => {
    const free = lockView("free", ["-", "-", "-", "-", "?"], { resource: "orders:43" });
    open(list(lockList([held, free])));
    expect(await screen.findByRole("button", { name: "All 2", pressed: true })).toBeTruthy();
  });

  it("offers the locks of the client that a search without a match names", async () => {
    const isOfClient = ({ query }: SeenRequest) => query.get("q") === "process:invoice-worker";
    open((request) => [lockList(isOfClient(request) ? [risky, held] : [])], "?q=invoice-worker");
    await userEvent.click(await screen.findByRole("button", { name: "Show 2 locks held by invoice-worker" }));
    await screen.findByRole("link", { name: "orders:42" });
    expect(screen.getByLabelText("Search locks")).toHaveProperty("value", "process:invoice-worker");
  });

  it("says what failed and what to do", async () => {
    open(() => [{ code: "internal", message: "The list broke.", requestId: "r-9" }, 500]);
    const alert = await screen.findByRole("alert");
    expect(alert.textContent).toContain("The list broke.");
    expect(alert.textContent).toContain("r-9");
  });

  it("has its number and its order above the cards of a narrow screen", async () => {
    vi.stubGlobal("matchMedia", () => ({ matches: true, addEventListener() {}, removeEventListener() {} }));
    const sorts: string[] = [];
    open((request) => {
      sorts.push(request.query.get("sort") ?? "");
      return [lockList([risky, held])];
    });
    await userEvent.selectOptions(await screen.findByLabelText("Sort"), "Least validity left");
    await vi.waitFor(() => expect(sorts).toContain("remaining"));
    expect(screen.getByRole("button", { name: "All 2" })).toBeTruthy();
  });

  it("shows the rows in the order of the server, and counts the presets", async () => {
    open(list(lockList([risky, held])));
    const table = await screen.findByRole("table", { name: /^Locks/ });
    expect(
      within(table)
        .getAllByRole("link")
        .map(({ textContent }) => textContent),
    ).toEqual(["cron:nightly", "orders:42"]);
    expect(screen.getByRole("button", { name: "With issues 1" })).toBeTruthy();
    expect(screen.queryByRole("button", { name: /^Leftover/ })).toBeNull();
    expect(screen.queryByText(/nodes scanned/)).toBeNull();
  });

  it("says when a node's word changed and not every lock is judged again yet", async () => {
    open(list(lockList([held], { scan: { ...scanOf(5), gaps: ["pending_locks"], unjudged: 61_500 } })));
    expect(await screen.findByText("All 5 nodes scanned · 61,500 locks pending")).toBeTruthy();
  });

  it("does not call a scan complete when another database has keys", async () => {
    const nodes = scanOf(5).nodes.map((node) => ({
      ...node,
      problem: "other_database" as const,
      reason: "database 1 has 1 key",
    }));
    open(list(lockList([held], { scan: { ...scanOf(5), nodes } })));
    expect(await screen.findByText(/^Some keys were not scanned.*database 1 has 1 key/)).toBeTruthy();
  });

  it("takes the filter from the URL, and shows the way out when nothing fits", async () => {
    open(({ query }) => [lockList([risky, held], query.has("q") ? { locks: [], total: 0 } : {})], "?q=orders:43");
    expect(await screen.findByText("No matching locks")).toBeTruthy();
    expect(screen.getByRole("button", { name: "Scan key names" })).toBeTruthy();
    await userEvent.click(screen.getByRole("button", { name: "Clear filter" }));
    expect(await screen.findByRole("link", { name: "orders:42" })).toBeTruthy();
  });

  it("has one count, of what is listed, with and without a search beside folded sessions", async () => {
    const { counts } = lockList([]);
    const rest = { counts: { ...counts, held: 222 }, likeData: 220 };
    open(({ query }) => [lockList(query.has("q") ? [held] : [risky, held], rest)]);
    await screen.findByRole("button", { name: "All 2" });
    await userEvent.type(screen.getByLabelText("Search locks"), "orders");
    await screen.findByText("1 match");
    expect(screen.getByRole("group", { name: "Filter" }).textContent.match(/\d+/g)).toEqual(["1"]);
  });

  it("offers the trace of refused keys without a search", async () => {
    open(list(lockList([held])));
    await userEvent.click(await screen.findByRole("button", { name: "Find a blocking key…" }));
    await screen.findByRole("dialog", { name: /being refused/ });
  });

  it("scans small servers after Enter but not after typing, and does not let a match be selected", async () => {
    const match = { id: "app%3Ajob", resource: "app:job", database: 0, nodes: ["a"], howToOpen: null };
    const seen = stubApi({
      "GET /cluster": () => [clusterOf()],
      "GET /locks": list(lockList([])),
      "GET /keys": () => [{ keys: [match], complete: true, gaps: [], nextCursor: null, progress: 1 }],
    });
    const listScans = (): unknown[] =>
      seen.filter(({ path }) => path === "/keys").map(({ query }) => [query.get("contains"), query.get("keyLimit")]);
    show(<LocksSection />);
    await userEvent.type(screen.getByLabelText("Search locks"), "jo");
    await screen.findByRole("button", { name: "Scan key names" });
    expect(listScans()).toEqual([]);
    screen.getByText("No listed locks");
    await userEvent.keyboard("b{Enter}");
    await screen.findByRole("link", { name: "app:job" });
    expect(screen.queryByText(/^No (listed|matching) locks|^0 matches/)).toBeNull();
    expect(listScans()).toEqual([["job", "100000"]]);
    expect(screen.queryByRole("checkbox")).toBeNull();
  });

  it("shows the key with the searched name and its TTL, and does not let it be selected", async () => {
    const exactKey = { id: "mylock", pathId: "~bXlsb2Nr", resource: "mylock", nodes: ["a"], remainingMs: 600_000 };
    open(list(lockList([held], { locks: [], total: 0, exactKey })), "?q=mylock");
    const found = within(await screen.findByRole("region", { name: "Key with this name" }));
    expect(found.getByRole("link", { name: "mylock" }).getAttribute("href")).toBe("/locks/mylock");
    expect(screen.queryByText("No matching locks")).toBeNull();
    expect(found.getByRole("timer").textContent).toMatch(/^TTL \d+m/);
    expect(screen.queryByRole("checkbox")).toBeNull();
    expect(screen.queryByRole("button", { name: "Scan key names" })).toBeNull();
  });

  it.each(["is:stuk", "-is:stuk"])("names the valid statuses after a search for %s", async (q) => {
    open(list(lockList([])), `?q=${q}`);
    expect(await screen.findByText(/searched as text. Valid values: .*stuck.*held/)).toBeTruthy();
  });

  it.each([
    [5, "No locks", /^All 5 nodes scanned/],
    [3, "No locks found so far", /e: connection refused/],
    [0, "No node could be scanned", "View nodes"],
  ])("says what an empty list means after %i of 5 nodes were read", async (nodes, title, more) => {
    open(list(lockList([], { scan: scanOf(nodes) })));
    expect(await screen.findByText(title)).toBeTruthy();
    expect(screen.getByText(more)).toBeTruthy();
  });

  it("moves along the rows with j and k, puts the search under /, and sleeps while typing", async () => {
    open(list(lockList([risky, held])));
    await screen.findByRole("link", { name: "orders:42" });
    await userEvent.keyboard("j");
    expect(document.activeElement?.textContent).toBe("cron:nightly");
    await userEvent.keyboard("j");
    expect(document.activeElement?.textContent).toBe("orders:42");
    await userEvent.keyboard("k");
    expect(document.activeElement?.textContent).toBe("cron:nightly");
    await userEvent.keyboard("/");
    expect(document.activeElement).toBe(screen.getByLabelText("Search locks"));
    await userEvent.keyboard("j");
    expect(document.activeElement).toBe(screen.getByLabelText("Search locks"));
  });

  it("has a place for each row, also for those that the server has not sent", async () => {
    open(list(lockList([held], { nextCursor: "more", total: 5000 })));
    expect((await screen.findByRole("table", { name: /^Locks/ })).getAttribute("aria-rowcount")).toBe("5001");
  });

  it("tells a lock whose name is a number from the row with that number", async () => {
    const complaint = vi.spyOn(console, "error").mockImplementation(() => undefined);
    const numbered = lockView("held", HELD_SPECS, { id: "1", resource: "1" });
    open(list(lockList([numbered], { nextCursor: "more", total: 3 })));
    await screen.findByRole("link", { name: "1" });
    const twice = complaint.mock.calls.filter(([text]) => String(text).includes("same key"));
    complaint.mockRestore();
    expect(twice).toEqual([]);
  });

  it("keeps the old rows until those of another filter are there", async () => {
    let answer: (value: Answer) => void = () => undefined;
    const later = new Promise<Answer>((resolve) => {
      answer = resolve;
    });
    open(({ query }) => (query.has("q") ? later : [lockList([risky, held])]));
    await userEvent.click(await screen.findByRole("button", { name: /^With issues/ }));
    expect(screen.getByRole("link", { name: "orders:42" })).toBeTruthy();
    answer([lockList([risky, held], { locks: [], total: 0 })]);
    expect(await screen.findByText("No matching locks")).toBeTruthy();
  });

  it("shows the rows of another filter when they come, though the pointer is over the list and keeps rows in place", async () => {
    const part = lockList([held, risky], { nextCursor: "more", total: 9000 });
    stubApi({
      "GET /cluster": () => [clusterOf()],
      "GET /locks": ({ query }) => (query.has("q") ? new Promise(() => undefined) : [part]),
    });
    show(<LocksSection />, { cache: "shared" });
    await userEvent.hover(await screen.findByRole("link", { name: "orders:42" }));
    await userEvent.click(screen.getByRole("button", { name: /^With issues/ }));
    expect(screen.getByRole("link", { name: "orders:42" })).toBeTruthy();
    const left = lockView("leftover", [token, "-", "-", "-", "-"], { resource: "left:1" });
    const { scan, readAt } = part;
    const page = pageNowOf([left]);
    const url = keys.eventsOf(
      `${listQuery({ q: "", include: "free", preset: "problems", sort: "attention" })}&offset=0&limit=200`,
    );
    act(() => applyEvent("snapshot", { cluster: clusterOf(), locks: [left], total: 9000, scan, readAt, page }, url));
    expect(await screen.findByRole("link", { name: "left:1" })).toBeTruthy();
    expect(screen.queryByRole("link", { name: "orders:42" })).toBeNull();
  });

  it("takes a link whose order is none for one without", async () => {
    open(list(lockList([held, risky])), "?sort=nonsense");
    await screen.findByRole("link", { name: "orders:42" });
    expect(screen.getByLabelText<HTMLSelectElement>("Sort").value).toBe("attention");
  });

  it("sends a minus as an exclusion, and has a chip that removes the family", async () => {
    const asked: string[] = [];
    open(({ query }) => {
      // The request with a pattern is for the key named "-cron".
      if (!query.has("pattern")) asked.push(`${query.get("exclude")} ${query.get("family")}`);
      return [lockList([held])];
    }, "?q=-cron&family=orders:*");
    await userEvent.click(await screen.findByRole("button", { name: "Remove filter: family orders:*" }));
    await vi.waitFor(() => expect([...new Set(asked)]).toEqual(["cron orders:*", "is:like_data cron null"]));
  });

  it("hides a column that is unknown in every row", async () => {
    const locks = ["a:1", "a:2", "b:1"].map((id) => ({
      ...held,
      id,
      resource: id,
      family: `${id[0]}:*`,
      waiting: null,
    }));
    open(list(lockList(locks)));
    await screen.findByRole("columnheader", { name: "Nodes a, b, c, d, e" });
    expect(screen.queryAllByRole("columnheader", { name: /^(Holder|Waiting)$/ })).toEqual([]);
  });

  it("guesses the library in the holder's tooltip", async () => {
    const layout = { ...held.layout, id: "redsync", label: "redsync (Go)", confidence: "probable" };
    open(list(lockList([{ ...named, layout: layout as typeof held.layout }])));
    expect((await screen.findByTitle(/like redsync \(Go\)/)).textContent).toContain("mailer");
  });
});
