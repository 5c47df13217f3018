import type { MessageRun } from "./key-timeline";

/**
 * The possible numbers of messages per hold: `SET` and `DEL` make two, a separate `EXPIRE` three, and a reentry four.
 */
const COUNTS = [2, 3, 4, 5, 6];
/** Each comparison reduces the weight of the earlier ones by this factor. */
const DECAY = 0.995;
/**
 * An interval between two messages that is shorter than this is an *instant*. Readings hardly ever fall into one, and
 * most instants are the pause before a waiter's acquire.
 */
export const INSTANT_MS = 1.5;
const INSTANT_COST = 4;
/** The moving averages cover about this many holds (the share of exceptions) or readings (the other shares). */
const LATEST_HOLDS = 20;
/** The writes of one acquire follow each other within this time. */
const ROUND_TRIP_MS = 4;
const PRIOR_SAMPLES = 2;
const SAMPLES_MAX = 500;

/**
 * Learns from readings how the tracking messages of one family map to holds: how many messages a hold causes, and which
 * intervals between messages are held or free. A message says only that a key changed. With two messages per hold, a
 * free key is predicted to be held after 1, 3 or 5 messages, and free after 2, 4 or 6.
 *
 * `decode.ts` infers the holds from this model's *costs*: negative logarithms of odds, so higher means less likely. An
 * *exception* is a message that departs from the usual number per hold, such as an extra write. `phase` is the number
 * of messages that the current hold has had, and `found[i]` whether a reading after message `i` found the key.
 */
export class MessageModel {
  messagesPerHold = 2;
  /** When a reading last contradicted the prediction from `messagesPerHold`, in monotonic milliseconds. */
  mispredictedAt = Number.NEGATIVE_INFINITY;
  #compared = 0;
  /** How often each of `COUNTS` predicted a reading wrongly. */
  readonly #errors = COUNTS.map(() => 0);
  #holds = 0;
  #exceptions = 0;
  /** The share of recent readings that found the key. */
  #heldShare = 0.1;
  /** The share of recent readings that contradicted the prediction from `messagesPerHold`. */
  #mispredictedShare = 0;
  /**
   * How many readings found the key held and free, by the length (`toBucket`) of the interval between two messages into
   * which they fell.
   */
  readonly #samples: { held: number; free: number }[] = [];

  /**
   * Learns from each reading in a run: it scores the possible counts with `compare`, and updates the shares and
   * samples. `count` is the number of messages since the key was last found free, or the phase at the last reading that
   * found it plus the messages since. `wasFree` and `lastIndex` describe the previous reading.
   */
  learn({ phase, times, found }: MessageRun): void {
    let [count, wasFree, lastIndex] = [phase, phase === 0, -1];
    for (const [index, at] of times.entries()) {
      count += 1;
      const isHeld = found[index];
      if (isHeld === undefined) continue;
      // The key was free `count` messages ago. A single message is skipped, since it may be that of an expiry.
      if (wasFree && count > 1) this.compare(count, isHeld);
      // Both readings found the key. Readings fall into the long part of a hold, so the messages between them add up to
      // whole holds. That is scored like a free key that is free again.
      if (!wasFree && isHeld) this.compare(index - lastIndex, false);
      lastIndex = index;
      const isMispredicted = count > 1 && (count % this.messagesPerHold !== 0) !== isHeld;
      if (isMispredicted) this.mispredictedAt = at;
      this.#mispredictedShare += (Number(isMispredicted) - this.#mispredictedShare) / LATEST_HOLDS;
      this.#heldShare += (Number(isHeld) - this.#heldShare) / LATEST_HOLDS;
      const next = times[index + 1];
      if (next !== undefined) this.#sample(next - at, isHeld);
      // The reading corrects the phase: a held key has had at least one message, and a free one has none.
      count = isHeld ? count % this.messagesPerHold || 1 : 0;
      wasFree = !isHeld;
    }
  }

  /**
   * Learns from a burst: all messages between two quiet periods. It uses only a burst that begins with a free key, has
   * an even number of messages, and in which no reading found the key.
   */
  learnBurst({ phase, times, found }: MessageRun): void {
    if (phase !== 0 || times.length % 2 === 1 || times.length === 0 || found.includes(true)) return;
    const [first = 0, second = 0] = times;
    // No reading followed the last message, so `learn` has not scored it. The key is assumed to be free by then.
    if (found.length < times.length) this.compare(times.length, false);
    // The burst may be one hold of more than two messages. A quick second message is then taken for a second write of
    // the acquire, after which the key was still held.
    if (COUNTS.includes(times.length, 1) && second - first < ROUND_TRIP_MS) this.compare(2, true);
  }

  /**
   * Scores each of `COUNTS` against one observation, and updates `messagesPerHold`. The observation is that a key was
   * missing, and is held or not after this many messages.
   */
  compare(messages: number, isHeld: boolean): void {
    const errors = this.#errors;
    this.#compared = this.#compared * DECAY + 1;
    // A count needs fewer errors than `limit`, which starts at a fifth of the comparisons. The default is 2.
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

  noteDecoded(holds: number, exceptions: number): void {
    const weight = Math.exp(-holds / LATEST_HOLDS);
    this.#holds = this.#holds * weight + holds;
    this.#exceptions = this.#exceptions * weight + Math.min(holds, exceptions);
  }

  /** The cost of an exception. */
  get exceptionCost(): number {
    return -Math.log(this.#exceptionShare);
  }

  /**
   * The estimated exceptions per hold, bounded by how often readings contradict the count. Without the bound,
   * exceptions that `decode` only drew at random would make further ones likely.
   */
  get #exceptionShare(): number {
    return Math.min((this.#exceptions + 0.2) / (this.#holds + 1), 4 * this.#mispredictedShare + 1e-9);
  }

  /**
   * The cost of taking an interval between two messages as held rather than free.
   *
   * @param phase how many messages the hold has had before the interval
   */
  findHeldCost(lengthMs: number, phase: number): number {
    // With more than two messages per hold, the first two are expected to be the writes of one acquire.
    if (phase === 1 && this.messagesPerHold > 2) return lengthMs < ROUND_TRIP_MS ? 0 : INSTANT_COST;
    // With two messages per hold, an instant is usually a free pause between holds. A low `#heldShare` lowers the cost,
    // since the holds of a lock that is hardly ever found held are instants themselves.
    if (lengthMs < INSTANT_MS)
      return this.messagesPerHold === 2 ? INSTANT_COST * Math.min(1, 10 * this.#heldShare - 0.5) : 0;
    const { held = 0, free = 0 } = this.#samples[toBucket(lengthMs)] ?? {};
    // Otherwise the readings in intervals of this length give the odds. The prior assumes one free interval for each
    // hold that was not handed over directly to a waiter.
    return Math.log((free + PRIOR_SAMPLES * (1 - this.#exceptionShare)) / (held + PRIOR_SAMPLES));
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
