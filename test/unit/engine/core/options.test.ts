import { describe, expect, test } from "vitest";
import { type Settings, TTL_MS_MAX, TTL_MS_MIN } from "@/lib/engine/core";
import { makeRig } from "../../../support/engine/redlock-rig";

test.each([TTL_MS_MIN, 1000, TTL_MS_MAX, 1000 * TTL_MS_MAX])("a ttl of %i ms is fine", async (ttlMs) => {
  const { engine, clock } = makeRig(5);
  expect((await clock.until(engine.tryAcquire(["r"], ttlMs))).kind).toBe("acquired");
});

test("the engine's own settings may be handed on to a call", async () => {
  const { engine, clock } = makeRig(5);
  const settings = { ...engine.settings, retryCount: 0 };
  expect((await clock.until(engine.tryAcquire(["r"], 1000, settings))).kind).toBe("acquired");
});

describe("settings", () => {
  test("have node-redlock's names and these defaults", () => {
    expect(makeRig(5).engine.settings).toEqual({
      driftFactor: 0.01,
      rejectOnLost: true,
      retryCount: 10,
      retryDelay: 200,
      retryJitter: 200,
      automaticExtensionThreshold: 500,
      nodeTimeoutMs: 50,
      quorum: 3,
      minValidityMs: 0,
      maxExtensions: Number.POSITIVE_INFINITY,
      maxHoldMs: Number.POSITIVE_INFINITY,
      clockErrorMs: 0,
      maxTtlMs: Number.MAX_SAFE_INTEGER,
      fencing: false,
      fair: false,
      handOverMs: 200,
    });
  });

  test("that are undefined fall back to the default, those that are 0 do not", () => {
    const { engine } = makeRig(3, { retryCount: 0, retryDelay: undefined });
    expect(engine.settings).toMatchObject({ retryCount: 0, retryDelay: 200 });
  });
});

describe("resources", () => {
  test("that are named twice are locked once, so that the release finds each where it left it", async () => {
    const { engine, clock, values } = makeRig(5);
    const lock = await clock.until(engine.acquire(["b", "a", "b"], 1000));
    expect(lock.resources).toEqual(["a", "b"]);
    expect((await clock.until(lock.release())).kind).toBe("released");
    expect(values("b")).toEqual([null, null, null, null, null]);
  });
});

describe("a setting that does not exist", () => {
  test.each([
    ["retrycount", "retryCount"],
    ["retryDelayMs", "retryDelay"],
    ["maxTTLMs", "maxTtlMs"],
    ["fencng", "fencing"],
  ])("%s is refused with the name that was meant, %s", (given, meant) => {
    const message = `unknown setting ${given}: did you mean ${meant}?`;
    expect(() => makeRig(3, { [given]: 1 } as Partial<Settings>)).toThrow(new TypeError(message));
  });

  test("one that belongs to another library is ignored, as node-redlock does", () => {
    expect(makeRig(3, { logger: 1, ttl: 5, retryStrategy: 1 } as Partial<Settings>).engine.settings.retryCount).toBe(
      10,
    );
  });
});
