import { expect, test } from "vitest";
import { LockLostError } from "@/lib/engine/core";
import { createTestRedlock } from "@/lib/engine/testing";

test("runs the function under a single name, and refuses a second caller at once", async () => {
  const redlock = createTestRedlock({ time: "manual" });
  const outcome = await redlock.tryUsing("report", 1000, async (_, { lock }) => ({
    resources: lock.resources,
    second: await redlock.tryUsing("report", 1000, () => Promise.reject(new Error("must not run"))),
  }));
  const second = { kind: "not_acquired", refusal: "held_by_other" };
  expect(outcome).toEqual({ kind: "done", value: { resources: ["report"], second } });
  expect((await redlock.inspect("report")).verdict).toBe("free");
});

test("extends the lock, and rejects if it was lost all the same", async () => {
  const redlock = createTestRedlock({ time: "manual" });
  expect(await redlock.tryUsing("report", 1000, () => redlock.advance(3000))).toMatchObject({ kind: "done" });
  const lost = redlock.tryUsing("report", 1000, { maxExtensions: 0 }, () => redlock.advance(3000));
  await expect(lost).rejects.toThrow(LockLostError);
});

test("the error of a nested call says who holds the lock", async () => {
  const redlock = createTestRedlock({ time: "manual", retryCount: 0 });
  const nested = redlock.using("report", 1000, () => redlock.acquire("report", 1000));
  await expect(nested).rejects.toThrow("The holder is this process");
  await expect(nested).rejects.not.toThrow("another client");
  await redlock.connectAnother().acquire("report", 1000);
  await expect(redlock.acquire("report", 1000)).rejects.not.toThrow("this process");
  await redlock.acquire("own", 1000);
  const aborted = redlock.acquire("own", 1000, { signal: AbortSignal.abort() });
  await expect(aborted).rejects.not.toThrow("this process");
});
