import { expect, test } from "vitest";
import { causeListSchema } from "@/lib/contract";
import { Redlock } from "@/lib/engine/redis";
import { callApi, dataOf } from "../support/console/api";
import { apiConsole, PATIENT_MS } from "../support/console/api-console";

const { act, detail, list, server } = apiConsole(1, {}, PATIENT_MS);
const readCauses = async () => (await dataOf(callApi("causes"), causeListSchema)).causes;

test("an unidentified hung holder with fair waiters becomes an issue without a baseline, and a revoke ends it", async () => {
  const connect = (): Redlock => new Redlock([server("a").url], { nodeTimeoutMs: 2000, identify: false });
  const redlock = connect();
  const others = Array.from({ length: 10 }, connect);
  const fair = { fair: true, waitMs: 120_000 };
  const hang = (signal: AbortSignal) => new Promise((resolve) => signal.addEventListener("abort", resolve));
  const holder = Promise.allSettled([redlock.using(["printer"], 6000, fair, hang)]);
  try {
    await expect.poll(async () => (await list()).total, { timeout: 30_000 }).toBe(1);
    const waiters = Promise.allSettled(
      others.map((client) => client.using(["printer"], 6000, fair, async () => undefined)),
    );
    await expect
      .poll(readCauses, { timeout: 90_000, interval: 1000 })
      .toMatchObject([
        { kind: "stuck", severity: "warning", evidence: ["queue_stalled"], advice: { action: "investigate" } },
      ]);
    expect((await list("?q=is:problem")).total).toBe(1);
    const lock = await detail("printer");
    expect(lock).toMatchObject({
      status: "blocking",
      stuck: false,
      hasBaseline: false,
      mayNotBeLock: false,
      waiters: { count: 10 },
    });
    expect(lock.lastRenewedAt).not.toBeNull();
    expect(lock.advice).toEqual((await readCauses())[0]?.advice);

    await act("printer", "revoke", { fingerprint: lock.holder?.fingerprint, reason: "the holder hangs" });
    const revoked = await detail("printer");
    expect(revoked).toMatchObject({ stuck: false, advice: { action: "wait" } });
    expect(revoked.oldHolderMayActForMs).toBeGreaterThan(0);
    await holder;
    expect((await waiters).map(({ status }) => status)).toEqual(Array(10).fill("fulfilled"));
  } finally {
    await Promise.all([redlock, ...others].map((client) => client.quit()));
  }
});

test("application keys without a TTL never get destructive advice", async () => {
  const keys = { "user:sherlock:apikey": "ab12".repeat(8), "account_locked:bob": crypto.randomUUID() };
  for (const [key, value] of Object.entries(keys)) {
    await server("a").client.set(key, value);
    expect(await detail(key)).toMatchObject({ mayNotBeLock: true, stuck: false, advice: { action: "investigate" } });
  }
});
