import type { Engine } from "./engine";
import type { VoteSoFar } from "./poll";
import type { AcquireRequest, MarkedVote } from "./ports";
import { pause } from "./waiting-line";

/** Added to a round trip, which a rival needs to release the keys of its failed attempt. */
const RELEASE_MARGIN_MS = 5;

/** A longer round trip is a stall, which must not make an attempt keep its keys several times as long. */
const ROUND_TRIP_MS_MAX = 200;

/** For how many such releases the nodes are asked again. */
const RELEASES = 3;
const ASKS_PER_ROUND_TRIP = 16;

/**
 * Asks the nodes that refused a contested attempt again and again, while the attempt keeps its quorum. Among many
 * distant clients, some rival's failed attempt is nearly always on some node, so new attempts alone would hardly ever
 * win. The requests do not wait for each other, since a node is free only briefly between two rivals.
 *
 * Only a grant replaces a refusal. A key that has changed may be that of a holder whose request arrived late.
 *
 * @param longestMs the longest round trip of the attempt
 * @returns the votes, with the grants that followed
 */
export async function askRefusersAgain(
  { clock, nodes }: Engine,
  request: AcquireRequest,
  votes: readonly VoteSoFar<MarkedVote>[],
  longestMs: number,
): Promise<readonly VoteSoFar<MarkedVote>[]> {
  const latest = [...votes];
  const sink = {
    vote(nodeIndex: number, vote: MarkedVote): void {
      if (vote.kind === "granted" && latest[nodeIndex]?.kind === "refused") latest[nodeIndex] = vote;
    },
  };
  const roundTripMs = Math.min(longestMs, ROUND_TRIP_MS_MAX);
  const releaseMs = roundTripMs + RELEASE_MARGIN_MS;
  const lastAskAt = clock.now() + RELEASES * releaseMs;
  while (clock.now() < lastAskAt + releaseMs && latest.some(({ kind }) => kind === "refused")) {
    if (request.isCancelled()) break;
    for (const [index, node] of nodes.entries()) {
      // A copy, since a node takes the time limit of a request from when it first saw it.
      if (latest[index]?.kind === "refused" && clock.now() < lastAskAt)
        node.send("acquire", { ...request }, sink, index);
    }
    await pause(clock, Math.max(1, roundTripMs / ASKS_PER_ROUND_TRIP));
  }
  return [...latest];
}
