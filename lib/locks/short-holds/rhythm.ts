import type { Stretch } from "./trail";

/** Messages per hold: `SET` and `DEL` make two, a separate `EXPIRE` three, and a reentry four. */
const COUNTS = [2, 3, 4, 5, 6];
/** Each comparison reduces the weight of the earlier ones by this factor. */
const DECAY = 0.995;
/** Readings hardly ever fall into a shorter interval. Most of them are the pause before a waiter's acquire. */
export const INSTANT_MS = 1.5;
const SAMPLES_MAX = 500;

/** What readings have shown about the messages of one family. */
export class Rhythm {
  messagesPerHold = 2;
  /** When a reading last contradicted plain counting, monotonic milliseconds. */
  surprisedAt = Number.NEGATIVE_INFINITY;
  #compared = 0;
  /** How often each of `COUNTS` predicted a reading wrongly. */
  readonly #errors = COUNTS.map(() => 0);
  #surprises = 0;
  #readings = 0;
  /** By the length of the interval between two messages: what the readings within such intervals found. */
  readonly #samples: { held: number; free: number }[] = [];

  learn({ phase, times, found }: Stretch): void {
    let [count, wasFree] = [phase, phase === 0];
    for (const [index, at] of times.entries()) {
      count += 1;
      const isHeld = found[index];
      if (isHeld === undefined) continue;
      // A single message about a missing key is that of an expiry.
      if (wasFree && count > 1) this.compare(count, isHeld);
      const isSurprise = count > 1 && (count % this.messagesPerHold !== 0) !== isHeld;
      if (isSurprise) this.surprisedAt = at;
      this.#surprises = this.#surprises * DECAY + Number(isSurprise);
      this.#readings = this.#readings * DECAY + 1;
      const next = times[index + 1];
      if (next !== undefined) this.#sample(next - at, isHeld);
      count = isHeld ? count % this.messagesPerHold || 1 : 0;
      wasFree = !isHeld;
    }
  }

  /** A key was missing, and is held or not after this many messages. */
  compare(messages: number, isHeld: boolean): void {
    const errors = this.#errors;
    this.#compared = this.#compared * DECAY + 1;
    let [best, limit] = [2, this.#compared / 5];
    for (const [index, count] of COUNTS.entries()) {
      const wrong = (errors[index] ?? 0) * DECAY + Number((messages % count !== 0) !== isHeld);
      errors[index] = wrong;
      if (wrong < limit) best = count;
      // A higher count must be clearly better than every lower one.
      limit = Math.min(limit, wrong / 3 - 1);
    }
    this.messagesPerHold = best;
  }

  /** Of a message that does not simply continue the count. Costs are negative logarithms of odds. */
  get exceptionCost(): number {
    return Math.log((this.#readings + 10) / (this.#surprises + 0.1));
  }

  /** Of taking an interval between two messages for held rather than free. */
  findHeldCost(lengthMs: number): number {
    if (lengthMs < INSTANT_MS) return this.messagesPerHold === 2 ? 2 : 0;
    const { held = 0, free = 0 } = this.#samples[toBucket(lengthMs)] ?? {};
    return Math.log((free + 1) / (held + 1));
  }

  #sample(lengthMs: number, isHeld: boolean): void {
    const { held = 0, free = 0 } = this.#samples[toBucket(lengthMs)] ?? {};
    const weight = held + free < SAMPLES_MAX ? 1 : 0.5;
    this.#samples[toBucket(lengthMs)] = { held: held * weight + Number(isHeld), free: free * weight + Number(!isHeld) };
  }
}

function toBucket(lengthMs: number): number {
  return Math.floor(Math.log2(Math.max(8, lengthMs)));
}
