import { LAB_NODES_MAX } from "@/lib/api/contract";
import { quorumOf } from "@/lib/engine/core";
import { countOf, hadTwoHolders, of } from "../reading";
import { Sandbox } from "../sandbox";
import type { Scenario } from "../scenario";
import type { Stage } from "../stage";

const CLIENTS = 3;
const LOOK_EVERY_MS = 50;
const OPEN_MS = 5 * 60_000;

/** The reason why the sandbox ended, for its viewers. */
function closedBecause(run: Sandbox, stage: Stage): string {
  if (run.isOver) return "its driver has ended it";
  if (stage.record.isNearlyFull) return "so much has happened that its record is nearly full";
  return `${OPEN_MS / 60_000} minutes are over`;
}

/** All faults, applied by the viewers. */
export const sandbox: Scenario = {
  id: "sandbox",
  title: "Sandbox",
  question: "Can you make two clients hold one lock?",
  steps: [
    `${CLIENTS} clients without the restart guard take the lock, hold it and give it back, again and again.`,
    "Kill, pause, flush, cut, delay, set clocks, slow disks, change what clients do, let others enter: any fault, on anything, at any time.",
    "Every vote is on disk before it is given: a master forgets it only when it is flushed or started again empty.",
    `The run stays open until you end it, ${OPEN_MS / 60_000} minutes at most. Then the record is judged.`,
  ],
  expected:
    "As long as no vote is forgotten and the clocks of a majority are right, no two clients hold the lock. You may do worse.",
  n: { least: 1, most: LAB_NODES_MAX, usual: 5 },
  // Synced before each reply, so that only a flush or an empty restart loses data.
  servers: { args: ["--appendonly", "yes", "--appendfsync", "always"], hasShim: true },
  limitMs: OPEN_MS + 60_000,

  async play(stage) {
    const run = new Sandbox(stage);
    const { shimProblem } = stage.machines;
    if (shimProblem !== null) stage.record.note({ kind: "left_out", text: "slow disks", because: shimProblem });
    try {
      for (let count = 0; count < CLIENTS; count += 1) await run.enter(false);
      stage.takeCommands((command) => run.execute(command));
      stage.show("The sandbox is open: do what you like.");
      const closesMs = stage.record.tookMs + OPEN_MS;
      while (!run.isOver && !stage.record.isNearlyFull && stage.record.tookMs < closesMs)
        await stage.pauseMs(LOOK_EVERY_MS);
      stage.show(`The sandbox is closed: ${closedBecause(run, stage)}.`);
    } finally {
      run.close();
    }
  },

  check(events, n) {
    const granted = of(events, "granted");
    const quorum = quorumOf(n);
    return {
      "Somebody was granted the lock": granted.length > 0,
      [`Nobody was granted it by fewer than ${quorum} of ${n} votes`]: granted.every(
        (event) => countOf("granted", event) >= quorum,
      ),
      "No two believed to hold it at the same time": !hadTwoHolders(events),
    };
  },
};
