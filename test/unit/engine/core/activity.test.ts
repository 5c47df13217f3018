import { hash } from "node:crypto";
import { describe, expect, it } from "vitest";
import {
  type Activity,
  asFingerprint,
  asToken,
  type CallSettings,
  type Fingerprint,
  type Identity,
  type LateRelease,
  LockLostError,
  nodeId,
  RedlockEngine,
  ReleaseRequestedError,
} from "@/lib/engine/core";
import { createTestRedlock, SeededRandom, SimulatedServer } from "@/lib/engine/testing";
import { TestClock } from "@/lib/engine/testing/test-clock";

const fingerprint = (token: string): Fingerprint => asFingerprint(hash("sha256", token).slice(0, 8));

interface Rig {
  readonly redlock: RedlockEngine;
  readonly activity: Activity;
  readonly clock: TestClock;
  readonly servers: readonly SimulatedServer[];
}

function setUp(overrides: Partial<Identity> = {}): Rig {
  const clock = new TestClock();
  const random = new SeededRandom(1);
  const servers = ["a", "b", "c"].map((id) => new SimulatedServer({ id: nodeId(id), clock, fingerprint }));
  let activity: Activity | undefined;
  const identity: Identity = {
    token: (intent) => asToken(`${intent}:${random.token()}`),
    fingerprint,
    attach: (attached) => {
      activity = attached;
    },
    recordGrant: () => {},
    recordRelease: () => {},
    intentOf: (token) => (token.startsWith("leader:") ? "leader" : undefined),
    recordLateRelease: () => {},
    findHolder: async () => null,
    ...overrides,
  };
  const nodes = servers.map((server) => server.connect({ roundTripMs: 0 }));
  const redlock = new RedlockEngine(nodes, { clock, random, identity });
  if (activity === undefined) throw new Error("the engine did not attach");
  return { redlock, activity, clock, servers };
}

describe("reports", () => {
  it("lists only locks that are still held", async () => {
    const { redlock, activity, clock } = setUp();
    const lock = await redlock.acquire(["a"], 5000, { label: "job 7", intent: "leader" });
    await redlock.acquire(["expired"], 100);
    (await redlock.acquire(["detached"], 5000)).detach();
    await (await redlock.acquire(["released"], 5000)).release();
    await clock.advance(700);
    expect(lock.token).toMatch(/^leader:/);
    expect(activity.holds()).toMatchObject([
      { resources: ["a"], label: "job 7", intent: "leader", heldMs: 700, fingerprint: fingerprint(lock.token) },
    ]);
  });

  it.each([false, true])("lists each waiting call until it wins or gives up (fair: %s)", async (fair) => {
    const { redlock, activity, clock } = setUp();
    const lock = await redlock.acquire(["a"], 60_000, { fair });
    const first = redlock.acquire(["a"], 60_000, { fair, retryCount: -1, label: "first" });
    await clock.advance(1000);
    const second = redlock.tryAcquire(["a"], 60_000, { fair, waitMs: 1000 });
    await clock.advance(500);
    expect(activity.waits()).toMatchObject([
      { label: "first", waitingMs: 1500, isFair: fair },
      { label: null, waitingMs: 500 },
    ]);
    await lock.release();
    await clock.advance(1000);
    await Promise.all([first, second]);
    expect(activity.waits()).toEqual([]);
  });

  it("lists a lock that was taken over by its new token, which keeps the intent", async () => {
    const { redlock, activity } = setUp();
    const original = await redlock.acquire(["a"], 1000, { intent: "leader" });
    const { token } = await redlock.takeOver(original.detach(), 2000, { label: "worker" });
    expect(token).toMatch(/^leader:/);
    expect(activity.holds()).toMatchObject([{ label: "worker", fingerprint: fingerprint(token) }]);
  });

  it.each([
    [42, "42"],
    [null, null],
    ["🔒".repeat(150), `${"🔒".repeat(99)}…`],
  ])("accepts a label from job data (%#)", async (given, label) => {
    const { redlock, activity } = setUp();
    await redlock.acquire(["a"], 1000, { label: given as string });
    expect(activity.holds()).toMatchObject([{ label }]);
  });

  it("names a bad option", async () => {
    for (const [name, value] of Object.entries({ label: {}, intent: "forever", clientName: "", identify: "no" })) {
      expect(() => createTestRedlock({ [name]: value })).toThrow(`${name} must`);
    }
    await expect(setUp().redlock.acquire(["a"], 1000, { identify: false } as CallSettings)).rejects.toThrow(
      "must be set for the engine",
    );
  });

  it.each([() => Promise.reject(new Error("NOPERM")), () => new Promise<never>(() => {})])(
    "inspects a lock whose holder cannot be read (%#)",
    async (findHolder) => {
      const { redlock, clock } = setUp({ findHolder });
      const lock = await redlock.acquire(["a"], 5000);
      const inspection = redlock.inspect("a");
      await clock.advance(2000);
      expect((await inspection).holder).toEqual({ fingerprint: fingerprint(lock.token) });
    },
  );
});

describe("late releases", () => {
  function setUpRecording(): Rig & { readonly late: LateRelease[] } {
    const late: LateRelease[] = [];
    return { ...setUp({ recordLateRelease: (release) => void late.push(release) }), late };
  }

  it("records the first release of an expired lock at the call, also when no node responds", async () => {
    const { redlock, clock, servers, late } = setUpRecording();
    const lock = await redlock.acquire(["a"], 3000, { label: "job 7" });
    await clock.advance(5000);
    expect(late).toEqual([]);
    for (const server of servers) server.stop();
    const releasing = lock.release();
    expect(late).toMatchObject([{ resources: ["a"], label: "job 7", fingerprint: fingerprint(lock.token) }]);
    expect((await releasing).kind).toBe("unknown");
    await lock.release();
    expect(late).toHaveLength(1);
  });

  it("dates a release from its call, however long its votes take", async () => {
    const { redlock, clock, servers, late } = setUpRecording();
    const lock = await redlock.acquire(["a"], 30_000);
    await clock.advance(2000);
    for (const server of servers) server.hang();
    const releasing = lock.release();
    await clock.advance(5000);
    await releasing;
    // The votes time out after 50 ms.
    expect(late).toMatchObject([{ heldMs: 2000, releasedMsAgo: 50 }]);
  });

  it("records the end of a function that outlasted its lock, which is an overrun until then", async () => {
    const { redlock, activity, clock, late } = setUpRecording();
    const run = redlock.using(["a"], 1000, { maxExtensions: 1 }, async () => {
      expect(activity.overruns()).toEqual([]);
      await clock.advance(5000);
      expect([activity.overruns().length, late.length]).toEqual([1, 0]);
      throw new Error("failed");
    });
    await expect(run).rejects.toThrow("failed");
    expect([activity.overruns().length, late.length]).toEqual([0, 1]);
  });

  it("reports a release that the nodes do not show once, and none of a detached lock", async () => {
    const { redlock, activity, clock, servers, late } = setUpRecording();
    const repeated = await redlock.acquire(["repeated"], 1000);
    const detached = await redlock.acquire(["detached"], 1000);
    const lost = await redlock.acquire(["lost"], 1000);
    detached.detach();
    for (const { store } of servers) store.delete("lost");
    expect(await activity.verify(fingerprint(lost.token))).toBe("lost");
    await lost.release();
    for (const server of servers) server.stop();
    expect((await repeated.release()).kind).toBe("unknown");
    await clock.advance(5000);
    for (const lock of [repeated, detached, lost]) await lock.release();
    expect(late).toMatchObject([{ resources: ["lost"] }, { resources: ["repeated"] }]);
  });
});

describe("a release request", () => {
  it("aborts the signal and keeps the lock until the routine returns", async () => {
    const { redlock, activity, clock } = setUp();
    await redlock.using(["a"], 1000, async (signal, { lock }) => {
      const own = fingerprint(lock.token);
      expect(activity.requestRelease("00000000")).toBe("not_held");
      expect(activity.requestRelease(own, { resource: "b" })).toBe("not_held");
      expect(signal.aborted).toBe(false);
      expect(activity.requestRelease(own, { reason: "deploy" })).toBe("requested");
      expect(signal.reason).toBeInstanceOf(ReleaseRequestedError);
      expect(signal.reason.reason).toBe("deploy");
      await clock.advance(5000);
      activity.requestRelease(own);
      lock.check();
      expect(activity.holds()).toMatchObject([{ canRequestRelease: true, releaseRequestedMsAgo: 5000 }]);
      expect((await redlock.inspect("a")).verdict).toBe("held");
    });
    expect((await redlock.inspect("a")).verdict).toBe("free");
  });

  it("never releases a plain acquire, and does not hide a later loss", async () => {
    const { redlock, activity, clock } = setUp();
    const lock = await redlock.acquire(["a"], 1000);
    expect(activity.requestRelease(fingerprint(lock.token))).toBe("not_listening");
    expect(lock.signal.aborted).toBe(false);
    expect(activity.requestRelease(fingerprint(lock.token))).toBe("requested");
    expect((await redlock.inspect("a")).verdict).toBe("held");
    await clock.advance(1000);
    expect(() => lock.check()).toThrow(LockLostError);
  });
});

describe("a notice", () => {
  it("changes no key and keeps a lock that only a minority has lost", async () => {
    const { redlock, activity, clock, servers } = setUp();
    const lock = await redlock.acquire(["a"], 1000);
    await clock.advance(500);
    servers[0]?.store.delete("a");
    const before = structuredClone(servers.map(({ store }) => store.get("a")));
    expect(await activity.verify(fingerprint(lock.token))).toBe("held");
    await clock.advance(10);
    expect(servers.map(({ store }) => store.get("a"))).toEqual(before);
    expect(lock.signal.aborted).toBe(false);
  });

  it("ends a lock when no quorum has all its resources", async () => {
    const { redlock, activity, servers } = setUp();
    const lock = await redlock.acquire(["a", "b"], 1000);
    servers[0]?.store.delete("a");
    servers[1]?.store.set("b", "revoked", 1000);
    expect(await activity.verify(fingerprint(lock.token))).toBe("lost");
    expect(lock.signal.reason).toBeInstanceOf(LockLostError);
    expect(() => lock.check()).toThrow("lost a, b");
  });

  it("takes an outage as no proof, and reads again", async () => {
    const { redlock, activity, clock, servers } = setUp();
    const lock = await redlock.acquire(["a"], 5000);
    servers[0]?.store.delete("a");
    servers[1]?.stop();
    const result = activity.verify(fingerprint(lock.token));
    await clock.advance(300);
    expect(lock.signal.aborted).toBe(false);
    servers[1]?.start({ isEmpty: true });
    await clock.advance(300);
    expect(await result).toBe("lost");
  });

  it("does not answer a second notice with an older reading", async () => {
    const { redlock, activity, clock, servers } = setUp();
    const lock = await redlock.acquire(["a"], 5000);
    servers[2]?.hang();
    void activity.verify(fingerprint(lock.token));
    await clock.advance(10);
    for (const { store } of servers) store.delete("a");
    const result = activity.verify(fingerprint(lock.token));
    await clock.advance(200);
    expect(await result).toBe("lost");
  });
});
