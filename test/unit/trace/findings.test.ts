// Each row of the table of findings, with a fault and the nearest healthy program.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { concealFinding, wordFinding } from "@/lib/trace";
import { RULES } from "@/lib/trace/find/rules";
import { KEY, playTrace, type Setup, type Stage } from "../../support/locks/scripted-trace";
import { traceLines } from "../../support/locks/trace-lines";
import { SimulatedNode } from "../../support/trace-checker/simulated-nodes";

const ALL = "abcde";
const ONE = { nodes: "a" };
const token = (index: number): string => `${index}`.padStart(8, "f").concat("-5a47-4d09-9c36-7e1f0a2b4d68");
const [A, B] = [token(1), token(2)];
const onAll = (value: string, nodes = ALL) => Object.fromEntries([...nodes].map((node) => [node, value]));
const errors = (code: string, nodes: string, count = 50) =>
  [...nodes].map((node) => ({ node, counter: `errorstat_${code}`, count, withinMs: 10_000 }));

type Client = ReturnType<Stage["client"]>;

interface Case {
  /** Without it, the case is played on five nodes and on one. */
  readonly setup?: Setup;
  /** Replaces parts of `setup` for the healthy program. */
  readonly healthy?: Setup;
  readonly says: RegExp;
  play(stage: Stage, isFault: boolean): void;
}

const CASES: Record<string, Case> = {
  data_key: {
    setup: { ...ONE, before: { a: '{"total":3}' } },
    healthy: { before: { a: B } },
    says: /holds a document/,
    play: ({ client, repeat }) => repeat(3, 100, () => client(11).acquire(ALL, A)),
  },
  shared_token: {
    says: /^10.0.0.11, 10.0.0.12 and 10.0.0.13 use the same token/,
    play({ client, wait }, isFault) {
      const hosts = [11, 12, 13].map((host) => client(host));
      for (const each of hosts) {
        each.enter(ALL, "worker-1");
        wait(300);
        if (!isFault) each.release(ALL, "worker-1");
      }
      for (const each of isFault ? hosts : []) each.release(ALL, "worker-1");
    },
  },
  unconditional_write: {
    says: /without NX/,
    play({ client, repeat }, isFault) {
      repeat(3, 300, (index) => {
        const [first, second] = [client(11), client(isFault ? 12 : 11)];
        first.overwrite(ALL, token(index));
        second.overwrite(ALL, token(isFault ? 10 + index : index));
        second.release(ALL, token(isFault ? 10 + index : index));
      });
    },
  },
  removed_ttl: {
    says: /^10.0.0.11 removed the lock's TTL with SET/,
    play({ client, wait }, isFault) {
      client(11).acquire(ALL, A);
      wait(300);
      client(11).send(ALL, ["EVALSHA", "renew", 1, KEY, A], ["get", KEY], ["set", KEY, A, "XX"]);
      if (!isFault) client(11).send(ALL, ["PEXPIRE", KEY, 10_000]);
      wait(300);
      client(11).release(ALL, A);
    },
  },
  deleted_by_other: {
    says: /^10.0.0.12 deleted the keys of 10.0.0.11, and then held the lock at the same time. After a refused attempt, it sends DEL/,
    play({ client, wait }, isFault) {
      const [holder, other] = [client(11), client(12)];
      holder.acquire(ALL, A);
      other.acquire(ALL, B);
      if (isFault) other.delete(ALL);
      else other.release(ALL, B);
      other.acquire(ALL, token(3));
      wait(300);
      holder.release(ALL, A);
    },
  },
  "unconditional_write, over a holder": {
    says: /^10.0.0.12 wrote over the keys of 10.0.0.11/,
    play({ client, repeat, wait }, isFault) {
      repeat(3, 300, (index) => {
        client(11).acquire(ALL, token(index));
        wait(100);
        if (!isFault) client(11).release(ALL, token(index));
        client(12).overwrite(ALL, token(10 + index));
        wait(100);
        if (isFault) client(11).release(ALL, token(index));
        client(12).release(ALL, token(10 + index));
      });
    },
  },
  "deleted_by_other, after an expiry": {
    says: /^The work of 10.0.0.11 outlasts the TTL.*\n10.0.0.11 deleted the keys of 10.0.0.12. After its own TTL had run out/,
    setup: ONE,
    play({ client, wait }, isFault) {
      client(11).acquire(ALL, A, 200);
      wait(100);
      if (!isFault) client(11).delete(ALL);
      wait(300);
      client(12).acquire(ALL, B);
      if (isFault) client(11).delete(ALL);
    },
  },
  "outlasts_ttl, with DEL": {
    setup: ONE,
    says: /^The work of 10.0.0.11 outlasts the TTL/,
    play({ client, wait }, isFault) {
      client(11).acquire(ALL, A, 200);
      wait(isFault ? 500 : 100);
      client(11).delete(ALL);
    },
  },
  "unconditional_write, in a pool": {
    setup: ONE,
    says: /connection pool would look the same/,
    play({ client, repeat }, isFault) {
      repeat(4, 300, (index) => client(11, { port: isFault ? 1 + (index % 2) : 1 }).overwrite(ALL, "locked"));
    },
  },
  mismatched_release: {
    says: /^The release does not match/,
    play({ client, repeat }, isFault) {
      client(12).acquire(ALL, B);
      client(12).release(ALL, B);
      client(11).acquire(ALL, `"${A}"`);
      client(11).release(ALL, isFault ? A : `"${A}"`);
      repeat(3, 500, () => client(12).acquire(ALL, B));
    },
  },
  rejected: {
    setup: { ...ONE, lacksComparisons: true },
    healthy: { lacksComparisons: false },
    says: /rejects the SET of 10.0.0.11.*Redis 8.4/,
    play({ client, repeat }) {
      client(11).acquire(ALL, A, 1000);
      repeat(4, 400, () => client(11).send(ALL, ["SET", KEY, A, "IFEQ", A, "PX", 1000]));
    },
  },
  nodes_reject: {
    setup: { full: "cde", rising: errors("OOM", "cde") },
    healthy: { full: "" },
    says: /^Nodes c, d and e granted no attempt.*OOM errors.*maxmemory/,
    play({ client, repeat }) {
      repeat(4, 300, (index) => {
        client(11).acquireByScript(ALL, token(index));
        client(11).release(ALL, token(index));
      });
    },
  },
  no_replica: {
    setup: { ...ONE, laggingNodes: [{ node: "a", replicasInSync: 1 }] },
    says: /^10.0.0.11 waits for more replicas/,
    play({ client }, isFault) {
      client(11).acquire(ALL, A);
      client(11).send(ALL, ["WAIT", isFault ? 2 : 1, 1000]);
      client(11).release(ALL, A);
    },
  },
  databases_as_nodes: {
    setup: {},
    says: /databases 0, 1, 2, 3 and 4 of node a, and so probably counts them as a quorum/,
    play({ client, wait }, isFault) {
      const pool = [0, 1, 2, 3, 4].map((database) => client(11, { database, port: 40_000 + database }));
      for (const [index, each] of pool.entries()) each.acquire(isFault ? "a" : ALL, isFault ? A : token(index));
      wait(2000);
      for (const [index, each] of pool.entries()) each.release(isFault ? "a" : ALL, isFault ? A : token(index));
    },
  },
  separate_nodes: {
    setup: { nodes: "abc", before: { a: `${token(0)}:1`, b: `${token(1)}:1`, c: `${token(2)}:1` } },
    healthy: { before: onAll(`${token(0)}:1`) },
    says: /^10.0.0.11, 10.0.0.12 and 10.0.0.13 may have held.*on a, and on b, and on c. Give every client the same masters/,
    play({ client, repeat }, isFault) {
      repeat(3, 700, (index) => {
        if (isFault) client(11 + index).extend("abc".charAt(index), `${token(index)}:1`);
        else client(11).extend(ALL, `${token(0)}:1`);
      });
    },
  },
  grants_missed: {
    setup: {},
    says: /^Nodes c, d and e ran no extension of 10.0.0.11/,
    play({ client, repeat }, isFault) {
      client(11).acquire(ALL, A, 1000);
      repeat(4, 400, () => client(11).extend(isFault ? "ab" : ALL, A, 1000));
    },
  },
  shortened_ttl: {
    setup: ONE,
    says: /check its unit/,
    play({ client, wait }, isFault) {
      client(11).acquire(ALL, A, 30_000);
      client(11).extend(ALL, A, isFault ? 30 : 30_000);
      wait(500);
    },
  },
  outlasts_ttl: {
    says: /^The work of 10.0.0.11 outlasts the TTL: 3s passed without a renewal, with a TTL of 2s. Meanwhile, 10.0.0.12 had/,
    play({ client, wait }, isFault) {
      client(11).acquire(ALL, A, isFault ? 2000 : 4000);
      wait(2490);
      client(12).acquire(ALL, B);
      wait(490);
      client(11).release(ALL, A);
    },
  },
  lost_keys: {
    setup: {},
    says: /The first had lost its key on nodes c, d and e/,
    play({ client, evict }, isFault) {
      client(11).acquire(ALL, A);
      if (isFault) client(13).send("cde", ["FLUSHALL"]);
      if (isFault) evict("cde");
      client(12).acquire(ALL, B);
      client(12).extend(ALL, B);
    },
  },
  lost_lock: {
    says: /^10.0.0.11 has lost the lock, and may still be working: its last 4 extensions failed/,
    play({ client, repeat }, isFault) {
      // The healthy client is a standby.
      if (!isFault) client(12).acquire(ALL, B);
      repeat(4, 500, () => {
        client(11).extend(ALL, A);
        if (!isFault) client(11).acquire(ALL, A);
      });
    },
  },
  nodes_missed: {
    setup: {},
    says: /^Nodes c, d and e ran no command of 10.0.0.11 and 10.0.0.12, so none of their 4 attempts had a quorum/,
    play({ client, repeat }, isFault) {
      repeat(4, 200, (index) => {
        client(11 + (index % 2)).acquire(isFault ? "ab" : ALL, token(index));
        client(11 + (index % 2)).release(isFault ? "ab" : ALL, token(index));
      });
    },
  },
  databases: {
    setup: {},
    says: /uses database 1 on nodes d and e/,
    play({ client }, isFault) {
      client(11).acquire("abc", A);
      client(11, { database: isFault ? 1 : 0 }).acquire("de", A);
    },
  },
  too_late: {
    setup: {},
    says: /reached nodes c, d and e up to \S+ later.*timeout/,
    play({ client, repeat, wait }, isFault) {
      repeat(3, 100, (index) => {
        for (const nodes of isFault ? ["ab", "cde"] : [ALL]) {
          client(11).acquire(nodes, token(index));
          wait(40);
          client(11).release(nodes, token(index));
          wait(100);
        }
      });
    },
  },
  own_keys: {
    setup: { before: { ...onAll(A, "ab"), ...onAll(B, "cd") } },
    healthy: { before: onAll(B) },
    says: /refused by its own earlier keys on nodes a, b and e. After a failed attempt, release on every node/,
    play: ({ client, repeat }) => repeat(4, 200, () => client(11).acquire(ALL, A)),
  },
  leftover_keys: {
    setup: { before: { ...onAll(token(8), "ab"), c: token(9) } },
    healthy: { before: onAll(token(8), "ab") },
    says: /leftover keys on nodes a, b and c/,
    play({ client, repeat }) {
      repeat(3, 200, (index) => {
        client(11).acquire(ALL, token(index));
        client(11).release(ALL, token(index));
      });
    },
  },
  split_vote: {
    setup: {},
    says: /^None of the 9 attempts of 10.0.0.11, 10.0.0.12 and 10.0.0.13 had a quorum: .* random delay.$/,
    play({ client, repeat }, isFault) {
      repeat(3, 200, (round) => {
        const workers = (isFault ? ["ab", "cd", "e"] : ["abc", "d", "e"]).map((first, index) => ({
          ...{ first, rest: ALL.replace(first, "") },
          ...{ sender: client(11 + ((index + round) % 3)), own: token(3 * round + index) },
        }));
        for (const { sender, own, first } of workers) sender.acquire(first, own);
        for (const { sender, own, rest } of workers) sender.acquire(rest, own);
        for (const { sender, own } of workers) sender.release(ALL, own);
      });
    },
  },
  keys_left: {
    setup: { before: onAll(B, "abc") },
    says: /left their keys on nodes d and e/,
    play({ client, wait }, isFault) {
      client(11).acquire(ALL, A);
      if (!isFault) client(11).release(ALL, A);
      wait(2000);
    },
  },
  ttls: {
    setup: {},
    says: /different TTLs: 5s on a, b, c, and 50s on d, e/,
    play({ client }, isFault) {
      client(11).acquire("abc", A, 5000);
      client(11).acquire("de", A, isFault ? 50_000 : 4990);
    },
  },
  slow_node: {
    setup: {},
    says: /^The commands of 10.0.0.11 reach node e up to 1.5s late. Check the network path[^\n]*$/,
    play({ client, repeat, wait }, isFault) {
      repeat(2, 300, (index) => {
        client(11).enter("abcd", token(index));
        wait(isFault ? 1490 : 190);
        client(11).enter("e", token(index));
        client(11).release("abcd", token(index));
        wait(isFault ? 1490 : 190);
        client(11).release("e", token(index));
      });
    },
  },
  separate_expire: {
    says: /second step/,
    play({ client }, isFault) {
      if (isFault) client(11).send(ALL, ["SETNX", KEY, A]);
      else client(11).acquire(ALL, A);
      client(11).send(ALL, ["EXPIRE", KEY, 10]);
    },
  },
  deadlock: {
    says: /^10.0.0.11 and 10.0.0.12 may be deadlocked: 10.0.0.11 holds this lock and keeps asking for lock:order/,
    play({ client, repeat }, isFault) {
      const other = { key: "lock:order" };
      client(11).acquire(ALL, A);
      client(12, other).acquire(ALL, B);
      repeat(4, 300, () => {
        client(11).extend(ALL, A);
        client(12, other).extend(ALL, B);
        client(12).acquire(ALL, B);
        client(isFault ? 11 : 13, other).acquire(ALL, A);
      });
    },
  },
  other_name: {
    says: /^10.0.0.12 locks prod:lock:stock instead/,
    play({ client }, isFault) {
      client(11).acquire(ALL, A);
      client(isFault ? 12 : 11, { key: `prod:${KEY}` }).acquire(ALL, B);
      client(13, { key: `b${KEY}` }).acquire(ALL, B);
    },
  },
  failing_script: {
    setup: { ...ONE, rising: errors("ERR", "a") },
    says: /^The scripts of 10.0.0.11 may be failing/,
    play({ client, repeat }, isFault) {
      repeat(5, 200, (index) => {
        if (isFault) client(11).send(ALL, ["EVALSHA", "lock", 1, KEY, token(index), 10_000]);
        else client(11).acquireByScript(ALL, token(index));
      });
    },
  },
  counter: {
    setup: ONE,
    says: /^The key is used as a counter/,
    play: ({ client }, isFault) => client(11).send(ALL, [isFault ? "INCR" : "GET", KEY]),
  },
  uncertain: {
    setup: ONE,
    says: /cannot follow/,
    play: ({ client }, isFault) => client(11).send(ALL, [isFault ? "RESTORE" : "DUMP", KEY]),
  },
  reentered: {
    setup: ONE,
    says: /re-entered/,
    play({ client, repeat }, isFault) {
      const lock = [
        ["EVALSHA", "lock", 1, KEY, 30_000, `${A}:1`],
        ["hexists", KEY, `${A}:1`],
        ["hincrby", KEY, `${A}:1`, 1],
        ["pexpire", KEY, 30_000],
      ];
      repeat(isFault ? 2 : 1, 10, () => client(11).send(ALL, ...lock));
    },
  },
  expired: {
    says: /expired under its holder 1 time/,
    play({ client, wait }, isFault) {
      client(11).acquire(ALL, A, isFault ? 200 : 5000);
      wait(500);
    },
  },
  plain_delete: {
    says: /deleted with a plain command/,
    play({ client }, isFault) {
      client(11).acquire(ALL, A);
      if (isFault) client(11).delete(ALL);
      else client(11).release(ALL, A);
    },
  },
  saturated: {
    says: /took turns.* refused 30 times. No overlap was seen.\nThe lock was held for \d+% of/,
    play({ client, repeat }, isFault) {
      repeat(3, isFault ? 0 : 2000, (index) => {
        client(11 + index).acquire(ALL, token(index));
        repeat(10, 100, () => client(20).acquire(ALL, token(20)));
        client(11 + index).release(ALL, token(index));
      });
    },
  },
  silent_holder: {
    setup: { before: onAll(A) },
    says: /^The lock is held, and its holder sent no command/,
    play: ({ client }, isFault) => (isFault ? client(12).acquire(ALL, B) : client(11).extend(ALL, A)),
  },
  no_refusal: {
    setup: { before: onAll(A) },
    says: /may be waiting/,
    play: ({ client }, isFault) => (isFault ? client(11).extend(ALL, A) : client(12).acquire(ALL, B)),
  },
};

test("every rule has a case", () => {
  expect(
    Object.keys(CASES)
      .filter((name) => !name.includes(","))
      .sort(),
  ).toEqual(RULES.map(({ kind }) => kind).sort());
});

describe.each(Object.entries(CASES))("%s", (name, { setup, healthy, says, play }) => {
  const [kind] = name.split(",");
  const setups = setup === undefined ? [{}, ONE] : [setup];

  test.each(setups)("is found in its fault %j", (each) => {
    const { findings, found, text } = playTrace(each, (stage) => play(stage, true));
    expect(
      findings.map((finding) => finding.kind),
      text,
    ).toContain(kind);
    expect(text).toMatch(says);
    expect(text.split(/\s+/).length).toBeLessThan(120);
    const concealed = found
      .filter(({ level }) => level === "harm")
      .map((finding) => wordFinding(concealFinding(finding)));
    expect(JSON.stringify(concealed)).not.toMatch(/10\.0\.0|undefined|null/);
  });

  test.each(setups)("is not found in the nearest healthy program %j", (each) => {
    const { findings, text } = playTrace({ ...each, ...healthy }, (stage) => play(stage, false));
    expect(
      findings.filter((finding) => finding.level !== "remark" || finding.kind === kind),
      text,
    ).toEqual([]);
  });
});

describe("a program that may be healthy", () => {
  const takeTurns = (stage: Stage, acquire: (index: number) => void, release: (index: number) => void): void =>
    stage.repeat(6, 700, (index) => {
      acquire(index);
      stage.wait(100);
      release(index);
    });
  const PROGRAMS: Record<string, (stage: Stage) => void> = {
    "releases with DEL through a pool": (stage) =>
      takeTurns(
        stage,
        (index) => stage.client(11, { port: index % 3 }).acquire(ALL, token(index)),
        (index) => stage.client(11, { port: (index + 2) % 3 }).delete(ALL),
      ),
    "releases with DEL on another host": (stage) =>
      takeTurns(
        stage,
        (index) => stage.client(11 + (index % 2)).acquire(ALL, "1"),
        (index) => stage.client(12 - (index % 2)).delete(ALL),
      ),
    "shortens the TTL instead of a release": (stage) =>
      takeTurns(
        stage,
        (index) => stage.client(11).acquire(ALL, token(index)),
        (index) => stage.client(11).extend(ALL, token(index), 500),
      ),
    "splits the vote twice, and cleans up": ({ client, repeat }) =>
      repeat(2, 300, (round) => {
        const parts = ["ab", "cd", "e"].map((nodes, index) => ({
          nodes,
          own: token(3 * round + index),
          sender: client(11 + index),
        }));
        for (const { sender, nodes, own } of parts) sender.acquire(nodes, own);
        for (const { sender, nodes, own } of parts) sender.acquire(ALL.replace(nodes, ""), own);
        for (const { sender, own } of parts) sender.release(ALL, own);
      }),
    "passes its token to another host": (stage) =>
      takeTurns(
        stage,
        (index) => {
          for (const host of [11, 12, 11]) stage.client(host).enter(ALL, token(index));
        },
        (index) => stage.client(12).release(ALL, token(index)),
      ),
    "shares its name with an application on another server": ({ client, repeat, wait }) =>
      repeat(3, 300, (index) => {
        client(11).acquire("b", token(index));
        client(12).acquire("a", token(10 + index));
        wait(300);
        client(11).release("b", token(index));
        client(12).release("a", token(10 + index));
      }),
    "stores its result under an idempotency key": ({ client, repeat }) => {
      client(11).acquire(ALL, A);
      client(12).overwrite(ALL, '{"status":200}');
      client(11).release(ALL, A);
      repeat(3, 300, () => client(13).acquire(ALL, B));
    },
    "sends EXPIRE for a key that it never had": ({ client, repeat }) =>
      repeat(4, 300, () => client(11).send(ALL, ["EXPIRE", KEY, 30])),
  };

  test.each(Object.entries(PROGRAMS))("gets at most a guess if it %s", (_, play) => {
    for (const setup of [{}, ONE]) {
      const { findings, text } = playTrace(setup, play);
      expect(findings.map(({ level }) => level).join(), text).not.toMatch(/harm|fault/);
    }
  });

  test("gets no harm if it locks on one of several nodes, and ends its holds as ShedLock does", () => {
    const { findings, text } = playTrace({}, (stage) =>
      takeTurns(
        stage,
        (index) => stage.client(11 + (index % 2)).acquire("a", token(index)),
        (index) => stage.client(11 + (index % 2)).send("a", ["SET", KEY, token(10 + index), "XX", "PX", 500]),
      ),
    );
    expect(
      findings.map(({ level }) => level),
      text,
    ).not.toContain("harm");
    expect(text).toMatch(/so none of their 6 attempts had a quorum. Each kept its keys/);
  });
});

describe("two unnamed processes on one host", () => {
  const playPair = (play: (first: Client, second: Client, stage: Stage) => void) =>
    playTrace(ONE, (stage) => play(stage.client(11, { port: 1 }), stage.client(11, { port: 2 }), stage));

  test("are found if one deletes after its refusal, and the holder then misses its key", () => {
    for (const release of ["delete", "release"] as const) {
      const { findings, text } = playPair((holder, waiter, { wait }) => {
        holder.acquire(ALL, A);
        waiter.acquire(ALL, B);
        waiter.delete(ALL);
        wait(300);
        holder[release](ALL, release === "delete" ? "DEL" : A);
      });
      expect(findings[0], text).toMatchObject({ kind: "deleted_by_other", level: "harm" });
    }
  });

  test("get a guess for a DEL after an expiry, and a proof once both have released", () => {
    const play = (releases: number) =>
      playPair((slow, next, { wait }) => {
        slow.acquire(ALL, A, 100);
        wait(300);
        next.acquire(ALL, B);
        for (const each of [slow, next].slice(0, releases)) each.delete(ALL);
      }).findings.map(({ kind, level }) => `${kind} ${level}`);
    expect(play(1).slice(0, 2)).toEqual(["outlasts_ttl guess", "deleted_by_other guess"]);
    expect(play(2)).toEqual(["outlasts_ttl harm", "deleted_by_other harm"]);
  });

  test("get no all-clear if they look like a pool", () => {
    const { summary } = playPair((first, second, { repeat }) =>
      repeat(3, 300, () => {
        first.acquire(ALL, "1");
        second.delete(ALL);
      }),
    );
    expect(summary).toMatch(/had the lock 3 times. Whether holds overlapped is unknown: unnamed connections/);
  });
});

test("a contended pool that releases with DEL over any connection is not accused", async () => {
  const port = fc.integer({ min: 1, max: 8 });
  const holds = fc.array(fc.tuple(port, fc.array(port, { maxLength: 3 }), port), { minLength: 15, maxLength: 30 });
  const property = fc.property(holds, (turns) => {
    const { findings } = playTrace(ONE, ({ client }) => {
      for (const [holder, refused, releaser] of turns) {
        for (const each of [holder, ...refused]) client(11, { port: each }).acquire(ALL, "1");
        client(11, { port: releaser }).delete(ALL);
      }
    });
    expect(findings.filter(({ level }) => level !== "remark")).toEqual([]);
  });
  await fc.assert(property, { numRuns: 200 });
});

test("waiting for one holder, or for the consumer of a flag, is no saturation", () => {
  for (const isFlag of [false, true]) {
    const { found } = playTrace(ONE, ({ client, repeat }) =>
      repeat(isFlag ? 3 : 1, 0, () => {
        client(11).acquire(ALL, "1");
        repeat(20, 100, () => client(12).acquire(ALL, "1"));
        client(isFlag ? 13 : 11).delete(ALL);
      }),
    );
    expect(found.map(({ kind }) => kind)).not.toContain("saturated");
  }
});

test("a lost holder is not hidden by another client's NOPERM errors", () => {
  const { findings } = playTrace({ ...ONE, rising: errors("NOPERM", "a") }, ({ client, repeat }) =>
    repeat(4, 500, () => client(11).extend(ALL, A)),
  );
  expect(findings.map(({ kind }) => kind)).toEqual(["lost_lock"]);
});

test("a client whose TTL is far shorter than another's is told to check its unit and clock", () => {
  const { text } = playTrace({}, ({ client, wait }) => {
    client(11).acquire(ALL, A, 30);
    wait(300);
    client(12).acquire(ALL, B, 30_000);
    wait(300);
    client(11).release(ALL, A);
  });
  expect(text).toMatch(/^The work of 10.0.0.11 outlasts the TTL.*Another client sets 30s, so check the unit/);
});

describe("the join", () => {
  test("takes clients that extend their keys on a minority for holders, not for a split vote", () => {
    const { findings, text } = playTrace({}, ({ client, repeat }) => {
      client(11).acquire("ab", A);
      client(12).acquire("abcd", B);
      repeat(3, 500, () => {
        client(11).extend("ab", A);
        client(12).extend("cd", B);
      });
      client(11).release(ALL, A);
      client(12).release(ALL, B);
    });
    expect(findings[0]?.kind, text).toBe("separate_nodes");
    expect(text).not.toMatch(/split/);
  });

  test.each([
    ["over ::1 and 127.0.0.1", { ...onAll("127.0.0.1"), a: "[::1]" }],
    ["over a Unix socket", { ...onAll("127.0.0.1"), a: "unix:/run/redis.sock" }],
    ["over two networks", { a: "192.168.0.11" }],
  ])("takes a client with a constant value that connects %s for one", (_, hosts) => {
    const { text, rows } = playTrace({}, ({ client, repeat, wait }) =>
      repeat(3, 200, () => {
        client(11, { hosts }).acquire(ALL, "locked");
        wait(300);
        client(11, { hosts }).release(ALL, "locked");
      }),
    );
    expect(text).toMatch(/^\S+ had a quorum 3 times. No overlap was seen.$/);
    expect(rows).toHaveLength(2);
  });

  test("omits a late node's command from before the trace, although it came much later than usual", () => {
    const { text, rows } = playTrace({}, ({ client, wait }) => {
      wait(2000);
      client(11).release("e", A);
      client(11).acquire("abcd", A);
      client(12).acquire("abcd", B);
      wait(730);
      client(11).acquire("e", A);
      client(12).acquire("e", B);
      wait(1000);
      client(11).release("abcd", A);
      wait(300);
    });
    expect(text).toContain("reach node e up to");
    expect(text + rows.join()).not.toMatch(/reach nodes a|found no key/);
  });

  test("does not join a late node's command from before the trace with the next attempt of its token", () => {
    const { text } = playTrace({}, ({ client, wait, repeat }) => {
      client(11).acquire("e", A);
      client(11).release("e", A);
      repeat(2, 1000, (index) => {
        for (const action of ["acquire", "release"] as const) {
          wait(1000);
          client(11)[action]("abcd", token(1 + index));
          wait(740);
          client(11)[action]("e", token(1 + index));
        }
      });
    });
    expect(text).toMatch(/^The commands of 10.0.0.11 reach node e up to 750ms late[^\n]*$/);
  });

  test("names who unlinks the key of a holder that renews, and counts no refusal", () => {
    const { text, rows } = playTrace({ before: onAll(A) }, ({ client, wait }) => {
      client(12).delete(ALL, "UNLINK");
      wait(500);
      client(11).extend(ALL, A);
      client(11).release(ALL, A);
      client(11).acquire(ALL, B);
    });
    expect(text).toMatch(/^10.0.0.12 deleted the keys of 10.0.0.11. Without holding that key, it sends UNLINK[^\n]*$/);
    expect(rows.join("\n")).toMatch(/1 attempt: 1 had a quorum.*1 extension: no quorum.*1 release: found no key/s);
  });

  test("counts SET IFEQ on a node without the key as a failed extension", () => {
    const { findings, rows } = playTrace({ before: onAll(A, "abcd") }, ({ client, repeat }) =>
      repeat(3, 500, () => client(11).send(ALL, ["SET", KEY, A, "IFEQ", A, "PX", 10_000])),
    );
    expect(findings.filter(({ level }) => level !== "remark")).toEqual([]);
    expect(rows).toEqual(["10.0.0.11 3 extensions: 3 had a quorum, TTL 10s"]);
  });

  test("gives a lease that has no token to the key's holder, whoever last used its connection", () => {
    const { rows } = playTrace(ONE, ({ client }) => {
      client(11, { port: 1 }).acquire(ALL, A);
      client(11, { port: 2 }).acquire(ALL, B);
      client(11, { port: 2 }).send(ALL, ["EVALSHA", "lease", 1, KEY, 30_000], ["pexpire", KEY, 30_000]);
      client(11, { port: 1 }).release(ALL, A);
    });
    expect(rows.join("\n")).toMatch(/1 granted.*\n\S+( #1)? 1 extension/);
  });
});

test("no two sentences of an answer disagree on who held the lock", async () => {
  const step = fc.record({
    host: fc.constantFrom(11, 12, 13),
    action: fc.constantFrom("acquire", "acquire", "extend", "release", "release", "delete"),
    on: fc.constantFrom(ALL, ALL, ALL, "abc", "de"),
    ttlMs: fc.constantFrom(300, 10_000),
    pauseMs: fc.constantFrom(0, 100, 600),
  });
  const property = fc.property(fc.constantFrom({}, ONE), fc.array(step, { maxLength: 12 }), (setup, steps) => {
    const { text, rows } = playTrace(setup, ({ client, wait }) => {
      const tokens = new Map<number, string>();
      for (const [index, { host, action, on, ttlMs, pauseMs }] of steps.entries()) {
        if (action === "acquire") tokens.set(host, token(index));
        if (action === "delete") client(host).delete(on);
        else client(host)[action](on, tokens.get(host) ?? token(host + 50), ttlMs);
        wait(pauseMs);
      }
    });
    const saysOverlap = /at the same time|at once|Meanwhile|deleted the keys|lost the lock/.test(
      text.replace(/Otherwise, check.*|That can be deliberate.*/g, ""),
    );
    if (saysOverlap) expect(text).not.toMatch(/took turns|No overlap|holder may still be running|sent no command/);
    if (/No attempt to acquire/.test(text)) expect(rows.join(), text).not.toMatch(/attempt/);
    if (/no holder was in the way/.test(text)) expect(text).not.toMatch(/may still be running/);
    for (const [, host] of text.matchAll(/None of the \d+ attempts of (\S+) had/g))
      expect(rows.filter((row) => row.startsWith(`${host} `)).join(), text).not.toMatch(/attempts: \d+ had a quorum/);
  });
  await fc.assert(property, { numRuns: 400 });
});

test("a DEL on one node does not release a hold from before the trace on three", () => {
  const { text } = playTrace({ before: onAll(A, "abc") }, ({ client, wait }) => {
    wait(200);
    client(11).delete("c");
    wait(100);
    client(12).acquire(ALL, B);
  });
  expect(text).toContain("The first had lost its key on node c");
});

test("a client that gives up the one node of five that it reaches can never acquire", () => {
  const { findings } = playTrace({}, ({ client, repeat }) =>
    repeat(8, 200, () => {
      client(11).acquire("a", A);
      client(11).release("a", A);
    }),
  );
  expect(findings[0]?.level).toBe("harm");
});

test.each([
  [0.4, "10.0.0.13"],
  [1.1, "10.0.0.12"],
])("an attempt %f ms after an expiry is refused only in the same millisecond", (lateMs, second) => {
  const lines = [
    [0.2, "10.0.0.11:1", `"SET" "${KEY}" "${A}" "NX" "PX" "700"`],
    [700.2 + lateMs, "10.0.0.12:1", `"SET" "${KEY}" "${B}" "NX" "PX" "700"`],
    [750, "10.0.0.13:1", `"SET" "${KEY}" "${token(3)}" "NX" "PX" "700"`],
    [1300, "10.0.0.11:1", `"EVALSHA" "release" "1" "${KEY}" "${A}"`],
    [1300, "lua", `"get" "${KEY}"`],
  ] as const;
  const printed = lines.map(([at, sender, words]) => ({
    at,
    text: `+${(1.8e9 + at / 1000).toFixed(6)} [0 ${sender}] ${words}`,
  }));
  const none = new SimulatedNode().read(0);
  const period = { from: -200, until: 3000, epochMs: 1.8e12 };
  const { text } = traceLines(KEY, [{ node: "a", lines: printed, before: none, after: none }], period);
  expect(text).toContain(`Meanwhile, ${second} had the lock`);
});

describe("a client that sends nothing to node c while b is down", () => {
  const SETUP = { nodes: "ac", down: ["b"] };

  test("may be waiting for b, as Redisson's RedLock does", () => {
    const { findings, text } = playTrace(SETUP, ({ client, wait }) => {
      const thread = `${A}:1`;
      const granted = [
        ["exists", KEY],
        ["hincrby", KEY, thread, 1],
        ["pexpire", KEY, 30_000],
      ];
      client(11).send("a", ["EVALSHA", "lock", 1, KEY, 30_000, thread], ...granted);
      wait(4800);
    });
    expect(findings[0], text).toMatchObject({ kind: "nodes_missed", level: "guess" });
    expect(text).toMatch(/^10.0.0.11 may be waiting for node b, which is down/);
    expect(text).not.toContain("list of masters");
  });

  test("lacks c in its list if it gives up at once", () => {
    const { text } = playTrace(SETUP, ({ client, repeat }) =>
      repeat(5, 500, (index) => {
        client(11).acquire("a", token(index));
        client(11).release("a", token(index));
      }),
    );
    expect(text).toMatch(/^Node c ran no command of 10.0.0.11.*list of masters/);
  });
});

test("one script that acquires and renews gets an all-clear if each hold has a new token", () => {
  const play = (isNew: boolean) =>
    playTrace(ONE, ({ client, repeat }) =>
      repeat(3, 200, (index) => {
        const own = token(isNew ? index : 0);
        repeat(2, 300, () => client(11).enter(ALL, own));
        client(11).release(ALL, own);
      }),
    ).summary;
  expect(play(true)).toContain("No overlap was seen");
  expect(play(false)).toContain("unknown: several requests may use the holder's token");
});
