import { LAB_NODES_MAX } from "@/lib/api/contract";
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
  title: "Crash and restart without persistence",
  question: "A master that granted A's lock crashes and comes back empty. Can B be granted it too?",
  steps: [
    "A takes the lock on a bare majority; its links to the others are cut.",
    "As many of those masters as any two majorities share (one, or two of an even number) are killed and started again. They have nothing on disk, so they have forgotten. B asks.",
    "The same once more, with clients that have the restart guard.",
  ],
  expected:
    "Without the guard A and B both hold. With it a restarted master is kept out until the first lock has ended.",
  n: { least: 3, most: LAB_NODES_MAX, usual: 5 },

  questions: [
    BARE_MAJORITY,
    {
      id: "forgotten",
      cue: { kind: "fault", act: "kill" },
      before: "killed (SIGKILL)",
      ask: "A voter of A is killed and comes back empty. Is B granted the lock while A believes to hold it?",
      options: ["No", "Yes: two holders"],
      answer: (events) => (firstTry(events, "B") === undefined ? null : Number(hadTwoHolders(events, DOOR))),
    },
    {
      id: "guarded",
      cue: { kind: "told", step: "guard_enabled" },
      before: "The same again with the restart guard",
      ask: "The same with the restart guard. When is D granted the lock?",
      options: ["At once", "When C's has ended", "Never"],
      answer: (events) => whenGuarded(events, { held: "C", next: "D" }),
    },
  ],

  async play(stage) {
    const common = { ttlMs: TTL_MS, back: "It has nothing on disk, so it has forgotten its vote." };
    await restartVoters(stage, { ...common, names: ["A", "B"], text: "without the guard", resource: DOOR });
    await restartVoters(stage, {
      ...common,
      ...{ names: ["C", "D"], text: "with the restart guard", guardTtlMs: TTL_MS, resource: SECOND_DOOR },
    });
  },

  check(events) {
    const [held, next] = [grantTo(events, "C"), grantTo(events, "D")];
    return {
      "Without the guard A and B believed to hold the lock at the same time": hadTwoHolders(events, DOOR),
      "With the guard no two did": held !== undefined && !hadTwoHolders(events, SECOND_DOOR),
      "With the guard the restarted master said that it is quarantined": triesOf(events, "D").some(
        (event) => countOf("quarantined", event) > 0,
      ),
      "D was granted the lock later, when C's had ended":
        held !== undefined && next !== undefined && next.atMs > held.untilMs,
    };
  },
};
