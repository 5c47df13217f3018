// Random holders through restarts and failovers with lagging replicas, and each event's record compared with the truth.

import type { EventHold } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { SeededRandom } from "@/lib/engine/testing";
import { addHolders, type Between } from "./random-losses";
import { Simulation } from "./simulation";
import type { Library, TrueHold } from "./worker";

type Fate = NonNullable<EventHold["fate"]>;

/** The longest time for which a node is down, seconds. */
const DOWN_MAX = 3;

/** @returns what is false or missing in the records, and how often each fate occurred */
export async function scoreFailovers(nodeCount: number, library: Library, seeds: readonly number[]) {
  const errors: string[] = [];
  const counts = { lost: 0, gone: 0, back: 0, kept: 0, followed: 0 };
  for (const seed of seeds) {
    // Without a rule, the locks of another library on one server may be unconfirmed.
    const simulation = new Simulation({ nodeCount, library, seed, rules: seed % 2 ? { "lock:*": 7200 } : {} });
    const inventory = await simulation.startConsole();
    if (seed % 3 > 0) inventory.subscribe(() => {});
    const random = new SeededRandom(seed);
    const between: Between = (from, to) => Math.round(1000 * (from + (to - from) * random.fraction())) / 1000;
    addHolders(simulation, between);
    const stops = [between(8, 14), between(32, 40)].map((time) => addFault(simulation, between, time));
    await simulation.advanceTo(130);
    const events = inventory.serverEvents.list();
    inventory.stop();
    if (events.length !== stops.length) errors.push(`seed ${seed}: ${events.length} events`);
    for (const [index, { stoppedAt, tokens }] of stops.entries()) {
      const holds = events[index]?.holds ?? [];
      for (const { fate = "lost", followedAfterMs } of holds) {
        counts[fate] += 1;
        counts.followed += Number(followedAfterMs !== undefined);
      }
      for (const truth of simulation.truth) {
        const listed = holds.filter(({ fingerprint }) => fingerprint === fingerprintOf(truth.token));
        // The event does not touch a hold that has no key on its nodes.
        if (listed.length === 0 && !tokens.has(truth.token)) continue;
        const error = findError(truth, listed, stoppedAt, simulation.truth);
        if (error) errors.push(`seed ${seed}, event ${index}, ${truth.resource}: ${error}`);
      }
    }
  }
  return { errors, counts };
}

/** @returns when the nodes stop, Unix time, and the tokens that they will have then */
function addFault(simulation: Simulation, between: Between, time: number) {
  const { at, onNodes, restartNodes } = simulation;
  const nodes = ["a", "abc", "abcde"][Math.floor(between(0, 2.99))] ?? "a";
  const comebacks = [{ isEmpty: true }, {}, { isFailover: true }, { isFailover: true }];
  const comeback = comebacks[Math.floor(between(0, 3.99))] ?? {};
  const [lag, downFor] = [between(0, 4), between(0.1, DOWN_MAX)];
  if (comeback.isFailover) at(time - lag, () => onNodes(nodes, (master) => master.cutReplication()));
  const tokens = new Set<string | null>();
  at(time, () => {
    onNodes(nodes, (master) => {
      for (const { resource } of simulation.truth) tokens.add(master.getString(resource));
    });
    restartNodes(nodes, comeback, downFor);
  });
  return { stoppedAt: simulation.trueTime() + 1000 * (time - simulation.now), tokens };
}

function findError(truth: TrueHold, listed: readonly EventHold[], stoppedAt: number, all: readonly TrueHold[]) {
  const { startedAt, releasedAt, quorumTakenBy, resource } = truth;
  const endedAt = truth.endedAt ?? Number.POSITIVE_INFINITY;
  const has = (fate: Fate): boolean => listed.some((each) => each.fate === fate);
  const isDuring = endedAt >= stoppedAt && endedAt <= stoppedAt + 1000 * DOWN_MAX;
  const wasTaken = isDuring && (quorumTakenBy === "restart" || quorumTakenBy === "failover");
  if (listed.length === 0) return startedAt < stoppedAt - 1000 && endedAt >= stoppedAt && "an open hold is not listed";
  if (has("kept") && wasTaken) return "a kept hold was lost";
  if (has("lost") && (releasedAt ?? stoppedAt) < stoppedAt) return "a lost hold had been released";
  if (has("lost") && !truth.removals.some((by) => by === "restart" || by === "failover")) return "nothing was lost";
  if (has("back") && !truth.isRestored) return "a hold that is back had not returned";
  if (
    endedAt < stoppedAt - 1000 &&
    !truth.isRestored &&
    truth.keys === 0 &&
    releasedAt !== null &&
    releasedAt < stoppedAt
  )
    return "a hold that had ended is listed";
  const hasSuccessor = all.some((each) => each.resource === resource && each.startedAt > startedAt);
  return listed.some(({ followedAfterMs }) => followedAfterMs !== undefined) && !hasSuccessor && "nobody followed";
}
