// A message says that a key changed, but not how, and a server merges a release with the next acquire if both fall into one cycle of its event
// loop. This finds the likeliest holds that agree with the readings, by the Viterbi algorithm.

import { INSTANT_MS, type Rhythm } from "./rhythm";
import type { Stretch } from "./trail";

/** Of a message that belongs to no hold, in addition to that of any exception. */
const STRAY_COST = 4;

/** Monotonic milliseconds. The start is negative infinity if it is unknown. */
export interface Span {
  readonly startedAt: number;
  readonly endedAt: number;
}

interface Decoded extends Pick<Stretch, "phase" | "startedAt"> {
  readonly spans: readonly Span[];
}

/** One explanation of the messages so far. */
interface Path extends Pick<Stretch, "phase" | "startedAt"> {
  readonly cost: number;
  readonly last: (Span & { readonly before: Path["last"] }) | null;
}

export function decode(stretch: Stretch, rhythm: Rhythm): Decoded {
  const { times, found } = stretch;
  const { messagesPerHold, exceptionCost } = rhythm;
  let paths: Path[] = [{ phase: stretch.phase, startedAt: stretch.startedAt, cost: 0, last: null }];
  for (const [index, at] of times.entries()) {
    const nextAt = times[index + 1];
    const heldCost = nextAt === undefined ? 0 : rhythm.findHeldCost(nextAt - at);
    const best: (Path | undefined)[] = [];
    const offer = (phase: number, startedAt: number, base: number, last: Path["last"]): void => {
      const cost = phase === 0 ? base : base + heldCost;
      if (found[index] !== (phase === 0) && cost < (best[phase]?.cost ?? Number.POSITIVE_INFINITY))
        best[phase] = { phase, startedAt, cost, last };
    };
    for (const { phase, startedAt, cost, last } of paths) {
      if (phase === 0) {
        offer(1, at, cost, last);
        offer(0, at, cost + exceptionCost + STRAY_COST, last);
        continue;
      }
      const ended = { startedAt, endedAt: at, before: last };
      const isComplete = phase + 1 >= messagesPerHold;
      offer(0, at, isComplete ? cost : cost + exceptionCost, ended);
      if (!isComplete) offer(phase + 1, startedAt, cost, last);
      else if (at - startedAt < INSTANT_MS) offer(phase, startedAt, cost + exceptionCost, last);
      else offer(1, at, cost + exceptionCost, ended);
    }
    paths = best.filter((path) => path !== undefined);
  }
  const { phase, startedAt, last } = paths.reduce((one, other) => (other.cost < one.cost ? other : one));
  const spans: Span[] = [];
  for (let span = last; span !== null; span = span.before)
    spans.push({ startedAt: span.startedAt, endedAt: span.endedAt });
  return { phase, startedAt, spans: spans.reverse() };
}
