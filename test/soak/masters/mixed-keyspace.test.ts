import { execFile } from "node:child_process";
import { Queue, Worker } from "bullmq";
import { expect, onTestFinished, test } from "vitest";
import { forceExpireAnswerSchema } from "@/lib/api/actions";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { APPLICATION_LOCKS } from "../../support/applications/locks";
import { dataOf } from "../../support/console/api";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { openLockLibraries } from "../../support/locks/lock-libraries";

const { act, detail, list, server } = apiConsole(1, {}, PATIENT_MS);

/** @returns what the application printed, or its error */
function runApplication(file: string, action: string): Promise<string> {
  // Debian's libraries are visible only to Debian's interpreters.
  const interpreter = file.endsWith(".php") ? requireProgram("php") : requireProgram("python");
  const args = [`test/support/applications/${file}`, String(server("a").port), action];
  return new Promise((resolve) => {
    execFile(interpreter, args, { timeout: 60_000 }, (error, stdout) => resolve(stdout.trim() || String(error)));
  });
}

/** @returns the one key that `acquire` adds, so that the library decides the name */
async function findNewKey(acquire: () => Promise<unknown>): Promise<string> {
  const { client } = server("a");
  // Symfony's probe key lives for a millisecond.
  const ignored = new Set([...(await client.keys("*")), "symfony_check_support_time"]);
  await acquire();
  const added = (await client.keys("*")).filter((key) => !ignored.has(key) && !key.startsWith("redlock:{guard}"));
  expect(added).toHaveLength(1);
  return added[0] ?? "";
}

/** @returns the lock key of the active job */
async function populateQueue(): Promise<string> {
  const connection = { host: "127.0.0.1", port: server("a").port };
  const queue = new Queue("mail", { connection });
  const worker = new Worker("mail", null, { connection, lockDuration: 600_000 });
  onTestFinished(async () => {
    await Promise.all([queue.close(), worker.close(true)]);
  });
  await queue.add("active", {});
  await queue.add("waiting", {}, { jobId: crypto.randomUUID(), deduplication: { id: "welcome", ttl: 600_000 } });
  await queue.add("delayed", {}, { delay: 600_000 });
  const job = await worker.getNextJob(crypto.randomUUID());
  return `bull:mail:${job?.id}:lock`;
}

async function forceExpire(key: string): Promise<void> {
  const body = {
    fingerprint: (await detail(key)).holder?.fingerprint,
    expiry: "any",
    isLock: true,
    reason: "holder crashed",
  };
  expect(await dataOf(act(key, "force-expire", body), forceExpireAnswerSchema), key).toMatchObject({
    outcome: "expired",
  });
}

test("on a server shared by PHP, Python and Node, every lock is listed, no other key is confirmed, and force-expire unblocks the client", async () => {
  const { client, url } = server("a");
  for (const file of ["shop.php", "shop.py"]) expect(await runApplication(file, "populate")).toBe("populated");
  const jobLock = await populateQueue();
  const dataKeys = (await client.keys("*")).filter((key) => !key.startsWith("redlock:{guard}"));
  expect(dataKeys.length).toBeGreaterThan(100);

  const applicationLocks = [];
  for (const lock of APPLICATION_LOCKS) {
    const { file, action, contender = action } = lock;
    const key = await findNewKey(async () => expect(await runApplication(file, action), action).toBe("acquired"));
    expect(await runApplication(file, contender), action).toBe("blocked");
    applicationLocks.push({ ...lock, key, contender });
  }
  const { libraries, close } = await openLockLibraries([url]);
  onTestFinished(close);
  const nodeLocks = [];
  for (const [index, library] of libraries.entries()) {
    const acquire = () => library.acquire(`orders:${index}`);
    nodeLocks.push({ acquire, key: await findNewKey(acquire) });
  }

  const lockKeys = [jobLock, "bull:mail:de:welcome", ...[...applicationLocks, ...nodeLocks].map(({ key }) => key)];
  const listKeys = async (filter = "") => (await list(`?limit=200${filter}`)).locks.map(({ resource }) => resource);
  await expect.poll(() => listKeys(), { timeout: 30_000 }).toEqual(expect.arrayContaining(lockKeys));
  expect((await listKeys("&certainty=confirmed")).filter((key) => !lockKeys.includes(key))).toEqual([]);

  for (const { key, acquire } of nodeLocks) {
    const token = await client.get(key);
    await Promise.all([acquire(), forceExpire(key)]);
    expect([token, null], key).not.toContain(await client.get(key));
  }
  for (const { key, file, contender, layout, certainty } of applicationLocks) {
    expect.soft(await detail(key), key).toMatchObject({ verdict: "held", certainty, layout: { id: layout } });
    await forceExpire(key);
    expect(await runApplication(file, contender), key).toBe("acquired");
  }
  expect(await client.exists(dataKeys)).toBe(dataKeys.length);
});
