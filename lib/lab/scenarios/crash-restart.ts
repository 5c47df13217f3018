import { LAB_NODES_MAX } from "@/lib/contract";
import { BARE_MAJORITY } from "../questions";
import { countOf, firstTry, grantTo, hadTwoHolders, of, triesOf, whetherGranted } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR } from "../stage";
import { restartVoters } from "./restarted-voter";

/** Long enough for the kill, the restart and the next acquire on a busy machine, milliseconds. */
const TTL_MS = 8000;

/** A master that has lost its vote votes again: without the restart guard, and with it. */
export const crashRestart: Scenario = {
  id: "crash-restart",
  title: "Restart without persistence",
  question: "A node that voted for Alice crashes and restarts empty. Can Bob acquire the same lock?",
  steps: [
    "Alice acquires the lock on exactly a quorum. Her links to the other nodes are cut.",
    "One of her nodes (two in an even-sized cluster) is killed and restarts empty. Bob tries to acquire the lock.",
    "Carol and Dave repeat this with the restart guard, which lets Carol reclaim her key on the restarted node.",
  ],
  expected:
    "Without the guard, Alice and Bob both hold the lock. With it, Carol keeps her lock, and Dave acquires it once she has released it.",
  n: { least: 3, most: LAB_NODES_MAX, usual: 5 },

  questions: [
    BARE_MAJORITY,
    {
      id: "forgotten",
      cue: { kind: "fault", act: "kill" },
      before: "killed (SIGKILL)",
      ask: "A node that voted for Alice is killed and restarts empty. Does Bob acquire the lock while hers is still valid?",
      options: ["No", "Yes: two holders"],
      answer: (events) => (firstTry(events, "B") === undefined ? null : Number(hadTwoHolders(events, DOOR))),
    },
    {
      id: "guarded",
      cue: { kind: "told", step: "guard_enabled" },
      before: "Repeating with the restart guard",
      ask: "Carol and Dave repeat this with the restart guard. Dave requests the lock while Carol holds it. What is the result?",
      options: ["Refused: Carol reclaimed her key", "Acquired: two holders"],
      answer: (events) => whetherGranted(events, "D"),
    },
  ],

  async play(stage) {
    await restartVoters(stage, {
      names: ["A", "B"],
      text: "without the restart guard",
      resource: DOOR,
      ttlMs: TTL_MS,
      back: "Without persistence, its vote is lost.",
    });
    await restartVoters(stage, {
      names: ["C", "D"],
      text: "with the restart guard",
      resource: SECOND_DOOR,
      ttlMs: TTL_MS,
      isGuarded: true,
      isKept: true,
      isGivenBack: true,
      back: "It lost its data, but Carol has reclaimed her key.",
    });
  },

  check(events) {
    const [held, next] = [grantTo(events, "C"), grantTo(events, "D")];
    const crash = of(events, "fault").findLast(({ act }) => act === "kill");
    const seen = of(events, "node").filter(({ node, atMs }) => crash?.target === `node ${node}` && atMs > crash.atMs);
    const afterCrash = seen.slice(seen.findIndex(({ state }) => state === "down") + 1);
    return {
      "Without the guard, Alice and Bob held the lock at the same time": hadTwoHolders(events, DOOR),
      "With the guard, Carol reclaimed her key on the restarted node": afterCrash.some(({ keys }) =>
        keys.some(({ resource, holder }) => resource === SECOND_DOOR && holder === held?.holder),
      ),
      "Dave was refused by a quorum while Carol held the lock": triesOf(events, "D").some(
        (event) => countOf("refused", event) > event.votes.length / 2,
      ),
      "Dave acquired the lock after Carol released it, with no overlap":
        held !== undefined && next !== undefined && !hadTwoHolders(events, SECOND_DOOR),
    };
  },
};
