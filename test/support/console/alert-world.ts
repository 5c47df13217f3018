import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Redis } from "ioredis";
import { expect, onTestFinished } from "vitest";
import { EVERY_MS } from "@/lib/alerts/alerts";
import { type Call, createLocalCall } from "@/lib/api/run-endpoint";
import { readEnvironment } from "@/lib/config";
import type { AlertCause } from "@/lib/contract";
import type { Clock } from "@/lib/engine/core";
import { systemClock } from "@/lib/engine/redis";
import type { Runtime } from "@/lib/server";
import { startRedisServers, type TestServer } from "../servers/redis-server";
import { startWebhookReceiver, type WebhookReceiver } from "../servers/webhook-receiver";
import { until } from "../until";
import { openAsAdmin } from "./admin-context";

export const FIRING_AND_RESOLVED = ["began", "ended"] as const;

/** Redis runs in real time, so a console that reads it must too. Only the pause between two evaluations of the alerts is shortened. */
const HURRIED_CLOCK: Clock = {
  now: systemClock.now,
  schedule: (delayMs, ...rest) => systemClock.schedule(delayMs === EVERY_MS ? 200 : delayMs, ...rest),
};

interface StartedConsole {
  readonly runtime: Runtime;
  readonly cluster: Runtime["cluster"];
  readonly call: Call;
  readonly dataDir: string;
  stop(): Promise<void>;
}

/** Redis servers, a JSON webhook and consoles in this process. Everything ends with the test. */
export class AlertWorld {
  readonly servers: readonly TestServer[];
  /** How far the consoles' wall clock is ahead of the true time. */
  wallLeadMs = 0;
  /** The entries of REDLOCK_ALERTS for consoles that start from now on. */
  readonly webhooks: object[] = [];
  messages: WebhookReceiver["received"] = [];
  readonly #folder = mkdtempSync(join(tmpdir(), "redlock-alerts-"));

  private constructor(servers: readonly TestServer[]) {
    this.servers = servers;
    onTestFinished(() => rmSync(this.#folder, { recursive: true, force: true }));
  }

  /** @param causes that the webhook receives; all when left out */
  static async start(nodes = 1, causes?: readonly AlertCause[]): Promise<AlertWorld> {
    const { servers, stop } = await startRedisServers(nodes);
    onTestFinished(stop);
    const world = new AlertWorld(servers);
    const receiver = await startWebhookReceiver();
    onTestFinished(() => receiver.close());
    world.webhooks.push({ url: receiver.url, causes, afterMs: 0 });
    world.messages = receiver.received;
    return world;
  }

  /** The first server. */
  get redis(): Redis {
    return (this.servers[0] as TestServer).client;
  }

  everywhere(write: (client: Redis) => Promise<unknown>): Promise<unknown> {
    return Promise.all(this.servers.map(({ client }) => write(client)));
  }

  /** @param name consoles with the same name have the same data folder */
  async startConsole(name = "a", settings: Readonly<Record<string, string>> = {}): Promise<StartedConsole> {
    const dataDir = join(this.#folder, name);
    const { config, errors } = readEnvironment({
      REDLOCK_NODES: this.servers.map(({ url }) => url).join(),
      REDLOCK_NODE_TIMEOUT_MS: "5000",
      REDLOCK_DATA_DIR: dataDir,
      REDLOCK_LOG_LEVEL: "error",
      REDLOCK_ALERTS: JSON.stringify(this.webhooks),
      ...settings,
    });
    expect(errors).toEqual([]);
    const runtime = await openAsAdmin(config, { clock: HURRIED_CLOCK, wallClock: () => Date.now() + this.wallLeadMs });
    const stop = (): Promise<void> => runtime.console.shutdown();
    onTestFinished(stop);
    return { runtime, cluster: runtime.cluster, call: createLocalCall(runtime, "request"), dataDir, stop };
  }

  untilMessages(count: number): Promise<void> {
    return until(() => this.messages.length >= count, `${count} webhook messages`);
  }
}

/** On one server, a lock without a TTL alerts only when it is overdue. This rule makes it so at once. */
export function expectBriefHolds(call: Call, pattern = "lock:*"): Promise<unknown> {
  return call("POST /rules", { body: { pattern, kind: "locks", expectedHoldMs: 100 } });
}
