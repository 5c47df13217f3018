import { randomUUID } from "node:crypto";
import { expect, test } from "vitest";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";

// Keys on one of three masters: whether that is a lock somebody holds depends on whose it is.

const { detail, list, ownConsole, server, setByHand } = apiConsole(3, {}, PATIENT_MS);
const REDISSON = "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c:57";
const OF_MAJORITY = "0123456789abcdef0123456789abcdef01234567";

const listed = async (resource: string) => (await list()).locks.find((lock) => lock.resource === resource);

test("a Redisson lock on one server is held, on its page, in the list and in the count of problems", async () => {
  await ownConsole();
  const { client } = server("a");
  await client.hset("orders-lock", REDISSON, "1");
  await client.pexpire("orders-lock", 30_000);
  const held = {
    verdict: "held",
    votes: 1,
    margin: null,
    evidence: [],
    layout: { id: "redisson-lock", locksOn: "either" },
    holder: { label: "client 6f0829ed, thread 57" },
  };
  const lock = await detail("orders-lock");
  expect(lock).toMatchObject(held);
  expect(lock.freeFromMs).toBeGreaterThan(0);
  await settled();
  expect(await listed("orders-lock")).toMatchObject(held);
  expect((await list()).problems).toBe(0);
});

test("a token that only majority clients write is left over there, until somebody extends it", async () => {
  const { client } = server("b");
  await client.set("orders:1", OF_MAJORITY, "PX", 30_000);
  await settled();
  expect((await listed("orders:1"))?.verdict).toBe("leftover");
  await client.pexpire("orders:1", 60_000);
  await settled();
  expect((await listed("orders:1"))?.verdict).toBe("held");
  expect(await detail("orders:1")).toMatchObject({ verdict: "held", votes: 1, renewals: 1 });
});

test("an operator who takes the expiry away is no holder", async () => {
  const { client } = server("c");
  await client.set("orders:2", OF_MAJORITY, "PX", 30_000);
  await settled();
  expect((await listed("orders:2"))?.verdict).toBe("leftover");
  await client.persist("orders:2");
  await settled();
  expect((await listed("orders:2"))?.noExpiry).toBe(true);
  const { timeline, ...lock } = await detail("orders:2");
  expect(lock).toMatchObject({ verdict: "leftover", renewals: 0 });
  expect(timeline.at(-1)?.text).toBe("TTL removed: the key never expires.");
});

test("one key of a client whose other locks of that name are on majorities is left over", async () => {
  await ownConsole();
  await Promise.all(Array.from({ length: 6 }, (_, index) => setByHand(`cart:${index}`, "abc", randomUUID())));
  await settled();
  expect((await list()).total).toBe(6);
  await setByHand("cart:99", "b", randomUUID());
  await setByHand("stock:1", "b", randomUUID());
  await settled();
  expect((await list()).total).toBe(8);
  expect(await listed("cart:99")).toMatchObject({ verdict: "leftover", votes: 1 });
  expect(await listed("stock:1")).toMatchObject({ verdict: "held", votes: 1 });
});
