import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type RealRedlock, startRealRedlock } from "../../support/engine/real-redlock";
import { until } from "../../support/until";

describe("when a majority is lost while a lock is held", () => {
  let world: RealRedlock;
  beforeAll(async () => {
    world = await startRealRedlock({ up: 5 });
  });
  afterAll(() => world.stop());

  test("an extension does not know, a release neither, and using ends by its signal before the validity does", async () => {
    const lock = await world.redlock.acquire(["r"], 30_000);
    let abortedWith = Number.NaN;
    const used = world.redlock.using(["used"], 1500, async (signal, context) => {
      await Promise.all(world.servers.slice(2).map((server) => server.kill()));
      await until(() => signal.aborted, "the signal", 5000);
      abortedWith = context.lock.remaining();
    });
    await expect(used).rejects.toMatchObject({ name: "LockLostError" });
    expect(abortedWith).toBe(0);
    expect((await world.redlock.tryExtend(lock, 30_000)).kind).toBe("unknown");
    expect(lock.remaining()).toBeGreaterThan(0);
    expect((await lock.release()).kind).toBe("unknown");
    await world.untilFree("r");
  });
});
