import { LAB_NODES_MAX, type LabEvent, labClientName } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { Actor } from "../actor";
import { nodesThatWere, triesOf } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR, type Stage } from "../stage";

const TTL_MS = 5000;
/** Time for the nodes to be read before the next attempt changes them. */
const SHOW_MS = 220;

/** How many nodes may be missing, and that one more is too many. */
export const fiveMasters: Scenario = {
  id: "five-masters",
  title: "Quorum loss",
  question: "How many nodes can fail before locking stops, and does an even node count help?",
  steps: [
    "Alice uses all nodes and Bob one fewer (unless there is only one). Each acquires and releases a separate lock.",
    "Nodes are killed one at a time, in random order. Both clients retry after each failure.",
    "Once the quorum is lost, Alice is refused.",
  ],
  expected:
    "Locking works while a majority of the configured nodes is up. Adding a node tolerates one more failure only if it makes the count odd.",
  n: { least: 1, most: LAB_NODES_MAX, usual: 5 },
  questions: [
    {
      id: "one-fewer",
      cue: { kind: "told", step: "node_lists_differ" },
      before: "Bob uses",
      ask: "Nodes are killed one at a time. Alice uses all of them, Bob one fewer. Does Alice tolerate one more failure than Bob?",
      options: ["No: the extra node does not help", "Yes"],
      answer(events) {
        if (["A", "B"].some((client) => triesOf(events, client).at(-1)?.kind !== "refused")) return null;
        return Number(mostDown(events, "A") > mostDown(events, "B"));
      },
    },
    {
      id: "how-many",
      cue: { kind: "fault", act: "kill" },
      before: "killed (SIGKILL)",
      ask: "How many nodes are down when Alice is first refused?",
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
      stage.enter("A", `uses all ${nodes.length} nodes`),
      nodes.length === 1 ? null : stage.enter("B", `uses only ${fewer.join(", ")}`, { nodes: fewer }),
    ]);
    if (rival !== null)
      stage.show(`Alice uses all ${nodes.length} nodes. Bob uses ${fewer.length}.`, "node_lists_differ");
    for (let down = 0; down <= victims.length; down += 1) {
      // In turn, because the diagram shows one lock at a time.
      if (rival !== null) await tries(stage, rival, { resource: SECOND_DOOR, down });
      await tries(stage, all, { resource: DOOR, down });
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
      return [
        `${wanted === "granted" ? "Acquired" : "Refused"} with ${n - down} of ${n} nodes up`,
        kinds.at(-1) === wanted,
      ];
    });
    return { ...Object.fromEntries(granted), ...(n === 1 ? {} : lastMaster(events, n)) };
  },
};

/** What one more master is good for. */
function lastMaster(events: readonly LabEvent[], n: number): ReturnType<Scenario["check"]> {
  const [all, fewer] = [mostDown(events, "A"), mostDown(events, "B")];
  const isBeyond = triesOf(events, "B").at(-1)?.kind === "refused";
  return n % 2 === 0
    ? { [`${n} nodes tolerated no more failures than ${n - 1}`]: isBeyond && all >= 0 && all === fewer }
    : { [`${n} nodes tolerated one more failure than ${n - 1}`]: isBeyond && fewer >= 0 && all === fewer + 1 };
}

async function tries(stage: Stage, client: Actor, { resource, down }: { resource: string; down: number }) {
  const known = client.network.nodes.length;
  const quorum = quorumOf(known);
  const { name } = client;
  const outcome = await (known - down < quorum
    ? client.acquire(resource, TTL_MS)
    : client.tryAcquire(resource, TTL_MS));
  const sight = `${known - down} of ${known} nodes up, quorum ${quorum}: ${labClientName(name)}`;
  stage.show(`${sight} ${outcome.kind === "refused" ? "is refused" : "acquires the lock"}.`);
  await stage.pauseMs(SHOW_MS);
  if (outcome.kind === "granted") await client.release(outcome.id);
}

/** The highest number of masters that were down when a client was still granted its lock; -1 = never granted. */
function mostDown(events: readonly LabEvent[], client: string): number {
  const granted = triesOf(events, client).filter(({ kind }) => kind === "granted");
  return Math.max(-1, ...granted.map(({ askedMs }) => downAt(events, askedMs)));
}

function downAt(events: readonly LabEvent[], atMs: number): number {
  return nodesThatWere("down", atMs, events).length;
}
