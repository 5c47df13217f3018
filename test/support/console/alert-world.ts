import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Redis } from "ioredis";
import { expect, onTestFinished } from "vitest";
import { createLocalCall, type LocalCall } from "@/lib/api/run-endpoint";
import { readEnvironment } from "@/lib/config";
import { startRedisServers, type TestServer } from "../servers/redis-server";
import { startWebhookReceiver, type WebhookReceiver } from "../servers/webhook-receiver";
import { until } from "../until";
import { openAsAdmin } from "./admin-context";

export const FIRING_AND_RESOLVED = ["began", "ended"] as const;

interface StartedConsole {
  readonly call: LocalCall;
  readonly dataDir: string;
  stop(): Promise<void>;
}

/** One Redis server, a JSON webhook and consoles in this process. Everything ends with the test. */
export class AlertWorld {
  readonly server: TestServer;
  /** The entries of REDLOCK_ALERTS for consoles that start from now on. */
  readonly webhooks: object[] = [];
  messages: WebhookReceiver["received"] = [];
  readonly #folder = mkdtempSync(join(tmpdir(), "redlock-alerts-"));

  private constructor(server: TestServer) {
    this.server = server;
    onTestFinished(() => rmSync(this.#folder, { recursive: true, force: true }));
  }

  static async start(): Promise<AlertWorld> {
    const { servers, stop } = await startRedisServers(1);
    onTestFinished(stop);
    const world = new AlertWorld(servers[0] as TestServer);
    world.messages = (await world.addReceiver("json")).received;
    return world;
  }

  get redis(): Redis {
    return this.server.client;
  }

  async addReceiver(form: string): Promise<WebhookReceiver> {
    const receiver = await startWebhookReceiver();
    onTestFinished(() => receiver.close());
    this.webhooks.push({ url: receiver.url, form, afterMs: 0 });
    return receiver;
  }

  /** @param name consoles with the same name have the same data folder */
  async startConsole(name = "a", settings: Readonly<Record<string, string>> = {}): Promise<StartedConsole> {
    const dataDir = join(this.#folder, name);
    const { config, errors } = readEnvironment({
      REDLOCK_NODES: this.server.url,
      REDLOCK_NODE_TIMEOUT_MS: "5000",
      REDLOCK_DATA_DIR: dataDir,
      REDLOCK_LOG_LEVEL: "error",
      REDLOCK_ALERTS: JSON.stringify(this.webhooks),
      ...settings,
    });
    expect(errors).toEqual([]);
    const runtime = await openAsAdmin(config);
    const stop = (): Promise<void> => runtime.console.shutdown();
    onTestFinished(stop);
    return { call: createLocalCall(runtime, "request"), dataDir, stop };
  }

  untilMessages(count: number): Promise<void> {
    return until(() => this.messages.length >= count, `${count} webhook messages`);
  }
}
