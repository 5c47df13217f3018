// The faults of a deployment with one Redis, with or without a replica.

import { setTimeout as pauseMs } from "node:timers/promises";
import { Link } from "../../support/servers/link";
import { requestFailover } from "../../support/servers/planned-failover";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { TestSentinels, untilReady } from "../../support/servers/sentinels";
import { until } from "../../support/until";
import type { Endpoint } from "./default-clients";

/** How long a crashed server stays down. */
const DOWN_MS = 500;

/** Sentinel's `down-after-milliseconds`: long enough that a busy machine causes no failover. */
const DOWN_AFTER_MS = 3000;

/** A running deployment that is ready for its fault. */
interface Deployment {
  readonly endpoint: Endpoint;
  /** Runs just before the holder acquires, so that the snapshot or the replica lacks its key. */
  beforeHold?(): Promise<unknown>;
  /** Resolves when a primary is available again. */
  inject(): Promise<unknown>;
}

export interface SingleFault {
  /** For `--single`. */
  readonly name: string;
  readonly title: string;
  /** @param stack stops what this starts */
  deploy(stack: AsyncDisposableStack): Promise<Deployment>;
}

export const SINGLE_FAULTS: readonly SingleFault[] = [
  {
    name: "empty-restart",
    title: "Redis restarts empty",
    async deploy(stack) {
      const server = await startServer(stack);
      return { endpoint: server.url, inject: () => crash(server) };
    },
  },
  {
    name: "snapshot",
    title: "Redis crashes and loads an older snapshot",
    async deploy(stack) {
      const server = await startServer(stack);
      return { endpoint: server.url, beforeHold: () => server.client.save(), inject: () => crash(server) };
    },
  },
  {
    name: "sentinel-killed",
    title: "Sentinel failover, killed primary",
    async deploy(stack) {
      const { endpoint, primary, unlink, untilPromoted } = await startWithSentinels(stack);
      return { endpoint, beforeHold: unlink, inject: () => primary.kill().then(untilPromoted) };
    },
  },
  {
    name: "sentinel-silent",
    title: "Sentinel failover, silent primary",
    async deploy(stack) {
      const { endpoint, primary, unlink, untilPromoted } = await startWithSentinels(stack);
      const inject = () => {
        primary.pause();
        return untilPromoted();
      };
      return { endpoint, beforeHold: unlink, inject };
    },
  },
  {
    name: "planned-failover",
    title: "`SENTINEL FAILOVER`",
    async deploy(stack) {
      const { endpoint, sentinels, untilPromoted } = await startWithSentinels(stack);
      return { endpoint, inject: () => requestFailover(sentinels, "main").then(untilPromoted) };
    },
  },
  {
    name: "proxy-switch",
    title: "A proxy switches, and connections stay open",
    async deploy(stack) {
      const { primary, replica, unlink } = await startPair(stack);
      const proxy = await Link.start(primary.port);
      stack.defer(() => proxy.close());
      const inject = async () => {
        await primary.client.replicaof("127.0.0.1", replica.port);
        await replica.client.replicaof("NO", "ONE");
        proxy.redirect(replica.port);
      };
      return { endpoint: proxy.url, beforeHold: unlink, inject };
    },
  },
];

async function startServer(stack: AsyncDisposableStack, ...args: readonly string[]): Promise<TestServer> {
  const { servers, stop } = await startRedisServers(1, ["--repl-diskless-sync-delay", "0", ...args]);
  stack.defer(stop);
  return servers[0] as TestServer;
}

async function crash(server: TestServer): Promise<void> {
  await server.kill();
  await pauseMs(DOWN_MS);
  await server.restart();
}

async function startPair(stack: AsyncDisposableStack) {
  const primary = await startServer(stack);
  const replica = await startServer(stack, "--replicaof", "127.0.0.1", String(primary.port));
  await until(async () => (await replica.client.info("replication")).includes("link_status:up"), "the replica");
  /** The replica gets no further writes. */
  const unlink = async (): Promise<void> => {
    await replica.client.config("SET", "masterauth", "wrong");
    await primary.client.call("CLIENT", "KILL", "TYPE", "replica");
  };
  return { primary, replica, unlink };
}

async function startWithSentinels(stack: AsyncDisposableStack) {
  const { primary, replica, unlink } = await startPair(stack);
  const group = new TestSentinels();
  stack.defer(() => group.stop());
  const settings = [`sentinel down-after-milliseconds main ${DOWN_AFTER_MS}`];
  const sentinels = await group.start("main", [primary, primary, primary], settings);
  await untilReady(sentinels, "main");
  const isPromoted = async (): Promise<boolean> => {
    const asking = sentinels.map(({ client }) => client.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main"));
    const addresses = (await Promise.all(asking)) as string[][];
    return addresses.every(([, port]) => Number(port) === replica.port);
  };
  return {
    endpoint: { name: "main", sentinels: sentinels.map(({ port }) => ({ host: "127.0.0.1", port })) },
    primary,
    sentinels,
    unlink,
    untilPromoted: () => until(isPromoted, "the Sentinels to promote the replica", 90_000),
  };
}
