import { describeBallots, LockLostError } from "./errors";
import { probeResource } from "./inspect";
import type { Holding } from "./lock";
import type { Ballot, ExtendVote } from "./ports";
import { sleep } from "./timeouts";

/**
 * How often the lock is read for one notice while too few nodes respond. After that, the next extension or the end of
 * the validity decides.
 */
const READINGS_MAX = 4;
const RETRY_DELAY_MS = 200;

/**
 * - lost: so many nodes deny the lock that no quorum can have it
 * - held: a quorum still has it
 * - unknown: the votes show neither
 * - not_held: it has no validity left, whatever the nodes say
 */
type Result = "lost" | "held" | "unknown" | "not_held";

interface Notices {
  /**
   * Whether a notice arrived after the current reading began, so that the reading may predate the operator's action.
   */
  hasNew: boolean;
}

const running = new WeakMap<Holding, { readonly notices: Notices; readonly result: Promise<Result> }>();

/**
 * Handles a notice, the console's message that an operator has revoked or force-expired a lock: reads the nodes, and
 * ends the lock if no quorum can have it.
 *
 * A notice alone proves nothing, since the action may have reached only a minority. An extension would give the same
 * answer, but would also prolong or restore the keys that the operator wants gone. Concurrent notices share their
 * readings.
 */
export function verifyLock(holding: Holding, fingerprint: string): Promise<Result> {
  const current = running.get(holding);
  if (current !== undefined) {
    current.notices.hasNew = true;
    return current.result;
  }
  const notices = { hasNew: false };
  const result = readUntilKnown(holding, fingerprint, notices);
  running.set(holding, { notices, result });
  return result;
}

async function readUntilKnown(holding: Holding, fingerprint: string, notices: Notices): Promise<Result> {
  const { clock, lines } = holding.engine;
  try {
    for (let readings = 1; ; readings += 1) {
      const result = await readOnce(holding, fingerprint);
      if (result === "lost" || result === "not_held" || lines.isClosed) return result;
      if (notices.hasNew) readings = 0;
      else if (result === "held" || readings >= READINGS_MAX) return result;
      else await sleep(clock, RETRY_DELAY_MS);
      notices.hasNew = false;
    }
  } catch {
    // The holder's `onLost` callback may throw.
    return holding.loss === null ? "unknown" : "lost";
  } finally {
    running.delete(holding);
  }
}

/**
 * Reads the nodes with `probeResource`, which asks them to extend a new token. A node that has this lock therefore
 * votes `refused`, and names the lock's fingerprint as the holder.
 */
async function readOnce(holding: Holding, fingerprint: string): Promise<Result> {
  const { engine, resources, settings } = holding;
  const readings = await Promise.all(resources.map((resource) => probeResource(engine, resource, settings)));
  if (holding.remaining() === 0) return "not_held";

  const isOwn = ({ vote }: Ballot<ExtendVote>): boolean => vote.kind === "refused" && vote.holder === fingerprint;
  const isDenial = (ballot: Ballot<ExtendVote>): boolean =>
    ballot.vote.kind === "missing" || (ballot.vote.kind === "refused" && !isOwn(ballot));
  // The votes that an extension would get: a node counts only if it has every resource.
  const ballots = engine.nodes.map(({ id }, index): Ballot<ExtendVote> => {
    const against = readings.flatMap((reading) => reading[index] ?? []).filter((ballot) => !isOwn(ballot));
    return against.find(isDenial) ?? against[0] ?? { node: id, vote: { kind: "extended" }, roundTripMs: null };
  });
  const denials = ballots.filter(isDenial);
  if (denials.length <= ballots.length - engine.quorum) {
    return ballots.filter(({ vote }) => vote.kind === "extended").length >= engine.quorum ? "held" : "unknown";
  }
  const outcome = { kind: "lost", ballots, settled: () => Promise.resolve(ballots) } as const;
  holding.lose(new LockLostError(`lost ${resources.join(", ")} (${describeBallots(denials)})`, outcome));
  return "lost";
}
