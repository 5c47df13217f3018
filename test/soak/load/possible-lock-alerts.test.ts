import { randomUUID } from "node:crypto";
import { beforeEach, expect, test } from "vitest";
import { alertListSchema, incidentListSchema } from "@/lib/contract";
import { readiness } from "@/lib/server";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { until } from "../../support/until";

const { act, detail, list, ownConsole, server } = apiConsole(1, {}, PATIENT_MS);
beforeEach(ownConsole);

test("a new value after a force-expire is an incident only for a confirmed lock", async () => {
  for (const name of ["session:1", "orders:lock"]) {
    await server("a").client.set(name, randomUUID(), "EX", 600);
    await until(async () => (await list(`?q=${name}`)).total === 1, "the key to be listed");
    const body = {
      fingerprint: (await detail(name)).holder?.fingerprint,
      expiry: "any",
      isLock: true,
      reason: "The job hangs",
    };
    expect((await act(name, "force-expire", body)).status).toBe(200);
    await server("a").client.set(name, randomUUID(), "EX", 600);
  }
  await expect
    .poll(async () => (await dataOf(callApi("incidents"), incidentListSchema)).incidents, { timeout: 15_000 })
    .toMatchObject([{ lock: { resource: "orders:lock" } }]);
});

test("with too many sessions to list, the console is ready, and only a confirmed lock fires and resolves", async () => {
  const { client } = server("a");
  await client.mset(new Map(Array.from({ length: 25_100 }, (_, index) => [`session:${index}`, randomUUID()])));
  const isLimited = async (): Promise<boolean> => {
    const { scan } = await list("?limit=1");
    return scan.nodes[0]?.problem === "limit" && scan.unjudged === undefined;
  };
  await until(isLimited, "the limit");
  expect((await readiness(new Request("http://localhost/readyz"))).status).toBe(200);

  const listAlerts = async (): Promise<object[]> =>
    (await dataOf(callApi("alerts"), alertListSchema)).alerts.filter(({ cause }) => cause === "no_expiry");
  await client.set("sync:lock", randomUUID(), "EX", 600);
  await until(async () => (await list("?q=sync:lock")).total === 1, "the lock");
  await client.persist("sync:lock");
  await expect.poll(listAlerts, { timeout: 15_000 }).toMatchObject([{ resources: ["sync:lock"], endedAt: null }]);
  await client.del("sync:lock");
  await expect.poll(listAlerts, { timeout: 15_000 }).not.toContainEqual(expect.objectContaining({ endedAt: null }));
  expect(await isLimited()).toBe(true);
});
