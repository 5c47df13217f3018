// Random programs against the trace. test/README.md explains the checker.

import { describe, expect, test } from "vitest";
import { SEED } from "../../support/seed";
import { IS_SOAK } from "../../support/soak";
import { checkProgram, checkSeeds, Score } from "../../support/trace-checker/check";
import { type Client, createConcurrentProgram, type Program } from "../../support/trace-checker/program";

const PROGRAMS = IS_SOAK ? 50_000 : 1000;
const LEADING_SHARE_MIN = 0.95;
/** Saying "unknown" to everything must fail too. */
const ALL_CLEAR_SHARE_MIN = 0.85;

test(`the trace of ${PROGRAMS} random programs agrees with their logs`, { timeout: 3_600_000 }, async () => {
  const score = await checkSeeds(SEED, PROGRAMS);
  const { counts } = score;
  if (IS_SOAK) console.log(counts, score.tally());
  const problems = score.problems.filter(({ check }) => check !== "proof does not lead");
  expect(problems.slice(0, 10).map(({ check, detail, program }) => `${program.seed} ${check}: ${detail}`)).toEqual([]);
  const missed = (score.tally()["proof does not lead"] ?? 0) / (counts["whose writes show an overlap"] ?? 0);
  expect(1 - missed).toBeGreaterThanOrEqual(LEADING_SHARE_MIN);
  expect((counts["healthy with an all-clear"] ?? 0) / (counts.healthy ?? 0)).toBeGreaterThan(ALL_CLEAR_SHARE_MIN);
});

test(`so does that of ${PROGRAMS / 5} programs with concurrent requests`, { timeout: 3_600_000 }, async () => {
  const score = await checkSeeds(SEED, PROGRAMS / 5, createConcurrentProgram);
  if (IS_SOAK) console.log(score.counts, score.tally());
  const problems = score.problems.filter(({ check }) => check !== "proof does not lead");
  expect(problems.slice(0, 10).map(({ check, detail, program }) => `${program.seed} ${check}: ${detail}`)).toEqual([]);
  expect(score.counts["with an overlap inside one client"]).toBeGreaterThan(0);
  expect(score.counts["healthy with an all-clear"]).toBeGreaterThan(0);
});

/** @returns the levels and kinds of the findings, and the whole text */
async function trace(changes: Partial<Program>, client: (index: number) => Partial<Client> = () => ({})) {
  const delaysMs = changes.delaysMs ?? [0.5];
  const clients = [0, 1].map(
    (index): Client => ({
      ...{ host: `127.0.0.${11 + index}`, name: `job-${index}`, nodes: [...delaysMs.keys()], database: 0 },
      ...{ work: "long", connections: "one", ...client(index) },
    }),
  );
  const program: Program = {
    ...{ seed: 1, delaysMs, acquire: "SET NX", token: "unique", sharesName: false, release: "script" },
    ...{ cleansUp: "granted", ttlMs: 700, clients, hasBystander: false, traceFrom: -200, traceUntil: 4800, ...changes },
  };
  const score = new Score();
  const answer = await checkProgram(program, score);
  expect(score.problems).toEqual([]);
  return { ...answer, kinds: answer.findings.map(({ level, kind }) => `${level} ${kind}`) };
}

describe("work that outlasts the TTL", () => {
  test("is a guess, and no all-clear, if the release only reads", async () => {
    const { kinds, joinedSummary } = await trace({ release: "GET and DEL" });
    expect(kinds).toEqual(["guess outlasts_ttl"]);
    expect(joinedSummary).toContain("Whether holds overlapped is unknown");
  });

  test("names its two clients, although a hold from before the trace has no known owner", async () => {
    const program = { release: "GET and DEL", traceFrom: 500, traceUntil: 8000 } as const;
    const { text } = await trace(program, () => ({ host: "127.0.0.11" }));
    expect(text).toMatch(/^The work of job-0 and job-1 may outlast the TTL/);
  });

  test("is proven with a constant value and a pool", async () => {
    const { text } = await trace({ token: "constant" }, () => ({ connections: "pool" }));
    expect(text).toMatch(/^The work of job-0 and job-1 outlasts the TTL.*Meanwhile/);
  });

  test.each([false, true])("leads, and the plain DEL follows; on one host: %s", async (isOneHost) => {
    const { kinds, text } = await trace({ release: "DEL" }, () => (isOneHost ? { host: "127.0.0.11" } : {}));
    expect(kinds.slice(0, 2)).toEqual(["harm outlasts_ttl", "harm deleted_by_other"]);
    expect(text).not.toContain("another token");
  });

  test("is not hidden by a bystander's invalid command", async () => {
    const { kinds, harm } = await trace({ hasBystander: true });
    expect(kinds).toEqual(["harm outlasts_ttl", "fault rejected"]);
    expect(harm?.kind).toBe("outlasts_ttl");
  });
});

test("two pools that release with DEL on five nodes took turns", async () => {
  const program = { delaysMs: [0.5, 0.5, 0.5, 0.5, 0.5], release: "DEL" } as const;
  const { kinds, summary } = await trace(program, () => ({ work: "short", connections: "pool" }));
  expect(kinds).toEqual(["remark plain_delete"]);
  expect(summary).toMatch(/^job-0 and job-1 took turns.*No overlap was seen.$/);
});

test("two names on one host are two clients, also with one token", async () => {
  const program = { acquire: "reentrant script", token: "name", sharesName: true } as const;
  const { text } = await trace(program, () => ({ host: "127.0.0.11", work: "short" }));
  expect(text).toMatch(/^job-0 and job-1 use the same token/);
});

describe("concurrent requests with their process's token", () => {
  const client: Client = {
    host: "127.0.0.11",
    name: "web",
    nodes: [0],
    database: 0,
    work: "short",
    connections: "one",
  };
  const program = { requests: 2, token: "process", clients: [client] } as const;

  test.each(["script that reads first", "script that reads last"] as const)(
    "may have been granted by a %s",
    async (acquire) => {
      const { summary, rows, lanes, facts } = await trace({ ...program, acquire });
      expect(summary).toMatch(
        /had the holder's own token, and may have been granted. Whether holds overlapped is unknown/,
      );
      expect(JSON.stringify([summary, rows, lanes])).not.toContain("refused");
      expect(facts.totals?.refused.count).toBe(0);
    },
  );

  test("are refused by SET NX, and get no all-clear", async () => {
    const { summary } = await trace(program);
    expect(summary).toMatch(/web was refused \d+ times. Whether holds overlapped is unknown: several requests/);
  });
});

test("clients that acquire with GET and SET have lanes, and their overlap", async () => {
  const { lanes } = await trace({ acquire: "GET and SET", release: "DEL" });
  expect(lanes.map(({ label }) => label)).toEqual(["job-0", "job-1"]);
  expect(lanes.flatMap(({ marks }) => marks.map(({ kind }) => kind))).toContain("second_holder");
});

test("clients in two databases get a guess that names both", async () => {
  const { kinds, text } = await trace({}, (index) => ({ database: index, work: "short" }));
  expect(kinds).toEqual(["guess databases"]);
  expect(text).toMatch(/^job-1 locks this name in database 1, and so does not exclude job-0/);
});

test.each([
  ["the clean-up of a client that gave up a hold with the same name is no late release", 11592],
  ["a release in vain is no proof against a hold before the latest", 200190],
  ["a client with keys on different nodes in two holds counts once", 20266959],
  ["a script after a refusing GET may be a clean-up", 201119],
  ["of two releases from one host, the one that finds no key is the late one", 202972],
  ["a release that reaches one node late is not two", 207959],
  ["a name that two clients share does not show which nodes had granted", 205122],
  ["a plain DEL in another database is no lost key", 202780],
  ["keys from before the trace with a constant value may have two holders", 200038],
  ["a write that seems to continue a hold may have begun one, which is then released", 304544],
  ["a client that has written a key may have deleted its own", 300371],
  ["the releases of two unnamed processes are not one deletion", 308592],
  ["a hold from before the trace may have begun with GET and SET", 303750],
  ["a write without NX is no failed extension", 304873],
  ["the TTL of a failed attempt does not extend an old hold", 307052],
  ["a failed attempt that looks like an extension is cleaned up, not released", 402573],
  ["a release right after a refusal of the same name may be a clean-up", 404351],
  ["a guessed holder of keys from before the trace proves nothing", 400423],
  ["a deletion can let a third client in", 406891],
  ["of two holds that one deletion hit, the one that was still used counts", 504552],
  ["a release right after a refusal on its connection may be a clean-up", 507315],
  ["a TTL begins with a grant, not with an earlier refusal", 507961],
  ["an overwritten holder that sends nothing more may have crashed", 600387],
  ["an attempt that seems too slow gets no all-clear", 603777],
  ["a constant that extends another client's key does not make it the holder's", 1000060],
  ["a release that was joined with another process's clean-up deleted nothing", 1001134],
  ["a name that unnamed processes share gets no all-clear", 1005919],
  ["a DEL after a refusing GET does not revoke an earlier release", 1008161],
  ["the clean-up of an attempt that looked like an extension proves nothing", 1024501],
  ["only the deleter that then held the lock is said to", 1025056],
  ["a release that one node ran late does not move to an older hold", 1034954],
  ["a release after a refusal on another connection may be a clean-up", 2045000],
  ["unnamed processes with a constant are not accused of deletions on several nodes", 2045724],
  ["a client that asks fewer nodes gets no all-clear", 2129485],
  ["the failing extensions of a hold from before the trace get no all-clear", 2131709],
  ["an attempt that no node refused was not refused by its own keys", 2153163],
  ["a key from before the trace with a constant may be the deleter's", 2212564],
  ["a DEL after a GET proves no overlap with a later hold", 2220519],
  ["an extension that succeeds on every node that it asks has not failed", 2232842],
  ["the extension of a process that asks fewer nodes is no late use", 2337554],
  ["a write that seems to renew an expired hold proves no expiry", 3001700],
  ["an attempt at the expiry of a key from before the trace may have failed", 3003278],
  ["a silent holder whose keys were deleted in part may have crashed", 3045219],
  ["a client in another database with the same name as its value is not joined", 4006693],
  ["a plain DEL does not show whose keys from before the trace were deleted", 4035528],
  ["a release that finds only an older hold's key may be meant for the latest", 4048186],
  ["a wrong inference about a value does not make two clients one", 5000888],
  ["a DEL over the holder's own connection is its release, in whatever round", 5004206],
  ["a key that was written at an expiry may be another client's", 5024058],
  ["two attempts with one name are not one that came too late", 6164784],
  ["keys from before the trace with a constant can expire at different times", 6098820],
  ["the late part of a clean-up is no release", 6103230],
  ["an attempt that may be two does not give the start of a TTL", 6179174],
])("%s", async (_, seed) => {
  const score = await checkSeeds(seed, 1);
  expect(score.problems).toEqual([]);
});

test.each([
  ["a release in vain with a token of several holds gets no all-clear", 20268010],
  ["a clean-up after a refusal is no late release of the token's expired hold", 20261552],
  ["the DEL of a request that joined a hold is no late release of an earlier one", 20270125],
  ["the DEL of a request that was silently let in proves no overlap", 20275615],
  ["a slow node's attempt from before the trace does not shift the later ones of its token", 20277755],
  ["a script can find its own token in the millisecond of the key's expiry", 20266033],
  ["a script finds its own token in a key from before the trace, in another database", 20273977],
  ["so can one that only reads, on several nodes", 20265108],
  ["an attempt that no node refused was not refused, although its client asks too few", 20260196],
  ["a slow node's command that was left without its attempt is no refusal", 20263431],
  ["a slow node whose last command comes after the trace keeps the others with their attempts", 20264931],
])("with concurrent requests, %s", async (_, seed) => {
  const score = await checkSeeds(seed, 1, createConcurrentProgram);
  expect(score.problems).toEqual([]);
});

test("a slow node's commands stay with their attempts when two requests ask at once", async () => {
  const score = new Score();
  const { text, joinedSummary } = await checkProgram(createConcurrentProgram(20263474), score);
  expect(score.problems).toEqual([]);
  expect(joinedSummary).toMatch(/^job-0 had a quorum 9 times. 8 attempts had the holder's own token/);
  expect(text).not.toContain("no quorum");
});
