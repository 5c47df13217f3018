// Set-ups in which node-redlock 5 works. The engine must work in them too, and the two must exclude each other.

import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis-5";
import { expect, vi } from "vitest";
import type { Redlock } from "@/lib/engine/redis";
import { until } from "../until";
import type { Application, ClientSetup } from "./application";
import type { Rig, Setup } from "./rig";

const REFUSED = /^acquire: \w+Error: /;

/** `holder` has the lock on "job". Each side is refused while the other holds it, and gets it after the release. */
async function expectExclusion(holder: Application, rival: Application): Promise<void> {
  await cycle(rival);
  for (const [first, second] of [
    [holder, rival],
    [rival, holder],
  ] as const) {
    await expect(second.call("acquire", "job")).rejects.toThrow(REFUSED);
    await first.call("release", "job");
    await second.call("acquire", "job");
  }
  await holder.call("release", "job");
}

async function cycle(application: Application): Promise<void> {
  await application.call("acquire", "free");
  await application.call("release", "free");
}

/** Acquires right after construction, checks exclusion, then acquires 20 locks in parallel. */
async function expectWorks(rig: Rig, setup: ClientSetup, rival: ClientSetup = setup): Promise<Application> {
  const application = rig.application(setup);
  await application.call("acquire", "job");
  await expectExclusion(application, rig.rival(rival));
  await application.call("parallel", 20);
  return application;
}

async function failover(rig: Rig, via: "client" | "url"): Promise<void> {
  const old = await rig.server("--repl-diskless-sync-delay", "0");
  const next = await rig.server("--replicaof", "127.0.0.1", String(old.port));
  const endpoint = await rig.endpoint(old);
  // node-redlock takes no URLs.
  const application = rig.application({ port: endpoint.port, via: rig.isEngine ? via : "client" });
  await cycle(application);
  await old.client.set("replicated", 1);
  await until(async () => (await next.client.exists("replicated")) === 1, "the replica to have the data");
  await next.client.replicaof("NO", "ONE");
  endpoint.targetPort = next.port;
  await old.client.replicaof("127.0.0.1", next.port);
  const acquires = (): Promise<boolean> =>
    application.call("acquire", "job").then(
      () => true,
      () => false,
    );
  await until(acquires, "a lock on the new primary");
  await expectExclusion(application, rig.rival({ port: next.port }));
}

export const SETUPS: readonly Setup[] = [
  {
    name: "an idle instance",
    isLong: true,
    async run(rig) {
      const server = await rig.server();
      const endpoint = await rig.endpoint(server);
      const application = rig.application({ port: endpoint.port });
      await cycle(application);
      await sleep(33_000);
      endpoint.commands.length = 0;
      await sleep(55_000);
      expect(endpoint.commands.length, endpoint.commands.slice(0, 10).join()).toBeLessThanOrEqual(1);
      await application.call("acquire", "job");
      await expectExclusion(application, rig.rival({ port: server.port }));
    },
  },
  {
    name: "the eviction policy volatile-lru",
    async run(rig) {
      const { port } = await rig.server("--maxmemory", "1gb", "--maxmemory-policy", "volatile-lru");
      const application = await expectWorks(rig, { port });
      expect(await application.call("warnings")).toEqual(rig.isEngine ? [expect.stringContaining("volatile-lru")] : []);
    },
  },
  {
    name: "server pauses of 120 ms",
    async run(rig) {
      const server = await rig.server();
      const application = rig.application({ port: server.port });
      await application.call("acquire", "job");
      for (let round = 0; round < 10; round += 1) {
        await application.call("release", "job");
        server.pause();
        await Promise.all([application.call("acquire", "job"), sleep(120).then(server.resume)]);
      }
      await expectExclusion(application, rig.rival({ port: server.port }));
    },
  },
  {
    name: "a round trip of 100 ms",
    async run(rig) {
      const server = await rig.server();
      const endpoint = await rig.endpoint(server);
      endpoint.roundTripMs = 100;
      await expectWorks(rig, { port: endpoint.port }, { port: server.port });
    },
  },
  {
    name: "a frozen process whose sockets the server closes",
    async run(rig) {
      const { port, client } = await rig.server("--timeout", "2");
      const application = rig.application({ port });
      await cycle(application);
      await application.call("freezeAndAcquire", "job");
      await client.config("SET", "timeout", "0");
      await expectExclusion(application, rig.rival({ port }));
    },
  },
  { name: "a failover behind a client's address", run: (rig) => failover(rig, "client") },
  { name: "a failover behind a URL", run: (rig) => failover(rig, "url") },
  {
    name: "a Cluster client and a password",
    async run(rig) {
      const { port, client } = await rig.cluster();
      await client.config("SET", "requirepass", "secret");
      await expectWorks(rig, { port, via: "cluster", options: { password: "secret" } });
    },
  },
  {
    name: "a rotated password",
    async run(rig) {
      const { port, client } = await rig.server();
      await client.config("SET", "requirepass", "old");
      const application = rig.application({ port, options: { password: "old" } });
      await cycle(application);
      await client.config("SET", "requirepass", "new");
      await application.call("setPassword", "new");
      await client.call("CLIENT", "KILL", "TYPE", "normal");
      await application.call("acquire", "job");
      await expectExclusion(application, rig.rival({ port, options: { password: "new" } }));
    },
  },
  {
    name: "a sharded server behind one endpoint",
    async run(rig) {
      const server = await rig.server();
      const endpoint = await rig.endpoint(server);
      endpoint.isSharded = true;
      await rig.application({ port: endpoint.port }).call("parallel", 20);
      await expectWorks(rig, { port: endpoint.port }, { port: server.port });
    },
  },
  {
    name: "a plain client on a one-shard cluster",
    async run(rig) {
      await expectWorks(rig, { port: (await rig.cluster()).port });
    },
  },
  {
    name: "twemproxy",
    async run(rig) {
      const server = await rig.server();
      const options = { enableReadyCheck: false, disableClientInfo: true };
      await expectWorks(rig, { port: await rig.twemproxy(server), options }, { port: server.port });
    },
  },
  {
    name: "an ACL that allows only the commands of node-redlock",
    async run(rig) {
      const { port, client } = await rig.server();
      await client.acl("SETUSER", "app", "on", ">secret", "~*", "+eval", "+evalsha", "+exists", "+set", "+get", "+del");
      await expectWorks(rig, { port, options: { username: "app", password: "secret" } }, { port });
    },
  },
  {
    name: "an ioredis 6 client beside ioredis 5",
    async run(rig) {
      const { port } = await rig.server();
      await expectWorks(rig, { port, ioredis: "ioredis" }, { port });
    },
  },
  {
    name: "an instance per request",
    async run(rig) {
      const server = await rig.server();
      const endpoint = await rig.endpoint(server);
      const application = rig.application({ port: endpoint.port });
      for (let request = 0; request < 50; request += 1) {
        await application.call("construct");
        await cycle(application);
      }
      // The application's connection, and at most three of the engine.
      expect(endpoint.connections.size).toBeLessThanOrEqual(4);
      await application.call("acquire", "job");
      await expectExclusion(application, rig.rival({ port: server.port }));
    },
  },
  {
    name: "exit after cluster.quit()",
    async run(rig) {
      const application = await expectWorks(rig, { port: (await rig.cluster()).port, via: "cluster" });
      await application.call("quit");
      expect(await application.exitCode()).toBe(0);
    },
  },
  {
    name: "exit when a lazyConnect client is unused",
    async run(rig) {
      const setup = { port: (await rig.server()).port, options: { lazyConnect: true } };
      const application = rig.application(setup);
      await application.call("construct");
      expect(await application.exitCode()).toBe(0);
      await expectWorks(rig, setup);
    },
  },
  {
    name: "exit after disconnect() while the server is down",
    async run(rig) {
      const server = await rig.server();
      const application = await expectWorks(rig, { port: server.port });
      await server.kill();
      await until(async () => (await application.call("clientStatus")) === "reconnecting", "the client to reconnect");
      await application.call("disconnect");
      expect(await application.exitCode()).toBe(0);
    },
  },
  {
    name: "fake timers",
    runsAlone: true,
    async run(rig) {
      const { port } = await rig.server();
      const rival = rig.rival({ port });
      const Library: typeof Redlock = createRequire(import.meta.url)(rig.library).default;
      const client = new Redis(port, "127.0.0.1");
      rig.defer(() => {
        vi.useRealTimers();
        client.disconnect();
      });
      await client.ping();
      await cycle(rival);
      vi.useFakeTimers();
      const redlock = new Library([client], { retryCount: 0 });
      await redlock.using(["job"], 30_000, () => expect(rival.call("acquire", "job")).rejects.toThrow(REFUSED));
      vi.runAllTimers();
      await vi.runAllTimersAsync();
      await rival.call("acquire", "job");
      await expect(redlock.acquire(["job"], 30_000)).rejects.toThrow();
      await rival.call("release", "job");
      expect(await redlock.using(["job"], 30_000, async () => "done")).toBe("done");
    },
  },
];
