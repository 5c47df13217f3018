import { LAB_NODES_MAX } from "@/lib/api/contract";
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
  title: "A long job on a short lock",
  question: "A job extends its lock again and again while masters fail, one after the other. When must it stop?",
  steps: [
    "A takes a short lock and works. Its engine extends the lock well before each end.",
    "As many masters are killed as may be missing. One of them is started again, empty.",
    "A is cut off from a majority. B waits for the lock.",
  ],
  expected:
    "A minority that fails is not noticed by the job, and an empty master gets the key back. Without a majority A cannot extend, and stops its work before the lock ends; only then B holds.",
  n: { least: 3, most: LAB_NODES_MAX, usual: 5 },
  questions: [
    {
      id: "minority",
      cue: { kind: "fault", act: "kill" },
      before: "killed (SIGKILL)",
      ask: "As many masters as may be missing are killed while A works. What becomes of A's lock?",
      options: ["It is extended by the others", "A loses it"],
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
      before: "cut: bytes are held both ways",
      ask: "A is cut off from a majority while its job goes on. When does the job stop?",
      options: ["By itself, before its lock ends", "When B holds the lock", "Never: it notices nothing"],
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
      stage.enter("A", "works under a lock that is extended"),
      stage.enter("B", "waits for the lock"),
    ]);
    const { id } = await worker.acquireFree(DOOR, TTL_MS, { automaticExtensionThreshold: RESERVE_MS });
    await worker.work(id, TTL_MS, STEP_MS);
    await extendedAgain(stage, id, nodes.length);
    stage.show("A works, and every master has extended its lock.");
    const few = stage.pick(nodes.length - quorum);
    for (const node of few) await machines.kill(node);
    await stage.untilNodes("down", few);
    await extendedAgain(stage, id, quorum);
    stage.show(`${few.join(", ")} are dead. The others are a majority and extended A's lock all the same.`);
    const [healed = ""] = few;
    await machines.restart(healed);
    await stage.untilTaken(DOOR, [healed]);
    // The node may show the key before the client has reported its extension.
    await stage.untilEvent(
      (events) => of(events, "extended").find(metWithout),
      `A to tell that ${healed} had lost the key`,
    );
    stage.show(
      `${healed} came back empty and has the key again: A's extension met it without, and gave it back.`,
      "key_restored",
    );
    const lost = nodes.filter((node) => node !== healed).slice(0, quorum);
    worker.network.cut(lost);
    const ended = await stage.untilEvent(
      (events) => of(events, "lost").find((event) => event.id === id),
      "A to lose its lock",
    );
    stage.show(`A hears from too few masters and stops its work, after ${ended.steps} steps.`);
    await worker.network.mend(lost);
    for (const node of few.slice(1)) await machines.restart(node);
    await next.reach(nodes.filter((node) => !few.includes(node) || node === healed));
    const taken = await next.acquireWhenFree(DOOR, TTL_MS);
    stage.show("B holds the lock now.");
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
      "Every master extended the lock while all were there": extensions.some(
        (event) => countOf("extended", event) === n,
      ),
      "The lock was extended while a minority was dead": extensions.some(
        (event) =>
          nodesThatWere("down", event.askedMs, events).length === n - quorumOf(n) && countOf("extended", event) > n / 2,
      ),
      "The master that came back empty was given the key":
        told !== undefined && extensions.some((event) => event.atMs < told.atMs && metWithout(event)),
      "Without a majority no extension succeeded, and A began no step of its work after its validity":
        ended !== undefined &&
        own !== undefined &&
        ended.atMs > cutAt &&
        extensions.every(({ askedMs }) => askedMs < cutAt) &&
        ended.lastStepMs <= Math.max(...extensions.map(({ untilMs }) => untilMs)) + SLACK_MS,
      "B was granted the lock only then, and no two held it":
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
    `${id} to be extended by ${masters} masters`,
  );
}
