import { setBounded } from "@/lib/contract";

const WINDOW_MS = 60_000;
/** Wrong passwords for one name from one address within the window, and for all names from it. */
const NAME_MAX = 10;
const ADDRESS_MAX = 50;
/** Names and addresses that are remembered. The oldest are forgotten first. */
const KEPT_MAX = 10_000;

interface Count {
  readonly since: number;
  readonly attempts: number;
}

/**
 * Limits attempts to log in. They are counted by name and address together: an attacker elsewhere cannot keep a person out.
 */
export class Attempts {
  readonly #counts = new Map<string, Count>();

  /** Counts one attempt. @param now milliseconds @returns how long to wait instead, milliseconds; 0 = it may be made */
  begin(name: string, address: string, now: number): number {
    const keys = [
      [JSON.stringify([name, address]), NAME_MAX],
      [address, ADDRESS_MAX],
    ] as const;
    const waits = keys.map(([key, max]) => {
      const { since, attempts } = this.#current(key, now);
      return attempts < max ? 0 : since + WINDOW_MS - now;
    });
    const waitMs = Math.max(...waits);
    if (waitMs === 0) for (const [key] of keys) this.#add(key, now);
    return waitMs;
  }

  /** The password was right. */
  succeed(name: string, address: string): void {
    this.#counts.delete(JSON.stringify([name, address]));
    // Only failures count against an address: a whole office may log in from one.
    const count = this.#counts.get(address);
    if (count !== undefined) this.#counts.set(address, { ...count, attempts: Math.max(0, count.attempts - 1) });
  }

  #current(key: string, now: number): Count {
    const count = this.#counts.get(key);
    return count === undefined || now - count.since >= WINDOW_MS ? { since: now, attempts: 0 } : count;
  }

  #add(key: string, now: number): void {
    const { since, attempts } = this.#current(key, now);
    setBounded(this.#counts, key, { since, attempts: attempts + 1 }, KEPT_MAX);
  }
}
