import { act, screen, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it } from "vitest";
import { NodesSection } from "@/components/nodes/nodes-section";
import { NodePanel } from "@/components/overview/node-panel";
import type { Cluster, LockState } from "@/lib/contract";
import { listNodeIssues } from "@/lib/locks/diagnose/issues/node-issues";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import {
  causeOf,
  clusterNode,
  clusterOf,
  HELD_SPECS,
  lockList,
  lockView,
  NODE_IDS,
} from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

function withNode(over: Parameters<typeof clusterNode>[1], cluster: Partial<Cluster> = {}): Cluster {
  return clusterOf({ nodes: NODE_IDS.map((id) => clusterNode(id, id === "e" ? over : {})), ...cluster });
}

/** Opens the page. @param answer of the API to what is done to node e */
async function open(cluster: Cluster, answer: object = {}, locks: LockState[] = []) {
  const change = () => [answer] as const;
  const seen = stubApi({
    "GET /cluster": () => [cluster],
    "GET /locks": () => [lockList(locks)],
    "POST /cluster/bootstrap": change,
    "POST /cluster/nodes/e/faults": change,
    "DELETE /cluster/nodes/e/faults": change,
    "POST /cluster/nodes/e/drain": change,
    "DELETE /cluster/nodes/e/drain": change,
  });
  show(<NodesSection />);
  await userEvent.click(await screen.findByRole("button", { name: /^Node e/ }));
  const card = within(await screen.findByRole("article", { name: "Node e" }));
  return { seen, card };
}

describe("the nodes", () => {
  it("show a shared fault once and without a click, and a meter with a segment for each node", async () => {
    const down = { state: "down", voting: false, process: null, faults: ["connection refused"] } as const;
    const nodes = NODE_IDS.map((id) => clusterNode(id, id <= "b" ? { ...down, faults: [...down.faults] } : {}));
    stubApi({ "GET /cluster": () => [clusterOf({ nodes, voting: 3 })], "GET /locks": () => [lockList([])] });
    show(<NodesSection />);
    expect((await screen.findByRole("list", { name: "Faults" })).textContent).toBe("Nodes a, b: connection refused");
    const meter = screen.getByRole("img", { name: "3 of 5 nodes, 3 needed for a quorum" });
    expect([...meter.children].map(({ classList }) => classList.contains("border-dashed"))).toEqual([
      true,
      true,
      false,
      false,
      false,
    ]);
    expect(meter.querySelector(".bg-bad")).toBeNull();
  });

  it.each([
    ["a current answer", 0, "Restart: not yet"],
    ["an old answer", 60_000, "Restart: …"],
  ])("say whether each can restart, with %s", async (_, ageMs, text) => {
    const cluster = clusterOf();
    const summary = "Not yet. If e loses its data, 1 lock is lost.";
    const check = { node: "e", answer: "not_yet", summary, notes: [], lockCount: 1, locks: [] };
    const seen = stubApi({
      "GET /cluster": () => [cluster],
      "GET /locks": () => [lockList([])],
      "GET /cluster/can-restart": () => [{ readAt: cluster.readAt - ageMs, n: 5, nodes: [check] }],
    });
    show(<NodesSection />);
    const header = await screen.findByRole("columnheader", { name: /^Node e/ });
    await expect.poll(() => seen.some(({ path }) => path === "/cluster/can-restart")).toBe(true);
    await act(async () => {});
    await expect.poll(() => header.textContent).toContain(text);
  });

  it("are red in the meter only if they have failed, also without a quorum", async () => {
    const nodes = NODE_IDS.map((id) => clusterNode(id, id <= "c" ? { state: "down", voting: false } : {}));
    stubApi({
      "GET /cluster": () => [clusterOf({ nodes, voting: 2, canLose: -1 })],
      "GET /locks": () => [lockList([])],
    });
    show(<NodesSection />);
    const meter = await screen.findByRole("img", { name: "No quorum: 2 of 5 nodes, 3 needed" });
    expect([...meter.children].map(({ className }) => className.includes("-bad"))).toEqual([
      true,
      true,
      true,
      false,
      false,
    ]);
  });

  it("call a node paused, if the console has paused it", async () => {
    await open(withNode({ state: "down", process: { state: "paused", pid: 1, link: "open" } }));
    expect(screen.getByRole("button", { name: /^Node e/ }).textContent).toBe("Node e paused");
  });

  it.each([
    ["up", "Latency 1.5ms10.0.0.9:6379"],
    ["down", "Latency –10.0.0.9:6379"],
  ] as const)("show address and current latency without a click, when %s", async (state, text) => {
    const cluster = withNode({ state, address: "10.0.0.9:6379", roundTripMs: 1.5 });
    stubApi({ "GET /cluster": () => [cluster], "GET /locks": () => [lockList([])] });
    show(<NodesSection />);
    expect((await screen.findByRole("columnheader", { name: /^Node e/ })).textContent).toContain(text);
  });

  it("say what is wrong with a node, and the next step", async () => {
    const { card } = await open(withNode({ state: "down", faults: ["connect ECONNREFUSED: start the server"] }));
    expect(card.getByText("connect ECONNREFUSED: start the server")).toBeTruthy();
    expect(card.getByText("not voting")).toBeTruthy();
  });

  it("say which address Sentinels name, and until when a master that replaced another has no vote", async () => {
    const fault = "Quarantined: it restarted or was replaced, and may have come back without its last votes.";
    const over = { address: "10.0.0.9:6379", sentinelName: "mymaster", quarantinedForMs: 9000, faults: [fault] };
    const { card } = await open(withNode({ ...over, condition: "quarantined", voting: false }));
    for (const text of ["10.0.0.9:6379", "Sentinel master: mymaster", fault]) expect(card.getByText(text)).toBeTruthy();
    expect(card.getByText(/^Quarantine ends in/).textContent).toMatch(/in \d/);
  });

  it("say what a managed server does not tell", async () => {
    const { card } = await open(withNode({ notes: ["INFO has no run_id, so restarts are not noticed."] }));
    expect(card.getByText("INFO has no run_id, so restarts are not noticed.")).toBeTruthy();
  });

  it("say how far their keys are read", async () => {
    const { mirror } = clusterNode("e");
    const { card } = await open(withNode({ mirror: { ...mirror, progress: 0.426, keysPerSecond: 61_200 } }));
    expect(card.getByText("42% of keys scanned at 61,200 keys/s.")).toBeTruthy();
  });

  it("say why a node is asked at intervals instead of telling its changes", async () => {
    const { mirror } = clusterNode("e");
    const modeReason = "CLIENT TRACKING is refused: NOPERM";
    const { card } = await open(withNode({ mirror: { ...mirror, mode: "polling", modeReason } }));
    expect(card.getByText("Polling for changes: CLIENT TRACKING is refused: NOPERM.")).toBeTruthy();
  });

  it("offer faults to a running embedded node, and send the one that was clicked", async () => {
    const { seen, card } = await open(clusterOf());
    await userEvent.click(card.getByRole("button", { name: "Kill node e" }));
    expect(seen.find(({ method }) => method === "POST")).toMatchObject({
      path: "/cluster/nodes/e/faults",
      body: { fault: "kill" },
    });
  });

  it("offer only the way back to a faulted one", async () => {
    const { card } = await open(withNode({ process: { state: "paused", pid: 1, link: "open" } }));
    const names = card.getAllByRole("button").map(({ textContent }) => textContent ?? "");
    expect(names.filter((name) => !/^(Copy|Hide)/.test(name))).toEqual(["Resume node e"]);
  });

  it("warn before a node is started empty: it has forgotten its votes", async () => {
    const { seen, card } = await open(
      withNode({ state: "down", process: { state: "stopped", pid: null, link: "open" } }),
    );
    await userEvent.click(card.getByRole("button", { name: /^Start empty/ }));
    const dialog = within(await screen.findByRole("dialog"));
    expect(dialog.getByText(/loses all keys.*quarantined for 1/)).toBeTruthy();
    expect(seen.some(({ method }) => method === "DELETE")).toBe(false);
    await userEvent.click(dialog.getByRole("button", { name: "Start empty" }));
    expect(seen.some(({ method }) => method === "DELETE")).toBe(true);
  });

  it("have no fault buttons when the masters are not ours", async () => {
    const { card } = await open(withNode({ process: null }, { embedded: false }));
    expect(card.queryByRole("button", { name: /Stop|Kill|Pause/ })).toBeNull();
  });

  it("are dead buttons with the reason on a read-only console", async () => {
    const { seen, card } = await open(clusterOf({ readOnly: true }));
    const button = card.getByRole("button", { name: /^Stop node e/ });
    expect(button.getAttribute("aria-disabled")).toBe("true");
    await userEvent.click(button);
    expect(screen.getByRole("tooltip").textContent).toContain("read-only");
    expect(seen.some(({ method }) => method === "POST")).toBe(false);
  });
});

describe("draining a node", () => {
  it("says what it costs, asks for a reason and sends it", async () => {
    const { seen, card } = await open(clusterOf({ canLose: 1 }), { outcome: "drained", reason: null });
    await userEvent.click(card.getByRole("button", { name: "Drain… node e" }));
    const dialog = within(await screen.findByRole("dialog"));
    expect(dialog.getByText(/one more failure stops locking/)).toBeTruthy();
    const button = dialog.getByRole("button", { name: /^Drain/ });
    expect(button.getAttribute("aria-disabled")).toBe("true");
    await userEvent.type(dialog.getByLabelText("Reason"), "new kernel");
    await userEvent.click(button);
    expect(seen.find(({ method }) => method === "POST")).toMatchObject({ body: { reason: "new kernel" } });
    expect(screen.queryByRole("dialog")).toBeNull();
  });

  it("names the locks that are held before the operator declares that none is", async () => {
    await open(withNode(QUARANTINED), {}, [lockView("held", HELD_SPECS, { resource: "orders:42" })]);
    await userEvent.click(screen.getByRole("button", { name: "End quarantine…" }));
    expect((await screen.findByText(/Currently held/)).textContent).toContain("orders:42");
  });

  it("stays in the dialog when the node refuses", async () => {
    const { card } = await open(clusterOf(), { outcome: "refused", reason: "it has no vote now" });
    await userEvent.click(card.getByRole("button", { name: "Drain… node e" }));
    const dialog = within(await screen.findByRole("dialog"));
    await userEvent.type(dialog.getByLabelText("Reason"), "new kernel");
    await userEvent.click(dialog.getByRole("button", { name: "Drain" }));
    expect((await dialog.findByRole("alert")).textContent).toContain("Drain failed: it has no vote now.");
  });

  it("is undone with one click, and a node that still waits says for what", async () => {
    const drained = { condition: "drained", undrainable: true } as const;
    const { seen, card } = await open(withNode(drained), { outcome: "refused", reason: "quarantined for 9s" });
    expect(card.getByText("drained")).toBeTruthy();
    expect(card.queryByRole("button", { name: /^Drain/ })).toBeNull();
    await userEvent.click(card.getByRole("button", { name: "Undrain node e" }));
    expect(seen.some(({ method }) => method === "DELETE")).toBe(true);
    expect((await card.findByRole("alert")).textContent).toContain("Not voting: quarantined for 9s.");
  });

  it("is not offered without a guard", async () => {
    const { card } = await open(clusterOf({ guard: { mode: "off", quarantineMs: 0 } }));
    expect(card.queryByRole("button", { name: /Drain/ })).toBeNull();
  });
});

const REASON = "its marker is missing (first use, started empty, or flushed), so it may have forgotten votes";
const QUARANTINED = { condition: "quarantined", quarantinedForMs: 23_000, quarantineReason: REASON } as const;

it("the Overview names an empty restart once, with one countdown and no quarantine", () => {
  const reason = "it restarted without its data";
  const recentLoss = { cause: "emptied", reason, agoMs: 3000, quarantinedForMs: 27_000, isEmptied: true } as const;
  const faults = (id: string) => (id === "a" ? ["Restarted in the last 10 minutes."] : []);
  const cluster = clusterOf({ nodes: NODE_IDS.map((id) => clusterNode(id, { recentLoss, faults: faults(id) })) });
  const [nodeIssue, ...others] = listNodeIssues(cluster);
  expect(others).toEqual([]);
  show(<NodePanel issues={[]} issue={causeOf({ ...nodeIssue, locks: 0 })} cluster={{ ...cluster, takenAt: null }} />);
  expect(screen.getByRole("heading", { name: "5 nodes restarted without data" })).toBeTruthy();
  const text = screen.getByRole("article").textContent;
  expect(text.match(/restarted|quarantin|27(\.0)?s/gi)).toEqual(["restarted", expect.stringContaining("27")]);
});

describe("a quarantine", () => {
  it("is told on the Overview with its reason and its countdown", () => {
    const cluster = withNode({ ...QUARANTINED, faults: [`${REASON}.`] });
    const cause = causeOf({ kind: "nodes", trouble: "quarantined", nodes: ["e"], locks: 0 });
    show(<NodePanel issues={[]} issue={cause} cluster={{ ...cluster, takenAt: null }} />);
    expect(screen.getByRole("heading", { name: "Node e is quarantined" })).toBeTruthy();
    expect(screen.getByRole("list", { name: "Faults" }).textContent).toMatch(/forgotten votes\..* 23(\.\d)?s$/);
  });

  it("can be ended by an operator who gives a reason and types that no lock is held", async () => {
    const { seen } = await open(withNode(QUARANTINED), { nodes: [{ node: "e", admitted: true, reason: null }] });
    expect(screen.getByText("Node e cannot vote")).toBeTruthy();
    await userEvent.click(screen.getByRole("button", { name: "End quarantine…" }));
    const dialog = within(await screen.findByRole("dialog"));
    const button = dialog.getByRole("button", { name: /^End quarantine/ });
    expect(button.getAttribute("aria-disabled")).toBe("true");
    await userEvent.type(dialog.getByLabelText("Reason"), "fresh masters");
    expect(button.getAttribute("aria-disabled")).toBe("true");
    await userEvent.type(dialog.getByLabelText(/to confirm/), "no lock is held");
    await userEvent.click(button);
    expect(seen.find(({ method }) => method === "POST")).toMatchObject({
      path: "/cluster/bootstrap",
      body: { reason: "fresh masters" },
    });
    expect(screen.queryByRole("dialog")).toBeNull();
  });

  it("stays in the dialog when a node could not be told", async () => {
    await open(withNode(QUARANTINED), { nodes: [{ node: "e", admitted: false, reason: "did not answer in time" }] });
    await userEvent.click(screen.getByRole("button", { name: "End quarantine…" }));
    const dialog = within(await screen.findByRole("dialog"));
    await userEvent.type(dialog.getByLabelText("Reason"), "fresh masters");
    await userEvent.type(dialog.getByLabelText(/to confirm/), "no lock is held");
    await userEvent.click(dialog.getByRole("button", { name: "End quarantine" }));
    expect((await dialog.findByRole("alert")).textContent).toContain(
      "Node e is still blocked: did not answer in time.",
    );
  });
});

describe("the restart guard", () => {
  it("has nothing to say while every node votes", async () => {
    await open(clusterOf());
    expect(screen.queryByRole("button", { name: "End quarantine…" })).toBeNull();
    expect(screen.queryByText(/restart guard is off/)).toBeNull();
  });

  it("says that it is off, and how to switch it on", async () => {
    await open(clusterOf({ embedded: false, guard: { mode: "off", quarantineMs: 0 } }));
    await userEvent.click(screen.getByRole("button", { name: "The restart guard is off" }));
    expect(screen.getByText("REDLOCK_GUARD=off")).toBeTruthy();
  });
});

it("a node says that only some prefixes are tracked, and has no time beside its state", async () => {
  const { card } = await open(withNode({ mirror: { ...clusterNode("e").mirror, narrowedReason: "many writes" } }));
  expect(card.getByText(/only the prefixes of known locks: many writes/)).toBeTruthy();
  expect(screen.getByRole("button", { name: /^Node e/ }).textContent).toBe("Node e up");
});
