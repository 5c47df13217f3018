// Decides whether a lock's value can repeat in a later hold.

import { fingerprintOfBytes } from "@/lib/engine/redis";
import { type Bytes, isUniqueToken, mayReuseValue } from "@/lib/masters/layouts";
import { mayBeToken, unescapeBytes } from "@/lib/trace/effect";
import { RecentMap } from "../common/recent-map";
import type { KeyState } from "../observe/mirror/key-state";

const TOKENS_MAX = 10_000;

/**
 * What a value says about its hold, from most to least.
 *
 * - engine: a token of a known client of this engine, which makes a new one for each acquire
 * - unique: it has the token format of a library that does the same, but so can a worker's fixed ID
 * - random: it looks random, in a format that the IDs of processes also have, such as a UUID
 * - reusable: it names a process, a thread or a lock object, which may acquire again
 * - constant: it names nothing, as `1` does
 */
export type ValueScope = "engine" | "unique" | "random" | "reusable" | "constant";

export interface LockValue extends Pick<KeyState, "valueKind" | "recognition" | "clientTag" | "fingerprint"> {
  /** The part of the value that names the holder. The mirror keeps no values. */
  readonly owner?: Bytes;
  /** The Redis type. Without this or `owner`, a constant counts as `reusable`. */
  readonly type?: string;
}

interface ValueEvidence {
  /** The client that the value names has a record. */
  readonly hasKnownClient?: boolean;
  /** A trace saw several connections acquire locks with it. */
  readonly isRepeated?: boolean;
}

/** Classifies a lock's value. Evidence from clients and traces takes precedence over the value's format. */
export function findValueScope(
  { valueKind, recognition, clientTag, owner, type }: LockValue,
  { hasKnownClient, isRepeated }: ValueEvidence = {},
): ValueScope {
  if (clientTag && hasKnownClient) return "engine";
  if (owner !== undefined && !isUniqueToken(owner, recognition?.id)) return "constant";
  if (owner === undefined && type === "string" && valueKind !== "token" && !clientTag) return "constant";
  if (isRepeated || recognition?.mayRepeat) return "reusable";
  if (clientTag) return "unique";
  if (valueKind !== "token") return "reusable";
  return mayReuseValue(recognition) ? "random" : "unique";
}

/** Whether the value probably belongs to one hold. That is enough to record holds, but not to remove a lock. */
export function isProbablyUnique(scope: ValueScope): boolean {
  return scope === "engine" || scope === "unique" || scope === "random";
}

/** Adds what traces have shown to `findValueScope`. The ID of a deployment looks random, but many connections acquire with it. */
export class ValueScopes {
  /** The address of the latest acquire, by node and value. */
  readonly #addresses = new RecentMap<string>(TOKENS_MAX);
  /** The fingerprints of the values with which several connections have acquired. */
  readonly #repeated = new RecentMap<true>(TOKENS_MAX);

  /** @param values as MONITOR prints them */
  noteAcquire(node: string, address: string, values: readonly string[]): void {
    for (const value of values.filter(mayBeToken)) {
      if ((this.#addresses.get(`${node} ${value}`) ?? address) !== address)
        this.#repeated.set(fingerprintOfBytes(unescapeBytes(value)), true);
      this.#addresses.set(`${node} ${value}`, address);
    }
  }

  find(value: LockValue, hasKnownClient: boolean = false): ValueScope {
    return findValueScope(value, { hasKnownClient, isRepeated: this.#repeated.get(value.fingerprint ?? "") });
  }
}
