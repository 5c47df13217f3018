import { randomUUID } from "node:crypto";
import { expect, test } from "vitest";
import { holdListSchema, resourceIdOf } from "@/lib/contract";
import { getCluster } from "@/lib/server";
import { callApi, dataOf } from "../../support/console/api";
import { EVENTUALLY, get, listVerdicts, startOnRedisCluster, TAGS } from "../../support/console/redis-cluster-console";
import { settled } from "../../support/console/settled";
import { until } from "../../support/until";

const redis = startOnRedisCluster(2);
const readEnd = async (name: string) =>
  (await dataOf(callApi(`locks/${resourceIdOf(name)}/holds`), holdListSchema)).holds.at(-1)?.end;

test("replicated locks that are released on the new master are not lost", async () => {
  const { member, call } = redis();
  const names = Array.from({ length: 10 }, (_, index) => `lock:${TAGS[0]}:order:${index}`);
  for (const name of names) await member(0).client.set(name, randomUUID(), "PX", 600_000);
  expect(await member(0).client.wait(1, 20_000)).toBe(1);
  await expect.poll(() => listVerdicts("order"), EVENTUALLY).toEqual(names.map(() => "held"));
  await member(0).kill();
  await call(3, "FAILOVER", "TAKEOVER");
  await member(3).client.multi().del(names.slice(0, 5)).set(`${names[0]}`, randomUUID(), "PX", 600_000).exec();
  await expect.poll(() => listVerdicts("order"), EVENTUALLY).toEqual(Array(6).fill("held"));
  await (await getCluster()).masters[0]?.probe();
  for (const name of names.slice(0, 5)) expect(["unknown", "released"]).toContain(await readEnd(name));
  expect((await get("incidents")).incidents).not.toContainEqual(expect.objectContaining({ kind: "double_holder" }));
});

test("a lock that the replica never received is lost", async () => {
  const { member, call } = redis();
  const name = `lock:${TAGS[1]}:payroll`;
  await member(1).client.set(TAGS[1], "1");
  expect(await member(1).client.wait(1, 20_000)).toBe(1);
  await member(1).client.call("ACL", "SETUSER", "default", "-psync", "-sync");
  await member(1).client.call("CLIENT", "KILL", "TYPE", "replica");
  // A lock is known to be lost only if the console saw it begin after the last offset that the replica received.
  await settled();
  await (await getCluster()).masters[0]?.probe();
  await settled();
  await member(1).client.set(name, randomUUID(), "PX", 600_000);
  await expect.poll(() => listVerdicts("payroll"), EVENTUALLY).toEqual(["held"]);
  await (await getCluster()).masters[0]?.probe();
  await listVerdicts("payroll");
  await member(1).kill();
  await call(4, "FAILOVER", "TAKEOVER");
  await until(async () => (await readEnd(name)) === "lost", "the loss", 30_000);
});
