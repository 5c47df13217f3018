import { LAB_NODES_MAX, type LabEvent } from "@/lib/api/contract";
import { grantTo, hadTwoHolders, triesOf } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR } from "../stage";

const TTL_MS = 10_000;

const WINNERS = ["Nobody", "Only A", "Only B", "Both"];

/** Two clients that can reach different masters. */
export const partition: Scenario = {
  id: "partition",
  title: "A cut through the network",
  question: "Two clients are cut off from different masters. Can both win? Can it be that nobody can?",
  steps: [
    "A reaches a bare majority of the masters, B the others. Both ask for one lock.",
    "Now neither of them reaches a majority. Both ask for another lock.",
    "The network is mended, and B asks again.",
  ],
  expected:
    "Only the client on the side of the majority wins. In the dead zone nobody does, until the network is mended.",
  n: { least: 3, most: LAB_NODES_MAX, usual: 5 },

  questions: [
    {
      id: "majority",
      cue: { kind: "fault", act: "cut" },
      before: "cut: bytes are held both ways",
      ask: "A reaches a bare majority of the masters, B the others. Both ask for one lock. Who wins?",
      options: WINNERS,
      answer: (events) => winnerOf(events, DOOR),
    },
    {
      id: "dead-zone",
      cue: { kind: "fault", act: "heal" },
      before: "mended: held bytes arrive",
      ask: "Now neither of them reaches a majority. Both ask for another lock. Who wins?",
      options: WINNERS,
      answer: (events) => winnerOf(events, SECOND_DOOR),
    },
  ],

  async play(stage) {
    const { nodes, quorum } = stage;
    const [left, right] = await Promise.all([stage.enter("A", "on one side"), stage.enter("B", "on the other side")]);
    const rest = (side: readonly string[]) => nodes.filter((node) => !side.includes(node));
    const most = stage.pick(quorum);
    left.network.cut(rest(most));
    right.network.cut(most);
    const [won, lost] = await Promise.all([left.tryAcquire(DOOR, TTL_MS), right.acquire(DOOR, TTL_MS)]);
    if (won.kind === "granted" && lost.kind === "refused") {
      stage.show(`A reaches ${most.join(", ")}, a majority, and wins. B does not, and is refused.`);
    }
    await left.network.mend(rest(most));
    await right.network.mend(most);
    await Promise.all([left.reach(nodes), right.reach(nodes)]);
    const few = stage.pick(quorum - 1);
    const others = rest(few).slice(0, quorum - 1);
    left.network.cut(rest(few));
    right.network.cut(rest(others));
    const both = await Promise.all([left.acquire(SECOND_DOOR, TTL_MS), right.acquire(SECOND_DOOR, TTL_MS)]);
    if (both.every(({ kind }) => kind === "refused")) {
      stage.show(
        `A reaches ${few.join(", ")} and B ${others.join(", ")}. Neither is a majority, so nobody can have it.`,
      );
    }
    await left.network.mend(rest(few));
    await right.network.mend(rest(others));
    await right.reach(nodes);
    await stage.untilFree(SECOND_DOOR);
    const after = await right.tryAcquire(SECOND_DOOR, TTL_MS);
    if (after.kind === "granted") stage.show("The network is mended. B asks again and wins.");
  },

  check(events) {
    const kindsOf = (client: string, resource: string) =>
      triesOf(events, client).flatMap((event) => (event.resource === resource ? [event.kind] : []));
    return {
      "A won on the side of the majority": kindsOf("A", DOOR).at(-1) === "granted",
      "B was refused on the other side": kindsOf("B", DOOR).join() === "refused",
      "In the dead zone both were refused":
        kindsOf("A", SECOND_DOOR).join() === "refused" && kindsOf("B", SECOND_DOOR)[0] === "refused",
      "Once the network was mended B won": kindsOf("B", SECOND_DOOR).at(-1) === "granted",
      "No two believed to hold one lock": grantTo(events, "A") !== undefined && !hadTwoHolders(events),
    };
  },
};

/** By the results of both clients during the partition. @returns index into WINNERS */
function winnerOf(events: readonly LabEvent[], resource: string): number | null {
  const asked = events.findIndex((event) => "resource" in event && event.resource === resource);
  const mended = events.findIndex((event, index) => index > asked && event.kind === "fault" && event.act === "heal");
  const before = events.slice(0, mended < 0 ? undefined : mended);
  const told = ["A", "B"].map((client) => triesOf(before, client).findLast((event) => event.resource === resource));
  if (told.includes(undefined)) return null;
  const [left, right] = told.map((event) => event?.kind === "granted");
  return (left === true ? 1 : 0) + (right === true ? 2 : 0);
}
