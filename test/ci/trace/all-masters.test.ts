// Traces of five real masters. Each client has an address of its own, and no name.

import { randomUUID } from "node:crypto";
// biome-ignore lint/style/noRestrictedImports: the clients' delays are what is traced
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import {
  describeJoinedCell,
  type JoinedTrace,
  type RunningTraceRows,
  resourceIdOf,
  type Trace,
  type TraceAnswer,
  traceSchema,
} from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { connectFrom } from "../../support/locks/host-client";
import { ownName } from "../../support/own-name";
import { until } from "../../support/until";

const ALL = "abcde";
/** An attempt that some nodes lack is left out within 100 ms of either end of a trace. */
const EDGE_MS = 300;

const api = apiConsole(5, {}, PATIENT_MS);
const key = () => `lock:${ownName()}`;
const connect = (host: number) => connectFrom(`127.0.0.${host}`, [...ALL].map(api.server), key());

async function trace(work: () => Promise<unknown>, body: object = { allNodes: "if_safe" }, nodes = ALL) {
  const path = `locks/${resourceIdOf(key())}/trace`;
  const answer = dataOf(callApi(path, { method: "POST", body: { durationMs: 30_000, ...body } }), traceSchema);
  const isTraced = async (node: string) => /flags=O/.test(String(await api.server(node).client.client("LIST")));
  for (const node of nodes) await until(() => isTraced(node), `MONITOR on ${node}`);
  await sleep(EDGE_MS);
  await work();
  await sleep(EDGE_MS);
  await callApi("trace/running", { method: "DELETE" });
  const result = (await answer) as Trace & { joined: JoinedTrace; answer: TraceAnswer };
  const rows = result.joined.clients.flatMap(({ label, rows }) =>
    rows.map((row) => [label, row.label, ...row.nodes.map(describeJoinedCell)].join(" ")),
  );
  const stated = result.answer.findings.filter(({ level }) => level !== "remark");
  const findings = stated.map(({ text }) => text).join("\n");
  return {
    ...result,
    rows,
    findings,
    said: [
      ...result.answer.findings.map(({ text, fix }) => `${text} ${fix}`),
      ...result.answer.warnings,
      ...result.answer.details,
    ].join("\n"),
  };
}

async function repeat(times: number, work: () => Promise<unknown>): Promise<void> {
  for (let done = 0; done < times; done += 1) await work();
}

test("a worker that reaches only two nodes never has a quorum, and is no holder", async () => {
  const [worker, token] = [await connect(12), randomUUID()];
  const { findings, rows, clients } = await trace(async () => {
    await repeat(4, () => worker.acquire("ab", token).then(() => worker.release("ab", token)));
    await worker.acquire("ab", token);
  });
  expect(findings).toBe("Nodes c, d and e ran no command of 127.0.0.12, so none of its 5 attempts had a quorum.");
  expect(rows).toEqual(["127.0.0.12 5 attempts 5 5 none none none", "127.0.0.12 4 clean-ups 4 4 none none none"]);
  expect(clients.map(({ role }) => role)).not.toContain("holder");
});

test("a client that retries with the stored token is refused by its own keys", async () => {
  const [worker, token] = [await connect(12), randomUUID()];
  await worker.acquire("ab", token);
  const { findings, said } = await trace(() => repeat(4, () => worker.acquire("ab", token)));
  expect(findings).toContain("it was refused by its own earlier keys on nodes a and b");
  expect(said).not.toContain("may still be running");
});

test("commands that arrive after the client has given up are shown with their delay", async () => {
  const worker = await connect(12);
  const { findings, joined } = await trace(() =>
    repeat(3, async () => {
      const token = randomUUID();
      // The delay must exceed the error of the nodes' clock readings, which grows on a busy machine.
      for (const [nodes, pauseMs] of [
        ["ab", 1000],
        ["cde", 0],
      ] as const) {
        await worker.acquire(nodes, token);
        await sleep(50);
        await worker.release(nodes, token);
        await sleep(pauseMs);
      }
    }),
  );
  expect(findings).toMatch(
    /reached nodes c, d and e up to \S+ later than the first node, and its release followed after \d+ms/,
  );
  expect(joined.clients[0]?.rows[0]).toMatchObject({ quorums: 0, differences: [{ label: "later by" }] });
});

test("a service with another database on three nodes is shown, and that both kept keys at once", async () => {
  const [holder, service] = [await connect(11), await connect(12)];
  await service.send("cde", "SELECT", 1);
  const [first, second] = [randomUUID(), randomUUID()];
  const { findings, joined } = await trace(async () => {
    await holder.acquire(ALL, first);
    expect(await service.acquire(ALL, second)).toBe(3);
    await sleep(50);
    await Promise.all([holder.release(ALL, first), service.release(ALL, second)]);
  });
  expect(findings).toMatch(
    /may have held the lock at the same time. They kept keys at once.*uses database 1 on nodes c, d and e/s,
  );
  expect(joined.clients[1]?.rows[0]?.differences).toContainEqual({
    label: "in database",
    nodes: ["", "", "1", "1", "1"],
  });
});

test("another application's database gets only a count", async () => {
  const other = await connect(12);
  await other.send(ALL, "SELECT", 2);
  const { joined, answer } = await trace(() => other.acquire(ALL, randomUUID()));
  expect(joined.clients).toEqual([]);
  expect(answer.findings).toEqual([]);
  expect(answer.warnings).toContainEqual(expect.stringContaining("Database 2 got 5 commands"));
});

test("a trace without a table lists the commands of one node", async () => {
  const reader = await connect(12);
  const { joined, commands } = await trace(() => reader.send(ALL, "GET", key()));
  expect(commands).toMatchObject([{ command: "GET" }]);
  expect(joined.clients).toEqual([]);
});

test("an attempt's commands are listed in the order of the nodes", async () => {
  const [worker, token] = [await connect(12), randomUUID()];
  const { joined } = await trace(async () => {
    for (const node of "edcba") await worker.acquire(node, token);
  });
  expect(joined.clients[0]?.rows[0]?.groups[0]?.commands.map(({ node }) => node)).toEqual([...ALL]);
});

test("extensions that reach two nodes are named, and a longer TTL is not advised", async () => {
  const [holder, token] = [await connect(11), randomUUID()];
  const { findings, rows, said } = await trace(async () => {
    await holder.acquire(ALL, token, 1500);
    await repeat(4, () => sleep(100).then(() => holder.extend("ab", token, 1500)));
    // The key expires on every node, whichever of them the conclusions follow.
    for (const node of ALL) await until(async () => !(await api.server(node).client.exists(key())), "the expiry");
  });
  expect(findings).toContain("Nodes c, d and e ran no extension of 127.0.0.11, although they had granted the lock");
  expect(rows[1]).toMatch(/^127.0.0.11 4 extensions \d \d none none none$/);
  expect(said).not.toMatch(/raise its TTL/i);
});

test("a client that asks in turn for longer than its TTL is one client, and no late holder", async () => {
  const worker = await connect(12);
  const { findings, joined, said } = await trace(() =>
    repeat(3, async () => {
      const token = randomUUID();
      for (const node of ALL) await sleep(70).then(() => worker.acquire(node, token, 200));
      for (const node of ALL) await sleep(70).then(() => worker.release(node, token));
    }),
  );
  expect(joined.clients).toHaveLength(1);
  expect(findings).toMatch(/later than the first node, which exceeds its TTL 200ms/);
  expect(said).not.toMatch(/after losing it|expired under|outlasts/);
});

test("failed attempts that leave their keys are named, and so is a holder that lost a key to a second one", async () => {
  const [holder, rival] = [await connect(11), await connect(12)];
  const [first, second] = [randomUUID(), randomUUID()];
  const left = await trace(async () => {
    await holder.acquire("abc", first).then(() => holder.send("de", "SET", key(), first, "NX", "PX", 1));
    await sleep(20);
    await rival.acquire(ALL, randomUUID(), 1500);
    await sleep(1600);
  });
  expect(left.findings).toContain("Failed attempts of 127.0.0.12 left their keys on nodes d and e");
  const overlap = await trace(async () => {
    await api.server("c").client.del(key());
    await rival.acquire(ALL, second);
  });
  expect(overlap.findings).toMatch(/may have held the lock at the same time. The first had lost its key on node c/);
});

test("a hold that gets its TTL from a second command ends with that TTL, and gives no all-clear", async () => {
  const [first, second] = [await connect(11), await connect(12)];
  const { findings, joined } = await trace(async () => {
    await first.send(ALL, "SETNX", key(), randomUUID());
    await first.send(ALL, "PEXPIRE", key(), 200);
    await sleep(500);
    expect(await second.acquire(ALL, randomUUID())).toBe(5);
  });
  expect(joined.summary).toMatch(/had a quorum 2 times. Whether holds overlapped is unknown: 1 hold had no release/);
  expect(findings).toMatch(/^The TTL was set in a second step.*$/);
});

test("a late release is named although its client misses a node", async () => {
  const [holder, other] = [await connect(11), await connect(12)];
  const [first, second] = [randomUUID(), randomUUID()];
  const { said } = await trace(async () => {
    await holder.send("abcd", "SET", key(), first, "NX", "PX", 200);
    await sleep(500);
    await other.acquire(ALL, second);
    await sleep(50);
    await holder.release("abcd", first);
  });
  expect(said).toContain("Node e ran no command of 127.0.0.11");
  expect(said).toMatch(
    /outlasts the TTL: \S+ passed without a renewal, with a TTL of 200ms. Meanwhile, .* Renew the lock/,
  );
});

test("a TTL in another unit on two nodes is named", async () => {
  const [worker, token] = [await connect(12), randomUUID()];
  const { findings } = await trace(() =>
    Promise.all([worker.acquire("abc", token, 5000), worker.send("de", "SET", key(), token, "NX", "EX", 5000)]),
  );
  expect(findings).toBe("127.0.0.12 sets different TTLs: 5s on a, b, c, and 1h 23m on d, e.");
});

test("a trace ends with the other nodes' commands while one node hangs", async () => {
  await api.ownConsole();
  const holder = await connect(11);
  const path = `locks/${resourceIdOf(key())}/trace`;
  api.server("e").pause();
  onTestFinished(() => api.server("e").resume());
  await holder.acquire("abcd", randomUUID());
  const body = { durationMs: 200, allNodes: "if_safe" };
  const { joined } = await dataOf(callApi(path, { method: "POST", body }), traceSchema);
  expect(joined?.nodes.map(({ traced }) => traced !== "no")).toEqual([true, true, true, true, false]);
  expect(joined?.summary).toBe("The lock is held, and its holder sent no command with its token.");
});

test("three healthy workers take turns, without a finding, also while a node stops and another refuses", async () => {
  await api.ownConsole();
  const workers = [await connect(11), await connect(12), await connect(13)];
  const contend = (nodes: string) => async () => {
    for (const [index, winner] of workers.entries()) {
      const [token, other] = [randomUUID(), randomUUID()];
      const loser = workers[(index + 1) % 3];
      await winner.acquire(nodes, token);
      await loser?.acquire(nodes, other).then(() => loser.release(nodes, other));
      await winner.release(nodes, token);
    }
  };
  const healthy = await trace(contend(ALL));
  expect(healthy.findings).toBe("");
  expect(healthy.joined.summary).toMatch(/^127.0.0.11, 127.0.0.12 and 127.0.0.13 took turns, and had a quorum 3 times/);
  expect(healthy.rows).toHaveLength(9);

  await api.server("e").client.call("ACL", "SETUSER", "default", "-monitor");
  const failing = await trace(() => api.server("d").kill().then(contend("abce")), undefined, "abcd");
  expect(failing.findings).toBe("");
  expect(failing.joined.nodes.map(({ traced }) => traced).slice(3)).toEqual(["partly", "no"]);
  expect(failing.rows[0]).toBe("127.0.0.11 2 attempts 1 1 1 - -");
  expect(failing.answer.warnings.join()).toMatch(/Node d was traced only in part.*Node e was not traced: NOPERM/);
  const readScope = async () => (await callApi("trace")).json();
  await expect.poll(readScope).toMatchObject({ data: { nodes: [...ALL], downNodes: ["d"] } });
});

test("a released request traces one node, and so does the default if a node's buffer is unbounded", async () => {
  const [holder, token] = [await connect(11), randomUUID()];
  const released = await trace(() => holder.acquire(ALL, token), {}, "a");
  expect(released).toMatchObject({
    node: "a",
    clients: [{ role: "holder" }],
    rows: ["127.0.0.11 1 attempt 1 - - - -"],
  });
  expect(JSON.stringify([released, await api.recorded()])).not.toContain(token);

  const setLimit = (limit: string) =>
    api.server("c").client.config("SET", "client-output-buffer-limit", `pubsub ${limit}`);
  await setLimit("0 0 0");
  onTestFinished(() => setLimit("32mb 8mb 60").then(() => undefined));
  const careful = await trace(() => holder.extend(ALL, token), undefined, "a");
  expect(careful.answer.warnings.join()).toContain("only one node, because on node c, the server does not limit");
  const forced = await trace(() => holder.extend(ALL, token), { allNodes: "always" });
  expect(forced.rows).toEqual(["127.0.0.11 1 extension 1 1 1 1 1"]);
  expect(JSON.stringify(await api.recorded())).not.toContain("127.0.0.11");
});

test("a running trace joins only its first commands and says so, and its result joins the rest", async () => {
  const worker = await connect(12);
  const readRunning = async (): Promise<RunningTraceRows> => (await (await callApi("trace/running")).json()).data.trace;
  const countAttempts = ({ joined }: Pick<Trace, "joined">): number => joined?.clients[0]?.rows[0]?.count ?? 0;
  const attempt = () => worker.acquire(ALL, randomUUID());
  const result = await trace(async () => {
    await repeat(400, attempt);
    await until(async () => /leave out/.test(`${(await readRunning()).answer?.warnings}`), "the limit");
    const full = await readRunning();
    await repeat(50, attempt);
    expect(countAttempts(full)).toBeLessThanOrEqual(300);
    expect(countAttempts(await readRunning())).toBe(countAttempts(full));
  });
  expect(countAttempts(result)).toBe(450);
  const kinds = result.joined.timeline?.lanes.flatMap(({ marks }) => marks.map(({ kind }) => kind)) ?? [];
  expect(new Set(kinds)).toEqual(new Set(["held", "refused"]));
  expect(kinds.length).toBeLessThanOrEqual(101);
});
