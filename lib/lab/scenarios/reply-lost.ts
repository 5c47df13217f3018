import { LAB_NODES_MAX, type LabEvent } from "@/lib/contract";
import { countOf, grantTo, of, type Refusal, triesOf } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR } from "../stage";

const TTL_MS = 20_000;
/** Time limit of A, milliseconds: until then its votes are on the masters, and must be read there. */
const PATIENT_MS = 2000;

/** Nodes that voted, and whose replies were lost. */
export const replyLost: Scenario = {
  id: "reply-lost",
  title: "Lost responses",
  question: "A quorum votes for Alice, but the responses are lost. Is the lock blocked until it expires?",
  steps: [
    "Responses from a majority of the nodes to Alice and Xavier are blocked. Their requests still arrive.",
    "Alice, using the console's Redlock client, times out and releases on every node, including those that did not respond.",
    "Xavier sends plain SET NX PX to one node, times out and disconnects. Bob then requests both locks.",
  ],
  expected: "Alice's keys are set and then removed, so Bob acquires her lock immediately. Xavier's key remains.",
  n: { least: 3, most: LAB_NODES_MAX, usual: 5 },

  questions: [
    {
      id: "left-behind",
      cue: { kind: "fault", act: "deafen" },
      before: "blocks responses",
      ask: "A quorum votes for Alice, but the responses are lost. What does her failed attempt leave on the nodes?",
      options: ["Her keys, until they expire", "Nothing: she releases on every node"],
      answer(events, n) {
        const next = grantTo(events, "B", DOOR);
        return next === undefined ? null : Number(countOf("granted", next) === n);
      },
    },
    {
      id: "careless",
      cue: { kind: "raw", command: `SET ${SECOND_DOOR}` },
      before: `SET ${SECOND_DOOR}`,
      ask: "Xavier sends plain SET NX PX to one node, times out and disconnects. How does that node respond to Bob?",
      options: ["The lock is free", "The lock is held"],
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
      stage.enter("A", "uses the console's Redlock client", { nodeTimeoutMs: PATIENT_MS }),
      stage.enter("X", "uses plain SET NX PX and does not release after a timeout"),
      stage.enter("B", "requests the lock next"),
    ]);
    const unheard = stage.pick(quorum);
    client.network.deafen(unheard);
    careless.network.deafen(unheard);
    const asking = client.acquire(DOOR, TTL_MS);
    await stage.untilTaken(DOOR, unheard);
    const lost = await asking;
    if (lost.kind === "refused")
      stage.show(`Alice received too few votes and is refused, although ${unheard.join(", ")} voted for her.`);
    await stage.untilFree(DOOR);
    stage.show("Alice released on every node, including those that did not respond. None of her keys remain.");
    const [node = ""] = unheard;
    await careless.raw(node, ["SET", SECOND_DOOR, "careless", "NX", "PX", String(TTL_MS)]);
    await stage.untilTaken(SECOND_DOOR, [node]);
    stage.show(`Xavier disconnected. His key remains on node ${node} until it expires.`);
    await next.reach(nodes);
    const taken = await next.tryAcquire(DOOR, TTL_MS);
    if (taken.kind === "granted") stage.show("Bob acquires the lock that Alice was refused.");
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
      "Alice was refused because a majority timed out": silent.size > n / 2,
      "The nodes that timed out had voted for her":
        refused !== undefined && silent.size > 0 && [...silent].every((node) => hadVoted(events, refused, node)),
      "Bob then acquired the lock on every node": countOf("granted", first) === n,
      "Xavier timed out, and his key blocked Bob on that node":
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
