import { act, screen, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { LockSection } from "@/components/locks/detail/lock-section";
import { AdvisedAction } from "@/components/overview/advised-action";
import { FollowedList, followedWords } from "@/components/overview/followed-list";
import { OverviewSection } from "@/components/overview/overview-section";
import {
  type Advice,
  type Alert,
  type Cluster,
  codedIdOf,
  type FamilySummary,
  type Followed,
  type HistoryEvent,
  type Issue,
  type IssueList,
  type LockDetail,
} from "@/lib/contract";
import { heldLocks } from "@/lib/web";
import { allowSkippingTime, clearBrowser, show, skipTime, stubApi } from "../../support/browser/browser-rig";
import {
  causeList,
  causeOf,
  clusterNode,
  clusterOf,
  HELD_SPECS,
  incidentOf,
  keyFacts,
  lockDetail,
  lockView,
} from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

/** Without an event stream, the page polls this often. */
const POLL_MS = 2000;

const named = (id: string, resource: string): Issue =>
  causeOf({
    id,
    names: resource,
    items: [{ id: resource, resource, pathId: codedIdOf(resource), fingerprint: "8f3a91c2" }],
  });
const [first, second] = [named("1", "first"), named("2", "second")];
const held = (resource: string) => lockView("held", HELD_SPECS, { resource });

const press = async (name: string): Promise<void> => userEvent.click(await screen.findByRole("button", { name }));

function familyOf(family: string, over: Partial<FamilySummary> = {}): FamilySummary {
  return {
    ...{ id: encodeURIComponent(family), family, held: 0, problems: 0, worst: 0, status: "free", severity: null },
    ...{ oldestSince: null, library: null, purpose: "mutex", perSecond: 0, minutes: [], partial: false },
    ...{ estimated: false, typicalMs: null, lastHeldAt: null, ...over },
  };
}

function holdFirst(): void {
  const times = { ttlMs: 600_000, validityMs: 590_000, validFrom: null, wantedUntil: Date.now() + 590_000 };
  heldLocks.set([
    {
      id: "first",
      resources: ["first"],
      token: "secret",
      fingerprint: "8f3a91c2",
      keepAlive: false,
      note: null,
      ...times,
    },
  ]);
  onTestFinished(() => heldLocks.set([]));
}

/** @param causes what the server answers, now and later */
async function open(
  causes: { now: readonly Issue[] },
  {
    url = "",
    cluster = clusterOf(),
    families = { now: [familyOf("order:*", { held: 2, perSecond: 0.2, minutes: [0.2] })] },
    events = [],
    alerts = [],
    list = {},
    advice = lockDetail().advice,
    family = lockDetail(held("first")).family,
  }: {
    family?: LockDetail["family"];
    advice?: Advice;
    events?: HistoryEvent[];
    alerts?: Alert[];
    list?: Partial<IssueList>;
    url?: string;
    families?: { now: FamilySummary[] };
    cluster?: Cluster;
  } = {},
) {
  stubApi({
    "GET /cluster": () => [cluster],
    "GET /families": () => {
      const total = {
        families: families.now.length,
        held: 2,
        unconfirmed: families.now[0]?.unconfirmed,
        heldBeforeOutage: families.now[0]?.heldBeforeOutage,
        perSecond: 0.2,
      };
      return [{ readAt: held("first").readAt, families: families.now, matches: total.families, total }];
    },
    "GET /locks/first": () => [lockDetail(held("first"), { advice, family })],
    "GET /locks/second": () => [lockDetail(held("second"))],
    "GET /causes": () => [causeList(causes.now, list)],
    "GET /incidents": () => [{ since: incidentOf().at, incidents: [] }],
    "GET /alerts": () => [{ readAt: 3, alerts, mutes: [], webhooks: [], deliveries: [] }],
    "GET /audit": () => [{ entries: [], nextCursor: null }],
    "GET /history": ({ query }) => [
      {
        ...{ from: Number(query.get("from")), to: Number(query.get("to")), stepMs: 10_000, summary: "All was well." },
        ...{ quorum: [{ at: Number(query.get("from")), voting: 5, n: 5 }], nodes: [], locks: [], events },
      },
    ],
  });
  show(<OverviewSection />, { query: url });
  await screen.findByRole("region", { name: "State" });
}

function stopThreeNodes(cluster = clusterOf()): Cluster {
  const nodes = cluster.nodes.map((node, at) => (at < 2 ? node : { ...node, state: "down" as const, voting: false }));
  return { ...cluster, nodes, voting: 2, canLose: -1 };
}

describe("the Overview", () => {
  it("still counts the locks that have ended during an outage", async () => {
    const now = [familyOf("order:*", { held: 0, heldBeforeOutage: 4 })];
    await open({ now: [first] }, { cluster: stopThreeNodes(), families: { now } });
    expect((await screen.findByRole("row", { name: /order:/ })).textContent).toContain("4 held before");
    const state = screen.getByRole("region", { name: "State" }).textContent;
    expect(state).toContain("No quorum4 held before the outage, 2 ended since");
  });

  it("gives one number for the locks in an outage", async () => {
    const outage = { ...first, id: "outage", kind: "no_quorum" as const, trouble: "down" as const, locks: 9 };
    await open({ now: [outage, first] }, { cluster: stopThreeNodes() });
    expect(screen.getByRole("list", { name: "Issues" }).textContent).not.toContain("affects");
    expect(await screen.findByRole("link", { name: "View locks" })).toBeTruthy();
    expect(document.body.textContent).not.toContain("9 locks");
  });

  it.each([
    [2, true, "isFromSentinels"],
    [9, true, "isRecorded"],
    [20, false, "isFromSentinels"],
  ])("mentions a failover from %i minutes ago that the console did not see: %s", async (minutes, isShown, source) => {
    const cluster = clusterOf();
    const failover = { at: cluster.readAt - minutes * 60_000, [source]: true };
    const servers = [{ servers: [{ address: "new:6379", role: "primary" as const }], failover, findings: [] }];
    const nodes = cluster.nodes.map((node, at) => (at === 0 ? { ...node, servers } : node));
    await open({ now: [] }, { cluster: { ...cluster, nodes } });
    expect(screen.queryByText(/Failover .* ago.*may have lost its lock/) !== null).toBe(isShown);
  });

  it("shows only the outage and the table, and folds notices and incidents", async () => {
    const oldest = lockView("possibly_held", [["8f3a91c2", 9000], "-", "?", "?", "?"], { holderValidityMs: 9000 });
    const families = { now: [familyOf("a:*", { held: 1, oldest })] };
    const problems = [{ kind: "other_database" as const, node: "a", message: "Database 1 has keys." }];
    const cluster = clusterOf({ reading: { complete: true, problems } });
    await open({ now: [first] }, { cluster: stopThreeNodes(cluster), families });
    expect((await screen.findByRole("table", { name: "Families" })).textContent).toMatch(/\ds $/);
    const listFolded = () => screen.queryAllByRole("region", { name: /Incidents|Other databases/ });
    expect(listFolded()).toEqual([]);
    await press("Notices and incidents");
    expect(listFolded()).toHaveLength(2);
  });

  it("shows an overlap above the warnings while its alert fires, and counts it", async () => {
    const alert = { cause: "two_holders", text: "", nextStep: "Stop one.", page: "/", since: 1, raisedAt: 1 } as const;
    const alerts = [
      { ...alert, id: "two_holders-restarted", title: "Two clients held a lock", endedAt: null },
      { ...alert, id: "two_holders-flushed", title: "An earlier overlap", endedAt: 2 },
      { ...alert, id: "two_holders-lost", title: "A risk, which is an issue", endedAt: null },
    ];
    await open({ now: [{ ...first, severity: "warning" }] }, { alerts });
    expect((await screen.findByRole("region", { name: "Overlap" })).textContent).toContain("Stop one.");
    const headings = screen.getAllByRole("heading", { level: 2 }).map(({ textContent }) => textContent);
    expect(headings.slice(0, 3)).toEqual(["2 issues", "Two clients held a lock", expect.stringMatching(/^first/)]);
  });

  it("counts the harm that traces found, and shows it with its fix and without a removal", async () => {
    const warning = { kind: "lost_lock", text: "A client has lost the lock.", fix: "Stop it.", at: Date.now() };
    const traceWarnings = ["first", null].map((resource) => ({ ...warning, resource }));
    await open({ now: [] }, { list: { traceWarnings } });
    expect(screen.getByRole("heading", { name: "2 issues" })).toBeTruthy();
    const [named, hidden] = screen.getAllByRole("region", { name: "Trace warning" }) as [HTMLElement, HTMLElement];
    expect(named.textContent).toMatch(/from a trace .*first.*has lost the lock\.Fix: Stop it\./);
    expect(within(named).getByRole("link").getAttribute("href")).toContain("/locks/first");
    expect(within(named).queryByRole("button")).toBeNull();
    expect(hidden.textContent).toContain("name is hidden");
  });

  it("lists idle families below busy ones, and a pause between holds moves no row", async () => {
    const { readAt } = held("first");
    const now = [
      familyOf("a:*", { lastHeldAt: readAt - 600_000 }),
      familyOf("b:*", { lastHeldAt: readAt - 20_000 }),
      familyOf("c:*", { held: 1 }),
    ];
    await open({ now: [] }, { families: { now } });
    const names = within(await screen.findByRole("table", { name: "Families" })).getAllByRole("rowheader");
    expect(names.map(({ textContent }) => textContent)).toEqual(["b:*", "c:*", "a:*"]);
  });

  it.each([
    [600_000, /m.* cannot be extended/],
    [null, /validity unknown/],
  ])("without a quorum, shows a holder's validity of %s as Locks does", async (holderValidityMs, text) => {
    const oldest = lockView("possibly_held", [["8f3a91c2", 600_000], "-", "?", "?", "?"], { holderValidityMs });
    await open({ now: [] }, { families: { now: [familyOf("a:*", { held: 1, oldest })] } });
    expect((await screen.findByRole("table", { name: "Families" })).textContent).toMatch(text);
  });

  it.each(["paused", "refused"] as const)("says since when and why Identify holders is %s", async (state) => {
    const nodes = [
      clusterNode("a", { identification: { state: "on", since: null, reason: null } }),
      clusterNode("b", { identification: { state, since: 9000, reason: "a later reason" } }),
      clusterNode("c", { identification: { state, since: 1000, reason: "too much traffic" } }),
    ];
    await open({ now: [] }, { cluster: { ...clusterOf(), nodes } });
    const note = screen.getByText(`Identify holders ${state}`).parentElement;
    expect(note?.textContent).toMatch(/ since .+ on c and 1 more: too much traffic$/);
    expect(note?.querySelector("time")?.dateTime).toBe(new Date(1000).toISOString());
    expect(screen.queryByRole("alert")).toBeNull();
  });

  it.each([
    ["off", {}, false],
    ["starting", {}, false],
    ["on", {}, false],
    ["paused", { state: "down" }, false],
    ["refused", { replicaOf: "primary:6379", isCopy: true }, false],
    ["refused", { replicaOf: "primary:6379" }, true],
  ] as const)("mentions Identify holders that is %s from the start on %o: %s", async (state, node, isShown) => {
    const nodes = [clusterNode("a", { ...node, identification: { state, since: null, reason: "why" } })];
    await open({ now: [] }, { cluster: { ...clusterOf(), nodes } });
    expect(screen.queryByText(/Identify holders/) !== null).toBe(isShown);
  });

  it("shows each family with its locks, its rate and what is wrong, and the votes of the lock that has the issue", async () => {
    const stuck = { held: 9, problems: 3, worst: 2, status: "stuck", severity: "critical" } as const;
    const now = [
      familyOf("order:*", {
        ...stuck,
        statuses: [
          { status: "stuck", severity: "critical", locks: 2 },
          { status: "held", severity: null, locks: 7 },
        ],
        perSecond: 6.2,
        minutes: [6, 7],
        typicalMs: 1200,
        oldest: lockView("held", [["8f3a91c2", 9000], "-"], { resource: "order:2" }),
        worstLock: { ...held("order:3"), status: "stuck" },
        locks: [held("order:1")],
      }),
      familyOf("report"),
    ];
    await open({ now: [] }, { families: { now } });
    const table = await screen.findByRole("table", { name: "Families" });
    const family = within(table).getByRole("row", { name: /order:/ });
    expect(within(family).getByRole("img").getAttribute("aria-label")).toMatch(/^a holds/);
    expect(family.textContent).toMatch(/\ds left$/);
    expect(within(family).getByRole("link").title).toBe("Open order:3");
    await userEvent.click(within(family).getByRole("button"));
    const lock = await within(table).findByRole("row", { name: /order:1/ });
    expect(within(lock).getByRole("img").getAttribute("aria-label")).toMatch(/^a holds/);
    expect(within(lock).getByRole("button", { name: "Force-expire order:1" })).toBeTruthy();
    expect(table.textContent).toMatch(/order:\*9 held 2 stuck372\/min1\.2s.*All 9 locks.*reportfree ––/);
  });

  it.each([
    [5, ["busy", "dead", "a", "b", "c", "d", "e"]],
    [6, ["busy", "dead"]],
  ])("folds free names without an issue once there are more than five: %d", async (count, shown) => {
    const free = Array.from("abcdef".slice(0, count), (name) => familyOf(name));
    const now = [
      familyOf("busy", { held: 1 }),
      familyOf("dead", { status: "no_leader", severity: "warning" }),
      ...free,
    ];
    await open({ now: [] }, { families: { now } });
    const table = within(await screen.findByRole("table", { name: "Families" }));
    expect(table.getAllByRole("link").map((link) => link.textContent)).toEqual(shown);
  });

  it("gives a folded name its row when it is acquired, and keeps the row after the release", async () => {
    allowSkippingTime();
    const free = Array.from("abcdefg", (name) => familyOf(name));
    const families = { now: free };
    await open({ now: [] }, { families });
    await screen.findByText(/7 free locks/);
    families.now = [familyOf("a", { held: 1 }), ...free.slice(1)];
    await skipTime(POLL_MS);
    const row = (await screen.findByRole("link", { name: "a" })).closest("tr");
    families.now = free;
    await skipTime(POLL_MS);
    await expect.poll(() => row?.textContent).toContain("free");
    await userEvent.click(within(screen.getByRole("row", { name: /6 free locks/ })).getByRole("button"));
    expect(screen.getByRole("link", { name: "g" })).toBeTruthy();
  });

  it.each(["down", "slow"] as const)("calls no name free while unread %s nodes could hold it", async (state) => {
    const cluster = clusterOf();
    const nodes = cluster.nodes.map((node, index) =>
      index < 3 ? { ...node, state, voting: false, mirror: { ...node.mirror, problem: "unreachable" as const } } : node,
    );
    await open({ now: [] }, { cluster: { ...cluster, nodes }, families: { now: [familyOf("report")] } });
    expect((await screen.findByRole("row", { name: /report/ })).textContent).toMatch(/^report–/);
    expect(screen.getByRole("columnheader", { name: "Held before the outage" })).toBeTruthy();
    expect(screen.getByRole("region", { name: "State" }).textContent).toContain("2 held before the outage");
  });

  it.each([[[null, null]], [[0, null]]])("shows no rate for a burst beside the empty bars %j", async (minutes) => {
    await open({ now: [] }, { families: { now: [familyOf("order:*", { held: 12, perSecond: 0.7, minutes })] } });
    expect((await screen.findByRole("row", { name: /order:/ })).textContent).not.toContain("/min");
  });

  it("gives an idle family the rate of its recent holds", async () => {
    await open({ now: [] }, { families: { now: [familyOf("order:*", { minutes: [40 / 60, 0, 0, 0] })] } });
    expect((await screen.findByRole("row", { name: /order:/ })).textContent).toContain("10/min");
  });

  it("marks the rate of a family whose holds are estimated", async () => {
    await open({ now: [] }, { families: { now: [familyOf("order:*", { minutes: [10 / 60], estimated: true })] } });
    expect((await screen.findByRole("row", { name: /order:/ })).textContent).toContain("~10");
  });

  it("draws no bar for a minute in which nothing was counted", async () => {
    await open({ now: [] }, { families: { now: [familyOf("order:*", { perSecond: 0.1, minutes: [1, 0, null] })] } });
    const bars = (await screen.findByRole("table", { name: "Families" })).querySelectorAll<HTMLElement>(
      ".origin-bottom",
    );
    expect(Array.from(bars, ({ style }) => style.scale)).toEqual(["1 1", "1 0", "1 0"]);
  });

  it("keeps a lock's place under the pointer, and offers no action on its successor there", async () => {
    allowSkippingTime();
    const withLock = (firstSeenAt: number) => [
      familyOf("order:*", { held: 1, locks: [{ ...held("order:1"), firstSeenAt }] }),
    ];
    const families = { now: withLock(1) };
    await open({ now: [] }, { families });
    await userEvent.click(await screen.findByRole("button", { name: "Locks of order:*" }));
    await userEvent.click(document.body);
    await userEvent.hover(await screen.findByRole("button", { name: "Force-expire order:1" }));
    families.now = [familyOf("new:*"), ...withLock(2)];
    await skipTime(POLL_MS);
    await screen.findByText("no longer listed");
    const table = screen.getByRole("table", { name: "Families" });
    expect(table.textContent).toMatch(/order:1.*new:/);
    expect(screen.queryByRole("button", { name: "Force-expire order:1" })).toBeNull();
    await userEvent.unhover(table);
    await screen.findByRole("button", { name: "Force-expire order:1" });
  });

  it("counts issues and their locks apart, and no unknown lock as held", async () => {
    const families = { now: [familyOf("order:*", { held: 2, unconfirmed: 1 })] };
    await open({ now: [first, { ...second, locks: 4, counts: { ...second.counts, possibly_held: 3 } }] }, { families });
    const state = screen.getByRole("region", { name: "State" });
    await expect.poll(() => state.textContent).toContain("2 issues5 locks affected · 1 held · 3 unknown");
    expect((await screen.findByRole("row", { name: /order:/ })).textContent).toContain("1 held");
  });

  it("shows an issue as a headline, its steps and one action", async () => {
    const check = "Has it stopped?";
    const advice: Advice = { action: "revoke", reason: "Hung.", check, steps: [check, "If so, run `stop`."] };
    await open({ now: [{ ...first, kind: "stuck", advice, waiting: { count: 10, longestMs: 420_000 } }] }, { advice });
    const issue = screen.getByRole("article", { name: "first" });
    expect(within(issue).getByRole("heading").textContent).toBe("first is stuck");
    expect(screen.getByRole("list", { name: "Issues" }).textContent).toContain("10 waiting");
    expect(screen.getByRole("region", { name: "State" }).textContent).toContain("10 waiting");
    expect(issue.textContent).toContain(check);
    await press("All steps");
    expect(
      within(issue)
        .getAllByRole("listitem")
        .map((step) => step.textContent),
    ).toEqual([check, "If so, run stop."]);
    const action = await within(issue).findByRole("button", { name: /^(Revoke|Force-expire)/ });
    await userEvent.click(action);
    expect(await screen.findByRole("dialog", { name: /Revoke.*first/ })).toBeTruthy();
  });

  it.each([1, 2])("shows the caveat and the check beside a force-expire, in an issue of %i locks", async (locks) => {
    const [summary, nextStep] = ["It may still be working.", "If its work has ended, force-expire."];
    const steps = ["Read its logs.", nextStep];
    const advice: Advice = {
      action: "investigate",
      reason: "",
      check: null,
      summary,
      nextStep,
      steps,
      buttons: ["force_expire"],
    };
    const general: Advice = { action: "investigate", reason: "Open each lock.", check: null };
    await open({ now: [{ ...first, kind: "stuck", locks, advice: locks === 1 ? advice : general }] }, { advice });
    const issue = screen.getByRole("article", { name: "first" });
    await within(issue).findByRole("button", { name: /^Force-expire/ });
    expect(issue.textContent).toContain(`${summary} ${nextStep}`);
    expect(issue.textContent).not.toContain("Read its logs.");
  });

  it.each([
    [undefined, "Force-expire first…"],
    [true, "Force-expire 2 locks…"],
  ] as const)("acts on all locks of an issue only if they share their evidence: %s", async (sharesEvidence, name) => {
    await open(
      { now: [{ ...first, locks: 2, items: [...first.items, ...second.items], sharesEvidence }] },
      { advice: { action: "investigate", reason: "", check: null, buttons: ["force_expire"] } },
    );
    expect(await within(screen.getByRole("article")).findByRole("button", { name })).toBeTruthy();
  });

  it("offers the buttons of the steps, and no force-expire that no step names", async () => {
    await open(
      { now: [first] },
      { advice: { action: "investigate", reason: "", check: null, buttons: ["find_holder", "leader"] } },
    );
    await screen.findByRole("button", { name: "This is expected" });
    await screen.findByRole("button", { name: "Trace…" });
    expect(screen.queryByRole("button", { name: "Force-expire…" })).toBeNull();
  });

  it("copies the command of the steps", async () => {
    const [user, command, step] = [userEvent.setup(), "ps -fp 7", "Find the process."];
    await open(
      { now: [first] },
      { advice: { action: "investigate", reason: "", check: null, nextStep: step, steps: [step], command } },
    );
    await screen.findByText(step);
    await press("All steps");
    await user.click(await screen.findByRole("button", { name: "Copy command" }));
    expect(await navigator.clipboard.readText()).toBe(command);
  });

  it("keeps an issue's sample lock until that has left the issue, and the pointer the panel", async () => {
    allowSkippingTime();
    const causes: { now: Issue[] } = { now: [{ ...first, locks: 2, items: [...first.items, ...second.items] }] };
    await open(causes);
    await screen.findByRole("article", { name: "first" });
    causes.now = [{ ...first, locks: 3, items: [...second.items, ...first.items] }];
    await skipTime(POLL_MS);
    await screen.findByRole("link", { name: "Show 3 in Locks" });
    await userEvent.hover(screen.getByRole("article", { name: "first" }));
    causes.now = [{ ...first, locks: 2, items: second.items }];
    await skipTime(POLL_MS);
    await screen.findByRole("link", { name: "Show 2 in Locks" });
    await userEvent.unhover(screen.getByRole("article", { name: "first" }));
    await screen.findByRole("article", { name: "second" });
  });

  it("keeps the lock beside its buttons when an issue of the same severity ranks higher", async () => {
    allowSkippingTime();
    const causes = { now: [first] };
    await open(causes);
    await screen.findByRole("article", { name: "first" });
    causes.now = [second, first];
    await skipTime(POLL_MS);
    await within(screen.getByRole("list", { name: "Issues" })).findByText("second");
    expect(screen.getByRole("article", { name: "first" })).toBeTruthy();
  });

  it.each(["pointer", "focus"])("yields to a worse issue once the %s has left the panel", async (what) => {
    allowSkippingTime();
    const warning: Issue = { ...first, severity: "warning" };
    const causes = { now: [warning] };
    await open(causes);
    const link = await screen.findByRole("link", { name: "Open lock" });
    await (what === "pointer" ? userEvent.hover(link) : act(async () => link.focus()));
    causes.now = [second, warning];
    await skipTime(POLL_MS);
    await within(screen.getByRole("list", { name: "Issues" })).findByText("second");
    expect(screen.getByRole("article", { name: "first" })).toBeTruthy();
    await (what === "pointer" ? userEvent.unhover(link) : act(async () => link.blur()));
    await screen.findByRole("article", { name: "second" });
  });

  it("keeps a warning that the user selected", async () => {
    await open({ now: [second, { ...first, severity: "warning" }] }, { url: "?cause=1" });
    expect(await screen.findByRole("article", { name: "first" })).toBeTruthy();
  });

  it("heads a lost quorum as such", async () => {
    await open({ now: [first] }, { cluster: clusterOf({ voting: 2, canLose: -1 }) });
    expect(within(screen.getByRole("region", { name: "State" })).getByRole("heading").textContent).toBe("No quorum");
  });

  it("labels the waiters of several locks as their total", async () => {
    await open({ now: [{ ...first, locks: 3, waiting: { count: 4, longestMs: 60_000 } }] });
    expect(screen.getByRole("list", { name: "Issues" }).textContent).toContain("4 waiting in total");
    expect(screen.getByRole("article", { name: "first" }).textContent).toMatch(/4 waiting for .*, across 3 locks/);
  });

  it("gives this tab's lock one row until its family has others", async () => {
    allowSkippingTime();
    holdFirst();
    const families = { now: [familyOf("f*", { held: 1, oldest: held("first") })] };
    await open({ now: [] }, { families, family: "f*" });
    const table = within(await screen.findByRole("table", { name: "Families" }));
    await table.findByRole("button", { name: "Release first" });
    expect(table.getAllByRole("row")).toHaveLength(2);
    families.now = [familyOf("f*", { held: 2, oldest: held("first") })];
    await skipTime(POLL_MS);
    await table.findByRole("button", { name: "Locks of f*", expanded: true });
    expect(table.getByRole("columnheader", { name: "Holder Actions" })).toBeTruthy();
  });

  it("takes the server's order of issues only once the pointer has left", async () => {
    allowSkippingTime();
    const causes = { now: [first, second] };
    await open(causes);
    const list = screen.getByRole("list", { name: "Issues" });
    const readOrder = () =>
      within(list)
        .getAllByRole("button")
        .map(({ dataset }) => dataset.cause);
    await userEvent.hover(list);
    causes.now = [{ ...named("3", "third"), kind: "split" }, second, first];
    await skipTime(POLL_MS);
    await within(list).findByText("third");
    expect(readOrder()).toEqual(["1", "2", "3"]);
    await userEvent.unhover(list);
    expect(readOrder()).toEqual(["3", "2", "1"]);
  });

  it("says when the chosen cause is over, and offers the next one instead of showing it", async () => {
    allowSkippingTime();
    const causes = { now: [first, second] };
    await open(causes, { url: "?cause=1" });
    await screen.findByRole("article", { name: "first" });
    causes.now = [second];
    await skipTime(POLL_MS);
    await userEvent.click(await screen.findByRole("button", { name: "Next: second" }));
    expect(await screen.findByRole("article", { name: "second" })).toBeTruthy();
  });

  it.each([false, true])("shows the end of the first issue only if the user worked in it: %s", async (hasWorked) => {
    allowSkippingTime();
    const causes = { now: [first, second] };
    await open(causes);
    const panel = await screen.findByRole("article", { name: "first" });
    if (hasWorked) await userEvent.click(panel);
    causes.now = [second];
    await skipTime(POLL_MS);
    await screen.findByRole("heading", { name: "1 issue" });
    await (hasWorked
      ? screen.findByRole("link", { name: "Open first" })
      : screen.findByRole("article", { name: "second" }));
    expect(screen.queryByRole("region", { name: "Outcome" }) !== null).toBe(hasWorked);
  });

  it("gives an issue an age that does not restart when it happens again, and the time until it clears", async () => {
    const { readAt } = causeList([]);
    const past = { lastAt: readAt - 150_000, clearsInMs: 750_000 };
    const now: Issue[] = [
      { ...second, kind: "crash_loop", past, since: readAt - 570_000 },
      { ...first, since: readAt - 450_000 },
    ];
    await open({ now });
    await expect.poll(() => screen.getByRole("list", { name: "Issues" }).textContent).toMatch(/9m.*second.*7m.*first/);
    expect(screen.getByRole("article").textContent).toContain("This issue clears in 12m");
  });

  it.each([true, false])("names the lock that a faulty node lost; its own issue lasts: %s", async (isLasting) => {
    const faulty = causeOf({ id: "n", kind: "nodes", trouble: "faulty", nodes: ["a"], locks: 0, items: [] });
    const lost: Issue = { ...first, kind: "lost", nodes: ["a"] };
    const flush: HistoryEvent = { id: "f", kind: "flush", nodes: ["a"], at: 1, until: 1, lost: 1, holds: first.items };
    await open({ now: isLasting ? [lost, faulty] : [faulty] }, { url: "?cause=n", events: [flush] });
    const link = await within(screen.getByRole("region", { name: "Affected locks" })).findByRole("link", {
      name: "first",
    });
    expect(link.getAttribute("href")).toBe("/locks/first");
  });

  it("warns once about an empty start, and starts a stopped embedded node", async () => {
    const outage = causeOf({ id: "n", kind: "nodes", trouble: "down", nodes: ["e"], locks: 0, items: [] });
    const stopped = clusterNode("e", {
      state: "down",
      voting: false,
      process: { state: "stopped", pid: null, link: "open" },
      faults: ["Stopped by an operator. An empty restart is safe only for clients with the restart guard."],
    });
    const nodes = clusterOf().nodes.map((node) => (node.id === "e" ? stopped : node));
    await open({ now: [outage] }, { cluster: clusterOf({ nodes, voting: 4, canLose: 1 }) });
    expect(screen.getByRole("article").textContent.match(/empty restart|lost its keys/g)).toHaveLength(1);
    const seen = stubApi({ "DELETE /cluster/nodes/e/faults": () => [{}] });
    await press("Start node e");
    expect(seen.filter(({ method }) => method === "DELETE")).toMatchObject([{ path: "/cluster/nodes/e/faults" }]);
  });

  it("does not advise restoring nodes whose return would expose a lost lock", async () => {
    const outage = causeOf({ id: "n", kind: "nodes", trouble: "down", nodes: ["d", "e"], locks: 1 });
    const exposed = { locks: 1, items: first.items };
    const nodes = clusterOf().nodes.map((node) => (node.id >= "d" ? { ...node, state: "down" as const } : node));
    await open({ now: [{ ...outage, exposed }] }, { cluster: clusterOf({ nodes }) });
    const { textContent } = await screen.findByRole("region", { name: "Affected locks" });
    expect(textContent).toContain("Before you restore a node, check that the holders");
    expect(screen.getByRole("article").textContent).not.toMatch(/Restore the nodes|Restore at least/);
  });

  it("shows the step for a node that runs but rejects the console, and does not advise restoring it", async () => {
    const outage = causeOf({ id: "n", kind: "nodes", trouble: "down", nodes: ["e"], locks: 1 });
    const faults = ["Its certificate has expired: renew the server certificate."];
    const nodes = clusterOf().nodes.map((node) =>
      node.id === "e" ? { ...node, state: "down" as const, lastAnswerMsAgo: 5000, faults } : node,
    );
    await open({ now: [outage] }, { cluster: clusterOf({ nodes }) });
    const { textContent } = await screen.findByRole("article");
    expect(textContent).toContain("renew the server certificate");
    expect(textContent).not.toContain("Restore the node");
  });

  it("shows that nothing needs anybody with the numbers for it", async () => {
    await open({ now: [] });
    const calm = screen.getByRole("region", { name: "State" });
    expect((await screen.findByText(/^No outages/)).textContent + calm.textContent).not.toMatch(/overlap|holders/i);
    await expect.poll(() => calm.textContent).toContain("No issues2 held");
    expect((await screen.findByRole("row", { name: /order:/ })).textContent).toContain("12/min");
  });

  it.each([0, 2])("links to the locks that are older than the console, beside %i possible ones", async (possible) => {
    await open({ now: [] }, { list: { olderThanConsole: 3, possible } });
    const link = await screen.findByRole("link", { name: "3 locks are older than this console" });
    expect(link.getAttribute("href")).toBe("/locks?q=is:older_than_console");
    const state = screen.getByRole("region", { name: "State" });
    expect(state.textContent).not.toContain("No issues");
    expect(state.querySelector("h2")?.className).not.toContain("text-ok");
  });

  it("says what could not be read and what to change, once for nodes with the same problem", async () => {
    const problems = ["a", "b"].map((node, index) => ({
      ...{ node, kind: "other_database" as const, message: `Database 3 is read, and database 0 has ${index} keys.` },
    }));
    await open({ now: [] }, { cluster: clusterOf({ gaps: ["unread_keys"], reading: { complete: false, problems } }) });
    const notice = screen.getByRole("region", { name: "Scan warnings" });
    expect(notice.textContent).toContain("Locks may be in another database");
    expect(notice.textContent?.match(/Database 3/g)).toHaveLength(1);
  });

  it("does not blame another database when a node is down", async () => {
    const message = "The console reads database 0, but database 1 has 1 key.";
    const problems = [
      { node: "a", kind: "other_database" as const, message },
      { node: "b", kind: "unreachable" as const, message: "Connection refused." },
    ];
    const cluster = clusterOf({ gaps: ["unread_keys"], reading: { complete: false, problems } });
    const scan = { state: "complete", problem: "other_database", reason: message } as const;
    const nodes = cluster.nodes.map((node) =>
      node.id === "a" ? { ...node, mirror: { ...node.mirror, ...scan } } : node,
    );
    await open({ now: [] }, { cluster: { ...cluster, nodes } });
    expect(screen.queryByRole("region", { name: "Scan warnings" })).toBeNull();
    expect(screen.getByRole("region", { name: "Other databases" }).textContent).toContain(message);
  });
});

function serveLock(overrides: Partial<LockDetail>): void {
  stubApi({ "GET /cluster": () => [clusterOf()], "GET /locks/first": () => [lockDetail(held("first"), overrides)] });
}

describe("a lock's page", () => {
  const page = <LockSection id="first" resource="first" />;

  it("gives the reason and the six facts of a healthy lock on request", async () => {
    serveLock({
      purpose: "leader",
      facts: keyFacts({ value: "A token", held: "At least 37s" }),
      advice: { action: "none", reason: "It is renewed on time.", check: null },
    });
    show(page);
    await press("Is it blocking something?");
    await press("Evidence");
    expect((await screen.findByRole("region", { name: "Advice" })).textContent).toBe("It is renewed on time.");
    expect(screen.getByRole("region", { name: "Evidence" }).textContent).toMatch(
      /ValueA tokenHeldAt least 37sRenewedUnknownHolderUnknownWaitingUnknownPrevious holdUnknownPurposeLeader/,
    );
  });

  it("shows no holder, validity, removal or wildcard rule for data", async () => {
    serveLock({
      looksLikeData: true,
      resource: "session:81",
      family: "session:*",
      certainty: "possible",
      confirmedBy: null,
    });
    show(page);
    await press("Evidence");
    expect((await screen.findByRole("region", { name: "Classification" })).textContent).toContain("match session:81:");
    expect(document.body.textContent).not.toMatch(/Holder|Validity|Force-expire/);
  });

  it("does not offer to extend this tab's lock without a quorum", async () => {
    holdFirst();
    serveLock({ verdict: "possibly_held", holderValidityMs: 590_000 });
    show(page);
    await screen.findByText("cannot be extended");
    expect(screen.queryByText(/extend or release/)).toBeNull();
  });

  it.each([
    ["redlock-console", false],
    ["redlock-console acquire", false],
    ["cron", true],
  ])("shows a purpose only if its holder chose one: %s", async (name, isShown) => {
    const { holder } = held("first");
    const client = { id: "0123456789ab", name, host: "web-1", pid: 1, status: "responsive", statusSince: 1 } as const;
    serveLock({ purpose: "expire", holder: holder && { ...holder, client } });
    show(page);
    await press("Evidence");
    const facts = await screen.findByRole("region", { name: "Facts" });
    expect(facts.textContent.includes("on purpose")).toBe(isShown);
  });

  it("gives no steps against a lock that this tab holds", async () => {
    holdFirst();
    serveLock({ advice: { action: "none", reason: "", check: null, steps: ["Ask the operator."] } });
    show(page);
    await screen.findByRole("region", { name: "Facts" });
    expect(screen.queryByRole("button", { name: "Is it blocking something?" })).toBeNull();
    expect(screen.queryByRole("region", { name: "Advice" })).toBeNull();
  });

  it.each<[Advice["action"], string | null]>([
    ["investigate", null],
    ["revoke", "Check that its work has stopped."],
    ["force_expire", "Check that it has exited."],
  ])("shows the advice %s with its check, and offers Revoke only if advised", async (action, check) => {
    serveLock({
      noExpiry: true,
      advice: {
        action,
        reason: "The server's reason.",
        check,
        buttons: action === "revoke" ? [action, "force_expire"] : ["force_expire"],
      },
    });
    show(page);
    await press("Is it blocking something?");
    const { textContent } = await screen.findByRole("region", { name: "Advice" });
    expect(textContent).toContain(`The server's reason.${check ?? ""}`);
    const forceExpire = await screen.findByRole("button", { name: "Force-expire…" });
    expect(forceExpire.getAttribute("aria-disabled")).toBeNull();
    expect(screen.queryByRole("button", { name: "Revoke…" }) !== null).toBe(action === "revoke");
  });

  it("calls a force-expired lock free, with one line about its former holder", async () => {
    serveLock({
      ...lockView("free", ["-", "-", "-"], { resource: "first", heldForAtLeastMs: 0, freeFromMs: 0 }),
      nextChance: { inMs: 0, text: "" },
      obstacles: [],
      formerHolder: {
        end: "force_expired",
        lostBy: null,
        fingerprint: "8f3a91c2",
        label: null,
        client: null,
        validityMs: 204_000,
      },
    });
    show(page);
    expect((await screen.findByRole("region", { name: "Status" })).textContent).toBe("free");
    expect(screen.getByText(/^Force-expired, but its holder may rely on it/).textContent).toMatch(/3m/);
    expect(document.body.textContent).not.toMatch(/Validity\d|Available/);
  });

  it("shows the time of the last renewal and does not guess whether the holder is alive", async () => {
    const evidence: LockDetail["evidence"] = [{ kind: "held_long", text: "Held long.", numbers: {} }];
    serveLock({ evidence, renewals: 9, facts: keyFacts({ renewed: "26m ago" }) });
    show(page);
    await press("Evidence");
    expect((await screen.findByText("Renewed")).parentElement?.textContent).toMatch(/^Renewed.*26 ?m.* ago/);
    expect(document.body.textContent).not.toMatch(/alive|still renews/);
  });

  it("shows how long the holder of a revoked lock may consider it valid", async () => {
    serveLock({ revoked: true, oldHolderMayActForMs: 7.9 * 60_000 });
    show(page);
    expect((await screen.findByText(/old holder may consider the lock valid/)).textContent).toMatch(/for up to 7 ?m/);
  });
});

it("warns of the old holder after a revoked lock has left the list of issues", async () => {
  serveLock({ revoked: true, oldHolderMayActForMs: null });
  const action = { id: "1", at: 0, action: "lock.revoked", actor: "ann", reason: null } as const;
  show(<FollowedList followed={[{ ...action, locks: 1, resource: "first", taken: 0, firstAfterMs: null }]} />);
  expect((await screen.findByText(/old holder may consider the lock valid/)).textContent).toContain(
    "for an unknown time",
  );
});

it("offers to finish a force-expire beside a new holder", async () => {
  stubApi({ "GET /cluster": () => [clusterOf()] });
  const missedKeys = { fingerprint: "1c77d0ab", nodes: ["c"], forceExpiredAt: 0 };
  const lock = lockDetail({ ...held("first"), missedKeys });
  show(<AdvisedAction issue={{ ...first, forceExpireUnfinished: true }} lock={lock} />);
  expect(await screen.findByRole("button", { name: /^Finish force-expire/ })).toBeTruthy();
});

it.each<[string, Partial<Followed>]>([
  ["No new holder observed", {}],
  ["Acquired by another client within 4s", { taken: 1, firstAfterMs: 4000 }],
  ["No new holder observed", { locks: 40 }],
  ["30 of 40 acquired by other clients, the first within 1s", { locks: 40, taken: 30, firstAfterMs: 1000 }],
])("what followed reads: %s", (words, more) => {
  const action = { id: "1", at: 0, action: "lock.force_expired", actor: "ann", reason: null } as const;
  expect(followedWords({ ...action, locks: 1, resource: "a", taken: 0, firstAfterMs: null, ...more })).toBe(words);
});
