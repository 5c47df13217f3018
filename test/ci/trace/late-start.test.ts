// A timed trace of one key, by a console that started after the acquire.

import { Redis } from "ioredis";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { lockDetailSchema, resourceIdOf, TRACE_MS_MAX, type Trace, traceSchema } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { PATIENT_MS, startConsoleForTest, TOKEN } from "../../support/console/api-console";
import { recordIn } from "../../support/console/record";
import { settled } from "../../support/console/settled";
import { traceDuring } from "../../support/locks/trace-during";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { IS_SOAK } from "../../support/soak";
import { until } from "../../support/until";

const IF_OWN = "if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end";
const RESET_TTL = `${IF_OWN} return redis.call('pexpire', KEYS[1], ARGV[2])`;
const ADD_TTL = `${IF_OWN} return redis.call('pexpire', KEYS[1], ARGV[2] + redis.call('pttl', KEYS[1]))`;

let server: TestServer;
beforeEach(async () => {
  const { servers, stop } = await startRedisServers(1);
  [server] = servers as [TestServer];
  onTestFinished(stop);
});

const readLock = (name: string) => dataOf(callApi(`locks/${resourceIdOf(name)}`), lockDetailSchema);
const trace = (name: string, durationMs: number) =>
  dataOf(callApi(`locks/${resourceIdOf(name)}/trace`, { method: "POST", body: { durationMs } }), traceSchema);
const addressOf = ({ stream }: Redis): string => `${stream.localAddress}:${stream.localPort}`;

async function startConsole(): Promise<string> {
  const dataDir = await startConsoleForTest((env) =>
    Object.assign(env, { REDLOCK_NODES: server.url, REDLOCK_NODE_TIMEOUT_MS: String(PATIENT_MS) }),
  );
  await settled();
  return dataDir;
}

function connect(): Redis {
  const client = new Redis(server.url);
  onTestFinished(() => client.disconnect());
  return client;
}

/** The trace lasts for four renewals, however long a busy machine takes for them. */
function traceRenewals(name: string, renew: () => Promise<unknown>): Promise<Trace> {
  return traceDuring(server.client, trace(name, TRACE_MS_MAX), async () => {
    for (let renewal = 0; renewal < 4; renewal += 1) {
      const dueAt = performance.now() + 400;
      await until(() => performance.now() >= dueAt, "the next renewal");
      await renew();
      await settled();
    }
  });
}

if (IS_SOAK)
  test.each([
    ["Gitea's redsync", "gitea:globallock:pull_working_1", "q83vEjRWeJCrze8SNFZ4kA==", RESET_TTL],
    ["RedBeat", "redbeat::lock", TOKEN, RESET_TTL],
    ["redis-py", "tasks.sync", TOKEN, ADD_TTL],
  ])("names the renewing connection of %s", async (_, name, token, script) => {
    await server.client.set(name, token, "PX", 60_000);
    await startConsole();
    const holder = connect();
    const { answer } = await traceRenewals(name, () => holder.eval(script, 1, name, token, 60_000));
    expect((await readLock(name)).holder?.connection?.address).toBe(addressOf(holder));
    expect(answer?.details.join()).toContain(`ss -tnp 'sport = :${holder.stream.localPort}'`);
  });

test("two RQ schedulers are a pool or two leaders, and their addresses stay out of the audit log", async () => {
  const name = "rq:scheduler-lock:default";
  await server.client.set(name, "4242", "EX", 61);
  const dataDir = await startConsole();
  const schedulers = [connect(), connect()];
  const renew = () => Promise.all(schedulers.map((client) => client.expire(name, 61)));
  const { answer, conclusions } = await traceRenewals(name, renew);
  expect(answer?.warnings.join()).toMatch(/pool of one process.*two leaders.*Compare their PIDs/);
  expect(conclusions).toEqual([]);
  const audit = JSON.stringify(await recordIn(dataDir));
  expect(audit).toContain("lock.traced");
  const { trace: last } = await readLock(name);
  for (const address of schedulers.map(addressOf)) {
    expect(answer?.warnings.join()).toContain(address);
    expect(last?.clients).toContainEqual(expect.objectContaining({ address, role: "holder" }));
    expect(audit).not.toContain(address);
  }
});

if (IS_SOAK)
  test.each([0, 600])("python-redis-lock's silent waiters are not taken for none (expire: %i)", async (seconds) => {
    await server.client.set("lock:report", "AbCdEfGhIjKlMnOpQrSt+/12");
    if (seconds > 0) await server.client.expire("lock:report", seconds);
    for (const waiter of [1, 2, 3].map(connect)) waiter.blpop("lock-signal:report", seconds).catch(() => null);
    await until(async () => (await server.client.info("clients")).includes("blocked_clients:3"), "the waiters");
    await startConsole();
    expect(JSON.stringify((await trace("lock:report", 2000)).answer)).toContain("may be waiting");
    expect((await readLock("lock:report")).waiters).toMatchObject({
      count: 3,
      atMost: true,
      note: expect.stringMatching(/unknown.*wait silently.*3 blocked clients/),
    });
  });
