import { expect, test } from "vitest";
import { checkHistories, expectTruth, listSeeds, playHistory } from "@/test/support/scorecard/removals/check";
import { createHistory, Dice, type History } from "@/test/support/scorecard/removals/history";
import { type Mutant, Requests } from "@/test/support/scorecard/removals/requests";
import { Score } from "@/test/support/scorecard/removals/score";
import { World } from "@/test/support/scorecard/removals/world";

// Fewer seeds would contain no preview of a holder that is seen to be alive.
test("removals delete only what was shown, and state only what is true", async () => {
  await expectTruth(await checkHistories(listSeeds(1, 15)));
});

/** Shrunk histories that random seeds rarely produce. */
const RARE_HISTORIES: Record<string, History> = {
  "an earlier holder's key that a failover brings back, in a direct command": {
    seed: 170358,
    nodeCount: 1,
    isPolled: true,
    isDedicated: true,
    locks: [{ name: "lock:audit", value: "worker", ttl: "long" }],
    steps: [
      {
        at: 6.809,
        kind: "holder",
        lock: "lock:audit",
        identity: 1,
        ttl: 600,
        behavior: "holds",
        after: 22.517,
        retryEvery: 0.1,
      },
      {
        at: 19.467,
        kind: "holder",
        lock: "lock:audit",
        identity: 0,
        ttl: 600,
        behavior: "dies",
        after: 18.296,
        retryEvery: 2,
      },
      { at: 25.283, kind: "fault", fault: "failover", nodes: "a", lasts: 10.373 },
      { at: 32.069, kind: "operator", route: "bulk", lock: "lock:audit", seed: 551496 },
      { at: 50.386, kind: "operator", route: "direct", lock: "lock:audit", seed: 326181 },
    ],
  },
  "a preview of a marker at the moment of its revoke": {
    seed: 730104083,
    nodeCount: 3,
    isPolled: true,
    isDedicated: false,
    locks: [{ name: "lock:payroll", value: "unique", ttl: "none" }],
    steps: [
      { at: 50.972, kind: "fault", fault: "console", nodes: "c", lasts: 17.25 },
      {
        at: 53.556,
        kind: "holder",
        lock: "lock:payroll",
        identity: 0,
        ttl: "none",
        behavior: "hangs",
        after: 23.125,
        retryEvery: 2,
      },
      { at: 58.863, kind: "fault", fault: "both", nodes: "bc", lasts: 22.23 },
      { at: 63.116, kind: "operator", route: "page", lock: "lock:payroll", seed: 162096 },
      { at: 65.298, kind: "operator", route: "bulk", lock: "lock:payroll", seed: 348050 },
      { at: 71.475, kind: "operator", route: "revoke", lock: "lock:payroll", seed: 756358 },
      { at: 99.224, kind: "operator", route: "page", lock: "lock:payroll", seed: 176249 },
    ],
  },
  "a later key with the same value and end, on a node that a force-expire missed": {
    seed: 1163029031,
    nodeCount: 3,
    isPolled: false,
    isDedicated: false,
    locks: [{ name: "lock:report", value: "constant", ttl: "fixed" }],
    steps: [
      { at: 12.384, kind: "fault", fault: "both", nodes: "c", lasts: 21.746 },
      { at: 13.607, kind: "contender", lock: "lock:report", identity: 0, ttl: "fixed", nodes: "b" },
      { at: 30.202, kind: "operator", route: "page", lock: "lock:report", seed: 383567 },
      { at: 58.397, kind: "contender", lock: "lock:report", identity: 0, ttl: "fixed", nodes: "c" },
      { at: 60.198, kind: "operator", route: "bulk", lock: "lock:report", seed: 597014 },
    ],
  },
  "polled nodes that fail between a preview's readings of the key and its expiry": {
    seed: 8000860,
    nodeCount: 3,
    isPolled: true,
    isDedicated: false,
    locks: [{ name: "lock:payroll", value: "constant", ttl: "short" }],
    steps: [
      { at: 4.274, kind: "fault", fault: "console", nodes: "b", lasts: 16.988 },
      {
        at: 12.035,
        kind: "holder",
        lock: "lock:payroll",
        identity: 0,
        ttl: 10,
        behavior: "dies",
        after: 4.644,
        retryEvery: 10,
      },
      { at: 16.125, kind: "operator", route: "bulk", lock: "lock:payroll", seed: 490171 },
      { at: 16.126, kind: "fault", fault: "console", nodes: "abc", lasts: 6.781 },
      {
        at: 20.157,
        kind: "holder",
        lock: "lock:payroll",
        identity: 0,
        ttl: 30,
        behavior: "dies",
        after: 12.451,
        retryEvery: 0.5,
      },
    ],
  },
  "a new hold with a late holder's value and a shorter TTL": {
    seed: 9000611,
    nodeCount: 3,
    isPolled: false,
    isDedicated: false,
    locks: [{ name: "lock:billing", value: "worker", ttl: "short" }],
    steps: [
      { at: 13.928, kind: "console", fault: "restart", lasts: 7.427 },
      { at: 14.057, kind: "operator", route: "page", lock: "lock:billing", seed: 177798 },
      {
        at: 16.419,
        kind: "holder",
        lock: "lock:billing",
        identity: 0,
        ttl: 30,
        behavior: "holds",
        after: 8.854,
        retryEvery: 10,
      },
      {
        at: 39,
        kind: "holder",
        lock: "lock:billing",
        identity: 0,
        ttl: 30,
        behavior: "hangs",
        after: 21.911,
        retryEvery: 10,
      },
      {
        at: 59.039,
        kind: "holder",
        lock: "lock:billing",
        identity: 0,
        ttl: 30,
        behavior: "hangs",
        after: 12.134,
        retryEvery: 10,
      },
      {
        at: 64.486,
        kind: "holder",
        lock: "lock:billing",
        identity: 0,
        ttl: 10,
        behavior: "holds",
        after: 10.703,
        retryEvery: 0.5,
      },
      {
        at: 66.83,
        kind: "holder",
        lock: "lock:billing",
        identity: 0,
        ttl: 30,
        behavior: "holds",
        after: 32.425,
        retryEvery: 0.1,
      },
      {
        at: 86.416,
        kind: "holder",
        lock: "lock:billing",
        identity: 0,
        ttl: 10,
        behavior: "dies",
        after: 18.181,
        retryEvery: 0.1,
      },
      { at: 90.608, kind: "operator", route: "command", lock: "lock:billing", seed: 266902 },
    ],
  },
  "the only reachable node failing during a preview": {
    seed: 9000894,
    nodeCount: 5,
    isPolled: false,
    isDedicated: false,
    locks: [{ name: "lock:sync", value: "worker", ttl: "long" }],
    steps: [
      {
        at: 53.785,
        kind: "holder",
        lock: "lock:sync",
        identity: 0,
        ttl: 600,
        behavior: "dies",
        after: 34.845,
        retryEvery: 10,
      },
      { at: 56.313, kind: "fault", fault: "both", nodes: "abce", lasts: 12.594 },
      { at: 66.573, kind: "operator", route: "page", lock: "lock:sync", seed: 509141 },
      { at: 66.579, kind: "fault", fault: "both", nodes: "cd", lasts: 8.474 },
    ],
  },
  "a new hold with the value of a holder that stopped renewing": {
    ...createHistory(10000238),
    steps: [
      { at: 10.468, kind: "fault", fault: "application", nodes: "ad", lasts: 7.854 },
      {
        at: 15.244,
        kind: "holder",
        lock: "lock:report",
        identity: 0,
        ttl: 600,
        behavior: "hangs",
        after: 12.513,
        retryEvery: 10,
      },
      { at: 22.801, kind: "operator", route: "command", lock: "lock:report", seed: 261064 },
      {
        at: 23.257,
        kind: "holder",
        lock: "lock:report",
        identity: 0,
        ttl: 600,
        behavior: "dies",
        after: 18.39,
        retryEvery: 2,
      },
      { at: 36.652, kind: "fault", fault: "empty", nodes: "ade", lasts: 5.143 },
      {
        at: 58.777,
        kind: "holder",
        lock: "lock:report",
        identity: 0,
        ttl: 600,
        behavior: "hangs",
        after: 18.239,
        retryEvery: 0.1,
      },
      { at: 69.689, kind: "operator", route: "page", lock: "lock:report", seed: 398116 },
      { at: 74.053, kind: "operator", route: "page", lock: "lock:report", seed: 223187 },
    ],
  },
  "nodes that return empty and are acquired during a force-expire": {
    ...createHistory(10001282),
    steps: [
      {
        at: 18.88,
        kind: "holder",
        lock: "lock:report",
        identity: 0,
        ttl: "none",
        behavior: "dies",
        after: 25.072,
        retryEvery: 10,
      },
      { at: 28.52, kind: "operator", route: "command", lock: "lock:report", seed: 754202 },
      {
        at: 51.901,
        kind: "holder",
        lock: "lock:report",
        identity: 0,
        ttl: "none",
        behavior: "renews",
        after: 12.784,
        retryEvery: 0.5,
      },
      {
        at: 56.776,
        kind: "holder",
        lock: "lock:export",
        identity: 0,
        ttl: "fixed",
        behavior: "hangs",
        after: 5.939,
        retryEvery: 0.5,
      },
      { at: 66.963, kind: "console", fault: "restart", lasts: 4.783 },
      { at: 68.992, kind: "fault", fault: "both", nodes: "e", lasts: 8.284 },
      { at: 77.397, kind: "fault", fault: "empty", nodes: "ad", lasts: 10.011 },
    ],
  },
  "a successor's key with the same end, on a node that restarts with its data": {
    seed: 52000341,
    nodeCount: 5,
    isPolled: false,
    isDedicated: false,
    locks: [{ name: "lock:import", value: "worker", ttl: "fixed" }],
    steps: [
      {
        at: 46.783,
        kind: "holder",
        lock: "lock:import",
        identity: 0,
        ttl: "fixed",
        behavior: "dies",
        after: 22.158,
        retryEvery: 0.5,
      },
      { at: 48.465, kind: "operator", route: "page", lock: "lock:import", seed: 876899 },
      {
        at: 67.927,
        kind: "holder",
        lock: "lock:import",
        identity: 0,
        ttl: "fixed",
        behavior: "dies",
        after: 22.465,
        retryEvery: 0.1,
      },
      { at: 76.306, kind: "operator", route: "revoke", lock: "lock:import", seed: 664325 },
      { at: 78.06, kind: "fault", fault: "data", nodes: "e", lasts: 17.501 },
      { at: 93.236, kind: "operator", route: "command", lock: "lock:import", seed: 790278 },
    ],
  },
  "a holder that dies just before the console stalls": {
    seed: 1163028957,
    nodeCount: 5,
    isPolled: false,
    isDedicated: false,
    locks: [{ name: "lock:sync", value: "engine", ttl: "mixed" }],
    steps: [
      {
        at: 0.547,
        kind: "holder",
        lock: "lock:sync",
        identity: 0,
        ttl: "none",
        behavior: "hangs",
        after: 13.006,
        retryEvery: 2,
      },
      { at: 17.785, kind: "operator", route: "revoke", lock: "lock:sync", seed: 794905 },
      { at: 21.004, kind: "console", fault: "stall", lasts: 10.217 },
      { at: 23.706, kind: "fault", fault: "console", nodes: "b", lasts: 10.046 },
      { at: 79.522, kind: "operator", route: "command", lock: "lock:sync", seed: 869585 },
      { at: 80.146, kind: "fault", fault: "empty", nodes: "de", lasts: 10.929 },
      {
        at: 84.564,
        kind: "holder",
        lock: "lock:sync",
        identity: 0,
        ttl: 30,
        behavior: "dies",
        after: 4.283,
        retryEvery: 0.1,
      },
      { at: 94.346, kind: "console", fault: "stall", lasts: 9.207 },
      { at: 94.828, kind: "operator", route: "bulk", lock: "lock:sync", seed: 739366 },
    ],
  },
  "a missed node that returns after a finish has selected its nodes": {
    ...createHistory(20280182),
    steps: [
      {
        at: 13.312,
        kind: "holder",
        lock: "lock:billing",
        identity: 0,
        ttl: 600,
        behavior: "dies",
        after: 39.217,
        retryEvery: 10,
      },
      { at: 24.084, kind: "fault", fault: "snapshot", nodes: "b", lasts: 23.183 },
      { at: 32.426, kind: "fault", fault: "application", nodes: "ac", lasts: 21.62 },
      { at: 38.011, kind: "operator", route: "page", lock: "lock:billing", seed: 536970 },
      {
        at: 41.654,
        kind: "holder",
        lock: "lock:billing",
        identity: 0,
        ttl: 600,
        behavior: "renews",
        after: 38.512,
        retryEvery: 0.5,
      },
      { at: 59.505, kind: "fault", fault: "both", nodes: "a", lasts: 11.75 },
      { at: 65.986, kind: "fault", fault: "console", nodes: "c", lasts: 17.314 },
      { at: 75.991, kind: "operator", route: "page", lock: "lock:billing", seed: 642818 },
    ],
  },
  "a successor's key that appears on the only readable node": {
    ...createHistory(20290279),
    steps: [
      {
        at: 5.754,
        kind: "holder",
        lock: "lock:mail",
        identity: 0,
        ttl: 30,
        behavior: "renews",
        after: 10.287,
        retryEvery: 2,
      },
      {
        at: 10.862,
        kind: "holder",
        lock: "lock:mail",
        identity: 0,
        ttl: 30,
        behavior: "holds",
        after: 38.076,
        retryEvery: 2,
      },
      {
        at: 18.29,
        kind: "holder",
        lock: "lock:mail",
        identity: 0,
        ttl: 10,
        behavior: "holds",
        after: 14.748,
        retryEvery: 10,
      },
      { at: 27.849, kind: "operator", route: "search", lock: "lock:mail", seed: 876172 },
      { at: 30.696, kind: "contender", lock: "lock:mail", identity: 0, ttl: 10, nodes: "c" },
      {
        at: 38.51,
        kind: "holder",
        lock: "lock:mail",
        identity: 0,
        ttl: 30,
        behavior: "hangs",
        after: 5.395,
        retryEvery: 0.1,
      },
      { at: 43.613, kind: "operator", route: "page", lock: "lock:mail", seed: 10860 },
      { at: 47.106, kind: "fault", fault: "console", nodes: "ab", lasts: 16.431 },
    ],
  },
  "a successor that acquires just after the deletion, on a node that then restarts": {
    seed: 151100215,
    nodeCount: 5,
    isPolled: false,
    isDedicated: true,
    locks: [{ name: "lock:export", value: "token-like", ttl: "fixed" }],
    steps: [
      {
        at: 14.422,
        kind: "holder",
        lock: "lock:export",
        identity: 0,
        ttl: "fixed",
        behavior: "dies",
        after: 24.09,
        retryEvery: 2,
      },
      {
        at: 24.328,
        kind: "holder",
        lock: "lock:export",
        identity: 0,
        ttl: "fixed",
        behavior: "holds",
        after: 1.019,
        retryEvery: 0.1,
      },
      { at: 29.782, kind: "operator", route: "page", lock: "lock:export", seed: 908114 },
      { at: 30.134, kind: "fault", fault: "data", nodes: "a", lasts: 24.255 },
      { at: 54.066, kind: "operator", route: "page", lock: "lock:export", seed: 531504 },
    ],
  },
  "a restored key beside a new holder's with the same value": {
    seed: 151100232,
    nodeCount: 5,
    isPolled: false,
    isDedicated: false,
    locks: [{ name: "lock:export", value: "token-like", ttl: "long" }],
    steps: [
      {
        at: 6.681,
        kind: "holder",
        lock: "lock:export",
        identity: 0,
        ttl: 600,
        behavior: "dies",
        after: 11.56,
        retryEvery: 0.5,
      },
      { at: 10.755, kind: "fault", fault: "console", nodes: "abd", lasts: 22.555 },
      { at: 19.498, kind: "fault", fault: "snapshot", nodes: "c", lasts: 24.836 },
      { at: 21.611, kind: "operator", route: "direct", lock: "lock:export", seed: 38139 },
      { at: 24.672, kind: "operator", route: "direct", lock: "lock:export", seed: 588399 },
      {
        at: 24.711,
        kind: "holder",
        lock: "lock:export",
        identity: 1,
        ttl: 600,
        behavior: "dies",
        after: 18.186,
        retryEvery: 2,
      },
      { at: 36.939, kind: "operator", route: "page", lock: "lock:export", seed: 167809 },
      {
        at: 41.394,
        kind: "holder",
        lock: "lock:export",
        identity: 0,
        ttl: 600,
        behavior: "renews",
        after: 33.457,
        retryEvery: 0.1,
      },
      { at: 46.634, kind: "fault", fault: "empty", nodes: "abcd", lasts: 12.045 },
    ],
  },
  "a deleted key that a failover brings back, beside an old key": {
    seed: 151100150,
    nodeCount: 5,
    isPolled: false,
    isDedicated: false,
    locks: [{ name: "lock:report", value: "unique", ttl: "fixed" }],
    steps: [
      {
        at: 6.511,
        kind: "holder",
        lock: "lock:report",
        identity: 0,
        ttl: "fixed",
        behavior: "dies",
        after: 28.838,
        retryEvery: 2,
      },
      { at: 10.992, kind: "fault", fault: "snapshot", nodes: "c", lasts: 24.654 },
      { at: 12.878, kind: "operator", route: "page", lock: "lock:report", seed: 87312 },
      {
        at: 15.283,
        kind: "holder",
        lock: "lock:report",
        identity: 0,
        ttl: "fixed",
        behavior: "hangs",
        after: 15.925,
        retryEvery: 2,
      },
      {
        at: 48.829,
        kind: "holder",
        lock: "lock:report",
        identity: 1,
        ttl: "fixed",
        behavior: "dies",
        after: 6.398,
        retryEvery: 0.1,
      },
      { at: 56.063, kind: "fault", fault: "failover", nodes: "d", lasts: 4.726 },
      { at: 56.264, kind: "operator", route: "search", lock: "lock:report", seed: 116438 },
      { at: 80.808, kind: "fault", fault: "console", nodes: "e", lasts: 22.233 },
      { at: 92.04, kind: "fault", fault: "failover", nodes: "bcde", lasts: 10.716 },
      { at: 92.865, kind: "operator", route: "bulk", lock: "lock:report", seed: 429206 },
    ],
  },
};

test.for(Object.entries(RARE_HISTORIES))("removals are true for %s", async ([, history]) => {
  const { findings, counts } = await playHistory(history, new Score());
  expect(findings).toEqual([]);
  expect(counts.confirmations).toBeGreaterThan(0);
});

test("a preview does not count the time before a write that only its own reading shows", async () => {
  expect((await checkHistories([841104070])).findings).toEqual([]);
});

test("Finish deletes an old key beside a later holder's keys without a TTL", async () => {
  expect((await checkHistories([162110])).findings).toEqual([]);
});

test("a restored key that its holder renews with the shown keys stays", async () => {
  expect((await checkHistories([55000476])).findings).toEqual([]);
});

/** Each is a fault that the product once had, or a guard that is left out. The seed is one at which the checker finds it. */
const MUTANTS: Record<string, Mutant & { readonly finds: string; readonly seed: number }> = {
  "the server does not enforce old keys only": {
    changeBody: ({ oldKeysOnly: _, ...body }) => body,
    finds: "wrong deletion: a later hold's key as an old key",
    seed: 1,
  },
  "a preview does not know of an earlier force-expire": {
    changeEntry: (entry) => ({ ...entry, action: "lock.value_read" }),
    finds: "missing warning: a successor",
    seed: 1,
  },
  "a preview counts a gap as watched": {
    changeAnswer: ({ situation, ...answer }) => ({
      ...answer,
      situation: situation && { ...situation, watchedSince: situation.watchedSince && situation.watchedSince - 20_000 },
    }),
    finds: "false statement: unknown: watched across a gap",
    seed: 1,
  },
  "every confirmation accepts an active holder": {
    changeBody: (body) => (body.dryRun ? body : { ...body, expiry: "any" }),
    finds: "wrong deletion: a key that was renewed since the preview",
    seed: 1,
  },
  "every confirmation is refused": {
    changeBody: (body) => (body.dryRun ? body : { ...body, expiry: "1" }),
    finds: "needless refusal: unchanged keys",
    seed: 1,
  },
};

test.for(Object.entries(MUTANTS))("the checker notices if %s", async ([, { finds, seed, ...mutant }]) => {
  expect(Object.keys((await checkHistories([seed], mutant)).tally())).toContain(finds);
});

test("a successor with the same value has its own age after a force-expire that missed a node", async () => {
  const lock = "lock:job";
  const locks = [{ name: lock, value: "constant", ttl: "long" }] as const;
  const world = new World({ seed: 1, nodeCount: 5, isPolled: false, isDedicated: false, locks, steps: [] });
  const requests = new Requests(world, new Dice(1), "console");
  const play = async () => {
    await world.startConsole();
    await world.pause(2);
    world.tryHold({ lock, identity: 0, ttl: 600 });
    await world.pause(60);
    world.simulation.stopNodes("e");
    await world.pause(5);
    const body = { fingerprint: world.listKeys(lock)[0]?.fingerprint ?? "", reason: "stuck" };
    const { answer } = await requests.send("force-expire", lock, { ...body, dryRun: true });
    await requests.send("force-expire", lock, { ...body, holdId: answer?.holdId, dryRun: false });
    await world.pause(5);
    world.tryHold({ lock, identity: 0, ttl: 600 });
    await world.pause(8);
    return requests.readLock(lock);
  };
  const { readAt, firstSeenAt, verdict } = await world.simulation.clock.until(play());
  world.stopConsoles();
  expect(verdict).toBe("held");
  expect(firstSeenAt).toBeGreaterThanOrEqual(readAt - 8000);
});

test.for(["without a reading", "with an outdated reading"])(
  "a node that the preview could not read is finished by the end that the others showed, %s",
  async (variant) => {
    const lock = "lock:job";
    const locks = [{ name: lock, value: "constant", ttl: "long" }] as const;
    const world = new World({ seed: 1, nodeCount: 3, isPolled: false, isDedicated: false, locks, steps: [] });
    const requests = new Requests(world, new Dice(1), "console");
    const send = async (body: object) => {
      const target = { fingerprint: world.listKeys(lock)[0]?.fingerprint ?? "", reason: "stuck" };
      return (await requests.send("force-expire", lock, { ...target, dryRun: false, ...body })).answer;
    };
    const play = async () => {
      await world.startConsole();
      await world.pause(2.3);
      world.tryHold({ lock, identity: 0, ttl: 600 });
      await world.pause(20);
      const reconnect = world.cut(world.simulation.masters[2] ?? expect.unreachable());
      const isOutdated = variant === "with an outdated reading";
      if (isOutdated) for (const master of world.simulation.masters) master.set(lock, "locked", 600_123);
      await world.pause(20);
      const preview = await send({ dryRun: true });
      if (!isOutdated) reconnect();
      await world.pause(5);
      expect(await send({ holdId: preview?.holdId })).toMatchObject({ outcome: "partial" });
      if (isOutdated) reconnect();
      await world.pause(5);
      expect((await requests.readLock(lock)).missedKeys?.nodes).toEqual(["c"]);
      expect(await send({ oldKeysOnly: true })).toMatchObject({ outcome: "expired" });
    };
    await world.simulation.clock.until(play());
    world.stopConsoles();
    expect(world.listKeys(lock)).toEqual([]);
  },
);
