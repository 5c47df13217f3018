import type { Redis } from "ioredis";
import { until } from "../until";
import { Link } from "./link";
import { freePort, startRedisServers } from "./redis-server";

/** Real servers that a console reaches through links, while applications reach them directly. `names` is like "bc". */
export interface LinkedNodes {
  readonly names: string;
  /** The value of `REDLOCK_NODES`. */
  readonly setting: string;
  /** Runs a command on each of these nodes, as an application. */
  on<Reply>(names: string, run: (client: Redis, name: string) => Promise<Reply>): Promise<Reply[]>;
  /** Sets the key where it is free, as a lock library does whose requests reach all nodes in one millisecond. */
  acquire(names: string, key: string, value: string, ttlMs?: number): Promise<unknown>;
  /** The key's value on every node. */
  values(key: string): Promise<(string | null)[]>;
  /** Closes the console's connections and refuses new ones. The servers keep their data. */
  cut(names: string): void;
  restore(names: string): Promise<unknown>;
  /** Restarts these servers without their data, once the others are clearly older. */
  restart(names: string): Promise<unknown>;
  stop(): Promise<void>;
}

export async function startLinkedNodes(count: number): Promise<LinkedNodes> {
  const all = "abcdefg".slice(0, count);
  const { servers, stop } = await startRedisServers(count);
  const nodes = await Promise.all(
    servers.map(async ({ client, port }, index) => ({
      name: all.charAt(index),
      client,
      link: await Link.start(port, await freePort()),
    })),
  );
  const select = (names: string) => nodes.filter(({ name }) => names.includes(name));
  const on: LinkedNodes["on"] = (names, run) => Promise.all(select(names).map(({ client, name }) => run(client, name)));
  const cut = (names: string): void => {
    for (const { link } of select(names)) link.close();
  };
  return {
    names: all,
    setting: nodes.map(({ name, link }) => `${link.url}#${name}`).join(),
    on,
    acquire(names, key, value, ttlMs = 600_000) {
      const time = Date.now() + ttlMs;
      // The console takes a whole second for a fixed end, which a later hold may have too.
      const end = (time + 2) % 1000 < 5 ? time + 5 : time;
      return on(names, (client) => client.set(key, value, "PXAT", end, "NX"));
    },
    values: (key) => on(all, (client) => client.get(key)),
    cut,
    restore: (names) => Promise.all(select(names).map(({ link }) => link.listen())),
    async restart(names) {
      const isOlder = async (): Promise<boolean> =>
        (await on(all, (client) => client.info("server"))).every(
          (info) => Number(/uptime_in_seconds:(\d+)/.exec(info)?.[1]) > 4,
        );
      await until(isOlder, "the servers to be five seconds old");
      const restarting = servers.filter((_, index) => names.includes(all.charAt(index)));
      return Promise.all(restarting.map((server) => server.kill().then(() => server.restart())));
    },
    stop() {
      cut(all);
      return stop();
    },
  };
}
