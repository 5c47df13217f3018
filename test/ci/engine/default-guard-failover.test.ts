// With no option set, a holder keeps its lock when a replica becomes the primary.

import { Redis } from "ioredis";
import { describe, type TestContext, test, vi } from "vitest";
import type { Redlock } from "@/lib/engine/package";
import {
  challenge,
  elapse,
  GRACE_MS,
  HOUR_MS,
  hold,
  LOCK,
  MINUTE_MS,
  ONCE,
  SHORT_TTL_MS,
  startRig,
  stopReplication,
  switchRoles,
  tryLock,
  untilGranted,
  warmUp,
} from "../../support/engine/guard-rig";
import { requestFailover } from "../../support/servers/planned-failover";
import type { TestSentinel } from "../../support/servers/sentinels";
import { until } from "../../support/until";

vi.setConfig({ maxConcurrency: 8 });

const FORMS = ["an ioredis client", "a sentinel:// URL"] as const;

async function startBehindSentinels(context: TestContext, form: (typeof FORMS)[number]) {
  const rig = await startRig(context, 1);
  const [primary] = rig.servers;
  const replica = await rig.addReplica(primary);
  const sentinels = await rig.addSentinels(primary);
  const connect = (): Redlock => {
    if (form === "a sentinel:// URL") {
      return rig.connect([`sentinel://${sentinels.map(({ port }) => `127.0.0.1:${port}`).join(",")}/main`]);
    }
    const client = new Redis({ name: "main", sentinels: sentinels.map(({ port }) => ({ host: "127.0.0.1", port })) });
    client.on("error", () => {});
    return rig.connect([client]);
  };
  const namesReplica = async ({ client }: TestSentinel): Promise<boolean> => {
    const [, port] = (await client.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main")) as string[];
    return Number(port) === replica.port;
  };
  const untilPromoted = () =>
    until(async () => (await Promise.all(sentinels.map(namesReplica))).every(Boolean), "the promotion", 90_000);
  return { rig, primary, replica, sentinels, connect, untilPromoted };
}

describe.concurrent.for(FORMS)("behind Sentinel, with %s", (form) => {
  test("a holder keeps its lock when the primary is killed and a lagging replica is promoted", async (context) => {
    const { rig, primary, replica, connect, untilPromoted } = await startBehindSentinels(context, form);
    const [holder, contender] = [connect(), connect()];
    await warmUp(holder, contender);
    await stopReplication(primary, replica);
    const expectKept = challenge(context, rig, await hold(holder), contender);
    await primary.kill();
    await untilPromoted();
    await expectKept();
  });

  test("a holder in using keeps its lock when the primary goes silent", async (context) => {
    const { primary, replica, connect, untilPromoted } = await startBehindSentinels(context, form);
    const holder = connect();
    await warmUp(holder);
    await stopReplication(primary, replica);
    const outcomes: string[] = [];
    const leading = holder.using([LOCK], HOUR_MS, async (signal) => {
      await elapse(1200, "a holder checks its lock after a second");
      primary.pause();
      await untilPromoted();
      const contender = connect();
      outcomes.push(await tryLock(contender, LOCK, SHORT_TTL_MS));
      await untilGranted(contender, "another lock", SHORT_TTL_MS);
      outcomes.push(await tryLock(contender, LOCK, SHORT_TTL_MS));
      return signal.aborted ? "aborted" : "kept";
    });
    const end = await leading.catch(String);
    context.expect(outcomes).not.toContain("acquired");
    context.expect(end).toBe("kept");
  });

  test("no sections overlap during SENTINEL FAILOVER, and every process goes on", async (context) => {
    const { rig, sentinels, connect, untilPromoted } = await startBehindSentinels(context, form);
    const working = new Set<AbortSignal>();
    let overlaps = 0;
    const startWorker = () => {
      const client = connect();
      const worker = { sections: 0 };
      const work = async (signal: AbortSignal): Promise<void> => {
        if ([...working].some(({ aborted }) => !aborted)) overlaps += 1;
        working.add(signal);
        await elapse(50, "the work");
        working.delete(signal);
        worker.sections += 1;
      };
      // A call may be refused, or lose its lock.
      rig.repeat(() => client.using([LOCK], SHORT_TTL_MS, work).catch(() => {}), 100);
      return worker;
    };
    const workers = [startWorker(), startWorker()];
    const untilEachWorked = () => {
      for (const worker of workers) worker.sections = 0;
      return until(() => workers.every(({ sections }) => sections >= 5), "five sections of each process", MINUTE_MS);
    };
    await untilEachWorked();
    await requestFailover(sentinels, "main");
    await untilPromoted();
    workers.push(startWorker());
    await elapse(2 * GRACE_MS, "the former primary accepts writes for several more seconds");
    await untilEachWorked();
    context.expect(overlaps).toBe(0);
  });
});

describe.concurrent("behind one address", () => {
  test("a holder keeps its lock when the address moves and its connection stays open", async (context) => {
    const rig = await startRig(context, 1);
    const [primary] = rig.servers;
    const [replica, proxy] = await Promise.all([rig.addReplica(primary), rig.addLink(primary)]);
    const holder = rig.connect([proxy.url]);
    await warmUp(holder);
    await stopReplication(primary, replica);
    const lock = await hold(holder);
    await switchRoles(primary, replica);
    proxy.redirect(replica.port);
    await challenge(context, rig, lock, rig.connect([proxy.url]))();
  });

  test("one of two cron jobs gets the lock with its first call after a failover", async (context) => {
    const rig = await startRig(context, 1);
    const [primary] = rig.servers;
    const replica = await rig.addReplica(primary);
    const earlier = rig.connect();
    await warmUp(earlier);
    await earlier.quit();
    await stopReplication(primary, replica);
    await switchRoles(primary, replica);
    const jobs = [rig.connect([replica]), rig.connect([replica])];
    const outcomes = await Promise.all(jobs.map((job) => job.tryAcquire(["cron"], HOUR_MS, ONCE)));
    context.expect(outcomes.map(({ kind }) => kind).sort()).toEqual(["acquired", "not_acquired"]);
  });
});
