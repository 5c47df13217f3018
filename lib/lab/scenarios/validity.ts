import { LAB_NODES_MAX } from "@/lib/api/contract";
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
  title: "A slow win is a short lock",
  question: "The masters vote at once, and their answers take long. From when on does the time of the lock run?",
  steps: [
    `A asks for ${TTL_MS} ms. The replies are held for ${REPLIES_LATE_MS} ms. B waits for the lock.`,
    `C asks the same way, and needs ${NEEDED_MS} ms to be left.`,
    "D asks, and its process is stopped before it hears the replies, for longer than its lock lives.",
  ],
  expected:
    "Time runs from the first request, so A's lock is shorter by what the answers took and by the drift. C and D won too late, which is a loss: they claim nothing and leave nothing.",
  n: { least: 1, most: LAB_NODES_MAX, usual: 5 },
  questions: [
    {
      id: "slow-answer",
      cue: { kind: "fault", act: "deafen" },
      before: "loses replies",
      ask: `A asks for ${TTL_MS} ms, and the answers take ${REPLIES_LATE_MS} ms. For how long does it believe when it hears them?`,
      options: [`For ${TTL_MS} ms`, `For less than ${TTL_MS - REPLIES_LATE_MS} ms`],
      answer(events) {
        const own = firstTry(events, "A");
        return own?.kind === "granted" ? Number(own.untilMs - own.atMs < TTL_MS - REPLIES_LATE_MS) : null;
      },
    },
    {
      id: "too-late",
      cue: { kind: "fault", act: "deafen", client: "C" },
      before: "link of C to",
      ask: `C asks the same way, and needs ${NEEDED_MS} ms to be left. Every master votes for it. What is it told?`,
      options: ["Refused: it has won too late", "Granted: it has every vote"],
      answer: (events) => whetherGranted(events, "C"),
    },
    {
      id: "asleep",
      cue: { kind: "fault", act: "deafen", client: "D" },
      before: "link of D to",
      ask: "The masters vote for D, and D sleeps until its lock has expired. What does it claim when it wakes?",
      options: ["Nothing", "The lock: it has won"],
      answer: (events) => whetherGranted(events, "D"),
    },
  ],

  async play(stage) {
    const [slow, next, choosy, sleeper] = await Promise.all([
      stage.enter("A", "hears late", { nodeTimeoutMs: NODE_TIMEOUT_MS }),
      stage.enter("B", "waits for the lock"),
      stage.enter("C", `needs ${NEEDED_MS} ms`, { nodeTimeoutMs: NODE_TIMEOUT_MS }),
      stage.enter("D", "falls asleep in the middle of its acquire", { nodeTimeoutMs: NODE_TIMEOUT_MS }),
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
      [`A heard after ${REPLIES_LATE_MS} ms and believed for what was left, less the drift`]:
        own !== undefined &&
        own.atMs - own.askedMs >= REPLIES_LATE_MS &&
        own.untilMs - own.askedMs <= mostMs + ROUNDING_MS,
      "B was granted the lock when A's time was over, and while a client that counts from the answer would still believe":
        own !== undefined && next !== undefined && next.atMs > own.untilMs && next.atMs < own.atMs + TTL_MS,
      "C had its majority, too late, and was refused":
        late !== undefined && countOf("granted", late) > late.votes.length / 2 && late.refusal === "too_late",
      "D woke after its lock had expired and claimed nothing":
        asleep !== undefined && asleep.atMs - asleep.askedMs > SHORT_TTL_MS && grantTo(events, "D") === undefined,
      "No two held the lock": own !== undefined && !hadTwoHolders(events),
    };
  },
};

async function asksSlowly(stage: Stage, slow: Actor, next: Actor): Promise<void> {
  const asking = await asksUnheard(stage, slow, DOOR, TTL_MS);
  stage.show("The masters vote for A. Their replies are on their way, and the time of the keys runs.");
  await stage.pauseMs(REPLIES_LATE_MS);
  await slow.network.mend(stage.nodes);
  const won = await asking.result;
  if (won.kind === "granted") {
    const leftMs = Math.round(won.untilMs - won.atMs);
    stage.show(`A hears that it has won, and believes for ${leftMs} ms more, not for ${TTL_MS}.`);
  }
  const taken = await next.acquireWhenFree(DOOR, TTL_MS);
  if (won.kind === "granted" && taken.atMs > won.untilMs && taken.atMs < won.atMs + TTL_MS)
    stage.show("A's time is over and B holds the lock. A client that counts from the answer would still believe.");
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
      `C has ${countOf("granted", lost)} of ${lost.votes.length} votes and not enough time: a loss. It has left none of them behind.`,
    );
}

async function fallsAsleep(stage: Stage, sleeper: Actor): Promise<void> {
  const asking = await asksUnheard(stage, sleeper, SECOND_DOOR, SHORT_TTL_MS);
  sleeper.pause();
  await sleeper.network.mend(stage.nodes);
  stage.show("The masters vote for D. Their replies lie at its door, and it is asleep.");
  await stage.untilFree(SECOND_DOOR);
  sleeper.resume();
  const lost = await asking.result;
  if (lost.kind === "refused") stage.show("D wakes, finds that its time is over, and claims nothing.");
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
    (sights) => [...sights.values()].filter(({ holders }) => holders[resource] !== undefined).length >= stage.quorum,
    `a majority to vote for ${resource}`,
  );
  return { result };
}
