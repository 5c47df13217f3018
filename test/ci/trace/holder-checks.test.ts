// biome-ignore lint/style/noRestrictedImports: the times of the commands are what is traced
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { traceSchema } from "@/lib/contract";
import { Redlock } from "@/lib/engine/redis";
import { getCluster } from "@/lib/server";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { lockOnce, untilVoting } from "../../support/engine/default-guard";

describe.each(["a", "abc"])("on the nodes %s", (letters) => {
  const api = apiConsole(letters.length, {}, PATIENT_MS);

  async function connect(): Promise<Redlock> {
    const urls = [...letters].map((name) => api.server(name).url);
    const redlock = new Redlock(urls, { nodeTimeoutMs: PATIENT_MS });
    onTestFinished(() => redlock.quit());
    await lockOnce(redlock);
    return redlock;
  }

  function trace(key: string) {
    const body = { durationMs: 3000, allNodes: "always" };
    return dataOf(callApi(`locks/${key}/trace`, { method: "POST", body }), traceSchema);
  }

  test("a holder's checks are no acquire, renewal, release or refusal", async () => {
    const holder = await connect();
    await Promise.all(["lock:export", "lock:import"].map((key) => holder.acquire(key, 60_000)));
    const traced = await trace("lock:export");
    const findings = [{ kind: "silent_holder" }, { kind: "no_refusal" }];
    expect(traced).toMatchObject({ clients: [], steps: [], answer: { findings } });
  });

  test("clients that read the key during a wait are not accused of anything", async () => {
    await api.ownConsole();
    const clients = [await connect(), await connect()];
    for (const name of letters) await api.server(name).restart();
    for (const client of clients) await untilVoting(client);
    // Until the console has reconnected, its status may still be that of the old servers.
    const readRunIds = async () => (await getCluster()).masters.map((master) => master.status().runId);
    const infos = await Promise.all([...letters].map((name) => api.server(name).client.info("server")));
    await expect.poll(readRunIds).toEqual(infos.map((info) => /run_id:(\w+)/.exec(info)?.[1]));
    await expect.poll(async () => (await api.cluster()).voting).toBe(letters.length);
    const tracing = trace("lock:payroll");
    for (let count = 0; count < 10; count += 1) {
      for (const client of clients)
        expect(await client.tryAcquire("lock:payroll", 60_000)).toMatchObject({ refusal: "quorum_unreachable" });
      await sleep(250);
    }
    const traced = await tracing;
    expect(traced).toMatchObject({ clients: [], steps: [] });
    expect(traced.answer?.findings.filter(({ level }) => level !== "remark")).toEqual([]);
  });
});
