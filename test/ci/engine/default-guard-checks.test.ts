// What the checks of held locks cost, and that they go on where a holder still needs them.

import { Redis } from "ioredis";
import { describe, test } from "vitest";
import { challenge, elapse, HOUR_MS, hold, readStat, startRig, warmUp } from "../../support/engine/guard-rig";
import { CommandLog } from "../../support/servers/command-log";
import { until } from "../../support/until";

describe.concurrent("the checks of held locks", () => {
  test("take one command a second for any number of instances, and few connections while the node stalls", async (context) => {
    const rig = await startRig(context, 1);
    const [server] = rig.servers;
    const client = new Redis(server.port);
    await warmUp(rig.connect([client]));
    const names = Array.from({ length: 200 }, (_, index) => `request:${index}`);
    await Promise.all(names.map((name) => rig.connect([client]).acquire([name], HOUR_MS, { intent: "expire" })));
    await elapse(4000, "the node's probes end");
    const log = new CommandLog();
    rig.stack.defer(() => log.close());
    await log.watch([server]);
    const startedAt = performance.now();
    await elapse(3000, "the period that is counted");
    const commands = log.count("");
    context.expect(commands).toBeGreaterThan(0);
    context.expect(commands).toBeLessThanOrEqual((2 * (performance.now() - startedAt)) / 1000);

    const before = await readStat(server, "total_connections_received");
    await server.client.call("CLIENT", "PAUSE", 3000, "WRITE");
    await elapse(3000, "the stall");
    context.expect((await readStat(server, "total_connections_received")) - before).toBeLessThan(30);
  });

  test("reclaim 10,000 locks after an empty restart", async (context) => {
    const rig = await startRig(context, 1);
    const holder = rig.connect();
    await warmUp(holder);
    const locks = await Promise.all(
      Array.from({ length: 10_000 }, (_, index) => holder.acquire([`job:${index}`], HOUR_MS)),
    );
    const [server] = rig.servers;
    await server.restart();
    await until(async () => (await server.client.keys("job:*")).length === locks.length, "the reclaims");
    context.expect(locks.filter((lock) => lock.remaining() === 0)).toEqual([]);
  });

  test("go on after the application's client has given up on a server that is down", async (context) => {
    const rig = await startRig(context, 1);
    const [server] = rig.servers;
    const client = new Redis({ port: server.port, retryStrategy: () => null }).on("error", () => {});
    const [holder, contender] = [rig.connect([client]), rig.connect()];
    await warmUp(holder, contender);
    const expectKept = challenge(context, rig, await hold(holder), contender);
    await server.kill();
    await elapse(3000, "the engine would close its connections with the client");
    await server.restart();
    await expectKept();
  });
});
