import { formatDuration, LAB_NODES_MAX, type LabEvent } from "@/lib/contract";
import { judge } from "../judge";
import { BARE_MAJORITY } from "../questions";
import { countOf, hadTwoHolders, of, whetherGranted } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR, type Stage } from "../stage";
import { restartVoters } from "./restarted-voter";

const TTL_MS = 8000;
/** A vote takes longer on a busy disk, milliseconds. */
const DISK_TIMEOUT_MS = 1500;
/** Longer than the run, so that no fsync ends before its server does. */
const NEVER_MS = 60_000;
const WAITING_WITHIN_MS = 8000;
const LOOK_EVERY_MS = 25;
const RESTART = "restarted with its data";
/** The number of pending disk operations of a server. */
const PENDING = "return tonumber(string.match(redis.call('INFO','persistence'),'aof_pending_bio_fsync:(%d+)'))";

const n = { least: 3, most: LAB_NODES_MAX, usual: 5 };

/** Answers to whether the next client is refused. */
const REFUSED_OR_NOT = ["Refused: the votes were persisted", "Acquired: two holders"];

/** With `appendfsync always`: every vote is on disk before its reply. */
export const restartAlways: Scenario = {
  id: "restart-always",
  title: "Restart with appendfsync always",
  question: "A node with appendfsync always crashes and restarts. Does its vote survive?",
  steps: [
    "Alice acquires the lock on exactly a quorum. Each node syncs its vote to disk before responding.",
    "One of her nodes (two in an even-sized cluster) is killed and restarted. Bob tries to acquire the lock, then Alice releases it.",
  ],
  expected: "The votes survive, so Bob is refused while Alice holds the lock. The cost is one fsync per vote.",
  n,
  servers: { args: ["--appendonly", "yes", "--appendfsync", "always"] },

  questions: [
    BARE_MAJORITY,
    {
      id: "always",
      cue: { kind: "fault", act: "kill" },
      before: "killed (SIGKILL)",
      ask: "Nodes that synced their vote for Alice to disk are killed and restarted. Bob requests the lock while she holds it. What is the result?",
      options: REFUSED_OR_NOT,
      answer: (events) => whetherGranted(events, "B"),
    },
  ],

  play: (stage) =>
    restartVoters(stage, {
      ...{ names: ["A", "B"], text: "on nodes that sync every vote", resource: DOOR, ttlMs: TTL_MS },
      ...{ back: "It restored its vote from the append-only file.", restart: RESTART, isGivenBack: true },
      ...{ isKept: true, nodeTimeoutMs: DISK_TIMEOUT_MS },
    }),

  check: (events) => keptChecks(events, DOOR),
};

/** With `appendfsync everysec`: a vote is on disk a second later, or much later. */
export const restartEverysec: Scenario = {
  id: "restart-everysec",
  title: "Restart with appendfsync everysec",
  question: "appendfsync everysec can lose a second of votes in a power failure. What if only the process is killed?",
  steps: [
    "Alice acquires the lock on exactly a quorum. One of her nodes (two in an even-sized cluster) is killed and restarted. Bob tries to acquire the lock.",
    "Carol and Dave repeat this with disks so slow that Redis postpones its writes.",
  ],
  expected:
    "A vote that has reached the operating system survives a process crash. With a slow disk it may not get that far, so Carol and Dave both hold the lock. everysec does not replace the restart guard.",
  n,
  servers: { args: ["--appendonly", "yes", "--appendfsync", "everysec"], hasShim: true },

  questions: [
    BARE_MAJORITY,
    {
      id: "everysec",
      cue: { kind: "fault", act: "kill" },
      before: "killed (SIGKILL)",
      ask: "Nodes that sync every second are killed and restarted just after voting for Alice. Bob requests the lock while she holds it. What is the result?",
      options: REFUSED_OR_NOT,
      answer: (events) => whetherGranted(events, "B"),
    },
    {
      id: "slow-disk",
      cue: { kind: "fault", act: "disk" },
      before: "disk slowed",
      ask: "Now slow disks make Redis postpone its writes. Nodes that voted for Carol are killed and restarted. Dave requests the lock while she holds it. What is the result?",
      options: REFUSED_OR_NOT,
      answer: (events) => whetherGranted(events, "D"),
    },
  ],

  async play(stage) {
    const common = { ttlMs: TTL_MS, restart: RESTART, isGivenBack: true };
    await restartVoters(stage, {
      ...common,
      ...{ names: ["A", "B"], text: "on nodes with fast disks", resource: DOOR },
      isKept: true,
      back: "The write had reached the operating system, so its vote survived.",
    });
    const { machines } = stage;
    const { shimProblem } = machines;
    if (shimProblem !== null) {
      stage.record.note({ kind: "left_out", text: "the slow disk", because: shimProblem });
      return;
    }
    await restartVoters(stage, {
      ...common,
      ...{ names: ["C", "D"], text: "on nodes with slow disks", resource: SECOND_DOOR },
      prepare: (nodes) => Promise.all(nodes.map((node) => waitsForDisk(stage, node))).then(() => {}),
      repair: (node) => machines.slowDisk(node, 0),
      back: "The write was still waiting for the disk, so its vote is lost.",
    });
  },

  check(events) {
    const kept = keptChecks(events, DOOR);
    if (of(events, "left_out").length > 0) return kept;
    return {
      ...kept,
      "With slow disks, Carol and Dave held the lock at the same time": hadTwoHolders(events, SECOND_DOOR),
    };
  },
};

function keptChecks(events: readonly LabEvent[], resource: string): ReturnType<Scenario["check"]> {
  const [held, next] = of(events, "granted").filter((event) => event.resource === resource);
  // A refusal in which no master reports a holder only shows a busy machine, see `tryAcquire`.
  const refused = of(events, "refused").find(
    (event) => event.client === "B" && event.resource === resource && countOf("refused", event) > 0,
  );
  const heldUntilMs = judge(events).claims.find(({ id }) => id === held?.id)?.untilMs ?? 0;
  const restarted = of(events, "fault").filter(({ act, fsyncMs }) => act === "heal" && fsyncMs === undefined);
  const isBack = restarted.some(({ atMs, target }) =>
    of(events, "node").some(
      (event) =>
        target === `node ${event.node}` &&
        event.atMs > atMs &&
        event.keys.some((key) => key.resource === resource && key.holder === held?.holder),
    ),
  );
  return {
    "A restarted node still had Alice's key": isBack,
    "Bob was refused while Alice held the lock": refused !== undefined && refused.atMs < heldUntilMs,
    "Bob acquired the lock after Alice released it, with no overlap":
      next?.client === "B" && !hadTwoHolders(events, resource),
  };
}

/** Makes a server's disk slow and waits until the server notices: until then it writes at once. */
async function waitsForDisk(stage: Stage, node: string): Promise<void> {
  const { machines } = stage;
  machines.slowDisk(node, NEVER_MS);
  const deadline = stage.record.tookMs + WAITING_WITHIN_MS;
  for (;;) {
    await machines.ask(node, ["SET", "lab:unrelated", "", "PX", "1000"]);
    if (((await machines.ask(node, ["EVAL", PENDING, "0"])) ?? ":0") !== ":0") return;
    if (stage.record.tookMs > deadline)
      throw new Error(`Node ${node} had no pending fsync within ${formatDuration(WAITING_WITHIN_MS)}.`);
    await stage.pauseMs(LOOK_EVERY_MS);
  }
}
