import { LAB_NODES_MAX } from "@/lib/api/contract";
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
  title: "A node that hangs is not a node that is down",
  question:
    "Masters stand still in the middle of an acquire and go on later. Who waits, and what becomes of the late SET?",
  steps: [
    "A minority of the masters is paused: A takes the lock all the same.",
    "A majority is paused: A is refused after one time limit. A careless client (SET NX PX, no script) gives up too.",
    "The masters go on and carry out what they were sent.",
  ],
  expected:
    "A waits for one time limit and leaves nothing behind. The careless SET is carried out late: a lock without a holder.",
  n: { least: 3, most: LAB_NODES_MAX, usual: 5 },

  questions: [
    {
      id: "minority",
      cue: { kind: "fault", act: "pause" },
      before: "paused (SIGSTOP)",
      ask: "A minority of the masters stands still: it takes requests and answers none. Is A granted the lock?",
      options: ["No: it must hear from all of them", "Yes, by the others"],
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
      before: "release of A:",
      ask: "A gives the lock back, and a majority of the masters is made to stand still. A asks again. For how long does it wait?",
      options: ["Until its time limit for a node", "Until the masters go on"],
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
      ask: "The masters go on. What becomes of the SET that X gave up on?",
      options: ["It is carried out late: a lock without a holder", "It is gone with the connection"],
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
      stage.enter("A", "has this engine"),
      stage.enter("X", "sends SET NX PX by itself and gives up after the same time limit"),
    ]);
    const hung = stage.pick(quorum);
    const few = hung.slice(0, nodes.length - quorum);
    for (const node of few) await stage.machines.pause(node);
    const first = await client.tryAcquire(DOOR, TTL_MS);
    if (first.kind === "granted") {
      stage.show(
        `${few.length} of ${nodes.length} stand still. A had its majority from the others and waited for none of them.`,
      );
      await client.release(first.id);
    }
    for (const node of hung.slice(few.length)) await stage.machines.pause(node);
    const second = await client.acquire(DOOR, TTL_MS);
    const tookMs = Math.round(second.atMs - second.askedMs);
    if (second.kind === "refused")
      stage.show(
        `A majority stands still. A is refused after ${tookMs} ms; its time limit for a node is ${LAB_NODE_TIMEOUT_MS} ms.`,
      );
    const set = ["SET", SECOND_DOOR, "careless", "NX", "PX", String(GHOST_TTL_MS)];
    const [ghost = ""] = hung;
    const answer = await careless.raw(ghost, set);
    if (answer === null) stage.show(`X sent its SET to ${ghost}, heard nothing and went away.`);
    for (const node of hung) await stage.machines.resume(node);
    await stage.untilTaken(SECOND_DOOR, [ghost]);
    stage.show(`${ghost} has carried out the late SET of X: a lock that nobody believes to hold, until it expires.`);
    await client.reach(nodes);
    await stage.untilFree(SECOND_DOOR);
    const third = await client.tryAcquire(DOOR, TTL_MS);
    if (third.kind === "granted" && countOf("granted", third) === third.votes.length)
      stage.show("Nothing of A was left behind: it takes the lock at once, on every node.");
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
      "A was granted the lock while a minority hung": first !== undefined && hungAt(first.askedMs) === n - quorumOf(n),
      [`A was refused within ${LIMITS_MAX} time limits while a majority hung`]:
        tookMs < LIMITS_MAX * LAB_NODE_TIMEOUT_MS && hungAt(refused?.askedMs) > n / 2,
      "The careless SET was carried out after its client had given up":
        raw?.answer === null && resumed !== undefined && ghost !== undefined && ghost.atMs > resumed.atMs,
      "A's late requests left no key on any node": refused !== undefined && last.length === n && !isLeft,
      "A was granted it again by every node": countOf("granted", third) === n,
    };
  },
};
