import { formatDuration, LAB_NODES_MAX } from "@/lib/contract";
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
  if (run.isOver) return "ended by the user";
  if (stage.record.isNearlyFull) return "the event log is nearly full";
  return `${formatDuration(OPEN_MS)} limit reached`;
}

/** All faults, applied by the viewers. */
export const sandbox: Scenario = {
  id: "sandbox",
  title: "Sandbox",
  question: "Can you make two clients hold one lock?",
  steps: [
    `${CLIENTS} clients repeatedly acquire, hold and release one lock. They lack the restart guard, which keeps a restarted node from voting for a while.`,
    "Inject faults at any time: kill, pause or flush nodes, cut or delay links, skew clocks and slow disks. Add clients or change their workload.",
    "Every vote is synced to disk. A node loses it only when flushed or restarted empty.",
    `The run lasts until you end it, up to ${OPEN_MS / 60_000} minutes. The checks then run on its event log.`,
  ],
  expected:
    "There is at most one holder as long as no vote is lost and a majority of the clocks is correct. You can break both conditions.",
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
      stage.show("The sandbox is open: inject any fault.");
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
      "At least one client acquired the lock": granted.length > 0,
      [`Every acquisition had at least ${quorum} of ${n} votes`]: granted.every(
        (event) => countOf("granted", event) >= quorum,
      ),
      "There was never more than one holder": !hadTwoHolders(events),
    };
  },
};
