import { votesInWords } from "../actor";
import { whenGuarded } from "../questions";
import { countOf, grantTo, hadTwoHolders, nodesThatWere, of, type Refusal, triesOf, whetherGranted } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, SECOND_DOOR, type Stage } from "../stage";

const TTL_MS = 5000;
/** How long two holders are kept at once, so that it is visible, milliseconds. */
const SEEN_MS = 600;

/** A replica replaces its primary before it has received a lock. */
export const failover: Scenario = {
  id: "failover",
  title: "Why a replica is not enough",
  question: "One master with a replica that takes its place when it dies. Can two clients hold one lock?",
  steps: [
    "a is the master and b its replica. The replication is cut, and A takes the lock on a.",
    "a is killed before b has heard of it, and b is promoted. B asks b, the master now.",
    "The same once more with the roles exchanged, and with clients that have the restart guard.",
  ],
  expected:
    "Replication is asynchronous, so A and B both hold. With the guard the promoted replica is noticed and kept out until A's time is over.",
  n: { least: 2, most: 2, usual: 2 },
  questions: [
    {
      id: "unheard",
      cue: { kind: "fault", act: "cut" },
      before: "cut: replication is held",
      ask: "b hears nothing of its master any more. A asks a, the master. What is A told?",
      options: ["Refused: the replica must have it too", "Granted"],
      answer(events) {
        const cut = of(events, "fault").find(({ act }) => act === "cut");
        return cut === undefined ? null : whetherGranted(events, "A", cut.atMs);
      },
    },
    {
      id: "promoted",
      cue: { kind: "fault", act: "kill" },
      before: "killed (SIGKILL)",
      ask: "The master dies and its replica takes its place. B asks while A believes to hold the lock. What is B told?",
      options: ["Refused: A holds it", "Granted: two holders"],
      answer: (events) => whetherGranted(events, "B"),
    },
    {
      id: "guarded",
      cue: { kind: "told", step: "guard_enabled" },
      before: "The same with the restart guard",
      ask: "The same with the restart guard. When is D granted the lock?",
      options: ["At once", "When C's time is over", "Never"],
      answer: (events) => whenGuarded(events, { held: "C", next: "D" }),
    },
  ],
  // Otherwise a primary waits 5 s for more replicas before it sends its data.
  servers: { args: ["--repl-diskless-sync-delay", "0"] },

  async play(stage) {
    const [first = "", second = ""] = stage.nodes;
    await act(stage, { names: ["A", "B"], primary: first, replica: second, resource: DOOR, guardTtlMs: null });
    await stage.machines.restart(first);
    await stage.untilNodes("up", [first]);
    stage.show("The same with the restart guard, and with the roles exchanged.", "guard_enabled");
    await act(stage, { names: ["C", "D"], primary: second, replica: first, resource: SECOND_DOOR, guardTtlMs: TTL_MS });
  },

  check(events) {
    const [held, taken] = [grantTo(events, "C"), grantTo(events, "D")];
    const promoted = of(events, "raw").filter(({ command }) => command === "REPLICAOF NO ONE");
    return {
      "Both replicas were promoted after the master had died":
        promoted.length === 2 &&
        promoted.every((event) => event.answer === "+OK" && nodesThatWere("down", event.atMs, events).length === 1),
      "A and B believed to hold the lock at the same time": hadTwoHolders(events, DOOR),
      "With the guard the promoted replica said that it may not vote yet": triesOf(events, "D").some(
        (event) => countOf("quarantined", event) > 0,
      ),
      "D was granted the lock when C's time was over, and no two held it":
        held !== undefined && taken !== undefined && taken.atMs > held.untilMs && !hadTwoHolders(events, SECOND_DOOR),
    };
  },
};

interface Act {
  readonly names: readonly [string, string];
  readonly primary: string;
  readonly replica: string;
  readonly resource: string;
  readonly guardTtlMs: number | null;
}

async function act(stage: Stage, { names, primary, replica, resource, guardTtlMs }: Act): Promise<void> {
  const { machines } = stage;
  const link = await machines.linkTo(primary);
  await machines.administer(replica, ["REPLICAOF", "127.0.0.1", String(link.port)]);
  // Both are started before the lock is acquired: on a busy machine a start may take as long as the lock lives.
  const [holder, rival] = await Promise.all([
    stage.enter(names[0], `locks on the master, which is ${primary}`, { guardTtlMs, nodes: [primary] }),
    stage.enter(names[1], `will lock on ${replica} when that is the master`, { guardTtlMs, nodes: [replica] }),
  ]);
  if (guardTtlMs !== null) await holder.bootstrap();
  // The replica follows when it has got a lock and its release.
  const { id } = await holder.acquireFree(resource, TTL_MS);
  await stage.untilTaken(resource, [replica]);
  await holder.release(id);
  await stage.untilFree(resource, [replica]);
  stage.show(`${replica} follows ${primary}: what ${names[0]} takes on one is seen on the other.`);
  link.setMode("partitioned");
  stage.record.note({
    kind: "fault",
    target: `link of ${replica} to ${primary}`,
    text: "cut: replication is held",
    act: "cut",
    links: [],
  });
  const held = await holder.acquireFree(resource, TTL_MS);
  await stage.untilTaken(resource, [primary]);
  await stage.untilFree(resource, [replica]);
  stage.show(`${names[0]} holds the lock. ${primary} has it, ${replica} has not heard of it.`);
  await machines.kill(primary);
  await stage.untilNodes("down", [primary]);
  await machines.administer(replica, ["REPLICAOF", "NO", "ONE"]);
  stage.show(`${primary} is dead, and ${replica} is the master now.`);
  await rival.reach([replica]);
  const onRefused = (refusal: Refusal): void => stage.show(`${names[1]} is refused: ${votesInWords(refusal)}.`);
  const taken = await rival.acquireWhenFree(resource, TTL_MS, { onRefused });
  stage.show(
    taken.atMs < held.untilMs
      ? `${names[1]} is granted the lock while ${names[0]} believes to hold it: two holders.`
      : `${names[1]} is granted the lock, when ${names[0]}'s time is over.`,
  );
  await stage.pauseMs(SEEN_MS);
  await rival.release(taken.id);
}
