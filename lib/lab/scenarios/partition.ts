import { LAB_NODES_MAX, type LabEvent } from "@/lib/contract";
import { grantTo, hadTwoHolders, triesOf } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR } from "../stage";

const TTL_MS = 10_000;

const WINNERS = ["Nobody", "Only Alice", "Only Bob", "Both"];

/** Two clients that can reach different masters. */
export const partition: Scenario = {
  id: "partition",
  title: "Network partition",
  question: "Two clients are partitioned from different nodes. Can both acquire the lock? Can both be refused?",
  steps: [
    "Alice reaches exactly a quorum, Bob the other nodes. Both request the same lock.",
    "Neither client reaches a quorum. Both request another lock.",
    "The network is restored and Bob retries.",
  ],
  expected:
    "Only the client on the majority side acquires the lock. If neither side has a quorum, both are refused until the network is restored.",
  n: { least: 3, most: LAB_NODES_MAX, usual: 5 },

  questions: [
    {
      id: "majority",
      cue: { kind: "fault", act: "cut" },
      before: "cut: traffic blocked in both directions",
      ask: "Alice reaches exactly a quorum, Bob the other nodes. Both request the same lock. Who acquires it?",
      options: WINNERS,
      answer: (events) => winnerOf(events, DOOR),
    },
    {
      id: "dead-zone",
      cue: { kind: "fault", act: "heal" },
      before: "restored: delayed traffic arrives",
      ask: "Now neither client reaches a quorum. Both request another lock. Who acquires it?",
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
      stage.show(`Alice reaches a quorum (${most.join(", ")}) and acquires ${DOOR}. Bob is refused.`);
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
        `Both request another lock, ${SECOND_DOOR}. Alice reaches ${few.join(", ")}; Bob reaches ${others.join(", ")}. Neither has a quorum, so both are refused.`,
      );
    }
    await left.network.mend(rest(few));
    await right.network.mend(rest(others));
    await right.reach(nodes);
    await stage.untilFree(SECOND_DOOR);
    const after = await right.tryAcquire(SECOND_DOOR, TTL_MS);
    if (after.kind === "granted") stage.show(`The network is restored. Bob retries and acquires ${SECOND_DOOR}.`);
  },

  check(events) {
    const kindsOf = (client: string, resource: string) =>
      triesOf(events, client).flatMap((event) => (event.resource === resource ? [event.kind] : []));
    return {
      "Alice acquired the lock on the majority side": kindsOf("A", DOOR).at(-1) === "granted",
      "Bob was refused on the minority side": kindsOf("B", DOOR).join() === "refused",
      "Without a quorum, both were refused":
        kindsOf("A", SECOND_DOOR).join() === "refused" && kindsOf("B", SECOND_DOOR)[0] === "refused",
      "Bob acquired the lock after the network was restored": kindsOf("B", SECOND_DOOR).at(-1) === "granted",
      "There was never more than one holder": grantTo(events, "A") !== undefined && !hadTwoHolders(events),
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
