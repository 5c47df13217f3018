import type { Redis } from "ioredis";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { type MasterNode, toKeySample } from "@/lib/masters";
import { isHelperKey, KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { MasterWorld } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { addRedisUser, REDIS_USERS } from "../../support/servers/redis-users";

// Every client of other languages that the console knows, with all the keys it writes: one of them is the lock, and a release takes away
// what the client itself would.

const world = new MasterWorld();
let server: TestServer;
const nodes = new Map<string, MasterNode>();
beforeAll(async () => {
  server = await world.server();
  nodes.set("default user", await world.connected(server.url));
  for (const user of REDIS_USERS) nodes.set(user, await world.connected(await addRedisUser(server, user)));
});
beforeEach(() => server.client.flushall());
afterAll(() => world.clear());

const UUID = "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c";
const HEX32 = "0a".repeat(16);
const HEX40 = "0a".repeat(20);
const THREAD = `${UUID}:42`;
const MACHINE = `WEB-01_4711_${HEX32}`;
const SYMFONY = `${"S".repeat(43)}=`;
const JOB = "uniquejobs:0123456789abcdef0123456789abcdef";

interface Row {
  /** The lock among the keys. */
  readonly key: string;
  readonly layout: string;
  readonly holder?: string;
  /** Strings, all of which expire. */
  readonly strings?: Readonly<Record<string, string | Buffer>>;
  readonly write?: (client: Redis) => Promise<unknown>;
  /** What a release leaves; a sentence's part where it is refused. */
  readonly leaves: readonly string[] | string;
}

const string = (key: string, value: string | Buffer, layout: string, more: Partial<Row> = {}): Row => ({
  key,
  layout,
  strings: { [key]: value },
  leaves: [],
  ...more,
});

const ROWS: Readonly<Record<string, Row>> = {
  Medusa: string("medusa_lock:cart", "cart-service", "medusa"),
  syncguard: string("syncguard:x", '{"lockId":"abc","acquiredAtMs":1764550000000,"key":"x","fence":"7"}', "syncguard", {
    holder: "since 2025-12-01T00:46:40.000Z, fence 7",
    write: (client) => client.mset("syncguard:id:abc", "x", "syncguard:fence:x", "7"),
    leaves: ["syncguard:fence:x"],
  }),
  redsync: string("orders", "AbCdEfGhIjKlMnOpQrSt+/==", "redsync"),
  "RedLock.net": string("redlock:orders", UUID, "redlock-key"),
  "redlock-rb": string("orders", UUID, "redlock-uuid"),
  "redlock-py": string("orders", "AbCdEfGhIjKlMnOpQrStUv", "redlock-py"),
  pottery: string("redlock:orders", UUID, "redlock-key", {
    write: (client) => client.set("nextid:orders", "17"),
    leaves: ["nextid:orders"],
  }),
  "DistributedLock (.NET)": string("orders", MACHINE, "distributed-lock-net", { holder: "WEB-01, pid 4711" }),
  rslock: string("orders", Buffer.from("00ff".repeat(10), "hex"), "rslock"),
  redlock4j: string("orders", HEX40, "redlock4j", {
    write: (client) => client.zadd("orders:queue", 1, HEX40, 2, "0b".repeat(20)),
    leaves: ["orders:queue"],
  }),
  Laravel: string("app-database-app-cache-report", "AbCdEfGhIjKlMnO1", "laravel"),
  "Spring Integration": string("app:jobs:nightly", UUID, "redlock-uuid"),
  ShedLock: string("job-lock:default:report", `ADDED:2025-12-01T06:00:00.000Z@web-01:${UUID}`, "shedlock", {
    holder: "web-01, since 2025-12-01T06:00:00.000Z",
  }),
  "ShedLock before 6.7": string("job-lock:default:report", "ADDED:2025-12-01T06:00:00.000Z@web-01", "shedlock-key", {
    holder: "web-01, since 2025-12-01T06:00:00.000Z",
  }),
  "Spring's cache": string("UserCache~lock", "", "spring-cache"),
  "redis-py": string("orders", "32e39800ce4f11f0925a0242ac110002", "redis-py", {
    holder: "MAC 02:42:ac:11:00:02, since 2025-12-01T00:46:40.000Z",
  }),
  "python-redis-lock": string("lock:report", "AbCdEfGhIjKlMnOpQrSt+/12", "python-redis-lock", {
    leaves: ["lock-signal:report"],
  }),
  "python-redis-lock, with a token of one's own": string("lock:report", UUID, "redlock-uuid", {
    leaves: ["lock-signal:report"],
  }),
  "bsm/redislock": string("orders-lock", "AbCdEfGhIjKlMnOpQrS_-wweb-01", "bsm-redislock", { holder: "web-01" }),
  "Bull, a job": string("bull:mail:17:lock", UUID, "bullmq", {
    write: (client) =>
      client
        .multi()
        .hset("bull:mail:17", "name", "letter", "data", "{}")
        .mset("bull:mail:id", "17", "bull:mail:stalled-check", "1764550000000")
        .sadd("bull:mail:stalled", "17")
        .rpush("bull:mail:active", "17")
        .exec(),
    leaves: "a second time",
  }),
  "Redisson, a fair and fenced lock": {
    key: "orders",
    layout: "redisson-lock",
    holder: "client 6f0829ed, thread 42, hold count 2",
    strings: { [`redisson_unlock_latch:{orders}:${HEX32}`]: "1", "redisson_lock_token:{orders}": "17" },
    write: (client) =>
      client
        .multi()
        .hset("orders", THREAD, "2")
        .rpush("redisson_lock_queue:{orders}", `${UUID}:7`)
        .zadd("redisson_lock_timeout:{orders}", 1, `${UUID}:7`)
        .exec(),
    leaves: [
      "redisson_lock_queue:{orders}",
      "redisson_lock_timeout:{orders}",
      "redisson_lock_token:{orders}",
      `redisson_unlock_latch:{orders}:${HEX32}`,
    ],
  },
  "Redisson, a reader": {
    key: "orders",
    layout: "redisson-read",
    holder: "client 6f0829ed, thread 42",
    strings: { [`{orders}:${THREAD}:rwlock_timeout:1`]: "1", [`{orders}:${THREAD}:rwlock_timeout:2`]: "1" },
    write: (client) => client.hset("orders", "mode", "read", THREAD, "2"),
    leaves: [],
  },
  "Redisson, a writer that reads too": {
    key: "orders",
    layout: "redisson-write",
    holder: "client 6f0829ed, thread 42",
    strings: { [`{orders}:${THREAD}:rwlock_timeout:1`]: "1" },
    write: (client) => client.hset("orders", "mode", "write", `${THREAD}:write`, "1", THREAD, "1"),
    // Without the lock it says nothing, and it expires.
    leaves: [`{orders}:${THREAD}:rwlock_timeout:1`],
  },
  "Redisson, expirable permits": {
    key: "{pool}:timeout",
    layout: "redisson-permits",
    holder: "1 permit taken",
    strings: { pool: "2" },
    write: (client) => client.zadd("{pool}:timeout", 1_764_550_000_000, HEX32),
    leaves: "semaphore",
  },
  "Symfony, a writer": {
    key: "orders",
    layout: "symfony",
    holder: "held exclusively",
    write: (client) => client.zadd("orders", 1, SYMFONY, 1, "__write__"),
    leaves: [],
  },
  "redis-semaphore, a semaphore": {
    key: "semaphore:pool",
    layout: "redis-semaphore-semaphore",
    holder: "2 permits taken",
    write: (client) => client.zadd("semaphore:pool", 1, `${UUID}_0`, 1, `${UUID}_1`),
    leaves: "semaphore",
  },
  "DistributedLock (.NET), readers before a writer": {
    key: "orders.readers",
    layout: "distributed-lock-net-readers",
    holder: "WEB-01, pid 4711",
    write: (client) => client.sadd("orders.readers", MACHINE),
    leaves: [],
  },
  "DistributedLock (.NET), a semaphore": {
    key: "pool",
    layout: "distributed-lock-net-semaphore",
    holder: "WEB-01, pid 4711",
    write: (client) => client.zadd("pool", 1_764_550_000_000, MACHINE),
    leaves: "semaphore",
  },
  "redlock4j, readers": string("orders:readers", "1", "redlock4j-readers", {
    holder: "1 reader (client's count)",
    strings: { "orders:readers": "1", [`orders:readers:${HEX40}`]: "1" },
    leaves: "reader count",
  }),
  "redlock4j, a writer": string("orders:write", HEX40, "redlock4j-write"),
  "redlock4j, a permit": string(`pool:permit:${HEX32}`, HEX40, "redlock4j-permit", { leaves: "semaphore" }),
  "sidekiq-unique-jobs": {
    key: `${JOB}:LOCKED`,
    layout: "sidekiq-unique-jobs",
    holder: "job 0a1b2c",
    strings: { [JOB]: "0a1b2c", [`${JOB}:INFO`]: "{}" },
    write: (client) =>
      client
        .multi()
        .hset(`${JOB}:LOCKED`, "0a1b2c", "1764550000.1")
        .rpush(`${JOB}:PRIMED`, "0a1b2c")
        .zadd("uniquejobs:digests", 1, JOB)
        .exec(),
    leaves: "must change together",
  },
};

const CASES = ["default user", ...REDIS_USERS].flatMap((user) =>
  Object.entries(ROWS).map(([name, row]) => [name, user, row] as const),
);

test.each(CASES)(
  "%s, for the %s",
  async (_client, user, { key, layout, holder = null, strings = {}, write, leaves }) => {
    const node = nodes.get(user) as MasterNode;
    const { client } = server;
    for (const [name, value] of Object.entries(strings)) await client.set(name, value, "PX", 60_000);
    await write?.(client);

    const filter = { mustRead: KNOWN_LAYOUTS.needsAnyValue, readsExpiring: false };
    const page = await node.scan({ cursor: "0", match: "*", count: 1000, filter });
    const locks = (page.kind === "page" ? page.readings : []).flatMap((reading) => {
      const identity = KNOWN_LAYOUTS.identify(toKeySample(reading));
      const isLock = identity !== null && identity.recognition.counts === undefined;
      return isLock && !isHelperKey(reading.resource, reading.type) ? [{ reading, identity }] : [];
    });
    expect(locks.map(({ reading }) => reading.resource)).toEqual([key]);
    expect(locks[0]?.identity.recognition).toMatchObject({ id: layout, holderLabel: holder });

    const release = locks[0]?.identity.release();
    if (typeof leaves === "string") {
      expect(release).toMatchObject({ kind: "refused", reason: expect.stringContaining(leaves) });
      return;
    }
    if (release?.kind !== "recipe") throw new Error(`no recipe: ${JSON.stringify(release)}`);
    if (user.endsWith("Reader")) return;
    expect(await node.releaseLock(release.recipe)).toEqual({ kind: "done" });
    expect((await client.keys("*")).sort()).toEqual([...leaves].sort());
  },
);
