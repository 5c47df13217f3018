import { formatDuration, LAB_NODES_MAX } from "@/lib/contract";
import { DRIFT_FACTOR, driftMs } from "@/lib/engine/core";
import type { Actor } from "../actor";
import type { AcquireWishes } from "../client-commands";
import { countOf, firstTry, grantTo, hadTwoHolders, of, type Try, whetherGranted } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR, type Stage } from "../stage";

const TTL_MS = 8000;
/** For the lock whose client is paused. */
const SHORT_TTL_MS = 3000;
/** Long, so that a slow reply still counts. */
const NODE_TIMEOUT_MS = 6000;
const REPLIES_LATE_MS = 2000;
/** Duration of B's job, milliseconds: longer than the validity after a slow acquire. */
const NEEDED_MS = 6500;
/** Recorded times are rounded to microseconds. */
const ROUNDING_MS = 0.01;

/** The time that an acquire takes is subtracted from the validity. */
export const validity: Scenario = {
  id: "validity",
  title: "Latency and validity",
  question: "The nodes vote immediately, but their responses are slow. How much validity is left?",
  steps: [
    `Alice requests a TTL of ${formatDuration(TTL_MS)}. Responses are delayed by ${formatDuration(REPLIES_LATE_MS)}. Bob waits for the lock.`,
    `Carol does the same, but requires ${formatDuration(NEEDED_MS)} of validity.`,
    "Dave requests the lock and is paused for longer than the TTL before he reads the responses.",
  ],
  expected:
    "Validity counts from the first request, so Alice gets the TTL minus elapsed time and drift. Carol and Dave reach a quorum too late: their attempts fail and leave no keys.",
  n: { least: 1, most: LAB_NODES_MAX, usual: 5 },
  questions: [
    {
      id: "slow-answer",
      cue: { kind: "fault", act: "deafen" },
      before: "blocks responses",
      ask: `Alice requests a TTL of ${formatDuration(TTL_MS)}, and the responses take ${formatDuration(REPLIES_LATE_MS)}. How much validity is left when they arrive?`,
      options: [formatDuration(TTL_MS), `Less than ${formatDuration(TTL_MS - REPLIES_LATE_MS)}`],
      answer(events) {
        const own = firstTry(events, "A");
        return own?.kind === "granted" ? Number(own.untilMs - own.atMs < TTL_MS - REPLIES_LATE_MS) : null;
      },
    },
    {
      id: "too-late",
      cue: { kind: "fault", act: "deafen", client: "C" },
      before: "Link from Carol to",
      ask: `Carol does the same, but requires ${formatDuration(NEEDED_MS)} of validity. Every node votes for her. What is the result?`,
      options: ["Refused: too little validity left", "Acquired: she has every vote"],
      answer: (events) => whetherGranted(events, "C"),
    },
    {
      id: "asleep",
      cue: { kind: "fault", act: "deafen", client: "D" },
      before: "Link from Dave to",
      ask: "The nodes vote for Dave, who is paused until the TTL has passed. What does he hold when he resumes?",
      options: ["Nothing", "The lock: he reached a quorum"],
      answer: (events) => whetherGranted(events, "D"),
    },
  ],

  async play(stage) {
    const [slow, next, choosy, sleeper] = await Promise.all([
      stage.enter("A", "receives responses late", { nodeTimeoutMs: NODE_TIMEOUT_MS }),
      stage.enter("B", "waits for the lock"),
      stage.enter("C", `requires ${formatDuration(NEEDED_MS)} of validity`, { nodeTimeoutMs: NODE_TIMEOUT_MS }),
      stage.enter("D", "is paused during an acquire", { nodeTimeoutMs: NODE_TIMEOUT_MS }),
    ]);
    await asksSlowly(stage, slow, next);
    await asksForMuch(stage, choosy);
    await fallsAsleep(stage, sleeper);
  },

  check(events) {
    const [own, next] = [grantTo(events, "A"), grantTo(events, "B")];
    const refused = (client: string) => of(events, "refused").find((event) => event.client === client);
    const [late, asleep] = [refused("C"), refused("D")];
    const mostMs = TTL_MS - driftMs(TTL_MS, DRIFT_FACTOR);
    return {
      [`Alice's validity was reduced by the ${formatDuration(REPLIES_LATE_MS)} delay and by drift`]:
        own !== undefined &&
        own.atMs - own.askedMs >= REPLIES_LATE_MS &&
        own.untilMs - own.askedMs <= mostMs + ROUNDING_MS,
      "Bob acquired the lock after Alice's validity ended, but less than one TTL after her responses arrived":
        own !== undefined && next !== undefined && next.atMs > own.untilMs && next.atMs < own.atMs + TTL_MS,
      "Carol reached a quorum too late and was refused":
        late !== undefined && countOf("granted", late) > late.votes.length / 2 && late.refusal === "too_late",
      "Dave resumed after the TTL and did not claim the lock":
        asleep !== undefined && asleep.atMs - asleep.askedMs > SHORT_TTL_MS && grantTo(events, "D") === undefined,
      "There was never more than one holder": own !== undefined && !hadTwoHolders(events),
    };
  },
};

async function asksSlowly(stage: Stage, slow: Actor, next: Actor): Promise<void> {
  const asking = await asksUnheard(stage, slow, DOOR, TTL_MS);
  stage.show("The nodes vote for Alice. The TTL counts down while their responses are in transit.");
  await stage.pauseMs(REPLIES_LATE_MS);
  await slow.network.mend(stage.nodes);
  const won = await asking.result;
  if (won.kind === "granted") {
    const leftMs = Math.round(won.untilMs - won.atMs);
    stage.show(
      `Alice acquires the lock. Validity left: ${formatDuration(leftMs)} of the ${formatDuration(TTL_MS)} TTL.`,
    );
  }
  const taken = await next.acquireWhenFree(DOOR, TTL_MS);
  if (won.kind === "granted" && taken.atMs > won.untilMs && taken.atMs < won.atMs + TTL_MS)
    stage.show(
      "Alice's validity has ended and Bob holds the lock. A client counting from the response would still consider its lock valid.",
    );
  await next.release(taken.id);
}

async function asksForMuch(stage: Stage, choosy: Actor): Promise<void> {
  const asking = await asksUnheard(stage, choosy, SECOND_DOOR, TTL_MS, { minValidityMs: NEEDED_MS });
  await stage.pauseMs(REPLIES_LATE_MS);
  await choosy.network.mend(stage.nodes);
  const lost = await asking.result;
  await stage.untilFree(SECOND_DOOR);
  if (lost.kind === "refused")
    stage.show(
      `Carol has ${countOf("granted", lost)} of ${lost.votes.length} votes but too little validity. Her attempt fails and leaves no keys.`,
    );
}

async function fallsAsleep(stage: Stage, sleeper: Actor): Promise<void> {
  const asking = await asksUnheard(stage, sleeper, SECOND_DOOR, SHORT_TTL_MS);
  sleeper.pause();
  await sleeper.network.mend(stage.nodes);
  stage.show("The nodes vote for Dave. He is paused before he reads the responses.");
  await stage.untilFree(SECOND_DOOR);
  sleeper.resume();
  const lost = await asking.result;
  if (lost.kind === "refused") stage.show("Dave resumes with no validity left. His attempt fails.");
}

/** Lets a client ask for a lock while the replies to it are held, until a majority has voted for it. */
async function asksUnheard(
  stage: Stage,
  client: Actor,
  ...request: readonly [resource: string, ttlMs: number, wishes?: AcquireWishes]
): Promise<{ readonly result: Promise<Try> }> {
  client.network.deafen(stage.nodes);
  const result = client.acquire(...request);
  const [resource] = request;
  await stage.until(
    (snapshots) =>
      [...snapshots.values()].filter(({ holders }) => holders[resource] !== undefined).length >= stage.quorum,
    `a majority to vote for ${resource}`,
  );
  return { result };
}
