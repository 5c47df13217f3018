import { type Clock, waitAtMost } from "@/lib/engine/core";
import { RecentMap } from "../common/recent-map";

/** Enough for the largest bulk action on five nodes, since a `RecentMap` keeps half of its limit. */
const KEYS_MAX = 50_000;
/** A removal waits this long for the earlier ones of its lock. */
const TURN_WAIT_MS = 20_000;

/** Runs this process's removals of one lock in turn, and remembers what they changed. Times are monotonic milliseconds. */
export class OwnRemovals {
  readonly #clock: Clock;
  /** By lock: the end of its last waiting or running removal. */
  readonly #turns = new Map<string, Promise<unknown>>();
  readonly #changes = new RecentMap<{ readonly at: number; readonly isCertain: boolean }>(KEYS_MAX);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @returns null, without running `remove`, if the earlier removals of the lock take too long */
  async runInTurn<Result>(resource: string, remove: () => Promise<Result>): Promise<Result | null> {
    const earlier = this.#turns.get(resource);
    const run = async (): Promise<Result | null> =>
      earlier === undefined || (await waitAtMost(this.#clock, TURN_WAIT_MS, earlier)) ? remove() : null;
    const running = run();
    const turn = Promise.allSettled([earlier, running]).then(() => {
      if (this.#turns.get(resource) === turn) this.#turns.delete(resource);
      return true;
    });
    this.#turns.set(resource, turn);
    return running;
  }

  /** @param isCertain false if the reply was lost */
  noteChange(node: string, resource: string, isCertain: boolean): void {
    this.#changes.set(`${node} ${resource}`, { at: this.#clock.now(), isCertain });
  }

  /** `ended` if this process has removed the key since that time, and `written` if it may have. */
  findFate(node: string, resource: string, since: number): "ended" | "written" | undefined {
    const change = this.#changes.get(`${node} ${resource}`);
    if (change === undefined || change.at <= since) return undefined;
    return change.isCertain ? "ended" : "written";
  }
}
