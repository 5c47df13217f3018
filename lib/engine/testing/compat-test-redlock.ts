import { type CallSettings, checkOptions } from "@/lib/engine/core";
import { CompatClient, type Settings } from "../compat/client";
import { warnOfOption } from "../redis/option-warning";
import type { SimulatedServer } from "./simulated-server";
import { realNetworkClock } from "./test-clock";
import { createWorld, readWallClock, TestRedlock, type TestRedlockOptions, type World } from "./test-redlock";

/** The settings of `redlock-console/compat`, with the number of simulated masters and the kind of time. */
export type CompatTestRedlockOptions = Partial<Settings> & Pick<TestRedlockOptions, "masters" | "time">;

/** As `createTestRedlock`, with the locks, results and error classes of `redlock-console/compat`. */
export function createCompatTestRedlock(options: CompatTestRedlockOptions = {}): CompatTestRedlock {
  return new CompatTestRedlock(createWorld(options), options);
}

class Engine extends TestRedlock {
  beginRetries(resources: readonly string[], settings: CallSettings): Promise<() => void> {
    return this.beginWait(resources, settings);
  }
}

/** The client that `createCompatTestRedlock` returns. It is assignable to the `Redlock` of `redlock-console/compat`. */
export class CompatTestRedlock extends CompatClient {
  /** The simulated masters. They also take the place of Redis clients in `clients` and in the votes of an attempt. */
  readonly masters: readonly SimulatedServer[];
  readonly #world: World;

  constructor(world: World, settings: Partial<Settings> = {}) {
    super(world.masters, checkOptions("compatTestClient", settings, warnOfOption), (_, { driftFactor }) => ({
      engine: new Engine(world, { driftFactor }),
      clock: world.manual ?? realNetworkClock(),
      wallClock: () => readWallClock(world),
    }));
    this.masters = world.masters;
    this.#world = world;
  }

  /** Another client of the same masters, as in another process. */
  connectAnother(settings?: Partial<Settings>): CompatTestRedlock {
    return new CompatTestRedlock(this.#world, settings);
  }

  /** Advances manual time by `ms`, and resolves when everything due has happened. Throws without `time: "manual"`. */
  advance(ms: number): Promise<void> {
    const { manual } = this.#world;
    if (manual === null) throw new TypeError('advance needs createCompatTestRedlock({ time: "manual" })');
    return manual.advance(ms);
  }
}
