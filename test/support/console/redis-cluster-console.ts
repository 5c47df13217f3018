import { afterAll } from "vitest";
import { z } from "zod";
import { clusterSchema, lockDetailSchema, lockListSchema, resourceIdOf } from "@/lib/contract";
import { startRedisCluster, type TestCluster } from "../servers/redis-cluster";
import { callApi, dataOf } from "./api";
import { FINGERPRINT, PATIENT_MS, startConsoleForFile } from "./api-console";
import { confirmRemoval } from "./confirmed";

/** Hash tags of the first, second and third shard. */
export const TAGS = ["{b}", "{c}", "{a}"] as const;
export const SEEN = { fingerprint: FINGERPRINT, reason: "its worker is dead" };
export const EVENTUALLY = { timeout: 20_000, interval: 100 };

/** A console for the tests of one file, configured with the address of one member. */
export function startOnRedisCluster(seed: number): () => TestCluster {
  let redis: TestCluster;
  afterAll(() => redis.stop());
  startConsoleForFile(async (env) => {
    redis = await startRedisCluster();
    env.REDLOCK_NODES = `${redis.url(seed)}#shop`;
    env.REDLOCK_NODE_TIMEOUT_MS = String(PATIENT_MS);
  });
  return () => redis;
}

export const get = (path: string) => dataOf(callApi(path), z.looseObject({}));
export const post = (path: string, body: object) => dataOf(callApi(path, { method: "POST", body }), z.looseObject({}));
export const act = (resource: string, verb: string, body: object) =>
  post(`locks/${resourceIdOf(resource)}/${verb}`, body);
export const forceExpire = (resource: string, fingerprint: string = FINGERPRINT) =>
  dataOf(confirmRemoval(`locks/${resourceIdOf(resource)}/force-expire`, { ...SEEN, fingerprint }), z.looseObject({}));
export const readStatus = () => dataOf(callApi("cluster"), clusterSchema);
export const readLock = (resource: string) => dataOf(callApi(`locks/${resourceIdOf(resource)}`), lockDetailSchema);

/** By resource name. */
export async function listVerdicts(search: string): Promise<string[]> {
  const { locks } = await dataOf(callApi(`locks?q=${search}`), lockListSchema);
  return locks.toSorted((a, b) => a.resource.localeCompare(b.resource)).map(({ verdict }) => verdict);
}
