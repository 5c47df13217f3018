import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, onTestFinished, test, vi } from "vitest";
import { readState } from "@/lib/alerts/state";
import { createCaller, createLocalCall } from "@/lib/api/run-endpoint";
import { readSettings } from "@/lib/config";
import { readSavedConnections, writeTlsFiles } from "@/lib/config/saved-connections";
import type { HoldRecord, LockState } from "@/lib/contract";
import { readDeletions, readValue, Store } from "@/lib/database";
import { addPossibleHolders } from "@/lib/history";
import { readRecentHolds } from "@/lib/history/holds/hold-rows";
import { readLearned } from "@/lib/history/holds/learned";
import { DemonstrationRoster } from "@/lib/lab/demonstration-roster";
import { openSingleCluster, storePlaceOf } from "@/lib/server";
import { findPsql, startPostgres } from "../../support/servers/postgres";
import { startRedisServers } from "../../support/servers/redis-server";
import { takeOverWallClock } from "../../support/wall-clock";

const SAMPLES = [
  "e468cdce",
  "79b0ec9b",
  "f283c8aa",
  "bac308f9",
  "a9934156",
  "114e282e",
  "83ed57fb",
  "374a28ec",
  "74fd6c20",
  "82f954ae",
  "1ebf50ff",
  "31f1b99c",
].flatMap((release) => ["sqlite", "postgres"].map((kind) => [release, kind]));

/** PostgreSQL returns holds that were stored at the same time in any order. */
function sortHolds(holds: readonly HoldRecord[]): HoldRecord[] {
  return holds.toSorted(
    (one, other) => one.resource.localeCompare(other.resource) || one.firstSeenAt - other.firstSeenAt,
  );
}

async function readRecords(cluster: string, possibleLock?: LockState): Promise<object> {
  const store = await Store.open(storePlaceOf(readSettings().config), { cluster, console: "test" });
  const unnamed: LockState[] = possibleLock?.holder
    ? [{ ...possibleLock, holder: { ...possibleLock.holder, connection: undefined } }]
    : [];
  try {
    return {
      holds: sortHolds(await readRecentHolds(store)),
      learned: await readLearned(store),
      alerts: readState(await readValue(store.database, `alerts ${cluster}`)),
      deletions: await readDeletions(store.database, cluster),
      possibleHolder: (await addPossibleHolders(store, unnamed, () => true))[0]?.holder?.connection?.address,
    };
  } finally {
    await store.close();
  }
}

test.each(SAMPLES)("saved connections and records of %s open whole from %s", async (release, kind) => {
  const readSample = (name: string) => gunzipSync(readFileSync(`test/released/${release}/${name}.gz`));
  const old = JSON.parse(String(readSample(`${kind}-console.json`)));
  const dataDir = mkdtempSync(join(tmpdir(), "redlock-released-"));
  const oldUrls: string[] = old.urls ?? [old.url];
  const { servers, stop } = await startRedisServers(oldUrls.length);
  const url = String(servers[0]?.url);
  const clock = takeOverWallClock();
  onTestFinished(async () => {
    clock.restore();
    vi.unstubAllEnvs();
    await stop();
    rmSync(dataDir, { recursive: true });
  });
  clock.step(old.stoppedAt - Date.now());
  vi.stubEnv("REDLOCK_DATA_DIR", dataDir);
  mkdirSync(join(dataDir, "connections-tls"));
  const replaceUrls = (text: string) =>
    text.replace(/redis:\/\/[\d.]+:\d+/g, (oldUrl) => servers[oldUrls.indexOf(oldUrl)]?.url ?? oldUrl);
  for (const [name, base64] of Object.entries<string>(old.files)) {
    const bytes = Buffer.from(base64, "base64");
    writeFileSync(join(dataDir, name), name === "connections.json" ? replaceUrls(String(bytes)) : bytes);
  }
  if (kind === "postgres") {
    const postgres = await startPostgres();
    onTestFinished(() => postgres.stop());
    const database = await postgres.newDatabase();
    execFileSync(findPsql(), ["-q", "-v", "ON_ERROR_STOP=1", database], { input: readSample("postgres.sql") });
    vi.stubEnv("REDLOCK_DATABASE_URL", database);
  }

  // These two fields have had no meaning since 0.6.
  const traced = old.records?.learned?.traced ?? [];
  for (const family of traced) for (const field of ["survivedIdleMs", "outlastedAt"]) delete family[field];
  if (old.records)
    expect(await readRecords("shop", old.possibleLock)).toMatchObject({
      ...old.records,
      ...(old.records.holds && { holds: sortHolds(old.records.holds) }),
      possibleHolder: old.possibleLock?.holder.connection.address,
    });

  for (const { node, name, value, expiresAt } of old.keys ?? []) {
    const ttl = expiresAt === null ? [] : ["PX", expiresAt - Date.now()];
    await servers[node]?.client.call("SET", name, value, ...ttl);
  }

  // A hold ID has exact times on the node's clock, which the test cannot set back. So these keys expire in 2100.
  for (const { keys = [] } of old.confirmations ?? [])
    for (const { node, name, value, expiresAt } of keys)
      await servers[node]?.client.call("SET", name, value, ...(expiresAt === null ? [] : ["PXAT", expiresAt]));

  const admin = createCaller({ name: "ann", role: "admin", patterns: null, clusters: null });
  const open = async (only: string) => {
    const runtime = await openSingleCluster(readSettings().config, admin, {
      measures: false,
      only,
      embeddedNodes: [url],
    });
    onTestFinished(runtime.console.shutdown);
    return createLocalCall(runtime, "test") as (name: string, sent: object) => Promise<unknown>;
  };
  const [main, shop] = [await open("main"), await open("shop")];
  const orders = "audit?cluster=orders" in old.responses ? await open("orders") : undefined;
  for (const [request, expected] of Object.entries<object>(old.responses)) {
    const [path = "", search] = request.split("?");
    const { cluster, ...query } = Object.fromEntries(new URLSearchParams(search));
    const id = path.split("/")[1];
    const name = `GET /${id ? path.replace(id, "{id}") : path}`;
    const call = { main, orders }[String(cluster)] ?? shop;
    expect(await call(name, { params: id && { id }, query }), request).toMatchObject(expected);
  }
  for (const [id, missedKeys] of Object.entries(old.missedKeys ?? {}))
    await expect.poll(() => shop("GET /locks/{id}", { params: { id }, query: {} })).toMatchObject({ missedKeys });
  for (const { resource, body, outcome, values } of old.confirmations ?? []) {
    // The hold IDs of 0.11 are no stored data, and are refused.
    if (release === "74fd6c20" && body.holdId) continue;
    const request = { params: { id: resource }, body: { ...body, reason: "its work has ended" } };
    const answer = await shop("POST /locks/{id}/force-expire", request).catch(({ code }) => ({ outcome: code }));
    // Up to 0.14, a confirmation also deleted the key on the third node, which its preview had not read.
    const isUnread = resource === "lock:unread";
    expect.soft(answer, resource).toMatchObject({ outcome: isUnread ? "partial" : outcome });
    expect
      .soft(await Promise.all(servers.map(({ client }) => client.get(resource))), resource)
      .toEqual(isUnread ? values.with(2, "locked") : values);
  }
  const [, secure, ...others] = readSavedConnections(dataDir);
  expect([secure, ...others]).toEqual(
    JSON.parse(replaceUrls(atob(old.files["connections.json"]))).connections.slice(1),
  );
  const certificate = Object.keys(old.files).find((name) => name.endsWith(".pem"));
  expect(decodeURIComponent(String(secure && writeTlsFiles(dataDir, secure)))).toContain(certificate);
  const [client] = JSON.parse(atob(old.files["demonstration.json"]));
  expect(new DemonstrationRoster(dataDir).isRetired(client)).toBe(true);
});
