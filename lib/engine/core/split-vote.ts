// Clients that ask at the same instant can share the nodes so that none has a quorum. All of them release, and the lock is free.

import type { AcquireCall, Attempt, LostAttempt } from "./acquire";
import type { Engine } from "./engine";
import { pause } from "./waiting-line";

const SPLIT_RETRIES = 4;

/** The first delay is random within this window, which then doubles. It must be well above the time that an attempt and its release take. */
const WINDOW_ROUND_TRIPS = 4;
const WINDOW_MS_MIN = 20;
const WINDOW_MS_MAX = 1000;

/** Gives a call whose last vote may have been split a few more attempts. */
export async function retrySplitVote(
  { clock, random, quorum, lines }: Engine,
  { signal, waitUntil }: AcquireCall,
  lost: LostAttempt,
  tryOnce: () => Promise<Attempt>,
): Promise<Attempt> {
  let last = lost;
  for (let retries = 0; retries < SPLIT_RETRIES; retries += 1) {
    if (last.refusal !== "held_by_other" || lines.isClosed || hasHolder(last.ballots, quorum)) break;
    const ballots = await last.settled();
    if (hasHolder(ballots, quorum)) break;
    const roundTripMs = Math.max(...ballots.map((ballot) => ballot.roundTripMs ?? 0));
    const windowMs = Math.max(WINDOW_MS_MIN, WINDOW_ROUND_TRIPS * roundTripMs) * 2 ** retries;
    // The others' releases need a round trip to arrive.
    const delayMs = roundTripMs + Math.min(windowMs, WINDOW_MS_MAX) * random.fraction();
    if (clock.now() + delayMs + roundTripMs >= waitUntil) break;
    await pause(clock, delayMs, { signal });
    const next = await tryOnce();
    const attempts = last.attempts + next.attempts;
    if (next.kind === "won") return { ...next, attempts };
    // No node was asked, so the previous ballots stay.
    if (next.attempts === 0) return { ...last, refusal: next.refusal };
    last = { ...next, attempts, latest: [...(last.latest ?? [last.settled]), next.settled] };
  }
  return last;
}

/** Whether a quorum refused for the same holder. A node that did not vote proves nothing. */
function hasHolder(ballots: LostAttempt["ballots"], quorum: number): boolean {
  const holders = ballots.flatMap(({ vote }) => (vote.kind === "refused" ? [vote.holder] : []));
  return holders.some((holder) => holders.filter((other) => other === holder).length >= quorum);
}
