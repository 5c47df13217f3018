import { expect, test } from "vitest";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { until } from "../../support/until";

// Keys that say themselves when each holder's time is over, byte for byte as their clients write them.

const { detail, list, ownConsole, server } = apiConsole(3, {}, PATIENT_MS);
const CLIENT = "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c";
const MACHINE = `WEB1_4711_${"0f".repeat(16)}`;
const OTHER_MACHINE = `WEB2_4712_${"0e".repeat(16)}`;
const HOUR_MS = 3_600_000;
const [past, future] = [() => Date.now() - HOUR_MS, () => Date.now() + HOUR_MS];

const listed = async () => (await list()).locks.map(({ resource }) => resource);

/** One lock of a Redisson FasterMultiLock. */
const locked = (name: string, owner: string, endAt: number, countField = `${name}:${owner}:lock_count`) => ({
  [name]: owner,
  [`${name}:${owner}:expire_time`]: String(endAt),
  [countField]: "1",
});

test("a semaphore of DistributedLock whose only permit has ended is not held", async () => {
  await ownConsole();
  const { client } = server("a");
  await client.zadd("lock:sem", past(), MACHINE);
  await client.pexpire("lock:sem", 90_000);
  await client.zadd("lock:taken", past(), MACHINE, future(), OTHER_MACHINE);
  await client.pexpire("lock:taken", 90_000);
  expect(await detail("lock:sem")).toMatchObject({
    verdict: "free",
    holder: null,
    evidence: [],
    nodes: [{ reading: "foreign", type: "zset", reason: expect.stringContaining("has expired") }, {}, {}],
  });
  expect(await detail("lock:taken")).toMatchObject({ verdict: "held", holder: { label: "WEB2, pid 4712" } });
  await settled();
  expect(await listed()).toEqual(["lock:taken"]);
});

test("a permit is over at its time, with nobody touching the key", async () => {
  await ownConsole();
  const { client } = server("a");
  // A second is added for clocks that differ.
  await client.zadd("lock:sem", Date.now() + 4000, MACHINE);
  await client.pexpire("lock:sem", 90_000);
  const { verdict, freeFromMs } = await detail("lock:sem");
  expect(verdict).toBe("held");
  expect(freeFromMs).toBeLessThan(5100);
  await settled();
  expect(await listed()).toEqual(["lock:sem"]);
  await until(async () => (await listed()).length === 0, "the permit to be over");
  expect(await detail("lock:sem")).toMatchObject({ verdict: "free" });
});

test("Redisson's FasterMultiLock is held by those whose time is not over, in today's form and the older one", async () => {
  const { client } = server("b");
  const [one, other] = [`${CLIENT}:44`, `${CLIENT}:45`];
  await client.hset("class_100", locked("N", one, future()));
  await client.hset("class_101", locked("N", one, future(), "N:lock_count"));
  await client.hset("class_102", { ...locked("M", one, past()), ...locked("N", other, future()) });
  await client.hset("class_103", locked("N", one, past()));
  await client.hset("class_104", { ...locked("M", one, future()), ...locked("N", one, future()) });
  for (const name of ["class_100", "class_101", "class_102", "class_103", "class_104"])
    await client.pexpire(name, 30_000);
  const holders = await Promise.all(
    [100, 101, 102, 103, 104].map(async (number) => {
      const { verdict, holder } = await detail(`class_${number}`);
      return `${verdict} ${holder?.label ?? "-"}`;
    }),
  );
  expect(holders).toEqual([
    "held client 6f0829ed, thread 44",
    "held client 6f0829ed, thread 44",
    "held client 6f0829ed, thread 45",
    "free -",
    "held client 6f0829ed, thread 44, 2 locks in one hash",
  ]);
});

test("a Symfony reader whose time is over is left out, and redis-semaphore's scores are no ends", async () => {
  const { client } = server("c");
  const [dead, alive] = [`${"S".repeat(43)}=`, `${"T".repeat(43)}=`];
  await client.zadd("report", past(), dead, future(), alive);
  await client.pexpire("report", HOUR_MS);
  expect(await detail("report")).toMatchObject({ verdict: "held", holder: { label: "1 reader" } });
  // Taken at these times, for ten seconds each.
  await client.zadd("semaphore:pool", Date.now() - 12_000, `${CLIENT}-1`, Date.now() - 1000, `${CLIENT}-2`);
  await client.pexpire("semaphore:pool", 9000);
  expect(await detail("semaphore:pool")).toMatchObject({ verdict: "held", holder: { label: "1 permit taken" } });
});
