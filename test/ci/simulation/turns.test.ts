import { expect, test } from "vitest";
import { type Lock, RedlockEngine, ResourceLockedError } from "@/lib/engine/core";
import { Turns } from "@/lib/engine/core/turns";
import { SeededRandom } from "@/lib/engine/testing";
import { makeRig } from "@/test/support/engine/redlock-rig";

const TTL_MS = 30_000;

interface Load {
  readonly callers: number;
  readonly holdMs: number;
  readonly pauseMs?: number;
  readonly signal?: () => AbortSignal;
}

/** Processes that compete for one lock with default settings. */
function createContest(masters: number, forMs: number, roundTripMsMax = 0.3, seed = 1) {
  const { clock, servers, values } = makeRig(masters);
  const random = new SeededRandom(seed);
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.schedule(ms, resolve));
  const join = () => {
    const links = servers.map((server) =>
      server.connect({ roundTripMs: 0.1 + (roundTripMsMax - 0.1) * random.fraction() }),
    );
    return { links, engine: new RedlockEngine(links, { clock, random }) };
  };
  /** Each call tries by itself, eleven times. */
  const likeNodeRedlock = async <Won>(attempt: () => Promise<Won | null>): Promise<Won | null> => {
    for (let retries = 0; ; retries += 1) {
      const won = await attempt();
      if (won !== null || retries === 10) return won;
      await sleep(100 + 200 * random.fraction());
    }
  };
  const run = async ({ callers, holdMs, pauseMs = 0, signal }: Load, library: "engine" | "node-redlock" = "engine") => {
    const { engine } = join();
    const tryOnce = () => engine.tryAcquire("r", TTL_MS).then((each) => (each.kind === "acquired" ? each.lock : null));
    const acquire = (): Promise<Lock | null> =>
      library === "engine"
        ? engine.acquire("r", TTL_MS, { signal: signal?.() }).catch(() => null)
        : likeNodeRedlock(tryOnce);
    let grants = 0;
    const call = async () => {
      while (clock.now() < forMs) {
        const lock = await acquire();
        if (lock === null) continue;
        if (clock.now() < forMs) grants += 1;
        await sleep(holdMs * (0.98 + 0.04 * random.fraction()));
        await lock.release();
        if (pauseMs > 0) await sleep(pauseMs);
      }
    };
    await Promise.all(Array.from({ length: callers }, call));
    return grants;
  };
  /** The share of node-redlock's calls that would find the lock free. */
  const visit = async () => {
    const isFree = async () => values("r").filter((value) => value === null).length > masters / 2 || null;
    const calls = Array.from({ length: 400 }, async () => {
      await sleep(1000 + (forMs - 4500) * random.fraction());
      return likeNodeRedlock(isFree);
    });
    return (await Promise.all(calls)).filter(Boolean).length / calls.length;
  };
  return { clock, sleep, join, run, visit };
}

const CONTESTS = [
  { processes: 5, callers: 10, holdMs: 5 },
  { processes: 5, callers: 10, holdMs: 20, pauseMs: 10 },
  { processes: 5, callers: 1, holdMs: 5 },
  { processes: 2, callers: 10, holdMs: 5 },
  { processes: 3, callers: 2, holdMs: 50 },
  { processes: 2, callers: 5, holdMs: 10, signal: () => new AbortController().signal },
  { processes: 1, callers: 50, holdMs: 5 },
  { processes: 10, callers: 5, holdMs: 10 },
].flatMap((contest) => [1, 5].map((masters) => ({ ...contest, masters })));

test.each(CONTESTS)(
  "$processes processes with $callers callers that hold for $holdMs ms share a lock on $masters masters",
  async ({ processes, masters, ...load }) => {
    // Turns come in random order, so the index needs enough of them.
    const forMs = Math.max(10_000, 1500 * processes, 400 * load.holdMs);
    const { clock, run } = createContest(masters, forMs);
    const grants = await clock.until(Promise.all(Array.from({ length: processes }, () => run(load))));
    const sum = grants.reduce((all, each) => all + each);
    const jain = sum ** 2 / (processes * grants.reduce((all, each) => all + each ** 2, 0));
    expect(jain).toBeGreaterThanOrEqual(0.9);
    expect((sum * load.holdMs) / forMs).toBeGreaterThanOrEqual(0.85);
  },
);

test.each([250, 500, 1000, 2500])("two processes that each loop over holds of %i ms share the lock", async (holdMs) => {
  const { clock, sleep, run } = createContest(1, 40 * holdMs);
  const shutdown = new AbortController();
  const load = { callers: 1, holdMs, signal: () => shutdown.signal };
  const grants = await clock.until(Promise.all([run(load), sleep(50).then(() => run(load))]));
  expect(Math.min(...grants)).toBeGreaterThanOrEqual(12);
});

test.each([
  { callers: 2, holdMs: 20, pauseMs: 10 },
  { callers: 10, holdMs: 20, pauseMs: 10 },
  { callers: 10, holdMs: 5 },
  { callers: 2, holdMs: 20 },
  { callers: 2, holdMs: 200, pauseMs: 10 },
])(
  "node-redlock finds the lock as often beside $callers callers that hold for $holdMs ms as beside its own",
  async (load) => {
    const measure = async (library: "engine" | "node-redlock") => {
      const { clock, run, visit } = createContest(1, 15_000);
      const [share] = await clock.until(Promise.all([visit(), run(load, library)]));
      return share;
    };
    // Two samples of 400 calls differ by this much.
    expect(await measure("engine")).toBeGreaterThan((await measure("node-redlock")) - 0.02);
  },
);

test("callers that pause leave as much free time as node-redlock's, although each guest starts a new turn", async () => {
  const count = async (library: "engine" | "node-redlock") => {
    const { clock, run } = createContest(1, 120_000);
    const guests = run({ callers: 4, holdMs: 1, pauseMs: 1500 }, "node-redlock");
    const [grants] = await clock.until(Promise.all([run({ callers: 2, holdMs: 20, pauseMs: 10 }, library), guests]));
    return grants;
  };
  const ratio = (await count("engine")) / (await count("node-redlock"));
  expect(ratio).toBeLessThanOrEqual(1);
  expect(ratio).toBeGreaterThan(0.9);
});

test.each([
  { forMs: 4000, roundTripMsMax: 12, rounds: 1 },
  { forMs: 800, roundTripMsMax: 24, rounds: 12 },
])(
  "fifty processes on distant masters get nearly as many grants in $forMs ms as with node-redlock's retries",
  async ({ forMs, roundTripMsMax, rounds }) => {
    const count = async (library: "engine" | "node-redlock") => {
      let grants = 0;
      for (let seed = 1; seed <= rounds; seed += 1) {
        const { clock, run } = createContest(5, forMs, roundTripMsMax, seed);
        const all = Array.from({ length: 50 }, () => run({ callers: 1, holdMs: 25 }, library));
        for (const each of await clock.until(Promise.all(all))) grants += each;
      }
      return grants;
    };
    expect(await count("engine")).toBeGreaterThan(0.8 * (await count("node-redlock")));
  },
);

test("a waiter slows down after the second split vote, not after the first", () => {
  const turns = new Turns(false);
  turns.noteCall({ settings: { retryDelay: 200 } } as never, 0);
  const delaysMs = ["aaa", "bbb", "ccd", "eef"].map((holders) => {
    turns.noteAttempt(0);
    turns.noteRefusal(
      { ballots: [...holders].map((holder) => ({ vote: { kind: "refused", holder } })) } as never,
      0,
      0.5,
    );
    return turns.nextAttemptAt;
  });
  expect(delaysMs.slice(1)).toEqual([20, 20, 80]);
});

test("a single caller gets the lock from a busy process within its default retries", async () => {
  const { clock, sleep, join, run } = createContest(1, 20_000);
  const { engine } = join();
  const visit = async () => {
    const outcomes = [];
    while (clock.now() < 17_000) {
      await sleep(700);
      const outcome = await engine.tryAcquire("r", TTL_MS, { retryCount: 10 });
      outcomes.push(outcome.kind);
      if (outcome.kind === "acquired") await outcome.lock.release();
    }
    return outcomes;
  };
  const [outcomes] = await clock.until(Promise.all([visit(), run({ callers: 2, holdMs: 20, pauseMs: 10 })]));
  expect(new Set(outcomes)).toEqual(new Set(["acquired"]));
  expect(outcomes.length).toBeGreaterThan(12);
});

test("a burst of calls in one process is served without a pause", async () => {
  const { clock, sleep, join } = createContest(1, 0);
  const { engine } = join();
  await clock.until(Promise.all(Array.from({ length: 150 }, () => engine.using("r", TTL_MS, () => sleep(5)))));
  expect(clock.now()).toBeLessThan(150 * 5.5);
});

test("a waiter behind one long holder sends only its own retries", async () => {
  const { clock, join } = createContest(1, 0);
  const { engine, links } = join();
  await clock.until(join().engine.acquire("r", TTL_MS));
  await expect(clock.until(engine.acquire("r", TTL_MS))).rejects.toThrow("held");
  expect(links[0]?.sent.acquire).toBe(11);
});

test("a short wait lasts nearly to its deadline although a node's time limit is long", async () => {
  const { clock, sleep, join } = createContest(1, 0);
  const lock = await clock.until(join().engine.acquire("r", TTL_MS));
  const links = join().links.map((link) => Object.assign(link, { limits: { voteMs: 250 } }));
  const engine = new RedlockEngine(links, { clock, random: new SeededRandom(2) });
  void sleep(120).then(() => lock.release());
  expect(await clock.until(engine.tryAcquire("r", TTL_MS, { waitMs: 200 }))).toMatchObject({ kind: "acquired" });
});

test("a deadline behind another holder is a ResourceLockedError with two of five nodes down", async () => {
  const { clock, engine, join, servers } = makeRig(5);
  await clock.until(join().engine.acquire("r", TTL_MS));
  for (const server of servers.slice(3)) server.stop();
  await expect(clock.until(engine.acquire("r", TTL_MS, { waitMs: 500 }))).rejects.toThrow(ResourceLockedError);
});

test.each([
  [1000, 200],
  [150, 5],
  [5000, 50],
])("a process alone runs every job of %i ms, although each call times out after %i ms", async (holdMs, timeoutMs) => {
  const { clock, sleep, join } = createContest(1, 0);
  const { engine } = join();
  for (let job = 0; job < 40; job += 1) {
    const timeout = new AbortController();
    clock.schedule(timeoutMs, () => timeout.abort());
    const done = engine.using("r", TTL_MS, { signal: timeout.signal }, () => sleep(holdMs).then(() => job));
    expect(await clock.until(done)).toBe(job);
  }
});
