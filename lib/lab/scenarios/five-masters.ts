import { LAB_NODES_MAX, type LabEvent, labClientName } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { Actor } from "../actor";
import { nodesThatWere, triesOf } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, type Stage } from "../stage";

const TTL_MS = 5000;
/** Time for the nodes to be read before the next attempt changes them. */
const SHOW_MS = 220;

/** How many nodes may be missing, and that one more is too many. */
export const fiveMasters: Scenario = {
  id: "five-masters",
  title: "Quorum loss",
  question: "How many nodes can fail before locking stops?",
  steps: [
    "Alice acquires and releases a lock on all nodes.",
    "Nodes are killed one at a time, in random order. Alice tries again after each failure.",
    "Once the quorum is lost, Alice is refused.",
  ],
  expected: "Locking works while a majority of the configured nodes is up.",
  n: { least: 1, most: LAB_NODES_MAX, usual: 5 },
  questions: [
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
    const client = await stage.enter("A", `uses all ${nodes.length} nodes`);
    for (let down = 0; down <= victims.length; down += 1) {
      await attempt(stage, client, down);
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
    return Object.fromEntries(granted);
  },
};

async function attempt(stage: Stage, client: Actor, down: number): Promise<void> {
  const { nodes, quorum } = stage;
  const up = nodes.length - down;
  const outcome = await (up < quorum ? client.acquire(DOOR, TTL_MS) : client.tryAcquire(DOOR, TTL_MS));
  const result = outcome.kind === "refused" ? "is refused" : "acquires the lock";
  stage.show(`${up} of ${nodes.length} nodes up, quorum ${quorum}: ${labClientName(client.name)} ${result}.`);
  await stage.pauseMs(SHOW_MS);
  if (outcome.kind === "granted") await client.release(outcome.id);
}

function downAt(events: readonly LabEvent[], atMs: number): number {
  return nodesThatWere("down", atMs, events).length;
}
