import type { Engine } from "./engine";
import { askAll } from "./fencing";
import { maxRequestTimeoutMs } from "./options";
import type { VoteSoFar } from "./poll";
import type { AcquireRequest, MarkedVote } from "./ports";
import { pause } from "./waiting-line";

/** Added to a round trip, which a rival needs to release the keys of its failed attempt. */
const RELEASE_MARGIN_MS = 5;

/**
 * Asks the nodes that refused a contested attempt once more, while the attempt keeps its quorum. Among many distant
 * clients, some rival's failed attempt is nearly always on some node, so new attempts alone would hardly ever win.
 *
 * @param roundTripMs the longest of the attempt
 * @returns the votes, with the second answer of each node that has granted, or has another client's key by now
 */
export async function askRefusersAgain(
  { clock, nodes }: Engine,
  request: AcquireRequest,
  votes: readonly VoteSoFar<MarkedVote>[],
  roundTripMs: number,
): Promise<readonly VoteSoFar<MarkedVote>[]> {
  await pause(clock, roundTripMs + RELEASE_MARGIN_MS);
  if (request.isCancelled()) return votes;
  const ballots = await askAll("acquire", {
    clock,
    nodes: nodes.filter((_, index) => votes[index]?.kind === "refused"),
    maxMs: maxRequestTimeoutMs(request.ttlMs),
    request: (isSettled) => ({ ...request, isCancelled: () => isSettled() || request.isCancelled() }),
  });
  return votes.map((first, index) => {
    const second: MarkedVote | undefined = ballots.find(({ node }) => node === nodes[index]?.id)?.vote;
    if (first.kind !== "refused" || second === undefined) return first;
    if (second.kind === "granted") return second;
    // A refusal names only one resource, and another may be a holder's.
    const isPassing = second.kind === "refused" && second.holder !== first.holder && request.resources.length === 1;
    return isPassing ? { ...second, isPassing } : first;
  });
}
