import { fingerprintOfBytes } from "@/lib/engine/redis";
import { mayBeToken, unescapeBytes } from "@/lib/masters";
import type { KeyState } from "../observe/mirror/key-state";
import { RecentMap } from "../common/recent-map";
import { looksUnique } from "../holds/holders/attribution";
import type { Writer } from "../observe/traces/traced-key";

const TOKENS_MAX = 10_000;

/** Values that look random, but with which several connections have acquired locks, such as the ID of a deployment. */
export class RepeatedTokens {
  /** By node and value. */
  readonly #addresses = new RecentMap<string>(TOKENS_MAX);
  /** By fingerprint. */
  readonly #repeated = new RecentMap<true>(TOKENS_MAX);

  noteAcquire(node: string, { address, values }: Writer): void {
    for (const value of values.filter(mayBeToken)) {
      if ((this.#addresses.get(`${node} ${value}`) ?? address) !== address)
        this.#repeated.set(fingerprintOfBytes(unescapeBytes(value)), true);
      this.#addresses.set(`${node} ${value}`, address);
    }
  }

  isUnique(key: Pick<KeyState, "valueKind" | "recognition" | "fingerprint">): boolean {
    return looksUnique(key) && this.#repeated.get(key.fingerprint ?? "") === undefined;
  }
}
