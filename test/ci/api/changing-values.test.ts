import { expect, test } from "vitest";
import { resourceIdOf } from "@/lib/contract";
import { AlertWorld } from "../../support/console/alert-world";
import { startWatching } from "../../support/console/holder-world";
import { cases } from "../../support/soak";

test.each(cases(["lock:import"], ["oc3f1b/lockfiles/5d41402abc4b2a76b9719d911017c592"]))(
  "the orphaned counter %s is not removed while it changes, and the advice says how to free it",
  async (key) => {
    const world = await AlertWorld.start();
    await world.redis.multi().incr(key).expire(key, 3600).exec();
    const { call, read } = await startWatching(world, {});
    await call("POST /rules", { body: { pattern: key, kind: "locks" } });
    const params = { id: resourceIdOf(key) };
    const preview = async () => {
      const body = { fingerprint: (await read(key)).holder?.fingerprint ?? "", reason: "Its holder died." };
      const { holdId } = await call("POST /locks/{id}/force-expire", { params, body: { ...body, dryRun: true } });
      return () => call("POST /locks/{id}/force-expire", { params, body: { ...body, holdId, isLock: true } });
    };
    await expect.poll(async () => (await read(key)).firstSeenAt).not.toBeNull();

    const expireOldValue = await preview();
    await world.redis.incr(key);
    await expect.poll(async () => (await read(key)).advice.reason).toContain("stop new attempts");
    await expect(expireOldValue()).rejects.toThrow(/still there, but its value has changed.*stop new attempts/);
    expect(await world.redis.get(key)).toBe("2");

    expect(await (await preview())()).toMatchObject({ outcome: "expired" });
    expect(await world.redis.exists(key)).toBe(0);
  },
);
