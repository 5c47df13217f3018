import { screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it, vi } from "vitest";
import * as clusters from "@/components/clusters/clusters-context";
import { LockSection } from "@/components/locks/detail/lock-section";
import { buildLanes } from "@/components/locks/holds/hold-lanes";
import { HolderName } from "@/components/locks/lock-cells";
import { NodeCard } from "@/components/nodes/node-card";
import { AdvisedAction } from "@/components/overview/advised-action";
import { describeHeadline, getIssueFamily, issueFacts } from "@/components/overview/issue-words";
import type { HolderConnection, LockDetail } from "@/lib/contract";
import { describeConnection } from "@/lib/locks/query/detail/key-facts";
import { exportedFile } from "@/lib/web/exports/export-locks";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { holdListOf, holdOf } from "../../support/fakes/hold-fixtures";
import {
  causeOf,
  clusterNode,
  clusterOf,
  HELD_SPECS,
  keyFacts,
  lockDetail,
  lockView,
  scanOf,
} from "../../support/fakes/view-fixtures";

afterEach(() => {
  clearBrowser();
  vi.restoreAllMocks();
});

const LOCK = lockDetail(lockView("held", HELD_SPECS, { resource: "job" }));
const CLOSED: HolderConnection = {
  address: "10.4.1.17:51844",
  name: "billing",
  library: "ioredis",
  status: "closed",
  closedAt: LOCK.readAt - 360_000,
  note: "a note",
};
const UNKNOWN: LockDetail = { ...LOCK, unknownHolder: { text: "No trace shows it.", offers: ["trace", "identify"] } };
const heldOver = (connection: HolderConnection): LockDetail => ({
  ...LOCK,
  holder: { fingerprint: "8f3a91c2", label: null, connection },
});

const press = async (name: string): Promise<void> => userEvent.click(await screen.findByRole("button", { name }));

function showLock(lock: LockDetail, answers: Parameters<typeof stubApi>[0] = {}): () => unknown[] {
  const seen = stubApi({ "GET /cluster": () => [clusterOf()], "GET /locks/job": () => [lock], ...answers });
  show(<LockSection id="job" resource="job" />);
  return () => seen.filter(({ method }) => method === "POST").map(({ body }) => body);
}

it("a lock's page names the holder, its closed connection and the waiters' hosts", async () => {
  const holder = describeConnection(CLOSED, LOCK.readAt);
  showLock({ ...heldOver(CLOSED), facts: keyFacts({ holder, waiting: "3, from 10.4.1.22" }) });
  await press("Evidence");
  expect((await screen.findByLabelText("Facts")).textContent).toContain(
    "10.4.1.17:51844 (billing, ioredis), disconnected 6m ago: a noteWaiting3, from 10.4.1.22",
  );
});

it("a viewer sees the status of the connection", async () => {
  const connection: HolderConnection = { address: null, name: null, library: null, status: "open", closedAt: null };
  showLock({ ...heldOver(connection), facts: keyFacts({ holder: describeConnection(connection, LOCK.readAt) }) });
  await press("Evidence");
  expect((await screen.findByLabelText("Facts")).textContent).toContain("shown to operators, connection open");
});

it.each([
  [[], "Start trace"],
  [["Only 8 MB are free."], "Start trace anyway"],
])("an unknown holder has one trace button, which warns first: %j", async (warnings, name) => {
  const listPosts = showLock(
    { ...UNKNOWN, traceMs: 12_000, advice: { ...LOCK.advice, buttons: ["find_holder"] } },
    {
      "GET /trace": () => [{ warnings }],
      "POST /locks/job/trace": () => [
        {
          node: "a",
          startedAt: 0,
          durationMs: 12_000,
          clients: [],
          steps: [],
          commands: [],
          answer: { findings: [], summary: null, warnings: ["No renewal."], details: [] },
        },
      ],
    },
  );
  await userEvent.click(await screen.findByRole("button", { name: "Trace…" }));
  const start = await screen.findByRole("button", { name });
  for (const warning of warnings) await screen.findByText(warning);
  expect(listPosts()).toEqual([]);
  if (warnings.length > 0) await userEvent.click(screen.getByLabelText(/Accept the memory risk/));
  await userEvent.click(start);
  await screen.findByText("No renewal.");
  expect(listPosts()).toEqual([{ durationMs: 12_000, ...(warnings.length > 0 && { acceptMemoryRisk: true }) }]);
});

it("an unknown holder is explained while Identify holders is paused", async () => {
  const nodes = [clusterNode("a", { identification: { state: "paused", since: 1000, reason: "too much traffic" } })];
  showLock(UNKNOWN, { "GET /cluster": () => [{ ...clusterOf(), nodes }] });
  await press("Evidence");
  await screen.findByText("Identify holders is paused: too much traffic.");
});

it("an admin turns on Identify holders after the notice, and learns if that failed", async () => {
  const current = { id: "own", label: "own", environment: null, isDemo: false };
  vi.spyOn(clusters, "useClusters").mockReturnValue({
    all: [{ ...current, id: "main", isDemo: true }, current],
    current,
    mayConnect: true,
  });
  const saved = { id: "own", nodes: "redis://a", keyPatterns: "lock:*", readOnly: true };
  const details = { outcome: "failed", findings: [{ level: "error", text: "Connection refused." }] };
  const listPosts = showLock(UNKNOWN, {
    "GET /connections": () => [{ connections: [saved] }],
    "POST /connections": () => [{ code: "connection_failed", message: "", requestId: "r", details }, 422],
  });
  await press("Evidence");
  await userEvent.click(await screen.findByText("Identify holders…"));
  await screen.findByText(/reach the console, with their values/);
  await userEvent.click(await screen.findByText("Turn on for own"));
  await screen.findByText("Not saved. Connection refused.");
  expect(listPosts()).toEqual([{ ...saved, identifyHolders: true, allowUnreachable: true, mayRelease: [] }]);
});

it("a node from settings explains a pause and names the setting", async () => {
  const node = clusterNode("a", { identification: { state: "paused", since: 1000, reason: "too much traffic" } });
  stubApi({ "GET /cluster": () => [clusterOf({ nodes: [node] })] });
  show(<NodeCard node={node} cluster={{ ...clusterOf(), takenAt: null }} onHide={() => {}} />);
  expect(screen.getByText(/paused since/).textContent).toContain("too much traffic");
  await userEvent.click(screen.getByText("Identify holders…"));
  await screen.findByText("REDLOCK_IDENTIFY_HOLDERS=0");
});

it("rows, lanes and exports name the host", () => {
  const lock = heldOver(CLOSED);
  expect(show(<HolderName lock={lock} />).container.textContent).toBe("billing disconnected");
  expect(screen.getByText("billing").parentElement?.title).toContain("10.4.1.17");
  const holds = [1, 2].map((port) => holdOf(port + 1, port, { connection: { ...CLOSED, address: `[::1]:${port}` } }));
  expect(buildLanes(holdListOf(holds)).map(({ name }) => name)).toEqual(["::1"]);
  const list = { locks: [lock], scan: scanOf(5), at: 0, isWhole: true, filter: { q: "", show: "", sort: "" } };
  expect(exportedFile(list, "csv").text).toContain("confirmed,10.4.1.17:51844,billing,closed,");
});

it.each([
  [CLOSED, "2 locks: the holder's connection closed", "Force-expire 2 locks…"],
  [undefined, "2 locks: the holders' connections closed", "Force-expire job…"],
])("an issue's action covers the locks of one connection: %#", (connection, headline, action) => {
  stubApi({});
  const cause = causeOf({
    locks: 2,
    names: "job, mail",
    search: "evidence:connection_closed",
    sharesEvidence: true,
    connection,
  });
  expect([describeHeadline(cause), getIssueFamily(cause)]).toEqual([headline, undefined]);
  const lock = lockDetail(LOCK, { advice: { ...LOCK.advice, buttons: ["force_expire"] } });
  expect(show(<AdvisedAction issue={cause} lock={lock} />).container.textContent).toBe(action);
});

it("an issue about a slow holder says that its connection is open", () => {
  expect(issueFacts(causeOf({ evidence: ["held_long"], connection: { ...CLOSED, status: "open" } }))).toBe(
    "long hold, connection open",
  );
});

it("a lock with an issue has no tile with only a dash", async () => {
  const lock = lockView("leftover", [["8f3a91c2", 9000], "-", "-"], { resource: "job", heldForAtLeastMs: 0 });
  showLock({ ...lockDetail(lock), severity: "warning", facts: undefined });
  expect((await screen.findByRole("region", { name: "Validity" })).textContent).toContain("None");
  expect(screen.queryAllByRole("region", { name: /^(Holder|Held for)$/ })).toEqual([]);
});
