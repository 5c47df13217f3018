// The console sees a healthy `takeOver` as a change of holder, and as no harm.

// biome-ignore lint/style/noRestrictedImports: the times of the commands are what is traced
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { issueListSchema, traceSchema } from "@/lib/contract";
import { Redlock } from "@/lib/engine/redis";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { until } from "../../support/until";

const KEY = "lock:export";
const TTL_MS = 60_000;

/** The join leaves out commands within 100 ms of either end of a trace. */
const pause = () => sleep(300);

describe.each(["a", "abc"])("on the nodes %s", (letters) => {
  const api = apiConsole(letters.length, {}, PATIENT_MS);

  test("a lock that is passed on, and delivered twice, shows no overlap and no loss", async () => {
    const servers = [...letters].map(api.server);
    const connect = (clientName: string): Redlock => {
      const urls = servers.map(({ url }) => url);
      const redlock = new Redlock(urls, { clientName, nodeTimeoutMs: PATIENT_MS });
      onTestFinished(() => redlock.quit());
      return redlock;
    };
    const [web, worker, late] = [connect("web"), connect("worker"), connect("late")];
    const untilHolder = (name: string) =>
      until(async () => (await api.detail(KEY)).holder?.client?.name === name, `${name} to be the holder`);
    const body = { durationMs: 30_000, allNodes: "always" };
    const tracing = dataOf(callApi(`locks/${KEY}/trace`, { method: "POST", body }), traceSchema);
    for (const { client } of servers)
      await until(async () => /flags=O/.test(String(await client.client("LIST"))), "MONITOR");
    await pause();

    const transfer = (await web.acquire(KEY, TTL_MS)).detach();
    await untilHolder("web");
    await pause();
    const lock = await worker.takeOver(transfer, 10_000);
    await untilHolder("worker");
    await pause();
    await expect(late.takeOver(transfer, 10_000)).rejects.toThrow("already taken over");
    await pause();
    await lock.extend(10_000);
    await pause();
    await lock.release();
    await pause();
    await callApi("trace/running", { method: "DELETE" });
    const trace = await tracing;
    await settled();

    const [holds, incidents] = await Promise.all(
      [`locks/${KEY}/holds`, "incidents"].map(async (path) => (await callApi(path)).json()),
    );
    for (const { token } of [transfer, lock]) expect(JSON.stringify(trace)).not.toContain(token);
    expect(trace.answer?.findings).toEqual([]);
    expect(holds.data).toMatchObject({ holds: [{ end: "released" }, { end: "released" }], overlaps: [] });
    expect(incidents.data.incidents).toEqual([]);
    expect((await dataOf(callApi("causes"), issueListSchema)).causes).toEqual([]);
  });
});
