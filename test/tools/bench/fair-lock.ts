// Records Redisson's fair lock for the tests: `npm run bench -- fair-lock`. Two clients take four turns each on
// `payout:batch`, and deadlock on two other locks. After 100s, two threads queue for `settle`, and their process dies.

import { execFile } from "node:child_process";
import { mkdirSync } from "node:fs";
import { promisify } from "node:util";
import { FAIR_RECORDINGS, TRACED_EXTENSION, writeTracedRecording } from "../../support/frameworks/traced-recording";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { type Launch, prepare } from "./frameworks/applications/prepare";
import { Recorder } from "./frameworks/recorder";
import type { BenchRow } from "./support/bench";

/** By version: its Maven profile. */
const PROFILES = { "4.8": "redisson", "4.9": "redisson-4.9" };
const KEYS = ["payout:batch", "ledger:debit", "ledger:credit", "settle"];

export function run(): Promise<BenchRow[]> {
  mkdirSync(FAIR_RECORDINGS, { recursive: true });
  const launches = Object.entries(PROFILES).map(([version, profile]) => ({
    version,
    launch: prepare(["java-frameworks", profile, "FairLockApp"]),
  }));
  return Promise.all(launches.map(({ version, launch }) => record(version, launch)));
}

async function record(version: string, { file, args }: Launch): Promise<BenchRow> {
  const { servers, stop } = await startRedisServers(1);
  const server = servers[0] as TestServer;
  const recorder = new Recorder(server, [], (key) => KEYS.includes(key));
  const stopRecording = await recorder.start();
  const startedAt = Date.now();
  const listConnections = () => recorder.connections.filter(({ name }) => name.startsWith("app-"));
  try {
    await promisify(execFile)(file, [...args, String(server.port)]);
    await until(() => listConnections().every(({ closedAt }) => closedAt !== null), "the connections to close");
  } finally {
    stopRecording();
    await stop();
  }
  const connections = listConnections();
  const calls = recorder.calls.filter(({ connection }) => connections.includes(connection));
  writeTracedRecording(`${FAIR_RECORDINGS}/redisson-${version}${TRACED_EXTENSION}`, {
    startedAt,
    durationMs: Date.now() - startedAt,
    healthyMs: 0,
    subjects: { fair: { keys: Object.fromEntries(KEYS.map((key) => [key, key])), log: [] } },
    connections: connections.map(({ name, openedAt, closedAt }) => ({
      host: name === "app-1" ? 1 : 2,
      pid: null,
      name,
      openedAtMs: openedAt - startedAt,
      closedAtMs: closedAt && closedAt - startedAt,
    })),
    calls: calls.map(({ at, connection, commands }) => [at - startedAt, connections.indexOf(connection), ...commands]),
  });
  return { version, calls: calls.length };
}
