import { Queue, Worker } from "bullmq";
import { afterEach, beforeEach, expect, test } from "vitest";
import { forceExpireAnswerSchema } from "@/lib/api/actions";
import { dataOf, errorOf } from "../../support/console/api";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { type LockLibrary, openLockLibraries } from "../../support/locks/lock-libraries";
import { cases } from "../../support/soak";
import { until } from "../../support/until";

const SERVERS = "abc";
const { act, detail, list, ownConsole, remove, server } = apiConsole(SERVERS.length, {}, PATIENT_MS);
beforeEach(ownConsole);

let libraries: readonly LockLibrary[];
let close: () => void;
beforeEach(async () => {
  const opened = await openLockLibraries([...SERVERS].map((name) => server(name).url));
  ({ libraries, close } = opened);
});
afterEach(() => close());

function library(name: string): LockLibrary {
  const found = libraries.find((one) => one.name === name);
  if (found === undefined) throw new Error(`no library ${name}`);
  return found;
}

/** Waits until the list shows this lock and nothing else: none of the keys a library keeps beside it. */
function untilListed(key: string): Promise<void> {
  const isListed = async () => (await list()).locks.map(({ resource }) => resource).join() === key;
  return until(isListed, "the lock to be listed alone");
}

/**
 * Takes a lock from the library that holds it, while the library itself waits for it.
 *
 * @returns the lock as it was shown before
 */
async function takeFromHolder(
  name: string,
  held: { readonly votes: number; readonly [field: string]: unknown },
): Promise<Awaited<ReturnType<typeof detail>>> {
  const { acquire, keyOf, layout } = library(name);
  const key = keyOf("orders:42");
  await acquire("orders:42");
  // To the library a majority is enough; the last node may hear of it later.
  await until(async () => (await detail(key)).votes === held.votes, "every node to have it");
  const lock = await detail(key);
  expect(lock).toMatchObject(held);
  expect(layout.split(" or ")).toContain(lock.layout?.id);
  await untilListed(key);

  let isWaiting = true;
  const waiter = acquire("orders:42").finally(() => {
    isWaiting = false;
  });
  expect(await detail(key)).toMatchObject(held);
  expect(isWaiting).toBe(true);
  const body = { fingerprint: lock.holder?.fingerprint, reason: "stuck job" };
  const answer = await dataOf(remove(key, "force-expire", body), forceExpireAnswerSchema);
  expect(answer.outcome).toBe("expired");
  await waiter;
  await until(async () => (await detail(key)).holder !== null, "the waiter's lock to be seen");
  expect((await detail(key)).holder?.fingerprint).not.toBe(lock.holder?.fingerprint);
  return lock;
}

test.each(
  cases(
    ["redlock 5", "redlock-universal"],
    ["redlock 4", "@sesamecare-oss/redlock", "redis-semaphore", "@redis-kit/lock"],
  ),
)("a lock of %s is named, shown as held, and once forced goes to whoever waits for it", async (name) => {
  await takeFromHolder(name, { verdict: "held", votes: SERVERS.length, waiters: { visible: false, count: null } });
});

test.each([
  ["redlock-universal, lean", true],
  ["@microfleet/ioredis-lock", false],
  ["redis-lock", true],
])("a lock of %s is named and forced on its one server", async (name, isKnownToBeAlone) => {
  const lock = await takeFromHolder(name, { votes: 1, nodes: [{ reading: "token" }, {}, {}] });
  const isSaid = lock.hints.some((hint) => hint.includes("locks on one server (a)."));
  expect(isSaid).toBe(isKnownToBeAlone);
});

test.each([
  ["a job", (queue: Queue) => queue.add("letter", {})],
  ["a job of a scheduler", (queue: Queue) => queue.upsertJobScheduler("daily", { every: 86_400_000 })],
])("%s of BullMQ is named with its worker, and left alone", async (_what, add) => {
  const connection = { host: "127.0.0.1", port: server("a").port, maxRetriesPerRequest: null };
  let finish: () => void = () => undefined;
  const work = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const queue = new Queue("mail", { connection });
  const worker = new Worker("mail", () => work, { connection });
  try {
    const job = await add(queue);
    const key = `bull:mail:${job?.id}:lock`;
    await until(async () => (await server("a").client.exists(key)) === 1, "the worker to take the job");
    const lock = await detail(key);
    expect(lock).toMatchObject({
      layout: { id: "bullmq", confidence: "certain" },
      holder: { label: expect.stringMatching(/^worker [0-9a-f]{8}$/) },
      nodes: [{ reading: "token" }, { reading: "free" }, { reading: "free" }],
    });
    await untilListed(key);
    const body = { fingerprint: lock.holder?.fingerprint, reason: "stuck job" };
    for (const verb of ["force-expire", "revoke"]) {
      expect(await errorOf(act(key, verb, body))).toMatchObject({ status: 409, code: "layout_refused" });
    }
    expect(await server("a").client.exists(key)).toBe(1);
  } finally {
    finish();
    await worker.close();
    await queue.close();
  }
});
