// Servers with a console that runs in this process and has no rules.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Call, createCaller, createLocalCall } from "@/lib/api/run-endpoint";
import { readEnvironment } from "@/lib/config";
import { openSingleCluster, type Runtime } from "@/lib/server/console";
import { startRedisServers, type TestServer } from "../../../support/servers/redis-server";
import { startWebhookReceiver, type WebhookReceiver } from "../../../support/servers/webhook-receiver";
import { until } from "../../../support/until";

const ADMIN = createCaller({ name: null, role: "admin", patterns: null, clusters: null });

export type Defer = (cleanup: () => unknown) => void;

export interface Rig {
  /** The working directory of the applications. */
  readonly folder: string;
  readonly servers: readonly TestServer[];
  readonly runtime: Runtime;
  readonly call: Call;
  readonly webhook: WebhookReceiver;
}

interface RigOptions {
  readonly masters: number;
  readonly identifiesHolders: boolean;
  readonly serverArgs?: readonly string[];
}

export async function startRig({ masters, identifiesHolders, serverArgs }: RigOptions, defer: Defer): Promise<Rig> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-frameworks-"));
  defer(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  writeFileSync(join(folder, "log"), "");
  const { servers, stop } = await startRedisServers(masters, serverArgs);
  defer(stop);
  const webhook = await startWebhookReceiver();
  defer(webhook.close);
  const { config } = readEnvironment({
    REDLOCK_NODES: servers.map(({ url }) => url).join(","),
    REDLOCK_DATA_DIR: join(folder, "console"),
    REDLOCK_ALERTS: JSON.stringify([{ url: webhook.url }]),
    REDLOCK_LOG_LEVEL: "error",
    REDLOCK_IDENTIFY_HOLDERS: identifiesHolders ? "1" : "0",
  });
  const runtime = await openSingleCluster(config, ADMIN);
  defer(runtime.console.shutdown);
  const call = createLocalCall(runtime, "frameworks");
  if (identifiesHolders) await until(() => isIdentifying(call), "the trace to start");
  return { folder, servers, runtime, call, webhook };
}

export async function isIdentifying(call: Call): Promise<boolean> {
  const { nodes } = await call("GET /cluster", {});
  return nodes.every(({ identification }) => identification?.state === "on");
}

/** Cleans up after a signal too: the applications have their own process groups, which the terminal's signals do not reach. */
export async function withCleanup<Result>(
  run: (defer: Defer, signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const cleanups: (() => unknown)[] = [];
  const interrupt = new AbortController();
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"];
  const abort = (name: string): void => interrupt.abort(`Stopped by ${name}.`);
  for (const name of signals) process.on(name, abort);
  try {
    return await run((cleanup) => cleanups.push(cleanup), interrupt.signal);
  } finally {
    interrupt.abort();
    for (const cleanup of cleanups.reverse()) await cleanup();
    for (const name of signals) process.off(name, abort);
  }
}
