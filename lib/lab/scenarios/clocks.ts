import { formatDuration, LAB_NODES_MAX, type LabEvent, type LabVote } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { summarizeRefusal } from "../actor";
import { judge } from "../judge";
import { BARE_MAJORITY } from "../questions";
import { grantTo, of, whetherGranted } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR, type Stage } from "../stage";

const TTL_MS = 8000;
const STEP_MS = 20_000;
/** The clocks of one machine are equal, but a busy one reads them late, milliseconds. */
const AGREE_MS = 500;
const FENCED = "fenced ledger";
const TRIES_MAX = 10;
const AGAIN_MS = 200;

const NEXT_ACT = "The clocks are restored";

/** Keys expire by the wall clock of their master, which an administrator or a broken time server can set. */
export const clocks: Scenario = {
  id: "clocks",
  title: "Clock skew",
  question: "Keys expire by each node's wall clock. What happens when that clock jumps?",
  steps: [
    "Every node's clock is measured.",
    `Alice acquires a lock on exactly a quorum. The clock of one of those nodes (two in an even-sized cluster) jumps ${formatDuration(STEP_MS)} ahead. Bob tries with the console's Redlock client, Xavier with plain SET NX PX.`,
    "Carol acquires another lock. The clocks of a majority jump ahead. Dave tries to acquire it.",
  ],
  expected:
    "Comparing clocks exposes a skewed minority: Xavier takes Alice's lock, but Bob is refused. A skewed majority goes undetected, so Carol and Dave both hold the lock. Fencing tokens still order their writes.",
  n: { least: 3, most: LAB_NODES_MAX, usual: 5 },
  servers: { hasShim: true },
  questions: [
    BARE_MAJORITY,
    {
      id: "minority",
      cue: { kind: "fault", act: "clock" },
      before: "clock set",
      ask: "The clock jumps ahead on one of Alice's nodes (two in an even-sized cluster), expiring her key. Bob compares clocks; Xavier does not. Who acquires the lock while Alice holds it?",
      options: ["Nobody", "Only Xavier", "Only Bob", "Both"],
      answer(events, n) {
        const answers = of(events, "raw").filter(({ client }) => client === "X");
        if (answers.length < n) return null;
        const isTaken = answers.filter(({ answer }) => answer === "+OK").length >= quorumOf(n);
        const isGranted = grantTo(events, "B") !== undefined;
        return (isTaken ? 1 : 0) + (isGranted ? 2 : 0);
      },
    },
    {
      id: "majority",
      cue: { kind: "told", step: "clocks_restored" },
      before: NEXT_ACT,
      ask: "Now the clocks of a majority jump ahead together while Carol holds the lock. Dave compares clocks. What is his result?",
      options: ["Refused: he detects the skew", "Acquired: two holders"],
      answer: (events) => (grantTo(events, "D") === undefined ? whetherGranted(events, "D") : 1),
    },
  ],

  async play(stage) {
    await stage.untilEvent(
      (events) => of(events, "clock").find(() => measured(events) === stage.nodes.length),
      "every clock to be measured",
    );
    stage.show("All clocks are measured.");
    const { shimProblem } = stage.machines;
    if (shimProblem !== null) {
      stage.show(`Clock skew is emulated in this run: ${shimProblem}.`);
    }
    await minority(stage);
    await majority(stage);
  },

  check(events, n) {
    // The first reading of each clock.
    const first = [
      ...new Map(
        of(events, "clock")
          .toReversed()
          .map(({ node, offsetMs }) => [node, offsetMs]),
      ).values(),
    ];
    const [own, held, next] = ["A", "C", "D"].map((client) => grantTo(events, client));
    const asked = of(events, "refused").filter(({ client }) => client === "B");
    const taken = of(events, "raw").filter(({ answer }) => answer === "+OK");
    const { overlaps } = judge(events);
    const jumped = of(events, "fault").filter(({ act }) => act === "clock");
    return {
      [`All measured clocks agreed within ${AGREE_MS}ms`]:
        first.length === n && Math.max(...first) - Math.min(...first) <= AGREE_MS,
      "Every clock jump was measured": jumped.length > 0 && of(events, "clock").filter(isAhead).length >= jumped.length,
      "Xavier reached a quorum while Alice's lock was valid":
        own !== undefined && taken.length >= quorumOf(n) && taken.every(({ atMs }) => atMs < own.untilMs),
      "Bob was refused and identified the skewed clock":
        grantTo(events, "B") === undefined && asked.some(({ votes }) => votes.some(isAboutClock)),
      "With a skewed majority, Carol and Dave held the lock at the same time":
        overlaps.length === 1 && overlaps.every((each) => each.first.resource === SECOND_DOOR),
      "Dave's fencing token was higher, so Carol's late write was rejected":
        (held?.fence ?? Number.POSITIVE_INFINITY) < (next?.fence ?? 0) &&
        of(events, "write")
          .map(({ client, isAccepted }) => `${client} ${isAccepted}`)
          .join() === "D true,C false",
    };
  },
};

function isAboutClock({ kind, code }: LabVote): boolean {
  return kind === "error" && code === "clock";
}

function measured(events: Parameters<typeof of>[0]): number {
  return new Set(of(events, "clock").map(({ node }) => node)).size;
}

/** Sets the clocks of nodes, and waits until the observer has measured that. */
async function setClocks(stage: Stage, nodes: readonly string[], aheadMs: number): Promise<void> {
  for (const node of nodes) await stage.machines.setClock(node, aheadMs);
  const isMeasured = (events: readonly LabEvent[]): boolean => {
    const latest = new Map(of(events, "clock").map((event) => [event.node, event]));
    return nodes.every((node) => {
      const event = latest.get(node);
      return event !== undefined && isAhead(event) === aheadMs > 0;
    });
  };
  await stage.untilEvent((events) => (isMeasured(events) ? events.at(-1) : undefined), "the clocks to be measured");
}

function isAhead({ offsetMs }: { readonly offsetMs: number }): boolean {
  return offsetMs > STEP_MS / 2;
}

async function minority(stage: Stage): Promise<void> {
  const { nodes, quorum, machines } = stage;
  const [holder, rival, careless] = await Promise.all([
    stage.enter("A", "holds the lock"),
    stage.enter("B", "uses the console's Redlock client, which compares clocks"),
    stage.enter("X", "uses plain SET NX PX"),
  ]);
  const voters = stage.pick(quorum);
  const others = nodes.filter((node) => !voters.includes(node));
  holder.network.cut(others);
  await holder.acquireFree(DOOR, TTL_MS);
  const wrong = voters.slice(0, 2 * quorum - nodes.length);
  await setClocks(stage, wrong, STEP_MS);
  await stage.untilFree(DOOR, wrong);
  stage.show(`The clock jumped ahead on ${wrong.join(", ")}, so Alice's key expired early there.`);
  // With emulated clocks no vote is refused as late, so the client must read the clocks.
  if (machines.shimProblem !== null) await rival.readClocks();
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    const asked = await rival.acquire(DOOR, TTL_MS);
    if (asked.kind === "granted") break;
    const found = asked.votes.filter(isAboutClock);
    stage.show(
      found.length === 0
        ? "Bob is refused. The skewed node treats his first request as stale, but the cause is not known yet."
        : `Bob is refused: ${summarizeRefusal(asked)}.`,
    );
    if (found.length > 0) break;
    await stage.pauseMs(AGAIN_MS);
    // Also reads the clocks: on a busy machine the first readings may have been too slow to be used.
    await rival.reach(nodes);
  }
  const granted: string[] = [];
  for (const node of nodes) {
    const answer = await careless.raw(node, ["SET", DOOR, "careless", "NX", "PX", String(TTL_MS)]);
    if (answer === "+OK") granted.push(node);
  }
  await stage.untilTaken(DOOR, granted);
  const isMost = granted.length >= stage.quorum;
  stage.show(
    `Xavier got ${granted.length} of ${nodes.length} votes${isMost ? ", enough to hold the lock alongside Alice" : ""}.`,
  );
  await setClocks(stage, wrong, 0);
  await holder.network.mend(others);
  stage.show(`${NEXT_ACT}. Carol is next, with another lock.`, "clocks_restored");
}

async function majority(stage: Stage): Promise<void> {
  const { quorum, machines } = stage;
  const [holder, next, fenced] = await Promise.all([
    stage.enter("C", "holds another lock"),
    stage.enter("D", "uses the console's Redlock client"),
    stage.ledger(FENCED, true),
  ]);
  const held = await holder.acquireFree(SECOND_DOOR, TTL_MS, { fencing: true });
  const wrong = stage.pick(quorum);
  await setClocks(stage, wrong, STEP_MS);
  await stage.untilFree(SECOND_DOOR, wrong);
  stage.show(`The clocks of a majority (${wrong.join(", ")}) jumped ahead together.`);
  if (machines.shimProblem !== null) await next.readClocks();
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    const taken = await next.acquire(SECOND_DOOR, TTL_MS, { fencing: true });
    if (taken.kind === "refused") {
      await stage.pauseMs(AGAIN_MS);
      continue;
    }
    stage.show(
      "Dave acquires the lock while Carol's is still valid: two holders. The skewed clocks agree with each other.",
    );
    const task = { port: fenced.port, isFenced: true, workMs: 0, isCareful: false };
    await next.write(taken.id, task);
    await holder.write(held.id, task);
    return;
  }
  stage.show("Dave was refused on every attempt.");
}
