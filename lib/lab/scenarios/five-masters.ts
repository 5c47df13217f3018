import { LAB_NODES_MAX, type LabEvent } from "@/lib/api/contract";
import { quorumOf } from "@/lib/engine/core";
import type { Actor } from "../actor";
import { nodesThatWere, triesOf } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR, type Stage } from "../stage";

const TTL_MS = 5000;

/** How many nodes may be missing, and that one more is too many. */
export const fiveMasters: Scenario = {
  id: "five-masters",
  title: "Five masters, fewer and fewer",
  question: "How many masters may be down before nobody gets the lock, and what does an even number of them buy?",
  steps: [
    "A counts on all masters, and B on one fewer, unless there is only one. Each takes a lock of its own with all of them up, and gives it back.",
    "One master is killed, by the seed, and both try again. And so on.",
    "One master more than allowed is killed: A is refused.",
  ],
  expected:
    "Granted as long as a majority of the configured masters is up, refused with one fewer. The last master of an odd number buys one more failure, that of an even number buys nothing.",
  n: { least: 1, most: LAB_NODES_MAX, usual: 5 },
  questions: [
    {
      id: "one-fewer",
      cue: { kind: "told", step: "node_lists_differ" },
      before: "B counts on",
      ask: "Masters are killed one by one. A counts on all of them, B on one master fewer. Does A bear one more failure than B?",
      options: ["No: the last master buys nothing", "Yes"],
      answer(events) {
        if (["A", "B"].some((client) => triesOf(events, client).at(-1)?.kind !== "refused")) return null;
        return Number(mostDown(events, "A") > mostDown(events, "B"));
      },
    },
    {
      id: "how-many",
      cue: { kind: "fault", act: "kill" },
      before: "killed (SIGKILL)",
      ask: "With how many masters down is A refused for the first time?",
      options: ["1", "2", "3", "4"],
      answer(events) {
        // Only the last attempt counts: before it the machine may have been too busy, see `tryAcquire`.
        const last = triesOf(events, "A").at(-1);
        return last?.kind === "refused" ? downAt(events, last.askedMs) - 1 : null;
      },
    },
  ],

  async play(stage) {
    const { nodes, quorum } = stage;
    const victims = stage.pick(nodes.length - quorum + 1);
    // The omitted master keeps running, so that both clients lose the same masters.
    const fewer = nodes.filter((node) => node !== nodes.findLast((each) => !victims.includes(each)));
    const [all, rival] = await Promise.all([
      stage.enter("A", `counts on all ${nodes.length} masters`),
      nodes.length === 1 ? null : stage.enter("B", `counts on ${fewer.join(", ")} only`, { nodes: fewer }),
    ]);
    if (rival !== null)
      stage.show(`A counts on all ${nodes.length} masters. B counts on ${fewer.length} of them.`, "node_lists_differ");
    for (let down = 0; down <= victims.length; down += 1) {
      await Promise.all([
        tries(stage, all, { resource: DOOR, down }),
        ...(rival === null ? [] : [tries(stage, rival, { resource: SECOND_DOOR, down })]),
      ]);
      const victim = victims[down];
      if (victim === undefined) break;
      await stage.machines.kill(victim);
      await stage.untilNodes("down", [victim]);
    }
  },

  check(events, n) {
    const quorum = quorumOf(n);
    const granted = Array.from({ length: n - quorum + 2 }, (_, down): [string, boolean] => {
      const wanted = down <= n - quorum ? "granted" : "refused";
      const kinds = triesOf(events, "A").flatMap((each) => (downAt(events, each.askedMs) === down ? [each.kind] : []));
      return [`${wanted} with ${n - down} of ${n} up`, kinds.at(-1) === wanted];
    });
    return { ...Object.fromEntries(granted), ...(n === 1 ? {} : lastMaster(events, n)) };
  },
};

/** What one more master is good for. */
function lastMaster(events: readonly LabEvent[], n: number): ReturnType<Scenario["check"]> {
  const [all, fewer] = [mostDown(events, "A"), mostDown(events, "B")];
  const isBeyond = triesOf(events, "B").at(-1)?.kind === "refused";
  return n % 2 === 0
    ? { [`${n} masters bore no more failures than ${n - 1}`]: isBeyond && all >= 0 && all === fewer }
    : { [`${n} masters bore one more failure than ${n - 1}`]: isBeyond && fewer >= 0 && all === fewer + 1 };
}

async function tries(stage: Stage, client: Actor, { resource, down }: { resource: string; down: number }) {
  const known = client.network.nodes.length;
  const quorum = quorumOf(known);
  const { name } = client;
  const outcome = await (known - down < quorum
    ? client.acquire(resource, TTL_MS)
    : client.tryAcquire(resource, TTL_MS));
  const sight = `With ${known - down} of its ${known} up ${name} is`;
  if (outcome.kind === "refused") {
    stage.show(
      `${sight} refused: it needs ${quorum} of ${known} votes, so nobody who counts like it can have the lock.`,
    );
    return;
  }
  stage.show(`${sight} granted its lock: it needs ${quorum} of ${known} votes.`);
  await client.release(outcome.id);
}

/** The highest number of masters that were down when a client was still granted its lock; -1 = never granted. */
function mostDown(events: readonly LabEvent[], client: string): number {
  const granted = triesOf(events, client).filter(({ kind }) => kind === "granted");
  return Math.max(-1, ...granted.map(({ askedMs }) => downAt(events, askedMs)));
}

function downAt(events: readonly LabEvent[], atMs: number): number {
  return nodesThatWere("down", atMs, events).length;
}
