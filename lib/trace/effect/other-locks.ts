// What a trace of one key keeps of the other traffic: who asks for other locks or renews them, and who waits for a replica.

import { isHelperKey } from "@/lib/masters/layouts";
import { type Call, copyText } from "../parse/calls";
import { hasEffect, isLikeRefusedScript, type KeyUse } from "../parse/key-uses";

/** The least recently used name is dropped first, and a similar one never. */
const NAMES_MAX = 2000;
const SIMILAR_MAX = 20;
const NAME_LENGTH_MAX = 300;
const CONNECTIONS_PER_NAME_MAX = 20;
const CONNECTIONS_MAX = 1000;
const SEPARATOR = /[:/.|_-]$/;

export interface OtherLock {
  readonly name: string;
  /** It differs from the traced name only by letter case, or by a prefix that ends at a separator. */
  readonly isSimilar: boolean;
  /** By address. Unless the name is similar, only since its last release. */
  readonly attempts: Map<string, number>;
  readonly renewers: Set<string>;
}

export class OtherLocks {
  /** The connections that sent WAIT right after a write to the traced key, each with its number of replicas. */
  readonly replicaWaiters = new Map<string, number>();
  readonly #key: string;
  readonly #similar = new Map<string, OtherLock>();
  readonly #others = new Map<string, OtherLock>();
  /** The connections whose last command was an attempt on the traced key. */
  readonly #attempting = new Set<string>();

  /** @param key as MONITOR prints it, like the names in `list` */
  constructor(key: string) {
    this.#key = key;
  }

  add({ name, args, address }: Call, uses: readonly KeyUse[]): void {
    const followsAttempt = name !== "exec" && this.#attempting.delete(address);
    if (followsAttempt && name === "wait" && Number(args[0]) > 0 && this.replicaWaiters.size < CONNECTIONS_MAX)
      this.replicaWaiters.set(copyText(address), Number(args[0]));
    for (const use of uses) {
      const isAttempt =
        hasEffect(use, "create") ||
        isLikeRefusedScript(use) ||
        (use.script?.hasTtl === true && hasEffect(use, "probe") && hasEffect(use, "join", "write"));
      if (use.key !== this.#key) this.#addUse(use, isAttempt);
      else if (isAttempt && this.#attempting.size < CONNECTIONS_MAX) this.#attempting.add(copyText(address));
    }
  }

  list(): OtherLock[] {
    return [...this.#similar.values(), ...this.#others.values()];
  }

  #addUse(use: KeyUse, isAttempt: boolean): void {
    const { key, address } = use;
    if (hasEffect(use, "delete", "leave")) this.#others.delete(key);
    // A bare EXPIRE is more often a cache's, so it counts only on a key that somebody has asked for.
    const isKnown = this.#others.has(key) || this.#similar.has(key);
    const isRenewal =
      !isAttempt &&
      hasEffect(use, "expire", "update") &&
      (isKnown || (use.script !== null && hasEffect(use, "compare")));
    if ((!isAttempt && !isRenewal) || key.length > NAME_LENGTH_MAX) return;
    const { attempts, renewers } = this.#follow(key);
    if (attempts.size + renewers.size >= CONNECTIONS_PER_NAME_MAX && !attempts.has(address)) return;
    if (isAttempt) attempts.set(copyText(address), (attempts.get(address) ?? 0) + 1);
    else renewers.add(copyText(address));
  }

  #follow(key: string): OtherLock {
    const lock = this.#similar.get(key) ??
      this.#others.get(key) ?? {
        name: copyText(key),
        isSimilar: this.#similar.size < SIMILAR_MAX && areSimilar(key, this.#key) && !isHelperKey(key),
        attempts: new Map(),
        renewers: new Set(),
      };
    this.#others.delete(key);
    (lock.isSimilar ? this.#similar : this.#others).set(lock.name, lock);
    if (this.#others.size > NAMES_MAX) this.#others.delete(this.#others.keys().next().value ?? "");
    return lock;
  }
}

function areSimilar(a: string, b: string): boolean {
  const [longer, shorter] = a.length < b.length ? [b, a] : [a, b];
  const prefix = longer.slice(0, longer.length - shorter.length);
  return longer.toLowerCase().endsWith(shorter.toLowerCase()) && (prefix === "" || SEPARATOR.test(prefix));
}
