import type { Random } from "@/lib/engine/core";
import { asToken } from "@/lib/engine/core";

/** Random numbers (mulberry32) and tokens that are the same for the same seed. For simulations only. */
export class SeededRandom implements Random {
  #state: number;
  #tokens = 0;
  readonly #seed: number;

  constructor(seed: number) {
    this.#seed = seed >>> 0;
    this.#state = this.#seed;
  }

  /** The next number, at least 0 and less than 1. */
  fraction(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let mixed = this.#state;
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  }

  /** The next lock token: 40 hexadecimal digits, made from the seed and a counter. */
  token() {
    this.#tokens += 1;
    const words = [this.#seed, this.#tokens].map((word) => word.toString(16).padStart(8, "0"));
    return asToken(words.join("").padEnd(40, "0"));
  }
}
