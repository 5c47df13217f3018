import { execFileSync, spawn } from "node:child_process";
import { expect, onTestFinished, test } from "vitest";
import { type CauseList, type RefusedKeys, resourceIdOf } from "@/lib/contract";
import { hasLockLibraries } from "@/lib/setup/lock-libraries.mjs";
import { startConsole } from "../support/console/console";
import { startRedisServers } from "../support/servers/redis-server";
import { until } from "../support/until";

/** Debian's libraries are visible only to Debian's interpreters. */
const INTERPRETERS = { cjs: process.execPath, py: "/usr/bin/python3", php: "/usr/bin/php" };
const LANGUAGES = ["cjs", "py", "php"] as const;

test.skipIf(!hasLockLibraries())(
  "a late console on a shared server finds crashed and hung holders and short TTLs without their names",
  async () => {
    const redis = await startRedisServers(1);
    onTestFinished(() => redis.stop());
    const [{ port, url, client }] = redis.servers as [(typeof redis.servers)[number]];
    for (const language of ["py", "php"] as const)
      execFileSync(INTERPRETERS[language], [`test/support/applications/shop.${language}`, `${port}`, "populate"]);
    const dataKeys = await client.keys("*");
    const startWorker = (language: (typeof LANGUAGES)[number], name: string, behavior: string) => {
      const args = [`test/support/applications/worker.${language}`, `${port}`, name, behavior];
      const child = spawn(INTERPRETERS[language], args, { stdio: ["ignore", "pipe", "ignore"] });
      const worker = { name, child, hasAcquired: false };
      child.stdout.once("data", () => Object.assign(worker, { hasAcquired: true }));
      onTestFinished(() => void child.kill("SIGKILL"));
      return worker;
    };
    const holders = LANGUAGES.flatMap((language) => [
      { language, worker: startWorker(language, `${language}-migrations`, "crash") },
      { language, worker: startWorker(language, `${language}-export`, "hang") },
    ]);
    await until(() => holders.every(({ worker }) => worker.hasAcquired), "the holders");
    const waiters = holders.map(({ language, worker }) => startWorker(language, worker.name, "once"));
    const overrun = LANGUAGES.flatMap((language) =>
      [1, 2].map(() => startWorker(language, `${language}-sync`, "overrun")),
    );
    await until(() => overrun.every(({ hasAcquired }) => hasAcquired), "the overrunning workers");

    const running = await startConsole({ REDLOCK_NODES: url });
    onTestFinished(async () => void (await running.stop()));
    const listIssues = async () =>
      (await running.get<CauseList>("/api/v1/causes")).causes
        .flatMap(({ kind, items }) => items.map(({ resource }) => `${kind} ${resource}`))
        .sort();
    const { body } = await running.send("POST", "/api/v1/trace", { durationMs: 8000 });
    const { refused } = body.data as unknown as RefusedKeys;
    const listRefused = (isConfirmed: boolean) =>
      refused.flatMap((key) => (key.isConfirmed === isConfirmed ? key.resource : [])).sort();
    const blocked = waiters.map(({ name }) => name).sort();
    expect(listRefused(true)).toEqual(blocked);
    expect(listRefused(false)).toEqual(["cjs-sync", "php-sync", "py-sync"]);
    expect(await listIssues()).toEqual(blocked.map((name) => `stuck ${name}`));

    for (const pattern of listRefused(false)) await running.send("POST", "/api/v1/rules", { pattern, kind: "locks" });
    expect(waiters.filter(({ hasAcquired }) => hasAcquired)).toEqual([]);
    for (const { worker } of holders) {
      const { holder, advice, trace } = await running.lock(resourceIdOf(worker.name));
      expect(advice.action).toBe("investigate");
      expect(
        trace?.clients?.some(({ role }) => role === "holder"),
        worker.name,
      ).toBe(worker.name.endsWith("export"));
      worker.child.kill("SIGKILL");
      const action = { fingerprint: holder?.fingerprint, reason: "its process is gone" };
      await running.send("POST", `/api/v1/locks/${resourceIdOf(worker.name)}/force-expire`, action);
    }
    await until(() => waiters.every(({ hasAcquired }) => hasAcquired), "the blocked clients");
    const listTaken = async () => (await running.get<CauseList>("/api/v1/causes")).followed.map(({ taken }) => taken);
    await expect.poll(listTaken, { timeout: 30_000 }).toEqual(waiters.map(() => 1));
    await expect
      .poll(listIssues, { timeout: 60_000 })
      .toEqual(["expiring cjs-sync", "expiring php-sync", "expiring py-sync"]);
    expect(await client.exists(dataKeys)).toBe(dataKeys.length);
  },
);
