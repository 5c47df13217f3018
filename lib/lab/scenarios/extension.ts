import { LAB_NODES_MAX } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { EventOf } from "../intervals";
import { judge } from "../judge";
import { countOf, grantTo, nodesThatWere, of } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, type Stage } from "../stage";

const TTL_MS = 6000;
/** Remaining validity at each extension, milliseconds: a busy machine uses some of it. */
const RESERVE_MS = 4000;
const STEP_MS = 20;
/** How long a busy machine may pause a process between two readings of the clock, milliseconds. */
const SLACK_MS = 50;
/** Shown when the restarted node has the key again. The check searches for these words. */

type Extended = EventOf<"extended">;

/** A job that takes longer than its lock lives. */
export const extension: Scenario = {
  id: "extension",
  title: "Lock extension",
  question: "A long job keeps extending its lock while nodes fail. When must it stop?",
  steps: [
    "Alice acquires a lock with a short TTL and starts a job. Her client extends the lock automatically.",
    "A minority of the nodes is killed. One restarts empty.",
    "Alice is partitioned from a majority. Bob waits for the lock.",
  ],
  expected:
    "The job survives the loss of a minority, and an extension restores the key on the empty node. Without a quorum, Alice cannot extend and stops before her lock expires. Only then does Bob acquire it.",
  n: { least: 3, most: LAB_NODES_MAX, usual: 5 },
  questions: [
    {
      id: "minority",
      cue: { kind: "fault", act: "kill" },
      before: "killed (SIGKILL)",
      ask: "A minority of the nodes is killed during Alice's job. What happens to her lock?",
      options: ["The remaining nodes extend it", "She loses it"],
      answer(events) {
        const killed = of(events, "fault").find(({ act }) => act === "kill");
        const next = events.find(
          (event) =>
            event.kind === "lost" ||
            (event.kind === "extended" && event.outcome === "extended" && event.askedMs > (killed?.atMs ?? 0)),
        );
        return killed === undefined || next === undefined ? null : Number(next.kind === "lost");
      },
    },
    {
      id: "majority",
      cue: { kind: "fault", act: "cut" },
      before: "cut: traffic blocked in both directions",
      ask: "Alice is partitioned from a majority during her job. When does the job stop?",
      options: ["Before her lock expires", "When Bob acquires the lock", "Never: she does not notice"],
      answer(events) {
        const [ended] = of(events, "lost");
        const next = grantTo(events, "B");
        if (ended === undefined) return next === undefined ? null : 2;
        return Number(next !== undefined && next.atMs < ended.lastStepMs);
      },
    },
  ],

  async play(stage) {
    const { nodes, quorum, machines } = stage;
    const [worker, next] = await Promise.all([
      stage.enter("A", "runs a job with automatic extension"),
      stage.enter("B", "waits for the lock"),
    ]);
    const { id } = await worker.acquireFree(DOOR, TTL_MS, { automaticExtensionThreshold: RESERVE_MS });
    await worker.work(id, TTL_MS, STEP_MS);
    await extendedAgain(stage, id, nodes.length);
    stage.show("Alice's job is running. Every node has extended her lock.");
    const few = stage.pick(nodes.length - quorum);
    for (const node of few) await machines.kill(node);
    await stage.untilNodes("down", few);
    await extendedAgain(stage, id, quorum);
    stage.show(`With ${few.join(", ")} down, the remaining nodes form a quorum and extend Alice's lock.`);
    const [healed = ""] = few;
    await machines.restart(healed);
    await stage.untilTaken(DOOR, [healed]);
    // The node may show the key before the client has reported its extension.
    await stage.untilEvent(
      (events) => of(events, "extended").find(metWithout),
      `Alice to report the missing key on ${healed}`,
    );
    stage.show(`Node ${healed} restarted empty. Alice's next extension restored the key.`, "key_restored");
    const lost = nodes.filter((node) => node !== healed).slice(0, quorum);
    worker.network.cut(lost);
    const ended = await stage.untilEvent(
      (events) => of(events, "lost").find((event) => event.id === id),
      "Alice to lose her lock",
    );
    stage.show(`Alice cannot reach a quorum to extend her lock, and stops her job after ${ended.steps} steps.`);
    await worker.network.mend(lost);
    for (const node of few.slice(1)) await machines.restart(node);
    await next.reach(nodes.filter((node) => !few.includes(node) || node === healed));
    const taken = await next.acquireWhenFree(DOOR, TTL_MS);
    stage.show("Bob now holds the lock.");
    await next.release(taken.id);
  },

  check(events, n) {
    const [ended] = of(events, "lost");
    const extensions = of(events, "extended").filter(({ outcome }) => outcome === "extended");
    const { claims, overlaps } = judge(events);
    const own = claims.find(({ client }) => client === "A");
    const next = grantTo(events, "B");
    const told = of(events, "told").find(({ step }) => step === "key_restored");
    const cutAt = of(events, "fault").find(({ act }) => act === "cut")?.atMs ?? Number.POSITIVE_INFINITY;
    return {
      "Every node extended the lock while all were up": extensions.some((event) => countOf("extended", event) === n),
      "The lock was extended while a minority was down": extensions.some(
        (event) =>
          nodesThatWere("down", event.askedMs, events).length === n - quorumOf(n) && countOf("extended", event) > n / 2,
      ),
      "The key was restored on the node that restarted empty":
        told !== undefined && extensions.some((event) => event.atMs < told.atMs && metWithout(event)),
      "Without a quorum, no extension succeeded and Alice started no work after her validity ended":
        ended !== undefined &&
        own !== undefined &&
        ended.atMs > cutAt &&
        extensions.every(({ askedMs }) => askedMs < cutAt) &&
        ended.lastStepMs <= Math.max(...extensions.map(({ untilMs }) => untilMs)) + SLACK_MS,
      "Bob acquired the lock only afterward, with no overlap":
        ended !== undefined && next !== undefined && next.atMs > ended.lastStepMs && overlaps.length === 0,
    };
  },
};

/** Whether an extension found a node without the key. */
function metWithout({ healing, votes }: Extended): boolean {
  return healing.length > 0 || votes.some(({ kind }) => kind === "missing");
}

/** Waits for an extension, requested from now on, by at least this many masters. */
function extendedAgain(stage: Stage, id: string, masters: number): Promise<Extended> {
  const sinceMs = stage.record.tookMs;
  return stage.untilEvent(
    (events) =>
      of(events, "extended").find(
        (event) => event.id === id && countOf("extended", event) >= masters && event.askedMs > sinceMs,
      ),
    `the lock to be extended on ${masters} nodes`,
  );
}
