import { act, fireEvent, screen, waitFor } from "@testing-library/react";
import { afterEach, expect, it, vi } from "vitest";
import { AcquireButton } from "@/components/locks/acquire/acquire-dialog";
import { DayStrip } from "@/components/stage/day-strip";
import { FreePlay } from "@/components/stage/free-play";
import { buildFreePlayDiagram } from "@/components/stage/free-play-diagram";
import { Play } from "@/components/stage/play";
import type { FreeClient } from "@/components/stage/use-free-client";
import { updateValidity } from "@/components/stage/validity";
import { Wallboard } from "@/components/stage/wallboard";
import type { LabRun } from "@/lib/contract";
import { allowSkippingTime, clearBrowser, show, skipTime, stubApi } from "../../support/browser/browser-rig";
import { FakeEventSource } from "../../support/fakes/fake-event-source";
import {
  causeList,
  causeOf,
  clusterNode,
  clusterOf,
  HELD_SPECS,
  lockDetail,
  lockView,
  NODE_IDS,
} from "../../support/fakes/view-fixtures";
import { LAB, RUN } from "../../support/lab/lab-page";

afterEach(clearBrowser);

function wall(cluster: ReturnType<typeof clusterOf>, staleBecause: string | null = null): string {
  stubApi({ "GET /cluster": () => [cluster], "GET /causes": () => [causeList([])] });
  show(<Wallboard cluster={{ ...cluster, takenAt: null }} staleBecause={staleBecause} />);
  return screen.getByRole("heading", { level: 1 }).textContent ?? "";
}

it("a console without the right to vote does not say that no client can lock", () => {
  const nodes = ["a", "b", "c"].map((id) =>
    clusterNode(id, { condition: "unsafe", voting: false, openToOthers: true, faults: ["Missing permission."] }),
  );
  expect(wall(clusterOf({ n: 3, quorum: 2, nodes, voting: 0, canLose: -2 }))).toBe("Unknown");
  expect(screen.getByText(/Other clients may still acquire locks/)).toBeTruthy();
});

it("the wallboard's strip begins where the record does, and keeps a later gap", async () => {
  const to = 1_800_000_000_000;
  const quorum = [
    { at: to - 86_400_000, voting: null, n: 5 },
    { at: to - 400_000, voting: 5, n: 5 },
    { at: to - 100_000, voting: null, n: 5 },
  ];
  stubApi({ "GET /history": () => [{ from: quorum[0]?.at, to, quorum, summary: "" }] });
  show(<DayStrip />);
  const parts = [...(await screen.findByRole("img")).querySelectorAll("i")];
  expect(parts.map(({ dataset, style }) => `${dataset.look} ${style.width}`)).toEqual(["working 75%", "unknown 25%"]);
  expect(screen.getByText(/^Outages since/)).toBeTruthy();
});

it("a wallboard without an answer from the console knows nothing", () => {
  expect(wall(clusterOf(), "the console does not answer")).toBe("Unknown");
});

it("one node that is up is no reason for an alarm", async () => {
  expect(wall(clusterOf({ n: 1, quorum: 1, voting: 1, canLose: 0 }))).toBe("Unknown");
  expect(await screen.findByRole("heading", { name: "No issues" })).toBeTruthy();
});

it("a wallboard gives no all-clear while possible locks are unreviewed", async () => {
  stubApi({ "GET /causes": () => [{ ...causeList([]), possible: 3 }] });
  show(<Wallboard cluster={{ ...clusterOf(), takenAt: null }} staleBecause={null} />);
  expect(await screen.findByRole("heading", { name: "Review needed" })).toBeTruthy();
});

it("a wallboard gives no all-clear while a lock is older than the console", async () => {
  stubApi({ "GET /causes": () => [causeList([], { olderThanConsole: 1 })] });
  show(<Wallboard cluster={{ ...clusterOf(), takenAt: null }} staleBecause={null} />);
  expect(await screen.findByRole("link", { name: "1 lock is older than this console" })).toBeTruthy();
  expect(screen.getByRole("heading", { level: 1 }).textContent).toBe("Check older locks");
});

it("a wallboard names the three most urgent causes, and says how many more there are", async () => {
  const causes = ["one", "two", "three", "four", "five"].map((names) => causeOf({ id: names, names }));
  stubApi({ "GET /causes": () => [causeList(causes)] });
  show(<Wallboard cluster={{ ...clusterOf(), takenAt: null }} staleBecause={null} />);
  await screen.findByText("and 2 more");
  const [first, , third, last, ...rest] = screen.getAllByRole("listitem").map(({ textContent }) => textContent);
  expect([first, third, last, rest]).toEqual([
    expect.stringContaining("one"),
    expect.stringContaining("three"),
    "and 2 more",
    [],
  ]);
});

it("a wallboard hides the pointer while it rests, and only then", async () => {
  allowSkippingTime();
  wall(clusterOf());
  const isIdle = () => document.querySelector("[data-idle]") !== null;
  expect(isIdle()).toBe(false);
  await skipTime(3000);
  expect(isIdle()).toBe(true);
  fireEvent.pointerMove(document.body);
  expect(isIdle()).toBe(false);
});

/** What the keys 1 to 5 ask of the nodes. @param signs as a keyboard types them with Shift */
async function requestsOfKeys(cluster: ReturnType<typeof clusterOf>, signs: string | null): Promise<readonly string[]> {
  const path = (node: string) => `/cluster/nodes/${node}/faults`;
  const seen = stubApi({
    "GET /cluster": () => [cluster],
    ...Object.fromEntries(
      NODE_IDS.flatMap((node) => ["POST", "DELETE"].map((method) => [`${method} ${path(node)}`, () => [{}] as const])),
    ),
  });
  show(<FreePlay cluster={cluster} staleBecause={null} onScenario={() => undefined} />);
  await screen.findByRole("button", { name: /^Node a/ });
  NODE_IDS.forEach((_, index) => {
    const digit = String(index + 1);
    fireEvent.keyDown(document, { code: `Digit${digit}`, key: signs?.[index] ?? digit, shiftKey: signs !== null });
  });
  const faults = () => seen.filter(({ path }) => path.endsWith("/faults"));
  await waitFor(() => expect(faults()).toHaveLength(NODE_IDS.length));
  return faults().map(({ method, path, body }) => [method, path.split("/")[3], body.fault].join(" ").trim());
}

it("1 to 5 stop a node, and with Shift they pause it, whatever sign the keyboard types then", async () => {
  expect(await requestsOfKeys(clusterOf(), null)).toEqual(NODE_IDS.map((node) => `POST ${node} stop`));
  clearBrowser();
  expect(await requestsOfKeys(clusterOf(), '!"§$%')).toEqual(NODE_IDS.map((node) => `POST ${node} pause`));
});

it("the same keys bring paused nodes back", async () => {
  const process = { state: "paused", pid: 4711, link: "open" } as const;
  const nodes = NODE_IDS.map((id) => clusterNode(id, { process, voting: false }));
  expect(await requestsOfKeys(clusterOf({ nodes, voting: 0, canLose: -3 }), "!@#$%")).toEqual(
    NODE_IDS.map((node) => `DELETE ${node}`),
  );
});

it("a key or a click disconnects an external node, and never stops it", async () => {
  const nodes = NODE_IDS.map((id) => clusterNode(id, { process: null }));
  const cluster = clusterOf({ embedded: false, nodes });
  const seen = stubApi({ "GET /cluster": () => [cluster] });
  show(<FreePlay cluster={cluster} staleBecause={null} onScenario={() => undefined} />);
  fireEvent.keyDown(document, { code: "Digit1", key: "1" });
  for (const name of [/^Node b/, /^Node c/]) fireEvent.click(screen.getByRole("button", { name }));
  expect(screen.getByRole("heading").textContent).toBe("Quorum lost: 2 of 5 nodes can vote, 3 needed");
  expect(seen.filter(({ method }) => method !== "GET")).toEqual([]);
});

it.each([
  [["c", "d", "e"], false, "Only 2 nodes can vote, 3 needed"],
  [["c", "d", "e"], true, "Only 2 nodes renewed, 3 needed"],
  [["b", "c", "d", "e"], true, "Only 1 node renewed, 3 needed"],
  [NODE_IDS, true, "No node renewed, 3 needed"],
  [[], true, "Last renewal not confirmed"],
])("a holder says why it cannot renew without %j; a renewal has failed: %s", (disconnected, isFailing, why) => {
  const lock = { ...lockDetail(), takenAt: 1000 };
  const outcome = { kind: "held", lock: { validityMs: 15_000 }, validity: { untilMs: 5000, isFailing } };
  const alice = { id: "A", outcome, sinceMs: 0, fingerprints: [lock.holder?.fingerprint] } as unknown as FreeClient;
  const state = { cluster: clusterOf(), disconnected, lock, active: undefined, nowMs: 1000, isResetting: false };
  expect(buildFreePlayDiagram({ ...state, clients: [alice] }, []).clients).toMatchObject([
    { status: { text: "Cannot renew" }, notes: [{ text: "validity left" }, { text: why }] },
  ]);
});

/** So that a room can read a short sentence, milliseconds. */
const STEP_MS_MIN = 3000;
const LONG = "B is granted the lock ".repeat(5);

it("each sentence of a scenario stays for at least 3 s, a long one for longer, and the lesson comes last", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  vi.stubGlobal("EventSource", FakeEventSource);
  // The run took a fifth of a second.
  const events = ["A has it.", LONG, "Two hold it."].map((text, index) => ({
    kind: "told" as const,
    atMs: index,
    text,
  }));
  const run: LabRun = { ...RUN, state: "met", tookMs: 200, events };
  stubApi({ "GET /lab": () => [LAB] });
  show(<Play shouldStart={false} onLeave={() => undefined} />, { query: "?scenario=crash-restart" });
  await vi.waitFor(() => expect(screen.getByText("Can B be granted it?")).toBeTruthy());
  act(() => FakeEventSource.latest().send("run", { run }));

  const headline = () => screen.getByRole("heading", { level: 1 }).textContent?.trim();
  const pass = (ms: number) => act(() => vi.advanceTimersByTime(ms));
  expect(headline()).toBe("A has it.");
  pass(STEP_MS_MIN - 1);
  expect(headline()).toBe("A has it.");
  pass(1);
  expect(headline()).toBe(LONG.trim());
  pass(STEP_MS_MIN);
  expect(headline()).toBe(LONG.trim());
  pass(2 * STEP_MS_MIN);
  expect(headline()).toBe("Two hold it.");
  pass(STEP_MS_MIN);
  expect(headline()).toBe("Only without the guard.");
});

async function present(run: LabRun, query: string): Promise<void> {
  vi.stubGlobal("EventSource", FakeEventSource);
  const seen = stubApi({ "GET /lab": () => [LAB] });
  show(<Play shouldStart={false} onLeave={() => undefined} />, { query });
  await screen.findByRole("button", { name: "Back to Present" });
  await act(async () => undefined);
  act(() => FakeEventSource.latest().send("run", { run }));
  expect(seen.filter(({ method }) => method !== "GET")).toEqual([]);
}

it("a presented run asks for predictions, and does not claim the expected result if it was not met", async () => {
  await present(RUN, "?scenario=crash-restart&predict=1");
  expect(screen.getByRole("region", { name: "Prediction" })).toBeTruthy();
  for (const _ of RUN.events) fireEvent.keyDown(document, { key: "ArrowRight" });
  expect(screen.getByRole("heading", { level: 1 }).textContent).toBe("Not as expected");
});

it("a presented sandbox has its commands", async () => {
  await present({ ...RUN, scenario: "sandbox", state: "playing" }, "?scenario=sandbox");
  expect(screen.getByRole("region", { name: "Commands" })).toBeTruthy();
});

it("a holder keeps its lock if a renewal succeeds in time, and loses it when its validity ends", () => {
  const view = lockView("held", HELD_SPECS);
  const fingerprint = view.holder?.fingerprint ?? "";
  const renewed = (validityMs: number, failing: { extensionFailing?: true }) => {
    const renewal = { fingerprint, validityMs };
    return lockDetail(view, { ownedByConsole: { keepAlive: true, resources: [], note: null, renewal, ...failing } });
  };
  const failing = { untilMs: 9000, isFailing: true };
  const before = { untilMs: 9000, isFailing: false };
  expect(updateValidity(before, fingerprint, renewed(8000, { extensionFailing: true }), 1000)).toEqual(failing);
  expect(updateValidity(failing, fingerprint, renewed(14_000, {}), 8000)).toEqual({
    untilMs: 22_000,
    isFailing: false,
  });
  expect(updateValidity(failing, fingerprint, null, 8999)).toEqual(failing);
  expect(updateValidity(failing, fingerprint, null, 9000)).toBeNull();
  expect(updateValidity(before, "another", renewed(14_000, {}), 1000)).toBeNull();
});

it("healthy nodes that grant no locks to the console show that only at Acquire", async () => {
  const nodes = [clusterNode("a", { voting: false, openToOthers: true })];
  wall(clusterOf({ n: 1, quorum: 1, nodes, voting: 0, canLose: -1 }));
  await screen.findByText(/Available to applications/);
  expect(document.body.textContent).not.toContain("cannot acquire");
  show(<AcquireButton>Acquire</AcquireButton>);
  const button = await screen.findByRole("button", { name: /too few nodes grant locks to this console/ });
  expect(button.getAttribute("aria-disabled")).toBe("true");
});

it("Present says that only at its controls too", async () => {
  const nodes = [clusterNode("a", { voting: false, openToOthers: true })];
  const cluster = clusterOf({ n: 1, quorum: 1, nodes, voting: 0, canLose: -1 });
  stubApi({ "GET /cluster": () => [cluster] });
  show(<FreePlay cluster={cluster} staleBecause={null} onScenario={() => undefined} />);
  await screen.findByText(/^Controls unavailable: too few nodes grant locks to this console/);
  expect(screen.getByRole("heading", { level: 1 }).textContent).toBe("Node up");
  expect(screen.getByRole("button", { name: "Acquire as Alice" }).getAttribute("aria-disabled")).toBe("true");
});
