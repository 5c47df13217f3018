import { onTestFinished } from "vitest";
import { until } from "../until";
import { startRedisServers, type TestServer } from "./redis-server";
import { type TestSentinel, TestSentinels, untilReady } from "./sentinels";

/** Long enough that a busy machine causes no failover. */
const DOWN_AFTER_MS = 3000;
const SENTINEL_USER = ["--user", "sentinel", "on", ">sentinel-password", "~*", "&*", "+@all"];

export interface Replicated {
  readonly primary: TestServer;
  readonly replicas: readonly TestServer[];
  /** Gives the replicas a wrong `masterauth`, and ends their connections. */
  unlink(): Promise<void>;
}

export interface BehindSentinels extends Replicated {
  readonly url: string;
  readonly sentinels: readonly TestSentinel[];
  /** Waits until all Sentinels name a replica as the primary, and returns it. */
  untilPromoted(): Promise<TestServer>;
}

interface Options {
  readonly replicas?: number;
  /** Further arguments of every server. */
  readonly args?: readonly string[];
  readonly program?: string;
}

export const addressOf = ({ port }: Pick<TestServer, "port">): string => `127.0.0.1:${port}`;

/** A primary whose replicas have its data, for the running test. */
export async function startReplicated({ replicas: count = 2, args = [], program }: Options = {}): Promise<Replicated> {
  // Separately, because each server needs its own folder.
  const start = async (...more: string[]): Promise<TestServer> => {
    const all = ["--repl-diskless-sync-delay", "0", ...SENTINEL_USER, ...args, ...more];
    const { servers, stop } = await startRedisServers(1, all, {}, program);
    onTestFinished(stop);
    return servers[0] as TestServer;
  };
  const primary = await start();
  const follow = ["--replicaof", "127.0.0.1", String(primary.port)];
  const replicas = await Promise.all(Array.from({ length: count }, () => start(...follow)));
  await primary.client.set("started", 1);
  await primary.client.wait(count, 0);
  return {
    primary,
    replicas,
    async unlink() {
      for (const { client } of replicas) await client.config("SET", "masterauth", "wrong");
      await primary.client.call("CLIENT", "KILL", "TYPE", "replica");
    },
  };
}

/** The same with three Sentinels, which log in as the user `sentinel`. */
export async function startBehindSentinels(options: Options = {}): Promise<BehindSentinels> {
  const replicated = await startReplicated(options);
  const { primary, replicas } = replicated;
  const group = new TestSentinels(options.program);
  onTestFinished(() => group.stop());
  const sentinels = await group.start(
    "main",
    [primary, primary, primary],
    [
      `sentinel down-after-milliseconds main ${DOWN_AFTER_MS}`,
      "sentinel auth-user main sentinel",
      "sentinel auth-pass main sentinel-password",
    ],
  );
  await untilReady(sentinels, "main");
  const findNamed = async ({ client }: TestSentinel): Promise<TestServer | undefined> => {
    const [, port] = (await client.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main")) as string[];
    return replicas.find((replica) => replica.port === Number(port));
  };
  return {
    ...replicated,
    sentinels,
    url: `sentinel://${sentinels.map(addressOf).join(",")}/main`,
    async untilPromoted() {
      let named: (TestServer | undefined)[] = [];
      await until(
        async () => {
          named = await Promise.all(sentinels.map(findNamed));
          return named.every((each) => each !== undefined && each === named[0]);
        },
        "the Sentinels to promote a replica",
        90_000,
      );
      return named[0] as TestServer;
    },
  };
}
