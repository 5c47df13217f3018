import { LAB_NODES_MAX, type LabEvent } from "@/lib/api/contract";
import { countOf, grantTo, of, type Refusal, triesOf } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR } from "../stage";

const TTL_MS = 20_000;
/** Time limit of A, milliseconds: until then its votes are on the masters, and must be read there. */
const PATIENT_MS = 2000;

/** Nodes that voted, and whose replies were lost. */
export const replyLost: Scenario = {
  id: "reply-lost",
  title: "The vote was cast, the reply was lost",
  question:
    "A majority of the masters grants A its lock, and A never hears of it. Is the lock blocked until it expires?",
  steps: [
    "Replies from a majority of the masters to A and to X are held; their requests pass.",
    "A asks with this engine, is refused, and releases everywhere, also where it heard nothing.",
    "X sends SET NX PX to one of them by itself, hears nothing and goes away. B then asks for both locks.",
  ],
  expected:
    "A's votes are seen on the masters and gone again, so B gets the lock at once. What X left behind stays there.",
  n: { least: 3, most: LAB_NODES_MAX, usual: 5 },

  questions: [
    {
      id: "left-behind",
      cue: { kind: "fault", act: "deafen" },
      before: "loses replies",
      ask: "A majority will vote for A, and A will not hear it. What does A leave on the masters when it is refused?",
      options: ["Its lock, until that expires", "Nothing: it releases also where it heard nothing"],
      answer(events, n) {
        const next = grantTo(events, "B", DOOR);
        return next === undefined ? null : Number(countOf("granted", next) === n);
      },
    },
    {
      id: "careless",
      cue: { kind: "raw", command: `SET ${SECOND_DOOR}` },
      before: `SET ${SECOND_DOOR}`,
      ask: "X sends SET NX PX to one master by itself, hears nothing and goes away. What does that master tell B?",
      options: ["That the lock is free", "That somebody holds it"],
      answer(events) {
        const [raw] = of(events, "raw");
        const asked = events.findLast((event) => "resource" in event && event.resource === SECOND_DOOR);
        return raw === undefined || asked === undefined ? null : Number(refusedBy(asked, raw.node));
      },
    },
  ],

  async play(stage) {
    const { nodes, quorum } = stage;
    const [client, careless, next] = await Promise.all([
      stage.enter("A", "has this engine", { nodeTimeoutMs: PATIENT_MS }),
      stage.enter("X", "sends SET NX PX by itself and releases nothing it was not granted"),
      stage.enter("B", "comes next"),
    ]);
    const unheard = stage.pick(quorum);
    client.network.deafen(unheard);
    careless.network.deafen(unheard);
    const asking = client.acquire(DOOR, TTL_MS);
    await stage.untilTaken(DOOR, unheard);
    const lost = await asking;
    if (lost.kind === "refused")
      stage.show(`A heard too few votes and is refused. ${unheard.join(", ")} had voted for it.`);
    await stage.untilFree(DOOR);
    stage.show("A has released on every node, also on those that it did not hear: nothing of it is left.");
    const [node = ""] = unheard;
    await careless.raw(node, ["SET", SECOND_DOOR, "careless", "NX", "PX", String(TTL_MS)]);
    await stage.untilTaken(SECOND_DOOR, [node]);
    stage.show(`X has gone away and left its lock on ${node}, where it stays until it expires.`);
    await next.reach(nodes);
    const taken = await next.tryAcquire(DOOR, TTL_MS);
    if (taken.kind === "granted") stage.show("B takes the lock that A was refused.");
    await next.acquire(SECOND_DOOR, TTL_MS);
    await client.network.mend(unheard);
    await careless.network.mend(unheard);
  },

  check(events, n) {
    const [refused] = of(events, "refused").filter(({ client }) => client === "A");
    const [raw] = of(events, "raw");
    const first = grantTo(events, "B", DOOR);
    const silent = new Set(refused?.votes.filter(({ kind }) => kind === "timeout").map(({ node }) => node));
    const second = triesOf(events, "B").find(({ resource }) => resource === SECOND_DOOR);
    return {
      "A was refused, because a majority was silent": silent.size > n / 2,
      "Those that it did not hear had voted for it":
        refused !== undefined && silent.size > 0 && [...silent].every((node) => hadVoted(events, refused, node)),
      "B was then granted the lock by every node": countOf("granted", first) === n,
      "X heard nothing, and its lock refused B on that node":
        raw?.answer === null && second !== undefined && refusedBy(second, raw.node),
    };
  },
};

/** Whether a node had the key of a client before the client was refused. */
function hadVoted(events: readonly LabEvent[], { resource, askedMs, atMs }: Refusal, node: string): boolean {
  const seen = of(events, "node").filter((event) => event.node === node && event.atMs > askedMs && event.atMs < atMs);
  return seen.some(({ keys }) => keys.some((key) => key.resource === resource));
}

function refusedBy(event: LabEvent, node: string): boolean {
  if (event.kind !== "granted" && event.kind !== "refused") return false;
  return event.votes.some((vote) => vote.node === node && vote.kind === "refused");
}
