import { labClientName } from "@/lib/contract";
import { summarizeRefusal } from "../actor";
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
  title: "Replica failover",
  question: "A master fails and its replica is promoted. Can two clients hold the same lock?",
  steps: [
    "Node a is the master and node b its replica. Replication is cut, and Alice acquires the lock on node a.",
    "Node a is killed before the lock replicates, and node b is promoted. Bob tries to acquire the lock there.",
    "Carol and Dave repeat this with the node roles swapped and the restart guard, which keeps a new primary from voting for a while.",
  ],
  expected:
    "Replication is asynchronous, so Alice and Bob both hold the lock. The guard quarantines the promoted replica until the first lock has expired.",
  n: { least: 2, most: 2, usual: 2 },
  questions: [
    {
      id: "unheard",
      cue: { kind: "fault", act: "cut" },
      before: "cut: replication blocked",
      ask: "Replication to node b is cut. Alice requests the lock from the master, node a. What is the result?",
      options: ["Refused: the replica must confirm it", "Acquired"],
      answer(events) {
        const cut = of(events, "fault").find(({ act }) => act === "cut");
        return cut === undefined ? null : whetherGranted(events, "A", cut.atMs);
      },
    },
    {
      id: "promoted",
      cue: { kind: "fault", act: "kill" },
      before: "killed (SIGKILL)",
      ask: "The master fails and its replica is promoted. Bob requests the lock while Alice's is still valid. What is the result?",
      options: ["Refused: Alice holds it", "Acquired: two holders"],
      answer: (events) => whetherGranted(events, "B"),
    },
    {
      id: "guarded",
      cue: { kind: "told", step: "guard_enabled" },
      before: "Repeating with the restart guard",
      ask: "Carol and Dave repeat this with the restart guard. When does Dave acquire the lock?",
      options: ["Immediately", "After Carol's lock expires", "Never"],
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
    stage.show("Repeating with the restart guard and the node roles swapped.", "guard_enabled");
    await act(stage, { names: ["C", "D"], primary: second, replica: first, resource: SECOND_DOOR, guardTtlMs: TTL_MS });
  },

  check(events) {
    const [held, taken] = [grantTo(events, "C"), grantTo(events, "D")];
    const promoted = of(events, "raw").filter(({ command }) => command === "REPLICAOF NO ONE");
    return {
      "Each replica was promoted after its master failed":
        promoted.length === 2 &&
        promoted.every((event) => event.answer === "+OK" && nodesThatWere("down", event.atMs, events).length === 1),
      "Alice and Bob held the lock at the same time": hadTwoHolders(events, DOOR),
      "With the guard, the promoted replica was quarantined": triesOf(events, "D").some(
        (event) => countOf("quarantined", event) > 0,
      ),
      "Dave acquired the lock after Carol's expired, with no overlap":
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
    stage.enter(names[0], `uses the master, node ${primary}`, { guardTtlMs, nodes: [primary] }),
    stage.enter(names[1], `uses node ${replica} after the failover`, { guardTtlMs, nodes: [replica] }),
  ]);
  if (guardTtlMs !== null) await holder.bootstrap();
  // The replica follows when it has got a lock and its release.
  const { id } = await holder.acquireFree(resource, TTL_MS);
  await stage.untilTaken(resource, [replica]);
  await holder.release(id);
  await stage.untilFree(resource, [replica]);
  stage.show(`Node ${replica} replicates node ${primary}: ${labClientName(names[0])}'s locks appear on both.`);
  link.setMode("partitioned");
  stage.record.note({
    kind: "fault",
    target: `link of ${replica} to ${primary}`,
    text: "cut: replication blocked",
    act: "cut",
    links: [],
  });
  const held = await holder.acquireFree(resource, TTL_MS);
  await stage.untilTaken(resource, [primary]);
  await stage.untilFree(resource, [replica]);
  stage.show(`${labClientName(names[0])} holds the lock on node ${primary}. It has not replicated to node ${replica}.`);
  await machines.kill(primary);
  await stage.untilNodes("down", [primary]);
  await machines.administer(replica, ["REPLICAOF", "NO", "ONE"]);
  stage.show(`Node ${primary} is down. Node ${replica} is now the master.`);
  await rival.reach([replica]);
  const onRefused = (refusal: Refusal): void =>
    stage.show(`${labClientName(names[1])} is refused: ${summarizeRefusal(refusal)}.`);
  const taken = await rival.acquireWhenFree(resource, TTL_MS, { onRefused });
  stage.show(
    taken.atMs < held.untilMs
      ? `${labClientName(names[1])} acquires the lock while ${labClientName(names[0])}'s is still valid: two holders.`
      : `${labClientName(names[1])} acquires the lock after ${labClientName(names[0])}'s has expired.`,
  );
  await stage.pauseMs(SEEN_MS);
  await rival.release(taken.id);
}
