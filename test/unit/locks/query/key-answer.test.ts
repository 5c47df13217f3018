// What an operator is told about one key, without a rule and without a trace.

import { expect, onTestFinished, test } from "vitest";
import { formatSteps, type LockDetail, labelAdvice, type Reader } from "@/lib/contract";
import { OPENED_KEYS_MAX } from "@/lib/locks/query/detail/opened-keys";
import { Hash, type SimulatedMaster } from "@/test/support/scorecard/simulated-master";
import { Simulation } from "@/test/support/scorecard/simulation";

const OPERATOR: Reader = { role: "operator", patterns: null };
const VIEWER: Reader = { role: "viewer", patterns: null };
const TOKEN = "9f3c1a7be2d04c58a6b1f0e4d7c2a985";
const NO_TTL = Number.POSITIVE_INFINITY;
const DESTRUCTIVE = /\bstop\b|force-expire|revoke/i;

/** @param story starts at 0 @param startAt when the console starts, seconds */
async function play(story: (simulation: Simulation, server: SimulatedMaster) => void, startAt = -2, rules = {}) {
  const simulation = new Simulation({ nodeCount: 1, library: "unidentified", rules });
  const server = simulation.masters[0] as SimulatedMaster;
  simulation.at(0, () => story(simulation, server));
  await simulation.advanceTo(startAt);
  const inventory = await simulation.startConsole();
  inventory.subscribe(() => {});
  onTestFinished(() => simulation.stopConsole());
  const ask = async (name: string, at: number, reader = OPERATOR): Promise<LockDetail> => {
    await simulation.advanceTo(at);
    return simulation.clock.until(inventory.lookup.detail(name, reader));
  };
  return { simulation, server, inventory, ask };
}

function killScheduler({ worker, at }: Simulation): void {
  const leader = worker("beat").acquire("redbeat::lock", { ttl: 1500, renewEvery: 10, value: TOKEN });
  at(325, () => leader.kill());
}

test("a dead leader shows its last renewal, its earlier rhythm and the steps, before any issue", async () => {
  const { ask } = await play(killScheduler);
  const alive = await ask("redbeat::lock", 324.5);
  expect(alive.facts?.renewed.text).toBe("4s ago, about every 10s");
  expect([labelAdvice(alive.advice, alive), alive.advice.steps]).toEqual(["No action advised", undefined]);
  const dead = await ask("redbeat::lock", 662.5);
  expect(dead.facts?.renewed.text).toBe("5m 42s ago, until then every 10s");
  expect(dead).toMatchObject({ severity: null, advice: { action: "investigate", buttons: ["force_expire"] } });
});

test.each([
  ["redbeat::lock", TOKEN, 1500, "five"],
  ["rq:scheduler-lock:default", "4711", 61, "ten"],
])("the steps for a dead scheduler free %s before a new one starts", async (name, value, ttl, minutes) => {
  const { ask } = await play(({ worker, at }) => {
    const leader = worker("scheduler").acquire(name, { ttl, renewEvery: 1, value });
    at(100, () => leader.kill());
  });
  const { advice } = await ask(name, 100 + ttl / 4);
  expect(formatSteps(advice)).toMatch(
    new RegExp(`has ended.*force-expire.*Start a new scheduler.* ${minutes} minutes`),
  );
});

test("a leader that died before the console started gets no all-clear", async () => {
  const { ask } = await play(killScheduler, 925);
  const { facts, advice, unknownHolder } = await ask("redbeat::lock", 962.9);
  expect(unknownHolder?.text).toContain("only with later holds");
  expect(facts?.renewed.text).toMatch(/^Not in the 3\ds observed; healthy holders may renew rarely or never/);
  expect(formatSteps(advice)).toMatch(/does not prove.*Find the process.*has ended.*force-expire/);
});

test.each([TOKEN, `${TOKEN}0123abcd`])(
  "the token %s names no library, since several have its format",
  async (token) => {
    const { ask } = await play((_, server) => server.set("lock:export", token, 60_000));
    expect((await ask("lock:export", 1)).facts?.value.text).toBe("A token");
  },
);

test("an unconfirmed orphan gets the steps up to its removal from the first second", async () => {
  const { ask } = await play((_, server) => server.set("tasks.sync", TOKEN, NO_TTL), 60);
  const lock = await ask("tasks.sync", 61);
  expect(lock).toMatchObject({ certainty: "possible", advice: { action: "investigate", buttons: ["force_expire"] } });
  expect(formatSteps(lock.advice)).toMatch(
    /idempotency key.*\(1\) Check that your application.*has ended.*force-expire/,
  );
  expect(lock.advice.steps?.at(-1)).toContain("`timeout` in redis-py");
  expect(lock.facts?.renewed.text).toBe("No TTL");
});

test("the Overview and the lock's page suspect the same TTL, while it is held and while it is free", async () => {
  const { ask, inventory } = await play(({ worker, at }) => {
    for (const start of [0, 16, 32, 48])
      at(start, () => worker("app").acquire("report", { ttl: 14, releaseAfter: 15 }));
  });
  for (const at of [50, 64]) {
    expect((await ask("report", at)).advice.reason).toMatch(
      /keeps expiring.*still running at the expiry.*TTL is too short.*release failed/,
    );
    expect((await inventory.review(OPERATOR, false)).groups[0]?.examples[0]?.sign).toBe("expiring");
  }
});

test.each([
  ["user:42", '{"name":"x"}', "JSON", "This looks like data"],
  ["cart:7", new Hash(Object.entries({ apples: 2, pears: 3 })), "A hash with 2 fields", "This looks like data"],
  ["session:abc", TOKEN, "A token", "Its name suggests data"],
  ["session:yarn.lock", TOKEN, "A token", "Its name suggests data"],
  [
    "sess_abc",
    new Hash(Object.entries({ pid: 7, req: 1, wait: 0 })),
    "A hash with 3 fields",
    "Look at its value first",
  ],
  ["bull:mail:stalled-check", "1893456000000", "A number", "It is not a lock"],
])("%s is called data, and no step removes it", async (name, value, description, reason) => {
  const { ask } = await play((_, server) => server.set(name, value, NO_TTL), 5);
  const { facts, advice, looksLikeData, nextChance, unknownHolder } = await ask(name, 6);
  expect([looksLikeData, facts?.value.text, unknownHolder]).toEqual([true, description, undefined]);
  expect(advice.reason).toContain(reason);
  expect(JSON.stringify(advice)).not.toMatch(DESTRUCTIVE);
  expect(nextChance.text).not.toContain("token hash");
});

test("a plain number is not offered for removal", async () => {
  const { ask } = await play((_, server) => server.set("permits", "7", NO_TTL), 5);
  const { facts, advice } = await ask("permits", 6);
  expect([facts?.value.text, advice.buttons]).toEqual(["A number", []]);
});

test("a free lock says that its previous hold expired, and a released one does not", async () => {
  const { ask } = await play(({ worker, at }) => {
    const paused = worker("gitea").acquire("pull_working_1", { ttl: 30, renewEvery: 15 });
    at(20, () => paused.pause());
    worker("other").acquire("pull_working_2", { ttl: 30, releaseAfter: 2 });
  });
  const expired = await ask("pull_working_1", 65.5);
  expect(expired.facts?.previousHold.text).toMatch(
    /^Expired after 4[45].*20s ago; no release was seen \(last recorded hold\)$/,
  );
  expect(expired.advice).toMatchObject({
    action: "investigate",
    reason: expect.stringMatching(/may still be working/),
  });
  const released = await ask("pull_working_2", 66);
  expect([released.facts?.previousHold.text, released.advice.action]).toEqual([
    expect.stringMatching(/^Released after/),
    "none",
  ]);
});

test("a unique job that is held far longer than usual is looked for in the queue", async () => {
  const name = "qo_tasks.mail";
  const { ask } = await play(({ worker, at }) => {
    for (let run = 0; run <= 12; run += 1) {
      const value = TOKEN.slice(2) + (10 + run);
      at(5 * run, () => worker("celery").acquire(name, { ttl: 3600, value, releaseAfter: run < 12 ? 2 : undefined }));
    }
  });
  const { facts, advice, severity } = await ask(name, 276.5);
  expect([severity, facts?.held.text]).toEqual([null, expect.stringMatching(/^3m 36s, normally up to 2(\.\d)?s$/)]);
  expect(advice.steps?.[0]).toMatch(/^Look for the job in the queue/);
});

test("the advice asks for a trace from the first second, and not again after one", async () => {
  const { ask, simulation } = await play(({ worker }) => worker("a").acquire("merge", { ttl: 30, renewEvery: 15 }), 61);
  const before = await ask("merge", 62);
  expect([before.advice.buttons?.[0], before.traceMs]).toEqual(["find_holder", 30_000]);
  simulation.trace("merge", 0);
  expect((await ask("merge", 63)).advice.buttons).toEqual(["force_expire"]);
});

function holdUnlisted({ worker, at }: Simulation): void {
  const holder = worker("app").acquire("resource_name", { ttl: 30, renewEvery: 10, value: "my_random_value" });
  at(45, () => holder.kill());
}

test("an opened key is followed without being listed, and viewers learn nothing of it", async () => {
  const { ask, inventory } = await play(holdUnlisted);
  await ask("resource_name", 3);
  expect((await ask("resource_name", 44)).facts).toMatchObject({
    held: { text: expect.stringMatching(/^Present at every reading for 4[01]s/) },
    renewed: { text: expect.stringMatching(/^TTL reset [34]s ago, about every 10s$/) },
  });
  const hidden = await ask("resource_name", 44, VIEWER);
  expect(Object.values(hidden.facts ?? {}).map(({ isKnown }) => isKnown)).toEqual(Array(6).fill(false));
  expect([hidden.holder, hidden.looksLikeData, hidden.advice.steps]).toEqual([null, undefined, undefined]);
  expect([...inventory.names.listNames()]).toEqual([]);
  expect((await ask("resource_name", 80)).facts?.previousHold.text).toMatch(/^Expired/);
  expect((await ask("resource_name", 80, VIEWER)).facts?.previousHold.isKnown).toBe(false);
  expect(inventory.record.takeHolds(true).stored).toEqual([]);
});

test.each([
  ["ten minutes", 0, 610],
  ["too many others were opened", OPENED_KEYS_MAX, 30],
])("an opened key is forgotten after %s", async (_, others, at) => {
  const { ask } = await play((_, server) => server.set("flag", "on", NO_TTL));
  await ask("flag", 1);
  for (let index = 0; index < others; index += 1) await ask(`other:${index}`, 2);
  expect((await ask("flag", at)).facts?.held.text).toContain("for 0s");
});

test.each(["ci_session:abc:lock", "sess_abc.lock", "app:lock:cache-warmup", "app:lock:session-cleanup"])(
  "%s is a possible lock, which viewers cannot open",
  async (name) => {
    const { ask } = await play((_, server) => server.set(name, "1893456000", 300_000));
    const { certainty, looksLikeData, advice, dataWarning } = await ask(name, 1);
    expect([certainty, looksLikeData]).toEqual(["possible", undefined]);
    expect(formatSteps(advice)).toMatch(/Check that your application.*has ended.*force-expire/);
    expect(dataWarning).toContain("may not be a lock");
    expect((await ask(name, 2, VIEWER)).facts?.value.isKnown).toBe(false);
  },
);

test("a recent expiry is the first cause of a second run, also after later releases", async () => {
  const { ask } = await play(({ worker, at }) => {
    worker("slow").acquire("lock:report", { ttl: 10 });
    for (const start of [12, 20, 30])
      at(start, () => worker("app").acquire("lock:report", { ttl: 10, releaseAfter: 2 }));
  });
  expect((await ask("lock:report", 70)).advice.reason).toContain("If a job ran twice: a recent hold expired");
});

test("after a force-expire, the advice says that nobody holds the lock only once the old validity has ended", async () => {
  const { ask, simulation } = await play(({ worker }) => worker("app").acquire("lock:report", { ttl: 60 }));
  await ask("lock:report", 10);
  simulation.forceExpire("lock:report");
  expect((await ask("lock:report", 15)).advice.reason).toContain("a former holder may still rely on the lock");
  expect((await ask("lock:report", 65)).advice.reason).toContain("No client holds the lock now");
});

test("the steps for python-redis-lock say which name to reset", async () => {
  const { ask } = await play((_, server) => server.set("lock:export", "q83vEjRWeJCrze8SNFZ4kKvN", NO_TTL), 5);
  expect((await ask("lock:export", 6)).advice.reason).toMatch(/reset\(\).*without the leading `lock:`/);
});

test.each([
  [NO_TTL, true],
  [60_000, false],
])("redis-py's lock with a TTL of %d ends with its timeout option: %s", async (ttlMs, isNamed) => {
  const { ask, server } = await play(() => {});
  // A version 1 UUID counts units of 100 ns since 1582.
  const time = (BigInt(Date.now() + 12_219_292_800_000) * 10_000n).toString(16);
  server.set("lock:export", `${time.slice(7)}${time.slice(3, 7)}1${time.slice(0, 3)}80010242ac110002`, ttlMs);
  expect((await ask("lock:export", 3)).advice.steps?.at(-1)?.includes("`timeout` of redis-py")).toBe(isNamed);
});

test("a guess from a name is worded as one", async () => {
  const { ask } = await play((_, server) => server.set("cache:warmup", "3", NO_TTL));
  const { reason } = (await ask("cache:warmup", 1)).advice;
  expect(reason).toContain("only a guess");
  expect(reason).not.toContain("leave it alone");
});

const PREPARING = "directus:lock:schemaCache--preparing";

/** Each restart raises the count that a killed process left behind. */
function countAttempts({ at }: Simulation, server: SimulatedMaster): void {
  for (let count = 1; count <= 20; count += 1) at(10 * count, () => server.set(PREPARING, String(count), NO_TTL));
}

test("a counter with a lock word is offered for review", async () => {
  const { ask, inventory } = await play(countAttempts);
  await ask(PREPARING, 45);
  expect((await inventory.review(OPERATOR, false)).groups).toMatchObject([{ keys: 1, likelihood: "unclear" }]);
});

test("a counter that was never free keeps its age, and exceeds the hold time of its rule", async () => {
  const { ask } = await play(countAttempts, -2, { [PREPARING]: 60 });
  const { facts, evidence, readAt, firstSeenAt } = await ask(PREPARING, 195);
  expect(readAt - (firstSeenAt ?? readAt)).toBeGreaterThan(180_000);
  expect(facts?.held.durationMs).toBeGreaterThan(180_000);
  expect(evidence.map(({ kind }) => kind)).toContain("held_long");
});

test.each([
  ["billing:sync:running", "1", true],
  ["billing:sync:running", TOKEN, undefined],
  ["billing:sync:lock", "1", undefined],
  ["otp:alice", "481516", undefined],
  ["bearer:alice", "481516", undefined],
  ["ratelimit:alice", "1", undefined],
])("the rule for a number is offered for %s with the value %s: %s", async (name, value, isOffered) => {
  const { ask } = await play((_, server) => server.set(name, value, NO_TTL));
  expect((await ask(name, 1)).mayMarkAsLock).toBe(isOffered);
  expect((await ask(name, 1, VIEWER)).mayMarkAsLock).toBeUndefined();
});

test("a hold is not called the previous one if later tokens did not look random", async () => {
  const { ask } = await play(({ worker, at }) => {
    for (const [index, value] of ["0.k3x9q0zt7mw", "0.kqxwzptmwab", "0.hvbnrtyuiop"].entries())
      at(7 * index, () => worker("app").acquire("import", { ttl: 10, value, releaseAfter: 3 }));
  });
  expect((await ask("import", 19)).facts?.previousHold).toMatchObject({
    text: expect.stringContaining("last recorded hold"),
    caption: expect.stringContaining("last recorded hold"),
  });
});
