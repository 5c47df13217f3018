import { AppError, formatDuration, setBounded } from "@/lib/contract";

const WINDOW_MS = 60_000;
/** Wrong passwords for one name from one address within the window, and for all names from it. */
const NAME_MAX = 10;
const ADDRESS_MAX = 50;
/** Names and addresses that are remembered. The oldest are forgotten first. */
const KEPT_MAX = 10_000;

interface Count {
  readonly since: number;
  readonly failures: number;
}

/**
 * Limits attempts to log in. They are counted by name and address together: an attacker elsewhere cannot keep a person out.
 */
export class Attempts {
  readonly #counts = new Map<string, Count>();
  /** The keys of each attempt that is being checked. */
  readonly #underWay = new Set<readonly string[]>();
  readonly #now: () => number;
  #nextEnd = Promise.withResolvers<void>();

  constructor(now: () => number) {
    this.#now = now;
  }

  /**
   * Makes one attempt. It waits while those under way could still reach a limit.
   *
   * @param check rejects wrong credentials
   * @throws AppError too_many_requests
   */
  async run<Result>(name: string, address: string, check: () => Promise<Result>): Promise<Result> {
    const nameKey = JSON.stringify([name, address]);
    while (!this.#hasRoom(nameKey, NAME_MAX) || !this.#hasRoom(address, ADDRESS_MAX)) await this.#nextEnd.promise;
    const keys = [nameKey, address];
    this.#underWay.add(keys);
    try {
      const result = await check();
      this.#counts.delete(nameKey);
      return result;
    } catch (error) {
      for (const key of keys) {
        const { since, failures } = this.#current(key);
        setBounded(this.#counts, key, { since, failures: failures + 1 }, KEPT_MAX);
      }
      throw error;
    } finally {
      this.#underWay.delete(keys);
      this.#nextEnd.resolve();
      this.#nextEnd = Promise.withResolvers();
    }
  }

  /** @throws AppError too_many_requests if the failures alone have reached `max` */
  #hasRoom(key: string, max: number): boolean {
    const { since, failures } = this.#current(key);
    if (failures >= max) throw tooMany(since + WINDOW_MS - this.#now());
    return failures + [...this.#underWay].filter((keys) => keys.includes(key)).length < max;
  }

  #current(key: string): Count {
    const count = this.#counts.get(key);
    const now = this.#now();
    return count === undefined || now - count.since >= WINDOW_MS ? { since: now, failures: 0 } : count;
  }
}

export function tooMany(waitMs: number): AppError {
  const seconds = Math.ceil(waitMs / 1000);
  return new AppError("too_many_requests", `Too many login attempts. Try again in ${formatDuration(seconds * 1000)}.`, {
    details: { retryAfterS: seconds },
  });
}
