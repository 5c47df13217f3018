import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { describeRenewing } from "@/lib/contract";
import { every, redissonThread, Script, type ScriptedClient } from "@/test/support/frameworks/scripted-recording";

const LOCK = "lock:billing";
const tokenOf = (seed: unknown): string => createHash("md5").update(`${seed}`).digest("hex");
const uuidOf = (seed: unknown): string => tokenOf(seed).replace(/^(.{8})(.{4}).(.{3}).(.{3})/, "$1-$2-4$3-a$4-");
const threadOf = (process: number, thread: number): string => `${uuidOf(process)}:${thread}`;

function acquire(client: ScriptedClient, at: number, key: string, value: string, seconds = 600): void {
  client.send(at, ["set", key, value, "NX", "EX", `${seconds}`]);
}

function release(client: ScriptedClient, at: number, key: string, token: string): void {
  client.send(at, ["evalsha", "release", "1", key, token], ["get", key], ["del", key]);
}

/** Holds of a second, one every two seconds. */
function runJobs(client: ScriptedClient, from: number, count: number, key = LOCK): void {
  every(2, from, from + 2 * count, (at) => {
    acquire(client, at, key, tokenOf(at));
    release(client, at + 1, key, tokenOf(at));
  });
}

test("waiters that set the TTL although they are refused renew nothing, and the lock of a killed holder gets stuck", async () => {
  const script = new Script(LOCK);
  const attempt = (client: ScriptedClient, at: number): void => {
    client.send(at, ["multi"]);
    client.send(at, ["setnx", LOCK, uuidOf(at)]);
    client.send(at, ["expire", LOCK, "30"]);
    client.send(at, ["exec"]);
  };
  const [holder, waiter] = [script.connect(1), script.connect(2)];
  attempt(holder, 5);
  holder.close(7);
  every(0.5, 6, 330, (at) => attempt(waiter, at));
  const { pages, issuesAt } = await script.play(330, { read: [LOCK, 329] });
  expect([issuesAt(40), issuesAt(329)]).toEqual([["warning stuck"], ["critical stuck"]]);
  expect(pages).toMatchObject([{ status: "stuck", renewals: 0 }]);
  expect(pages[0]?.diagnosis.facts.join(" ")).toContain("it will not expire");
  expect(pages[0]?.advice.reason).not.toMatch(/wait for the TTL|frees itself|a leader\./);
});

test.for([
  [1, ["warning stuck"]],
  [2, []],
] as const)("after %i holds that outlasted their connection, a close raises %j", async ([reconnects, issues]) => {
  const script = new Script(LOCK);
  let client = script.connect(1);
  runJobs(client, 3, 5);
  every(10, 20, 20 + 10 * reconnects, (at) => {
    acquire(client, at, LOCK, tokenOf(at));
    client.close(at + 1.5);
    client = script.connect(1, at + 1.6);
    release(client, at + 4, LOCK, tokenOf(at));
  });
  runJobs(client, 40, 5);
  acquire(client, 60, LOCK, tokenOf("killed"));
  client.close(62);
  expect((await script.play(70)).issuesAt(70)).toEqual(issues);
});

test("a leader whose renewal is overdue does not keep renewing, and is no issue yet", async () => {
  const key = "redbeat::lock";
  const script = new Script(key);
  const leader = script.connect(1);
  acquire(leader, 3, key, tokenOf("leader"), 1500);
  every(10, 13, 64, (at) => leader.send(at, ["expire", key, "1500"]));
  const { pages } = await script.play(125, { identifiesHolders: false, read: [key, 70, 125] });
  expect(pages.map((page) => [page.severity, describeRenewing(page), page.facts?.renewed.text])).toEqual([
    [null, "Keeps renewing", expect.stringMatching(/^\ds ago, about every 10s/)],
    [null, null, expect.stringMatching(/^1m.* ago, until then every 10s/)],
  ]);
});

test("twenty ordinary holds end the exception for a family that outlasted its connections", async () => {
  const script = new Script(LOCK);
  every(6, 3, 15, (at) => {
    const client = script.connect(1, at - 1);
    acquire(client, at, LOCK, tokenOf(at));
    client.close(at + 1.5);
    const next = script.connect(1, at + 3.9);
    release(next, at + 4, LOCK, tokenOf(at));
    next.close(at + 4.1);
  });
  const client = script.connect(1, 19);
  runJobs(client, 20, 22);
  acquire(client, 70, LOCK, tokenOf("killed"));
  client.close(72);
  expect((await script.play(80)).issuesAt(80)).toEqual(["warning stuck"]);
});

test("a holder that reconnects at once is at most a warning, which says so", async () => {
  const script = new Script(LOCK);
  const [client, waiter] = [script.connect(1), script.connect(2)];
  runJobs(client, 3, 5);
  acquire(client, 20, LOCK, tokenOf("slow"));
  client.close(22);
  script.connect(1, 22.1);
  every(0.5, 21, 48, (at) => acquire(waiter, at, LOCK, tokenOf("waiter")));
  const { pages, issuesAt } = await script.play(48, { read: [LOCK, 47] });
  expect(issuesAt(47)).toEqual(["warning stuck"]);
  expect(pages[0]?.diagnosis.facts.join(" ")).toContain("its host reconnected at once");
});

test.for([
  ["a host's only connection, 20s after its last command", 25, false, true],
  ["a pool's connection that was only pinged for 20s", 25, true, false],
  ["a host's only connection after a quiet minute", 65, false, false],
] as const)("the close of %s", async ([, closeAt, hasPool, isUnexpected]) => {
  const script = new Script(LOCK);
  const client = script.connect(1);
  runJobs(client, 3, 5);
  acquire(client, 15, LOCK, tokenOf("last"));
  if (hasPool) script.connect(1).send(20, ["get", "settings"]);
  client.send(10 + closeAt - 1, ["ping"]);
  client.close(10 + closeAt);
  const [page] = (await script.play(closeAt + 16, { read: [LOCK, closeAt + 16] })).pages;
  expect(page?.holder?.connection?.status).toBe("closed");
  expect(page?.evidence.some(({ kind }) => kind === "connection_closed")).toBe(isUnexpected);
  // The warning for its age states any other close.
  if (page?.severity) expect(page.diagnosis.headline).toContain("holder's connection closed");
});

test("a thread's hold is open while any connection of its process is, and their common close needs no learning", async () => {
  const script = new Script("orders", "stock");
  const [first, second] = [script.connect(1), script.connect(1)];
  script.connect(1);
  redissonThread(first, "orders", threadOf(1, 41)).lock(3);
  const other = redissonThread(second, "stock", threadOf(1, 42));
  every(2, 4, 14, (at) => {
    other.lock(at);
    other.unlock(at + 1);
  });
  first.close(6);
  const open = await script.play(12, { read: ["orders", 12] });
  expect(open.pages).toMatchObject([{ severity: null, holder: { connection: { status: "open" } } }]);
  first.close(15);
  second.close(15);
  const closed = await script.play(21, { read: ["orders", 21] });
  expect(closed.pages).toMatchObject([{ severity: "warning", evidence: [{ kind: "connection_closed" }] }]);
});

test("without a trace, renewals in bursts teach no baseline, and hide neither the age nor the waiters", async () => {
  const script = new Script("orders");
  const thread = redissonThread(script.connect(1), "orders", threadOf(1, 41));
  thread.lock(3);
  every(0.11, 4, 90, (at) => thread.renew(at));
  redissonThread(script.connect(2), "orders", threadOf(2, 41)).subscribe(5);
  const { pages, issuesAt, startedAt } = await script.play(90, { identifiesHolders: false, read: ["orders", 89] });
  expect([issuesAt(40), issuesAt(89)]).toEqual([["warning stuck"], ["warning stuck"]]);
  expect(pages).toMatchObject([{ hasBaseline: false, advice: { buttons: expect.arrayContaining(["trace"]) } }]);
  expect((pages[0]?.firstSeenAt ?? 0) - startedAt).toBeLessThan(4000);
  expect(pages[0]?.diagnosis.facts.join(" ")).toContain("one long hold, or many in a row");
});

test.for([
  ["lock(), which tries again after each TTL", 25, true],
  ["tryLock() every ten seconds", 10, false],
] as const)("two threads that call %s on each other's locks", async ([, everySeconds, isDeadlock]) => {
  const script = new Script("debit", "credit");
  for (const [host, held, wanted] of [
    [1, "debit", "credit"],
    [2, "credit", "debit"],
  ] as const) {
    const client = script.connect(host);
    const [holder, waiter] = [held, wanted].map((key) => redissonThread(client, key, threadOf(host, 41)));
    holder?.lock(3);
    every(25, 13, 100, (at) => holder?.renew(at));
    if (isDeadlock) waiter?.refused(17.99);
    every(everySeconds + (isDeadlock ? 0 : 0.5), 18, 100, (at) => waiter?.refused(at));
  }
  const { issuesAt } = await script.play(100);
  expect([issuesAt(60), issuesAt(100)]).toEqual([[], isDeadlock ? ["critical deadlock"] : []]);
});

test.for([
  ["lock:report", "cycles"],
  ["nightly-report", "cycles"],
  ["idempotency:report", null],
  ["session:report", null],
] as const)(
  "%s with the value 1, after clients took turns and were refused, is confirmed by %s",
  async ([key, proof]) => {
    const script = new Script(key);
    const clients = [script.connect(1), script.connect(2)] as const;
    every(2, 3, 15, (at, turn) => {
      const [holder, other] = turn % 2 === 0 ? clients : [clients[1], clients[0]];
      acquire(holder, at, key, "1", 3600);
      acquire(other, at + 0.5, key, "1", 3600);
      holder.send(at + 1, ["del", key]);
    });
    acquire(clients[0], 16, key, "1", 3600);
    clients[0].close(18);
    every(1, 17, 90, (at) => acquire(clients[1], at, key, "1", 3600));
    const { pages, issuesAt } = await script.play(90, { read: [key, 89] });
    expect([pages[0]?.confirmedBy, issuesAt(89)]).toEqual([proof, proof ? ["warning stuck"] : []]);
  },
);

test("in a confirmed family, a token that happens not to look random is a lock too", async () => {
  const tokens = [
    "k3j9x2m1q8z",
    "a1b2c3d4e5f",
    "9z8y7x6w5v",
    "m4n5b6v7c8x",
    "p1o2i3u4y5t",
    "xkqzmwvbrtl",
    "qwertzuiop1",
  ];
  const script = new Script(...tokens.map((_, index) => `import:${index}`), "import:9");
  const client = script.connect(1);
  for (const [index, token] of tokens.entries()) {
    acquire(client, 3 + 4 * index, `import:${index}`, token);
    release(client, 6 + 4 * index, `import:${index}`, token);
  }
  acquire(client, 32, "import:9", '{"rows":12}');
  const { confirmedAt, counted } = await script.play(38);
  expect([...confirmedAt.keys()]).toEqual(["import:5", "import:6"]);
  expect(counted).toHaveLength(tokens.length);
});

test("a lock that is always released from another host is a unique job, whose web process is no holder", async () => {
  const script = new Script(LOCK);
  const [web, worker] = [script.connect(1), script.connect(2)];
  every(2, 3, 13, (at) => {
    acquire(web, at, LOCK, tokenOf(at), 3600);
    worker.send(at + 1, ["del", LOCK]);
  });
  acquire(web, 15, LOCK, tokenOf("queued"), 3600);
  every(0.5, 16, 20, (at) => acquire(web, at, LOCK, tokenOf(at), 3600));
  web.close(20);
  const { pages, issuesAt } = await script.play(120, { read: [LOCK, 119] });
  expect([pages[0]?.purpose, issuesAt(119)]).toEqual(["unique", []]);
  expect(pages[0]?.advice.reason).not.toMatch(/(its|the|holder's) process|stop (it|the whole)/i);
});

test("the next renewal names the holder of a job that began before the console, although its token is packed", async () => {
  const key = "bull:mail:7:lock";
  const token = `${uuidOf(1)}:3`;
  const script = new Script(key);
  const worker = script.connect(1);
  acquire(worker, -60, key, token, 30);
  const renewal = [
    "evalsha",
    "extend",
    "1",
    "bull:mail:stalled",
    "bull:mail:",
    `\\x91\\xd9&${token}`,
    "30000",
  ] as const;
  worker.send(15, renewal, ["get", key], ["set", key, token, "PX", "30000"]);
  const { pages } = await script.play(18, { read: [key, 14, 18] });
  expect(pages.map(({ holder }) => holder?.connection?.status)).toEqual([undefined, "open"]);
});

test("an overlap is reported although the second hold was too short for a reading", async () => {
  const script = new Script(LOCK);
  const [first, second] = [script.connect(1), script.connect(2)];
  acquire(first, 3, LOCK, tokenOf(1), 6);
  acquire(second, 10.01, LOCK, tokenOf(2), 6);
  release(second, 10.012, LOCK, tokenOf(2));
  first.send(12, ["evalsha", "release", "1", LOCK, tokenOf(1)], ["get", LOCK]);
  const { incidents, counted } = await script.play(18);
  expect(incidents).toMatchObject([{ cause: { kind: "outlasted_ttl" }, oldHolderActiveAt: expect.any(Number) }]);
  expect(counted).toHaveLength(2);
});

test("a late DEL from another host is a possible overlap, although all holders write the same value", async () => {
  const script = new Script(LOCK);
  const [first, second] = [script.connect(1), script.connect(2)];
  acquire(first, 15, LOCK, tokenOf("shared"), 4);
  acquire(second, 20, LOCK, tokenOf("shared"), 4);
  first.send(22, ["del", LOCK]);
  const { incidents } = await script.play(28);
  expect(incidents).toMatchObject([{ cause: { kind: "outlasted_ttl" }, oldHolderActiveAt: undefined }]);
});

test("ShedLock's last write is its release, although it does not shorten the TTL", async () => {
  const key = "job-lock:default:report";
  const script = new Script(key);
  const [client, value] = [script.connect(1), `ADDED:2026-01-01T00:00:03.000Z@app-1:${uuidOf(1)}`];
  client.send(3, ["set", key, value, "PX", "20000", "NX"]);
  client.send(5, ["set", key, value, "PX", "17999", "XX"]);
  const { holds } = await script.play(30);
  expect(holds.map(({ end, startedAt, endedAt }) => [end, Math.round(((endedAt ?? 0) - startedAt) / 100)])).toEqual([
    ["released", 20],
  ]);
});

test("the first answer about a Redisson lock whose retried lock() left a count of 1 names a skipped release", async () => {
  const script = new Script(LOCK);
  const thread = redissonThread(script.connect(1), LOCK, threadOf(1, 42));
  thread.lock(3);
  thread.enter(6);
  thread.leave(7);
  every(10, 13, 330, thread.renew);
  const [page] = (await script.play(330, { read: [LOCK, 329] })).pages;
  expect(page?.diagnosis.facts.join(" ")).toContain("skipped its release");
  expect(page?.advice.summary).toContain("may be a leader, or have skipped its release");
  expect(page?.advice.reason).not.toContain("wait for the TTL");
});
