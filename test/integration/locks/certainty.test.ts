import { randomBytes, randomUUID } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";

const { acquire, detail, list, ownConsole, remove, server } = apiConsole(1, {}, PATIENT_MS);
const hex = (length: number): string => randomBytes(length / 2).toString("hex");

test("one server's locks are confirmed, and look-alikes are listed after them without becoming problems", async () => {
  await ownConsole();
  const confirmed = { "lock.global.init": `2026-01-05T10:00:00::${randomUUID()}`, syncMutex: hex(32) };
  const possible = {
    "jobs:lock:SyncJob:7": "true",
    "app:jobs:gc:lock": "1",
    "mutex:gc": "1",
    "team:7:leader": randomUUID(),
    "locker:12:owner": randomUUID(),
    "shop_cache:2fa_secret:7": "JBSWY3DPEHPK3PXP",
    "password_reset:7": hex(40),
    "session:abc": randomUUID(),
    "csrf:7": hex(32),
  };
  await server("a").client.mset({ ...confirmed, ...possible });
  await settled();
  expect((await list()).total).toBe(11);
  const names = async (query: string): Promise<string[]> => (await list(query)).locks.map(({ resource }) => resource);
  expect(await names("?certainty=possible")).toEqual(Object.keys(possible).sort());
  expect(await names("?certainty=confirmed")).toEqual(Object.keys(confirmed));
  expect(await names("")).toEqual([...Object.keys(confirmed), ...Object.keys(possible).sort()]);
  expect(await list()).toMatchObject({ confirmed: 2, possible: 9, problems: 0, noExpiry: 2 });

  const flag = await detail("app:jobs:gc:lock");
  expect(flag).toMatchObject({ mayNotBeLock: true, stuck: false, advice: { action: "investigate" } });
  const body = { fingerprint: flag.holder?.fingerprint, reason: "The job has ended" };
  expect(await (await remove(flag.resource, "force-expire", body)).text()).toContain("may_not_be_lock");
  expect(await server("a").client.exists(flag.resource)).toBe(0);
});

test("the console's own lock is confirmed, also after a revoke", async () => {
  await acquire("orders:42");
  const { confirmedBy, holder } = await detail("orders:42");
  expect(confirmedBy).toBe("console");
  await remove("orders:42", "revoke", { fingerprint: holder?.fingerprint, reason: "The job hangs" });
  expect(await detail("orders:42")).toMatchObject({ revoked: true, certainty: "confirmed" });
});

test("a client record confirms a lock without a lock word on one server", async () => {
  const redlock = new Redlock([server("a").url], { clientName: "billing", nodeTimeoutMs: 10_000 });
  onTestFinished(() => redlock.quit());
  await redlock.acquire(["invoice:7"], 30_000);
  await expect
    .poll(async () => (await list("?q=invoice:7")).locks, { timeout: 20_000 })
    .toMatchObject([{ certainty: "confirmed", confirmedBy: "client" }]);
});
