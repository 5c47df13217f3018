import { expect, test } from "vitest";
import { type RecordedConnection, selectConnection } from "@/lib/contract";
import { followConnection } from "@/lib/locks/holds/holders/follow-connection";
import { ClientList } from "@/lib/masters/trace/client-list";
import { Retries } from "@/lib/trace/effect/retries";

const ADDRESS = "10.4.1.17:51844";
const NEW: RecordedConnection = {
  node: "a",
  server: "s",
  address: ADDRESS,
  id: null,
  name: null,
  library: null,
  usedAt: 50_000,
  status: "unknown",
  closedAt: null,
};
const OPEN: RecordedConnection = { ...NEW, id: "7", status: "open" };
const line = (id: number, age: number, idle: number, address = ADDRESS) =>
  `id=${id} addr=${address} laddr=10.0.0.1:6379 name=billing age=${age} idle=${idle} lib-name=redis-py lib-ver=5.0.1\n`;

function follow(connection: RecordedConnection, reply: string, { idle = 1, listedAt = 99_000, ...more } = {}) {
  const previous = { clients: new ClientList(line(7, 90, idle)), sentAt: listedAt };
  const times = { sentAt: 100_000, receivedAt: 100_000, reconnectedAt: 0, timeoutMs: 0 };
  const snapshot = { clients: new ClientList(reply), hasTracedAddresses: true, previous, ...times, ...more };
  return followConnection(connection, snapshot, {
    keepsConnections: "yes",
    listConnections: () => [],
    findUsedAt: () => Number.NEGATIVE_INFINITY,
  });
}

test("an address belongs only to a connection that is as old as the command, and then keeps its ID", () => {
  expect(follow(NEW, line(7, 50, 0))).toMatchObject({
    status: "open",
    id: "7",
    name: "billing",
    library: "redis-py 5.0.1",
  });
  expect(follow(NEW, line(9, 20, 0))).toMatchObject({ status: "closed", name: null });
  expect(follow(OPEN, line(9, 500, 0)).status).toBe("closed");
});

test("a list that has other addresses than the trace closes nothing", () => {
  expect(follow(NEW, line(1, 500, 0, "10.9.9.9:1"), { hasTracedAddresses: false } as object).status).toBe("unknown");
});

test.for([
  ["unexpected", {}],
  ["idle", { idle: 40 }],
  ["unexpected", { idle: 25 }],
  ["timeout", { idle: 3, timeoutMs: 3000 }],
  ["console", { reconnectedAt: 99_500 }],
  ["unobserved", { listedAt: 60_000 }],
] as const)("a close is %s after %o", ([cause, facts]) => {
  expect(follow(OPEN, "", facts as object)).toMatchObject({ status: "closed", cause });
});

test("only older connections of the same host are counted as remaining", () => {
  const reply = line(1, 60, 0, "10.4.1.17:1") + line(2, 0, 0, "10.4.1.17:2") + line(3, 60, 0, "10.4.1.170:3");
  expect(follow(OPEN, reply).othersFromHost).toBe(1);
});

test("the connections of consoles are not counted as remaining", () => {
  const named = line(2, 60, 0, "10.4.1.17:2").replace("billing", "redlock-console");
  const reply = line(1, 60, 0, "10.4.1.17:1") + named + line(3, 60, 0, "10.4.1.17:3");
  const clients = new ClientList(reply, new Set(["10.4.1.17:3"]));
  expect(follow(OPEN, "", { clients } as object).othersFromHost).toBe(1);
});

test("a holder whose name is back at once may have reconnected, unless other connections share that name", () => {
  const [named, successor] = [{ ...OPEN, name: "billing" }, line(8, 0, 0, "10.4.1.17:2")];
  expect(follow(named, successor)).toMatchObject({ status: "unknown", cause: "replaced" });
  expect(follow(named, successor + line(1, 60, 0, "10.4.1.17:1")).status).toBe("closed");
  expect(follow(named, line(8, 0, 0, "10.4.1.18:2")).status).toBe("closed");
});

test("on several masters, one open connection means open", () => {
  expect(selectConnection([follow(OPEN, ""), OPEN, NEW])).toBe(OPEN);
});

test.for([
  ["a new token for each attempt", "a1 a2 a3 a4", 1],
  ["one token over a pool", "a1 b1 c1 a1", 1],
  ["two calls over one connection", "a1 a2 a1 a2 a1 a2", 2],
  ["two connections with a constant value", "a b a b a b", 2],
  ["single refusals", "a1 b2 c3 d4", 0],
] as const)("waiters are concurrent waits: %s", ([, attempts, count]) => {
  const retries = new Retries();
  for (const [index, [address = "", token = null]] of attempts.split(" ").entries())
    retries.noteRefusal(address, token, 100 * index);
  expect([1000, 5000].map((now) => retries.listWaiting(now).length)).toEqual([count, 0]);
});
