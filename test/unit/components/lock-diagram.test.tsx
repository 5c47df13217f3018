import { act, fireEvent, render, renderHook, screen, waitFor, within } from "@testing-library/react";
import { afterEach, expect, it, vi } from "vitest";
import { QuorumDiagram } from "@/components/lab/diagram/quorum-diagram";
import { buildRunDiagram } from "@/components/lab/diagram/run-diagram";
import { FreePlay } from "@/components/stage/free-play";
import { buildFreePlayDiagram, describeFreePlay } from "@/components/stage/free-play-diagram";
import { acquire, freeLock, LOCK_ID, RESOURCE, release } from "@/components/stage/stage-lock";
import { useFreeClient } from "@/components/stage/use-free-client";
import type { LabEvent } from "@/lib/contract";
import { allowSkippingTime, clearBrowser, show, skipTime, stubApi } from "../../support/browser/browser-rig";
import { clusterOf, lockDetail, lockView } from "../../support/fakes/view-fixtures";
import { RUN } from "../../support/lab/lab-page";

afterEach(clearBrowser);

it("shows a split vote by client, and a hold on another lock only as a note", () => {
  const resource = "invoices";
  const refuse = (client: string, nodes: string[], askedMs: number): LabEvent[] => [
    ...nodes.map(
      (node): LabEvent => ({
        kind: "node",
        atMs: askedMs + 1,
        node,
        state: "up",
        keys: [{ resource, holder: `token-${client}`, expiry: null }],
      }),
    ),
    {
      kind: "refused",
      askedMs,
      atMs: askedMs + 2,
      client,
      id: `${client}:9`,
      resource,
      text: "no quorum",
      votes: [..."abcde"].map((node) => ({ node, kind: nodes.includes(node) ? "granted" : "timeout", text: "" })),
    },
  ];
  const events = [...RUN.events.slice(0, 5), ...refuse("B", ["a", "b"], 200), ...refuse("A", ["d", "e"], 210)];
  render(
    <QuorumDiagram diagram={buildRunDiagram({ ...RUN, events, claims: RUN.claims.slice(0, 1), overlaps: [] }, 300)} />,
  );
  expect(screen.getByText(`Lock: ${resource}`)).toBeTruthy();
  expect(screen.getByText("Bob: 2 of 4, Alice: 2 of 4")).toBeTruthy();
  expect(screen.getAllByText("Refused")).toHaveLength(2);
  expect(within(screen.getByRole("listitem", { name: "Alice" })).getByText("Other lock: orders")).toBeTruthy();
});

it.each<[string, LabEvent]>([
  ["Xavier", { kind: "raw", atMs: 200, client: "X", node: "a", command: "SET orders x", answer: "+OK", holder: "f" }],
  [
    "revoked",
    { kind: "operator", atMs: 200, node: "a", resource: "orders", action: "revoke", outcome: "done", holder: "f" },
  ],
])("labels a key that no acquire wrote: %s", (owner, origin) => {
  const keys = [{ resource: "orders", holder: "f", expiry: null }];
  const events: LabEvent[] = [
    ...RUN.events.slice(0, 5),
    origin,
    { kind: "node", atMs: 201, node: "a", state: "up", keys },
  ];
  expect(buildRunDiagram({ ...RUN, events }, 300).nodes[0]?.key?.owner).toBe(owner);
});

it("counts only the nodes that the client uses toward its quorum", () => {
  const nodes = [..."abcde"].map(
    (node): LabEvent => ({ kind: "node", atMs: 0, node, state: node < "c" ? "down" : "up", keys: [] }),
  );
  const votes = [..."abcd"].map((node) => ({ node, kind: node < "c" ? "unreachable" : "granted", text: "" }));
  const events: LabEvent[] = [
    ...nodes,
    { kind: "client", atMs: 0, client: "B", text: "", pid: null },
    { kind: "refused", askedMs: 1, atMs: 2, client: "B", id: "B:1", resource: "orders", text: "no quorum", votes },
  ];
  render(<QuorumDiagram diagram={buildRunDiagram({ ...RUN, events, claims: [], overlaps: [] }, 3)} />);
  for (const text of ["2 of 4 up", "No quorum: 3 needed", "not used by Bob", "2 votes, 3 needed"]) {
    expect(screen.getByText(text)).toBeTruthy();
  }
});

it("Present shows votes until the next reading, and sends one release per request", async () => {
  let count = 0;
  const seen = stubApi({
    "POST /locks": () => [
      {
        votes: [{ node: "a", vote: "granted" }],
        lock: {
          id: "stage",
          resources: [RESOURCE],
          token: `t${++count}`,
          fingerprint: `f${count}`,
          validityMs: 60_000,
          ttlMs: 60_000,
          keepAlive: false,
        },
      },
    ],
    "POST /locks/stage/release": () => [{ outcome: "unknown" }],
  });
  const { result } = renderHook(() => useFreeClient("B", undefined));
  for (const kind of ["held", "failed", "held"]) {
    act(() => result.current.toggle());
    await waitFor(() => expect(result.current.outcome).toMatchObject({ kind }));
  }
  expect(seen.filter(({ path }) => path.endsWith("/release"))).toHaveLength(1);

  const bob = result.current;
  const getOwners = (takenAt: number, view = lockView("free", ["-", "-", "-", "-", "-"])): string[] => {
    const lock = { ...lockDetail(view), takenAt };
    const { nodes } = buildFreePlayDiagram(
      {
        disconnected: [],
        cluster: clusterOf(),
        lock,
        clients: [bob],
        active: bob,
        nowMs: takenAt,
        isResetting: false,
      },
      [],
    );
    return nodes.flatMap(({ key }) => key?.owner ?? []);
  };
  expect(getOwners(bob.sinceMs - 1)).toEqual(["Bob"]);
  expect(getOwners(bob.sinceMs + 1)).toEqual([]);
  // A node that missed the release still has Bob's earlier token.
  expect(getOwners(bob.sinceMs + 1, lockView("leftover", ["-", ["f1", 9000], "-", "-", "-"]))).toEqual(["Bob"]);
});

it("a refusal is red only without a quorum, and clears itself", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  stubApi({ "POST /locks": () => [{ lock: null, votes: [{ node: "a", vote: "refused" }] }] });
  const { result } = renderHook(() => useFreeClient("B", undefined));
  await act(async () => result.current.toggle());
  await vi.waitFor(() => expect(result.current.outcome.kind).toBe("refused"));
  const state = {
    cluster: clusterOf(),
    lock: undefined,
    clients: [],
    active: result.current,
    nowMs: 0,
    isResetting: false,
  };
  expect(describeFreePlay({ ...state, disconnected: [] }).tone).toBeUndefined();
  expect(describeFreePlay({ ...state, disconnected: ["a", "b", "c"] }).tone).toBe("bad");
  await act(() => vi.advanceTimersByTimeAsync(6000));
  expect(result.current.outcome.kind).toBe("idle");
});

it("Reset deletes the key on a node that missed the release, and no key of another client", async () => {
  const lock = { id: LOCK_ID, resources: [RESOURCE], token: "alice", fingerprint: "aaaaaaaa", validityMs: 9000 };
  const released: unknown[] = [];
  stubApi({
    "POST /locks": () => [{ lock, votes: [] }],
    [`GET /locks/${LOCK_ID}`]: () => [
      lockDetail(lockView("leftover", [released.length < 2 ? ["aaaaaaaa", 9000] : "-", ["bbbbbbbb", 9000], "-"])),
    ],
    [`POST /locks/${LOCK_ID}/release`]: ({ body }) => {
      released.push(body.token);
      return [{ outcome: "released" }];
    },
  });
  await acquire(undefined, new AbortController().signal);
  await release("alice", undefined);
  await freeLock(true);
  expect(released).toEqual(["alice", "alice"]);
});

it("Reset calls a token another client's only if a later reading still finds it", async () => {
  allowSkippingTime();
  const lock = lockDetail(lockView("leftover", [["bbbbbbbb", 9000], "-", "-", "-", "-"], { resource: RESOURCE }));
  stubApi({ "GET /cluster": () => [clusterOf()], [`GET /locks/${LOCK_ID}`]: () => [lock] });
  show(<FreePlay cluster={clusterOf()} staleBecause={null} onScenario={() => undefined} />);
  await screen.findByText("Token of another client");
  fireEvent.click(screen.getByRole("button", { name: "Reset" }));
  expect(screen.queryByText("Token of another client")).toBeNull();
  await skipTime(2000);
  await screen.findByText("Token of another client");
});

it("the name of a node's button includes all of its visible text", () => {
  const diagram = buildRunDiagram(RUN, 300);
  const key = { client: "A", token: "t", owner: "Alice", ttl: "9.8s" };
  render(
    <QuorumDiagram
      diagram={{ ...diagram, nodes: diagram.nodes.map((node) => ({ ...node, state: "up", key })) }}
      onNode={vi.fn()}
    />,
  );
  expect(screen.getByRole("button", { name: "Node a: Alice 9.8s" }).textContent).toBe("a Alice 9.8s");
});
