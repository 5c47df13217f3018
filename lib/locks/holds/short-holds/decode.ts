// Infers the holds of one key on one node from the arrival times of its tracking messages.
//
// A message says that a key changed, but not how, and a server merges a release with the next acquire (a *handover*) if
// both fall into one cycle of its event loop. So the holds are the hidden states of a Markov model, and `decode` draws
// one sequence of them that agrees with the readings. Always taking the likeliest sequence would miscount a lock whose
// handovers are often merged.
//
// A *cost* is a negative logarithm of odds. An *exception* is a message that departs from the family's usual number of
// messages per hold: a merged handover, an early release, an extra write, or a message that belongs to no hold.

import type { MessageRun } from "./key-timeline";
import { INSTANT_MS, type MessageModel } from "./message-model";

/** The cost of a message that belongs to no hold, in addition to the cost of an exception. */
const STRAY_COST = 10;

/**
 * The start and end of an inferred hold, in monotonic milliseconds. The start is negative infinity if it is unknown.
 */
export interface Span {
  readonly startedAt: number;
  readonly endedAt: number;
}

/** The holds that ended. `phase` and `startedAt` describe the hold that is under way after the last message. */
interface Decoded extends Pick<MessageRun, "phase" | "startedAt"> {
  readonly spans: readonly Span[];
  readonly exceptions: number;
}

/** One explanation of the messages so far. */
interface Path extends Pick<MessageRun, "phase" | "startedAt"> {
  readonly cost: number;
  readonly exceptions: number;
  /** The latest hold that has ended, linked to the ones before it. */
  readonly last: (Span & { readonly before: Path["last"] }) | null;
}

/**
 * Infers the holds from a run of messages. The state after each message is a *phase*: 0 while the key is free, and
 * otherwise the number of messages that the current hold has had, without extra writes. With the usual two messages per
 * hold, the acquire leads to phase 1 and the release back to 0.
 *
 * @param seed nodes that have the same messages and seed get the same holds
 */
export function decode(run: MessageRun, model: MessageModel, seed: number): Decoded {
  const { times, found } = run;
  const { messagesPerHold, exceptionCost } = model;
  // Nobody waits yet for a name that was unused, so its second message is a second write rather than a handover.
  const wasUnused = run.phase === 0 && run.startedAt === Number.NEGATIVE_INFINITY;
  let paths: Path[] = [{ phase: run.phase, startedAt: run.startedAt, cost: 0, exceptions: 0, last: null }];
  for (const [index, at] of times.entries()) {
    const nextAt = times[index + 1];
    const byPhase: (Path | undefined)[] = [];
    // Extends the path `from` by this message, which leads to `phase`. `last` is its latest ended hold after the
    // message. One path is kept per phase.
    const offer = (from: Path, phase: number, last: Path["last"], isException: boolean, extraCost = 0): void => {
      // A reading after this message rules out the phase: it found the key in phase 0, or found none in another.
      if (found[index] === (phase === 0)) return;
      const heldCost = phase === 0 || nextAt === undefined ? 0 : model.findHeldCost(nextAt - at, phase);
      const cost = from.cost + extraCost + (isException ? exceptionCost : 0) + heldCost;
      const startedAt = from.phase === 0 || last !== from.last ? at : from.startedAt;
      const path = { phase, startedAt, cost, exceptions: from.exceptions + Number(isException), last };
      byPhase[phase] = byPhase[phase] ? choose(byPhase[phase], path, seed + index + phase / 8) : path;
    };
    for (const path of paths) {
      const { phase, startedAt, last } = path;
      if (phase === 0) {
        // The key was free, so the message is an acquire or, as an exception, belongs to no hold.
        offer(path, 1, last, false);
        offer(path, 0, last, true, STRAY_COST);
        continue;
      }
      // The key was held. `isComplete` means that this message is the last of a usual hold.
      const ended = { startedAt, endedAt: at, before: last };
      const isComplete = phase + 1 >= messagesPerHold;
      // First explanation: a release, which is an exception if it comes early.
      offer(path, 0, ended, !isComplete);
      // Second explanation: the key stays held. The three cases, in order:
      // - The hold is incomplete, and this is its next regular write.
      // - The hold has only just begun, and this is an extra write (an exception).
      // - This is a merged handover, which ends the hold and begins the next (an exception).
      if (!isComplete) offer(path, phase + 1, last, false);
      else if (at - startedAt < INSTANT_MS || (wasUnused && index === 1)) offer(path, phase, last, true);
      else offer(path, 1, ended, true);
    }
    paths = byPhase.filter((path) => path !== undefined);
  }
  const { phase, startedAt, exceptions, last } = paths.reduce((one, other) => (other.cost < one.cost ? other : one));
  const spans: Span[] = [];
  for (let span = last; span !== null; span = span.before)
    spans.push({ startedAt: span.startedAt, endedAt: span.endedAt });
  return { phase, startedAt, exceptions, spans: spans.reverse() };
}

/** Picks one of two paths pseudorandomly, in proportion to their likelihoods, and gives it the likelihood of both. */
function choose(one: Path, other: Path, seed: number): Path {
  const [likelier, rarer] = one.cost <= other.cost ? [one, other] : [other, one];
  const odds = Math.exp(likelier.cost - rarer.cost);
  const fraction = Math.abs(Math.sin(seed) * 1e6) % 1;
  return { ...(fraction < odds / (1 + odds) ? rarer : likelier), cost: likelier.cost - Math.log1p(odds) };
}
