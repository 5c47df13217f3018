import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { makeRig } from "@/test/support/engine/redlock-rig";

test("a long wait keeps only its latest attempts, and leaves no timer and no listener on its signal", async () => {
  const { clock, engine, join } = makeRig(3);
  await clock.until(join().engine.acquire("r", 3_000_000));
  const { signal } = new AbortController();
  const error = await clock.until(engine.acquire("r", 1000, { retryCount: 499, signal }).catch((each) => each));
  await clock.advance(1000);
  expect([error.outcome.attempts, error.attempts.length]).toEqual([500, 100]);
  expect([getEventListeners(signal, "abort").length, clock.pending]).toEqual([0, 0]);
});
