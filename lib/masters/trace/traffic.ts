import { keyFromBytes } from "@/lib/engine/core";
import { keyArgument } from "@/lib/engine/redis/node-api";
import { isHelperKey } from "@/lib/masters/layouts";
import { type Call, escapeBytes, unescapeBytes } from "./calls";
import { hasEffect, hasOnlyLooked, type KeyUse, listKeyUses, NUMBER } from "./key-uses";

/** Keys that are followed at a time, and those with the most attempts that are read afterwards. */
const FOLLOWED_MAX = 10_000;
const READ_MAX = 200;
/** Each takes a few hundred bytes until the trace ends. */
const USES_MAX = 200_000;

interface FollowedKey {
  readonly resource: string;
  readonly field: string | null;
  readonly uses: readonly KeyUse[];
}

/** Collects the uses of the key that was asked for, or of each key from the first attempt to take it. */
export class Traffic {
  readonly #only: string | null;
  /** By key, or by key and field with a line feed between them, which MONITOR never prints. The least recently tried comes first. */
  readonly #keys = new Map<string, KeyUse[]>();
  #count = 0;

  constructor(resource: string | undefined) {
    this.#only = resource === undefined ? null : escapeBytes(Buffer.from(keyArgument(resource)).toString("latin1"));
    if (this.#only !== null) this.#keys.set(this.#only, []);
  }

  get isFull(): boolean {
    return this.#count >= USES_MAX;
  }

  add(call: Call): void {
    for (const use of listKeyUses(call)) {
      const field = this.#only === null ? use.effects.find((effect) => effect.field !== undefined)?.field : undefined;
      const name = field === undefined ? use.key : `${use.key}\n${field}`;
      if (this.#only === null && isAttempt(use)) this.#follow(name);
      if (this.#keys.get(name)?.push(use)) this.#count += 1;
    }
  }

  #follow(name: string): void {
    const uses = this.#keys.get(name) ?? [];
    this.#keys.delete(name);
    this.#keys.set(name, uses);
    if (this.#keys.size <= FOLLOWED_MAX) return;
    const [oldest = ""] = this.#keys.keys();
    this.#count -= this.#keys.get(oldest)?.length ?? 0;
    this.#keys.delete(oldest);
  }

  /** @param showsScripts then a script without commands did not run, as after NOSCRIPT */
  list(showsScripts: boolean): FollowedKey[] {
    const decode = (printed: string): string => keyFromBytes(Buffer.from(unescapeBytes(printed), "latin1"));
    const keys = Array.from(this.#keys, ([name, all]) => {
      const [resource = "", field = null] = name.split("\n").map(decode);
      const uses = showsScripts ? all.filter(({ script }) => !script?.isOpaque) : all;
      const attempts = uses.filter(isAttempt).length;
      return { resource, field, uses, attempts, releases: uses.filter((use) => hasEffect(use, "delete")).length };
    });
    if (this.#only !== null) return keys;
    return keys
      .filter(({ resource, uses, attempts }) => attempts > 1 && !isCounter(uses) && !isHelperKey(resource))
      .sort((a, b) => b.attempts - b.releases - (a.attempts - a.releases))
      .slice(0, READ_MAX);
  }
}

function isAttempt(use: KeyUse): boolean {
  return hasEffect(use, "create") || hasOnlyLooked(use);
}

/** A rate limiter creates its counter as a client takes a lock. */
function isCounter(uses: readonly KeyUse[]): boolean {
  const offersText = ({ effects, script }: KeyUse): boolean =>
    !NUMBER.test((effects.find(({ kind }) => kind === "create") ?? script?.offer)?.value ?? "0");
  return uses.some((use) => hasEffect(use, "count")) && !uses.some(offersText);
}
