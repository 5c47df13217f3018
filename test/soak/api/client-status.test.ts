import { hostname } from "node:os";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import {
  alertListSchema,
  clientListSchema,
  type Issue,
  issueListSchema,
  type LockDetail,
  lockDetailSchema,
  lockListSchema,
  resourceIdOf,
} from "@/lib/contract";
import { closeLinks, type Link, openLinks } from "@/lib/embedded";
import { parseRecord, parseToken, recordKey } from "@/lib/engine/redis";
import type { JobPlan } from "../../support/advice-safety/protocol";
import {
  bundleWorker,
  findOverlaps,
  hasEntered,
  hasLeft,
  startDeadlock,
  Worker,
} from "../../support/advice-safety/workers";
import { callApi, dataOf } from "../../support/console/api";
import { PATIENT_MS, startConsoleForFile } from "../../support/console/api-console";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

/** As documented before clients had an identity. Installations still use these lines, so they must not follow the manual. */
const ACL = {
  reader:
    "~* &__redis__:invalidate +ping +select +time +info +dbsize +config|get +client|id +client|tracking +subscribe +pubsub|numsub +scan +type +pttl +getrange +hlen +hgetall +hmget +hscan +zcard +zrange +scard +smembers +llen +lrange +memory|usage",
  operator:
    "~* &__redis__:invalidate &redlock:{guard}:handed:* &redisson_* +ping +select +time +info +dbsize +config|get +client|id +client|info +client|tracking +subscribe +publish +pubsub|numsub +eval +evalsha +script|load +scan +type +pttl +pexpire +object|encoding +get +mget +getrange +strlen +set +del +hget +hgetall +hkeys +hlen +hexists +hstrlen +hrandfield +hset +hdel +zadd +zrem +zrange +zrank +zscore +zcard +smembers +scard +sismember +srem +lrange +llen +lpush",
};
const SHARED = ["--maxmemory", "64mb", "--maxmemory-policy", "volatile-lru", "--rename-command", "CONFIG", ""];
const SETUPS = [
  { setup: "one volatile-lru server without CONFIG", masters: 1, args: SHARED, user: null },
  { setup: "the Operator ACL", masters: 3, args: [], user: "operator" },
  { setup: "the Reader ACL", masters: 3, args: [], user: "reader" },
] as const;

/** Each worker holds the lock `lock:NAME`. */
const HOLDERS = {
  healthy: { onAbort: "stops", ttlMs: 20_000, label: "invoice <42>" },
  long: {},
  hung: { onAbort: "stops", ttlMs: 20_000 },
  leader: { onAbort: "stops", ttlMs: 20_000, intent: "leader" },
  paused: {},
  partitioned: {},
  killed: {},
  "killed-early": {},
  finished: { intent: "expire", workMs: 0, skipsRelease: true },
} satisfies Record<string, Partial<JobPlan>>;
type Name = keyof typeof HOLDERS | "waiter" | "left" | "right";

const program = bundleWorker();

const plan = (name: string, overrides: Partial<JobPlan> = {}): JobPlan => ({
  library: "engine",
  resource: `lock:${name}`,
  ttlMs: 1_800_000,
  ...overrides,
});
const lockPath = (name: string): string => `locks/${resourceIdOf(`lock:${name}`)}`;
const readLock = (name: string): Promise<LockDetail> => dataOf(callApi(lockPath(name)), lockDetailSchema);
const eventually = (assert: () => Promise<void>): Promise<void> =>
  vi.waitFor(assert, { timeout: 60_000, interval: 500 });
const expectLock = (name: string, expected: object): Promise<void> =>
  eventually(async () => expect(await readLock(name)).toMatchObject(expected));

/** A lock that is acquired while a node is still connecting can miss that node, and is then at risk. */
function warmUp({ servers }: TestServers, worker: Worker): Promise<void> {
  return until(async () => {
    const job = worker.start(plan(`warm-up:${worker.name}`, { workMs: 500, ttlMs: 20_000 }));
    await until(() => hasEntered(job), `${worker.name} to acquire a lock`);
    const found = await Promise.all(servers.map(({ client }) => client.exists(job.resource)));
    await until(() => hasLeft(job), `${worker.name} to finish`);
    worker.jobs.length = 0;
    return found.every(Boolean);
  }, `${worker.name} to reach every node`);
}

async function hasSubscribed({ servers }: TestServers, name: string): Promise<boolean> {
  for (const { client } of servers) {
    const id = parseToken((await client.get(`lock:${name}`)) ?? "")?.clientId;
    if (id === undefined || parseRecord(await client.get(recordKey(id)), id)?.subscription !== "subscribed")
      return false;
  }
  return true;
}

async function findIssues(name: string): Promise<Issue[]> {
  const { causes } = await dataOf(callApi("causes"), issueListSchema);
  return causes.filter(({ items }) => items.some(({ resource }) => resource.split(":")[1] === name));
}

async function act(name: string, action: string, options: object = {}): Promise<unknown> {
  const body = { fingerprint: (await readLock(name)).holder?.fingerprint, reason: "test", ...options };
  const response = await callApi(`${lockPath(name)}/${action}`, { method: "POST", body });
  const result: unknown = await response.json();
  expect(result).toHaveProperty("data");
  return result;
}

// The tests of a setup share its processes and run in order: the last ones free locks.
describe.each(SETUPS)("$setup", ({ masters, args, user }) => {
  const canAsk = user !== "reader";
  const workers = new Map<string, Worker>();
  let redis: TestServers;
  let links: readonly Link[] = [];

  function getWorker(name: Name): Worker {
    const worker = workers.get(name);
    if (worker === undefined) throw new Error(`No worker ${name}`);
    return worker;
  }
  const identify = (name: Name): object => ({ name, host: hostname(), pid: getWorker(name).pid });
  const expectStatus = (name: Name, status: string): Promise<void> =>
    expectLock(name, {
      holder: { client: { ...identify(name), status: canAsk || status === "disconnected" ? status : "unknown" } },
    });
  const waitForWaiters = (name: Name): Promise<void> =>
    until(
      () =>
        getWorker("waiter")
          .jobs.filter(({ resource }) => resource === `lock:${name}`)
          .every(hasLeft),
      `the waiters of ${name}`,
    );

  afterAll(async () => {
    await Promise.all([...workers.values()].map((worker) => worker.kill()));
    closeLinks(links);
    await redis.stop();
  });

  startConsoleForFile(async (env) => {
    redis = await startRedisServers(masters, args);
    for (const { client } of redis.servers) {
      for (const [name, rules] of Object.entries(ACL))
        await client.call("ACL", "SETUSER", name, "reset", "on", ">secret", ...rules.split(" "));
    }
    links = await openLinks(redis.servers.map(({ port }) => port));
    for (const name of [...Object.keys(HOLDERS), "waiter", "left", "right"]) {
      workers.set(
        name,
        new Worker(
          program,
          name,
          name === "partitioned" ? links : redis.servers,
          user === null ? "" : "operator:secret@",
        ),
      );
    }
    await Promise.all([...workers.values()].map((worker) => warmUp(redis, worker)));
    const jobs = Object.entries(HOLDERS).map(([name, overrides]) =>
      getWorker(name as Name).start(plan(name, overrides)),
    );
    jobs.push(getWorker("killed").start(plan("killed:mail")), getWorker("killed").start(plan("killed:report:7")));
    await until(() => jobs.every(hasEntered), "the holders to acquire their locks");
    await startDeadlock([getWorker("left"), getWorker("right")], "lock:account");
    for (const name of ["leader", "finished", "hung", "paused", "partitioned", "killed"]) {
      getWorker("waiter").start(
        plan(name, { workMs: 100, ttlMs: 20_000, fair: name === "leader" || name === "paused" }),
      );
    }
    // A client that ends before it has recorded its subscription has the status `unknown`.
    for (const name of ["killed", "killed-early", "finished"])
      await until(() => hasSubscribed(redis, name), `${name} to subscribe`);
    await Promise.all([getWorker("killed-early").kill(), getWorker("finished").exit()]);

    const login = user === null ? "" : `${user}:secret@`;
    env.REDLOCK_NODES = redis.servers.map(({ port }) => `redis://${login}127.0.0.1:${port}`).join(",");
    env.REDLOCK_NODE_TIMEOUT_MS = String(PATIENT_MS);
    env.REDLOCK_READ_ONLY = canAsk ? "0" : "1";
  });

  beforeAll(async () => {
    for (const name of ["paused", "partitioned", "killed"] as const) await expectStatus(name, "responsive");
    getWorker("paused").pause();
    for (const link of links) link.setMode("partitioned");
    await getWorker("killed").kill();
  });

  test.each([
    ["killed", "disconnected"],
    ["killed-early", "disconnected"],
    ["finished", "disconnected"],
    ["paused", "unresponsive"],
    ["partitioned", "unresponsive"],
    ["healthy", "responsive"],
    ["long", "responsive"],
    ["hung", "responsive"],
    ["leader", "responsive"],
  ] as const)("shows the name, host, PID and status of the %s holder", (name, status) => expectStatus(name, status));

  test("lists the locks of the workers and no client records", () =>
    eventually(async () => {
      const { locks } = await dataOf(callApi("locks"), lockListSchema);
      const held = [...workers.values()].flatMap(({ jobs }) => jobs.filter(hasEntered));
      expect(locks.map(({ resource, holder }) => `${resource} ${holder?.client?.pid}`).sort()).toEqual(
        held.map(({ resource, worker }) => `${resource} ${worker.pid}`).sort(),
      );
    }));

  if (!canAsk) {
    test("names the missing permission", () =>
      expectLock("healthy", { identityNote: expect.stringMatching(/publish/i) }));
    return;
  }

  test("shows labels and waiters, fair or not", async () => {
    await expectLock("healthy", { holding: { label: "invoice <42>" }, waiters: { clients: [] }, identityNote: null });
    for (const name of ["hung", "paused"]) await expectLock(name, { waiters: { clients: [identify("waiter")] } });
  });

  test("counts what each client holds and waits for", () =>
    eventually(async () => {
      const { clients } = await dataOf(callApi("clients"), clientListSchema);
      expect(Object.fromEntries(clients.map((client) => [client.name, client]))).toMatchObject({
        waiter: { holds: 0, waits: 6 },
        left: { holds: 1, waits: 1 },
        killed: { holds: 3, waits: 0, leftToExpire: 0 },
        finished: { holds: 1, leftToExpire: 1 },
        paused: { holds: 1 },
      });
    }));

  test("a deadlock is one issue and one alert", () =>
    eventually(async () => {
      expect(await findIssues("account")).toMatchObject([{ kind: "deadlock", locks: 2 }]);
      const { alerts } = await dataOf(callApi("alerts"), alertListSchema);
      expect(alerts.filter(({ title }) => /deadlock/i.test(title))).toHaveLength(1);
    }));

  test("paused and partitioned holders become responsive again", async () => {
    getWorker("paused").resume();
    for (const link of links) link.setMode("open");
    for (const name of ["paused", "partitioned"] as const) await expectStatus(name, "responsive");
  });

  test("hung, deadlocked and killed holders are cleared without overlap", async () => {
    const results = await Promise.all(
      ["hung", "account:0"].map((name) => act(name, "request-release", { waitMs: 20_000 })),
    );
    expect(results).toMatchObject([{ data: { outcome: "released" } }, { data: { outcome: "released" } }]);
    expect(await act("killed", "request-release")).toMatchObject({ data: { outcome: "not_delivered" } });
    await act("killed", "force-expire", { expiry: "any" });
    await waitForWaiters("hung");
    await waitForWaiters("killed");
    await until(() => getWorker("right").jobs.every(hasLeft), "the other side of the deadlock to finish");
    expect(findOverlaps([...workers.values()].flatMap(({ jobs }) => jobs))).toEqual([]);
    await eventually(async () => expect(await findIssues("account")).toEqual([]));
  });

  test.each(["revoke", "force-expire"])("a holder learns of a %s long before its next renewal", async (action) => {
    const job = getWorker("long").start(plan(action, { onAbort: "continues" }));
    await expectLock(action, { holder: { client: identify("long") } });
    expect(job.isAborted).toBe(false);
    await act(action, action, { expiry: "any" });
    await until(() => job.isAborted, "the holder's signal to abort");
  });
});
