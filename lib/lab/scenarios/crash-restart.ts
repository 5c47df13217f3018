import { LAB_NODES_MAX } from "@/lib/contract";
import { BARE_MAJORITY, whenGuarded } from "../questions";
import { countOf, firstTry, grantTo, hadTwoHolders, triesOf } from "../reading";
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
    "Carol and Dave repeat this with the restart guard, which keeps a restarted node from voting for a while.",
  ],
  expected:
    "Without the guard, Alice and Bob both hold the lock. With it, a restarted node is quarantined until the first lock has expired.",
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
      ask: "Carol and Dave repeat this with the restart guard. When does Dave acquire the lock?",
      options: ["Immediately", "After Carol's lock expires", "Never"],
      answer: (events) => whenGuarded(events, { held: "C", next: "D" }),
    },
  ],

  async play(stage) {
    const common = { ttlMs: TTL_MS, back: "Without persistence, its vote is lost." };
    await restartVoters(stage, { ...common, names: ["A", "B"], text: "without the restart guard", resource: DOOR });
    await restartVoters(stage, {
      ...common,
      ...{ names: ["C", "D"], text: "with the restart guard", guardTtlMs: TTL_MS, resource: SECOND_DOOR },
    });
  },

  check(events) {
    const [held, next] = [grantTo(events, "C"), grantTo(events, "D")];
    return {
      "Without the guard, Alice and Bob held the lock at the same time": hadTwoHolders(events, DOOR),
      "With the guard, there was never more than one holder": held !== undefined && !hadTwoHolders(events, SECOND_DOOR),
      "With the guard, the restarted node was quarantined": triesOf(events, "D").some(
        (event) => countOf("quarantined", event) > 0,
      ),
      "Dave acquired the lock after Carol's expired":
        held !== undefined && next !== undefined && next.atMs > held.untilMs,
    };
  },
};
