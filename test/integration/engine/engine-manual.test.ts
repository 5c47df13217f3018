import { execFile } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { MetricOptions } from "@opentelemetry/api";
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import { Pool } from "pg";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import type { LockTransfer, Redlock } from "@/lib/engine/package";
import { compileManual, type ManualPrograms } from "../../support/engine/manual-programs";
import {
  runsPostgresTests,
  skipWithoutPostgres,
  startPostgres,
  type TestPostgres,
} from "../../support/servers/postgres";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

// The programs of the engine's manual, as written there, on real servers.

let servers: TestServers;
let manual: ManualPrograms;
let redlock: Redlock;
beforeAll(async () => {
  servers = await startRedisServers(3);
  manual = await compileManual(servers.servers.map(({ url }) => url));
  redlock = (await manual.load("redlock")).redlock as Redlock;
});
afterAll(async () => {
  await redlock.quit();
  manual.remove();
  await servers.stop();
});
afterEach(() => Promise.all(servers.servers.map(({ client }) => client.flushall())));

/** The engine goes on when a majority has answered, so the last server may be a moment late. */
function untilKeys(count: number): Promise<void> {
  const sizes = () =>
    Promise.all(
      servers.servers.map(
        async ({ client }) => (await client.keys("*")).filter((key) => !key.startsWith("redlock:{guard}:")).length,
      ),
    );
  return until(async () => (await sizes()).every((size) => size === count), `${count} keys on every server`);
}

async function load<Program>(name: string): Promise<Program> {
  return (await manual.load(name)) as Program;
}

test("the README's example does its work and exits by itself", async () => {
  const program = fileURLToPath(manual.urlOf("example"));
  const { stdout } = await promisify(execFile)(process.execPath, [program], { timeout: 20_000 });
  expect(stdout).toBe("Shipping order 42\n");
});

test("quick start", async () => {
  const { ship } = await load<{ ship(order: string, steps: readonly (() => Promise<void>)[]): Promise<void> }>(
    "quick-start",
  );
  let steps = 0;
  const step = async () => {
    await untilKeys(1);
    steps += 1;
  };
  await ship("42", [step, step]);
  expect(steps).toBe(2);
  await untilKeys(0);
});

test("telemetry: waits and holds become spans and histograms, without the token", async () => {
  const { observeLocks } = await load<{ observeLocks(tracer: unknown, meter: unknown): void }>("telemetry");
  const exporter = new InMemorySpanExporter();
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  const recorded: unknown[] = [];
  let bounds: readonly number[] = [];
  const createHistogram = (name: string, { advice }: MetricOptions) => {
    bounds = advice?.explicitBucketBoundaries ?? [];
    return { record: (...values: unknown[]) => recorded.push([name, ...values]) };
  };
  const messages: unknown[] = [];
  const note = (message: unknown) => messages.push(message);
  for (const name of ["acquire", "extend", "release"]) subscribe(`redlock:${name}`, note);
  observeLocks(provider.getTracer("test"), { createHistogram });
  onTestFinished(async () => {
    for (const name of ["acquire", "extend", "release"]) unsubscribe(`redlock:${name}`, note);
    await provider.shutdown();
  });

  const lock = await redlock.acquire("stock", 5000, { label: "job 7" });
  await redlock.tryAcquire("stock", 5000);
  await lock.extend(5000);
  await lock.release();
  expect(exporter.getFinishedSpans().map(({ name, attributes }) => [name, attributes["lock.outcome"]])).toEqual([
    ["lock.wait", "acquired"],
    ["lock.wait", "held_by_other"],
    ["lock.hold", "released"],
  ]);
  expect(recorded.at(-1)).toEqual(["lock.hold.duration", expect.any(Number), { outcome: "released" }]);
  const buckets = [0.001, 0.02, 0.3, 4].map((seconds) => bounds.findIndex((bound) => seconds <= bound));
  expect(new Set(buckets).size).toBe(4);
  expect(messages).toContainEqual({ resources: ["stock"], label: "job 7", outcome: "extended" });
  expect(JSON.stringify(messages)).not.toContain(lock.token);
});

test("await using releases the lock, even after an exception", async () => {
  const { updateStock } = await load<{ updateStock(write: () => Promise<void>): Promise<void> }>("scoped");
  const write = async () => {
    await untilKeys(1);
    throw new Error("write failed");
  };
  await expect(updateStock(write)).rejects.toThrow("write failed");
  expect((await redlock.inspect("stock")).verdict).toBe("free");
});

test("a job once per time slot: one of many calls runs it, and after a failure another one", async () => {
  type Program = { sendHourlyReport(send: (hour: number) => Promise<void>): Promise<boolean> };
  const { sendHourlyReport } = await load<Program>("hourly-report");
  await expect(sendHourlyReport(() => Promise.reject(new Error("no mail")))).rejects.toThrow("no mail");
  const sent: number[] = [];
  const calls = Array.from({ length: 10 }, () => sendHourlyReport(async (hour) => void sent.push(hour)));
  expect((await Promise.all(calls)).filter(Boolean)).toHaveLength(1);
  expect(sent).toHaveLength(1);
});

test("a detached lock stays held until the worker releases it", async () => {
  type Program = {
    reserve(): Promise<LockTransfer>;
    run(transfer: LockTransfer, work: () => Promise<void>): Promise<void>;
  };
  const { reserve, run } = await load<Program>("export-job");
  const transfer = JSON.parse(JSON.stringify(await reserve()));
  expect((await redlock.inspect("export")).verdict).toBe("held");
  await run(transfer, async () => {
    await expect(run(transfer, async () => {})).rejects.toMatchObject({ name: "LockLostError" });
    expect((await redlock.inspect("export")).verdict).toBe("held");
  });
  expect((await redlock.inspect("export")).verdict).toBe("free");
});

test("a request handler answers 409 while the order is being paid", async () => {
  type Program = { pay(order: string, response: ServerResponse, charge: () => Promise<string>): Promise<void> };
  const { pay } = await load<Program>("pay");
  let finish = (_receipt: string): void => {};
  const charge = () => new Promise<string>((resolve) => (finish = resolve));
  const server = createServer((_request, response) => void pay("42", response, charge));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const first = fetch(url);
  await untilKeys(1);
  expect((await fetch(url)).status).toBe(409);
  finish("receipt 1");
  expect(await (await first).text()).toBe("receipt 1");
  await new Promise((resolve) => server.close(resolve));
});

test("a leader: one instance works, and when it ends the next one", async () => {
  type Work = (signal: AbortSignal, lock: { check(): void }) => Promise<void>;
  type Program = { lead(work: Work, stop: AbortSignal): Promise<void> };
  const { lead } = await load<Program>("leader");
  const stops = [new AbortController(), new AbortController()];
  const working = new Set<number>();
  const crowds: number[] = [];
  const instances = stops.map((stop, index) =>
    lead(async (signal, lock) => {
      lock.check();
      working.add(index);
      crowds.push(working.size);
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      working.delete(index);
    }, stop.signal),
  );
  await until(() => working.size === 1, "a leader");
  const [leader = 0] = working;
  stops[leader]?.abort();
  await until(() => working.has(1 - leader), "the next leader");
  stops[1 - leader]?.abort();
  await Promise.all(instances);
  expect(crowds).toEqual([1, 1]);
});

test("waiting in turn: documents are printed in the order of the calls", async () => {
  const { print } = await load<{ print(send: () => Promise<void>): Promise<void> }>("print");
  const printed: number[] = [];
  const calls: Promise<void>[] = [];
  for (let document = 0; document < 4; document += 1) {
    calls.push(print(async () => void printed.push(document)));
  }
  await Promise.all(calls);
  expect(printed).toEqual([0, 1, 2, 3]);
});

test("a test without Redis", async () => {
  await (await load<{ testExpiry(): Promise<void> }>("orders.test")).testExpiry();
  await untilKeys(0);
});

test("the first start under the guard", async () => {
  const { results } = await load<{ results: readonly unknown[] }>("first-start");
  expect(results).toEqual(Array(3).fill({ node: expect.any(String), kind: "done" }));
});

describe("fencing a database row", () => {
  type Program = { deliver(db: Pool, id: number, decide: (state: string) => Promise<string>): Promise<void> };
  let server: TestPostgres;
  let pool: Pool;
  beforeAll(async () => {
    if (!runsPostgresTests()) return;
    server = await startPostgres();
    pool = new Pool({ connectionString: await server.newDatabase() });
    await pool.query("CREATE TABLE orders (id int PRIMARY KEY, state text NOT NULL)");
    await pool.query("ALTER TABLE orders ADD COLUMN fence bigint NOT NULL DEFAULT 0");
  });
  beforeEach(async (context) => {
    skipWithoutPostgres(context);
    await pool.query("DELETE FROM orders; INSERT INTO orders VALUES (42, 'paid')");
  });
  afterAll(async () => {
    await pool?.end();
    await server?.stop();
  });
  const state = async () => (await pool.query("SELECT state FROM orders")).rows[0].state;

  test("the holder writes a row that had no token yet", async () => {
    const { deliver } = await load<Program>("deliver");
    await deliver(pool, 42, async (before) => `${before}, packed`);
    expect(await state()).toBe("paid, packed");
    await expect(deliver(pool, 43, async () => "")).rejects.toThrow("order 43 does not exist");
  });

  test("a holder that comes too late writes nothing, and is told", async () => {
    const { deliver } = await load<Program>("deliver");
    const late = deliver(pool, 42, async () => {
      // As if this process was paused until its lock had expired.
      await Promise.all(servers.servers.map(({ client }) => client.del("orders:42")));
      await deliver(pool, 42, async () => "delivered");
      return "lost in the post";
    });
    await expect(late).rejects.toThrow("order 42 was claimed by a later holder");
    expect(await state()).toBe("delivered");
  });
});
