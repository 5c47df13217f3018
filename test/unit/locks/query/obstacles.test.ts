import { describe, expect, test } from "vitest";
import { hintsOf } from "@/lib/locks/query/detail/hints";
import { type NodeState, obstaclesOf } from "@/lib/locks/query/detail/obstacles";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { lockView } from "../diagnose/lock-view";

const layoutOf = (id: string) => ({ id, label: id, confidence: "possible" }) as const;

describe("hints", () => {
  test("say where a lock is held whose client never asks a majority", () => {
    const leftover = lockView("r", { verdict: "leftover", remaining: [1000, null, null] });
    expect(hintsOf({ ...leftover, layout: layoutOf("shedlock") }, KNOWN_LAYOUTS).join()).toContain(
      "locks on one server (a).",
    );
    expect(hintsOf(leftover, KNOWN_LAYOUTS).join()).not.toContain("one server");
  });

  test("leave what matters only before a force-expire to its preview", () => {
    expect(hintsOf({ ...lockView("r", {}), layout: layoutOf("redlock-uuid") }, KNOWN_LAYOUTS)).toEqual([]);
  });

  test("repeat nothing that the other fields say", () => {
    const uneven = { heldForAtLeastMs: 1000, freeFromMs: 9000, remaining: [1000, 1000, 1000, 9000, 9000] };
    expect(hintsOf(lockView("r", uneven), KNOWN_LAYOUTS)).toEqual([]);
    expect(hintsOf(lockView("r", { verdict: "possibly_held", freeFromMs: null }), KNOWN_LAYOUTS)).toEqual([]);
  });
});

const UP: NodeState = {
  state: "up",
  condition: "admitted",
  role: "master",
  quarantinedForMs: 0,
  quarantineReason: null,
  refusesGrants: null,
  faults: [],
};

/** One node with a free key and this state. */
function obstacleOf(state: Partial<NodeState>, remaining: number | null = null) {
  const lock = lockView("r", { remaining: [remaining] });
  const nodes = lock.nodes.map((node) => ({ ...node, quarantined: state.condition === "quarantined" }));
  const [obstacle] = obstaclesOf({ ...lock, nodes }, () => ({ ...UP, ...state }));
  return obstacle;
}

// What a node says of itself on real servers is tested there.
describe("obstacles", () => {
  test.each([
    ["loading", { state: "loading" }, /^Loading its data/, null],
    ["another list of masters", { condition: "config_mismatch", faults: ["Other masters."] }, /Other masters\.$/, null],
    ["a wrong clock", { condition: "clock", faults: ["Its clock is 9s ahead."] }, /9s ahead/, null],
    [
      "quarantined",
      { condition: "quarantined", quarantinedForMs: 700.4, quarantineReason: "its marker is missing" },
      /^Quarantined by the restart guard: its marker is missing\./,
      700,
    ],
  ] as const)("a node that is %s", (_, state, reason, freeInMs) => {
    const obstacle = obstacleOf(state as Partial<NodeState>);
    expect(obstacle).toMatchObject({ canAcquire: false, freeInMs });
    expect(obstacle?.reason).toMatch(reason);
  });

  test("two on one node: it grants once both are gone", () => {
    const state = { condition: "quarantined", quarantinedForMs: 700 } as const;
    expect(obstacleOf(state, 900)).toMatchObject({ canAcquire: false, freeInMs: 900 });
    expect(obstacleOf(state, 100)).toMatchObject({ freeInMs: 700 });
    expect(obstacleOf({ refusesGrants: "out of memory" }, 100)).toMatchObject({ freeInMs: null });
  });
});
