// Every combination of value, TTL, event, watch and caller on real servers, against a model that knows what happened.

import { randomBytes, randomUUID } from "node:crypto";
import type { Redis } from "ioredis";
import { describe, expect, onTestFinished, test } from "vitest";
import { type ActionContext, forceExpire } from "@/lib/api/actions";
import { Redlock } from "@/lib/engine/package";
import { getCluster } from "@/lib/server";
import { PATIENT_MS, startConsoleForTest } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { inputOf } from "../../support/fakes/action-input";
import { fakeMasters } from "../../support/fakes/fake-master";
import { inventoryOver } from "../../support/locks/inventory-over";
import { startRedisServers } from "../../support/servers/redis-server";
import { cases, IS_SOAK } from "../../support/soak";
import { until } from "../../support/until";
import { contextOver } from "../../unit/api/actions/context-over";

const VALUES = ["engine", "fixed ID", "worker", "Redisson", "constant"] as const;
const EVENTS = ["nothing", "renewed", "taken again", "taken again in one step", "taken again after another"] as const;
const CALLERS = ["same console", "second console", "command"] as const;

interface Case {
  readonly value: (typeof VALUES)[number];
  readonly hasTtl: boolean;
  readonly event: (typeof EVENTS)[number];
  readonly caller: (typeof CALLERS)[number];
}
type Watch = "tracking" | "reconnected" | "lost" | "polled" | "trace" | "trace while tracking is lost";

/** In CI, the callers take turns. */
const listCallers = (turn: number) => CALLERS.filter((_, index) => IS_SOAK || index === turn % CALLERS.length);

/** The engine always sets a TTL, and never uses a token twice. */
const CASES: readonly Case[] = VALUES.flatMap((value, valueIndex) =>
  [true, false].flatMap((hasTtl) =>
    EVENTS.flatMap((event, eventIndex) =>
      listCallers(valueIndex + eventIndex + Number(hasTtl)).map((caller) => ({ value, hasTtl, event, caller })),
    ),
  ),
).filter(({ value, hasTtl, event }) => value !== "engine" || (hasTtl && !event.startsWith("taken")));

/** Whether the caller can prove that a key is untouched: by its expiry, or by an unbroken watch. */
function isProvable({ hasTtl, caller }: Case, watch: Watch): boolean {
  return hasTtl || (caller !== "command" && (watch === "tracking" || watch === "trace"));
}

const REDISSON = `redis.call('hset', KEYS[1], ARGV[1], 1)
  if ARGV[2] ~= '0' then redis.call('pexpire', KEYS[1], ARGV[2]) end`;

function createLock({ value, hasTtl }: Case, name: string) {
  const tokens = { "fixed ID": randomBytes(16).toString("hex"), worker: `worker-${randomUUID()}`, constant: "1" };
  const token = value === "Redisson" || value === "engine" ? `${randomUUID()}:1` : tokens[value];
  const acquire = (ttlMs: number, owner = token): string[] =>
    value === "Redisson"
      ? ["EVAL", REDISSON, "1", name, owner, String(hasTtl ? ttlMs : 0)]
      : ["SET", name, owner, "NX", ...(hasTtl ? ["PX", String(ttlMs)] : [])];
  const rewrite = value === "Redisson" ? acquire(0) : ["SET", name, token, "XX"];
  const release = ["DEL", name];
  const events: Record<Case["event"], string[][]> = {
    nothing: [],
    renewed: [hasTtl ? ["PEXPIRE", name, "900000"] : rewrite],
    "taken again": [release, acquire(900_000)],
    "taken again in one step": [release, acquire(900_000)],
    "taken again after another": [release, acquire(900_000, `${randomUUID()}:2`), release, acquire(900_000)],
  };
  return { acquire: acquire(600_000), events };
}

async function send(client: Redis, commands: readonly string[][], isOneStep = false): Promise<void> {
  if (isOneStep) await client.multi(commands.map(([name = "", ...args]) => [name.toLowerCase(), ...args])).exec();
  else for (const [name = "", ...args] of commands) await client.call(name, ...args);
}

async function killTracking(client: Redis): Promise<void> {
  const ids = String(await client.client("LIST")).matchAll(/^id=(\d+) .* flags=\w*t\w* /gm);
  for (const [, id = ""] of ids) await client.client("KILL", "ID", id);
}

describe.each([
  [1, cases<Watch>(["polled", "trace"], ["tracking", "reconnected", "lost", "trace while tracking is lost"])],
  [3, cases<Watch>(["tracking"], ["trace while tracking is lost"])],
] as const)("on %i servers", (count, watches) => {
  test.each(watches)("with the watch %s, only the previewed hold is removed", async (watch) => {
    const started = await startRedisServers(count);
    onTestFinished(() => started.stop());
    const everywhere = (run: (client: Redis) => Promise<unknown>) =>
      Promise.all(started.servers.map(({ client }) => run(client)));
    const forbidTracking = () => everywhere((client) => client.call("ACL", "SETUSER", "default", "-client|tracking"));
    const isTraced = watch.startsWith("trace");
    if (watch === "polled") await forbidTracking();
    await startConsoleForTest((env) => {
      env.REDLOCK_NODES = started.servers.map(({ url }) => url).join(",");
      env.REDLOCK_NODE_TIMEOUT_MS = String(PATIENT_MS);
      if (isTraced) env.REDLOCK_IDENTIFY_HOLDERS = "1";
    });
    const cluster = await getCluster();
    const second = inventoryOver(cluster.masters, { identifiesHolders: () => isTraced });
    const command = inventoryOver(cluster.masters, { isCliCommand: true });
    onTestFinished(() => {
      second.stop();
      command.stop();
    });
    await second.start();
    const consoles = [cluster.inventory, second];
    const settle = () => Promise.all(watch === "polled" ? [] : consoles.map((inventory) => settled({ inventory })));
    const areAll = (isSo: (inventory: typeof second, node: string) => boolean) =>
      consoles.every((inventory) => cluster.masters.every(({ id }) => isSo(inventory, id)));
    await settle();
    if (isTraced) await until(() => areAll((each, id) => each.tracing.describe(id)?.state === "on"), "traces");
    const inventories = { "same console": cluster.inventory, "second console": second, command };
    const contextOf = (caller: Case["caller"]): ActionContext => ({
      ...contextOver(fakeMasters(1)),
      cluster: { ...cluster, inventory: inventories[caller] },
    });

    const redlock = new Redlock(
      started.servers.map(({ url }) => url),
      { nodeTimeoutMs: PATIENT_MS },
    );
    onTestFinished(() => redlock.quit());
    const locks = CASES.map((each, index) => ({
      each,
      name: `lock:case:${index}`,
      ...createLock(each, `lock:case:${index}`),
    }));
    for (const { each, name, acquire } of locks) {
      if (each.value !== "engine") await everywhere((client) => send(client, [acquire]));
      else {
        await redlock.acquire([name], 600_000);
        await until(
          async () => (await cluster.inventory.lookup.detail(name)).holder?.client != null,
          "the engine's client",
        );
      }
    }
    await settle();
    const previewed = [];
    for (const { each, name } of locks) {
      const body = {
        fingerprint: (await cluster.inventory.lookup.detail(name)).holder?.fingerprint ?? "",
        reason: "stuck",
      };
      const input = inputOf({ resource: name }, { ...body, dryRun: true });
      const { holdId, activeHolder } = await forceExpire.run(input, contextOf("same console"));
      const needsWord = each.value === "engine" ? "alive" : watch === "polled" && !each.hasTtl ? "unseen" : undefined;
      expect(activeHolder?.reason, name).toBe(needsWord);
      previewed.push({ each, name, body: { ...body, holdId, isLock: true, dryRun: false } });
    }

    if (watch.endsWith("lost")) await forbidTracking();
    if (watch.endsWith("lost") || watch === "reconnected") await everywhere(killTracking);
    if (watch.endsWith("lost"))
      await until(
        () => consoles.every((each) => each.progress.scan().nodes.every(({ mode }) => mode === "polling")),
        "polling",
      );
    for (const { each, events } of locks)
      await everywhere((client) => send(client, events[each.event], each.event === "taken again in one step"));
    if (watch === "reconnected") await settle();

    const removed: Case[] = [];
    for (const { each, name, body } of previewed) {
      const outcome = await forceExpire.run(inputOf({ resource: name }, body), contextOf(each.caller)).then(
        ({ outcome }) => outcome,
        ({ code }) => code,
      );
      const keys = await everywhere((client) => client.exists(name));
      expect([outcome, ...keys], name).toEqual(
        outcome === "expired" ? ["expired", ...Array(count).fill(0)] : ["lock_changed", ...Array(count).fill(1)],
      );
      if (outcome === "expired") removed.push(each);
    }
    expect(removed).toEqual(
      CASES.filter((each) => each.event === "nothing" && each.value !== "engine" && isProvable(each, watch)),
    );
  });
});
