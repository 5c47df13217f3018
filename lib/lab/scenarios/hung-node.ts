import { formatDuration, LAB_NODES_MAX } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { countOf, firstTry, nodesThatWere, of, whetherGranted } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, LAB_NODE_TIMEOUT_MS, SECOND_DOOR } from "../stage";

const TTL_MS = 5000;
/** Long enough to be visible on the nodes, and short enough to end within the scenario, milliseconds. */
const GHOST_TTL_MS = 2500;
/** A refusal takes one time limit, or several on a busy machine. */
const LIMITS_MAX = 5;

/** Nodes that accept a connection and do not reply. */
export const hungNode: Scenario = {
  id: "hung-node",
  title: "Hung nodes",
  question:
    "Nodes hang during an acquire and resume later. How long does the client wait, and what happens to the late SET?",
  steps: [
    "A minority of the nodes is paused. Alice still acquires the lock.",
    "A majority is paused. Alice is refused after one timeout. Xavier, using plain SET NX PX, also times out.",
    "The nodes resume and execute the pending commands.",
  ],
  expected: "Alice waits for one timeout and leaves no keys. Xavier's SET executes late and leaves an orphaned lock.",
  n: { least: 3, most: LAB_NODES_MAX, usual: 5 },

  questions: [
    {
      id: "minority",
      cue: { kind: "fault", act: "pause" },
      before: "paused (SIGSTOP)",
      ask: "A minority of the nodes hangs: they accept requests but do not respond. Does Alice acquire the lock?",
      options: ["No: every node must respond", "Yes: the others form a quorum"],
      answer(events) {
        const granted = of(events, "granted")[0];
        const resumed = of(events, "fault").find(({ act }) => act === "heal");
        if (granted !== undefined && granted.atMs < (resumed?.atMs ?? Number.POSITIVE_INFINITY)) return 1;
        return whetherGranted(events, "A");
      },
    },
    {
      id: "majority",
      cue: { kind: "ending", client: "A" },
      before: "Alice releases",
      ask: "Alice releases the lock, a majority of the nodes hangs, and she tries again. How long does she wait?",
      options: ["Until the node timeout", "Until the nodes resume"],
      answer(events) {
        const given = of(events, "ending")[0];
        const told = given === undefined ? undefined : firstTry(events, "A", given.atMs);
        if (told === undefined) return null;
        return Number(of(events, "fault").some(({ act, atMs }) => act === "heal" && atMs < told.atMs));
      },
    },
    {
      id: "late-set",
      cue: { kind: "fault", act: "heal" },
      before: "resumed (SIGCONT)",
      ask: "The nodes resume. What happens to Xavier's timed-out SET?",
      options: ["It executes late and leaves an orphaned lock", "It is dropped with the connection"],
      answer(events) {
        const isThere = of(events, "node").some(({ keys }) => keys.some(({ resource }) => resource === SECOND_DOOR));
        if (isThere) return 0;
        return of(events, "granted").length > 1 ? 1 : null;
      },
    },
  ],

  async play(stage) {
    const { nodes, quorum } = stage;
    const [client, careless] = await Promise.all([
      stage.enter("A", "uses the console's Redlock client"),
      stage.enter("X", "uses plain SET NX PX with the same timeout"),
    ]);
    const hung = stage.pick(quorum);
    const few = hung.slice(0, nodes.length - quorum);
    for (const node of few) await stage.machines.pause(node);
    const first = await client.tryAcquire(DOOR, TTL_MS);
    if (first.kind === "granted") {
      stage.show(`${few.length} of ${nodes.length} nodes paused. Alice reached a quorum without waiting for them.`);
      await client.release(first.id);
    }
    for (const node of hung.slice(few.length)) await stage.machines.pause(node);
    const second = await client.acquire(DOOR, TTL_MS);
    const tookMs = Math.round(second.atMs - second.askedMs);
    if (second.kind === "refused")
      stage.show(
        `A majority is paused. Alice is refused after ${formatDuration(tookMs)} (node timeout: ${formatDuration(LAB_NODE_TIMEOUT_MS)}).`,
      );
    const set = ["SET", SECOND_DOOR, "careless", "NX", "PX", String(GHOST_TTL_MS)];
    const [ghost = ""] = hung;
    const answer = await careless.raw(ghost, set);
    if (answer === null) stage.show(`Xavier sent SET to node ${ghost}, timed out and disconnected.`);
    for (const node of hung) await stage.machines.resume(node);
    await stage.untilTaken(SECOND_DOOR, [ghost]);
    stage.show(`Node ${ghost} executed Xavier's SET late. The orphaned lock remains until it expires.`);
    await client.reach(nodes);
    await stage.untilFree(SECOND_DOOR);
    const third = await client.tryAcquire(DOOR, TTL_MS);
    if (third.kind === "granted" && countOf("granted", third) === third.votes.length)
      stage.show("Alice left no keys behind. She acquires the lock immediately on every node.");
  },

  check(events, n) {
    const [first, third] = of(events, "granted");
    const refused = of(events, "refused").at(-1);
    const hungAt = (atMs = 0): number => nodesThatWere("paused", atMs, events).length;
    const [raw] = of(events, "raw");
    // Only then could the command be executed, and X had given up before.
    const resumed = of(events, "fault").find(
      ({ act, target, atMs }) =>
        raw !== undefined && act === "heal" && target === `node ${raw.node}` && atMs > raw.atMs,
    );
    const ghost = of(events, "node").find(
      ({ node, keys }) => node === raw?.node && keys.some(({ resource }) => resource === SECOND_DOOR),
    );
    const tookMs = refused === undefined ? Number.POSITIVE_INFINITY : refused.atMs - refused.askedMs;
    // The last reading of each node before A tried again. A key that is released right after it does not count as left over.
    const before = of(events, "node").filter(({ atMs }) => third !== undefined && atMs < third.askedMs);
    const last = [...new Map(before.map((event) => [event.node, event])).values()];
    const isLeft = last.some(({ keys }) => keys.some(({ resource }) => resource === DOOR));
    return {
      "Alice acquired the lock while a minority hung": first !== undefined && hungAt(first.askedMs) === n - quorumOf(n),
      [`Alice was refused within ${LIMITS_MAX} timeouts while a majority hung`]:
        tookMs < LIMITS_MAX * LAB_NODE_TIMEOUT_MS && hungAt(refused?.askedMs) > n / 2,
      "Xavier's SET executed after he had timed out":
        raw?.answer === null && resumed !== undefined && ghost !== undefined && ghost.atMs > resumed.atMs,
      "Alice's late requests left no key on any node": refused !== undefined && last.length === n && !isLeft,
      "Alice reacquired the lock on every node": countOf("granted", third) === n,
    };
  },
};
