// Crosses what became of a holder with what became of the nodes. Every fact of a preview must be true, and the dialog's
// default must spare a successor.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { listTargets } from "@/components/locks/actions/targets";
import { type ActionContext, forceExpire } from "@/lib/api/actions";
import { listStatements, type SituationStatement } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { revokedValue } from "@/lib/masters/layouts";
import { inputOf } from "../../../support/fakes/action-input";
import { type FakeMaster, fakeMasters } from "../../../support/fakes/fake-master";
import { inventoryOver } from "../../../support/locks/inventory-over";
import { runs } from "../../../support/soak";
import { until } from "../../../support/until";
import { contextOver } from "./context-over";

const LOCK = "lock:report";
const TTL_MS = 600_000;
/** A node that has just restarted may have restored a deleted key. */
const LONG_RUNNING = { uptimeMs: 3_600_000 };
const HOLDERS = ["alive", "hung", "killed", "succeeded", "none"] as const;
const NODES = ["all up", "a minority down", "no quorum", "returned with old keys"] as const;
/** The values of the first holder and of its successor. */
const VALUES = [
  ["0b6f3c1e-52a7-4d19-9c4e-7a81d2f0b351", "c41d77e0-9a3b-4f52-8e16-05b9f3a6d2c8"],
  ["worker-2:32586", "worker-7:40112"],
  ["worker-2:32586", "worker-2:32586"],
  ["1", "1"],
] as const;

const variation = fc.record({
  values: fc.constantFrom(...VALUES),
  order: fc.shuffledSubarray([0, 1, 2, 3, 4], { minLength: 5 }),
  minority: fc.integer({ min: 1, max: 2 }),
});

async function startWorld(order: readonly number[]) {
  const masters = fakeMasters(5);
  for (const master of masters) master.say(LONG_RUNNING);
  const base = contextOver(masters);
  const { inventory } = base.cluster;
  const context: ActionContext = {
    ...base,
    cluster: { ...base.cluster, onAction: (entry) => inventory.record.noteAction(entry) },
  };
  await inventory.start();
  const shuffled = order.map((index) => masters[index] as FakeMaster);
  return {
    masters,
    stop: () => inventory.stop(),
    readLock: () => inventory.lookup.detail(LOCK, context.caller.person),
    act: (body: object) =>
      forceExpire.run(inputOf({ resource: LOCK }, { reason: "ended", isLock: true, ...body } as never), context),
    async write(value: string, ttlMs: number, on = masters) {
      for (const master of on) if (master.fault === null) master.put(LOCK, value, ttlMs);
      await inventory.refresh([LOCK]);
    },
    async stopNodes(count: number) {
      for (const [index, master] of shuffled.entries()) {
        master.fault = index < count ? { kind: "unreachable", reason: "connection refused" } : null;
        master.say(LONG_RUNNING);
      }
      await inventory.refresh([LOCK]);
      return shuffled.slice(0, count);
    },
  };
}

test.each(HOLDERS.flatMap((holder) => NODES.map((nodes) => [holder, nodes] as const)))(
  "a holder that is %s, with %s",
  async (holder, nodes) => {
    const property = fc.property(variation, async ({ values: [first, next], order, minority }) => {
      const world = await startWorld(order);
      try {
        const isReturned = nodes === "returned with old keys";
        await world.write(first, TTL_MS);
        await until(async () => (await world.readLock()).verdict === "held", "the first hold");
        const missed = isReturned ? await world.stopNodes(minority) : [];
        const wasRemoved = isReturned || holder === "succeeded" || holder === "none";
        if (wasRemoved) await world.act({ fingerprint: fingerprintOf(first), expiry: "any", dryRun: false });

        // After an outage, the holder under test is the successor of the one that was removed.
        const current = holder === "none" ? null : wasRemoved ? next : first;
        const renewals = holder === "alive" || holder === "hung" ? 4 : 0;
        // Each step raises the TTL as much as seconds of real time would.
        for (let step = 1; current !== null && step <= 1 + renewals; step += 1)
          if (wasRemoved || renewals > 0) await world.write(current, TTL_MS + 5000 * step);
        if (holder === "hung")
          await until(async () => (await world.readLock()).holderState?.renewal !== "renewing", "a late renewal");
        const downCount = { "all up": 0, "a minority down": minority, "no quorum": 3, "returned with old keys": 0 }[
          nodes
        ];
        const down = await world.stopNodes(downCount);
        await until(
          async () =>
            (await world.readLock()).nodes.filter(({ reading }) => reading === "unknown").length === downCount,
          "the nodes' states",
        );

        const lock = await world.readLock();
        const { initial } = listTargets(lock, "force-expire");
        if (current === null && !isReturned) return initial === null;
        expect(initial?.nodes?.toSorted()).toEqual(isReturned ? missed.map(({ id }) => id).sort() : undefined);
        const target = { fingerprint: initial?.fingerprint, nodes: initial?.nodes };
        const { situation, holdId } = await world.act({ ...target, dryRun: true });
        const kinds = listStatements(situation ?? expect.unreachable()).map(({ kind }) => kind);

        const isTrue: Record<SituationStatement["kind"], boolean> = {
          may_be_data: lock.certainty === "possible",
          no_quorum: downCount === 3,
          alive: holder === "alive" && !isReturned,
          absent: renewals > 0 && !isReturned,
          possibly_active: renewals > 0 && !isReturned,
          old_keys: isReturned,
          unknown: !isReturned,
          successor: wasRemoved && !isReturned,
        };
        expect(kinds.filter((kind) => !isTrue[kind])).toEqual([]);
        expect(kinds.includes("no_quorum")).toBe(downCount === 3);
        expect(kinds.includes("old_keys")).toBe(isReturned);
        const text = JSON.stringify(situation);
        for (const { id } of downCount === 3 ? down : []) expect(text).toMatch(new RegExp(`keys on [^.]*\\b${id}\\b`));
        expect(text.includes("The lock has a new holder")).toBe(isReturned && current !== null && current !== first);

        if (isReturned) await world.act({ ...target, holdId, dryRun: false });
        const kept = world.masters.filter(({ keys }) => keys.has(LOCK));
        const successorsNodes = world.masters.filter((master) => !missed.includes(master));
        if (isReturned) expect(kept).toEqual(current === null ? [] : successorsNodes);
      } finally {
        await world.stop();
      }
    });
    await fc.assert(property, { numRuns: runs(3, 20), endOnFailure: true });
  },
);

test("several tokens have no default where the console has no record of a force-expire", async () => {
  const world = await startWorld([0, 1, 2, 3, 4]);
  await world.write(VALUES[0][0], TTL_MS, world.masters.slice(4));
  await world.write(VALUES[0][1], TTL_MS, world.masters.slice(0, 4));
  const lock = await world.readLock();
  await world.stop();
  for (const verb of ["force-expire", "revoke"] as const)
    expect(listTargets(lock, verb)).toMatchObject({ initial: null, tokens: { length: 2 } });
});

test("a key that was written again on a missed node is not taken for the old one", async () => {
  const world = await startWorld([0, 1, 2, 3, 4]);
  const [value] = VALUES[2];
  await world.write(value, TTL_MS);
  await world.stopNodes(1);
  await world.act({ fingerprint: fingerprintOf(value), expiry: "any", dryRun: false });
  await world.stopNodes(0);
  await world.write(value, TTL_MS / 2);
  const { missedKeys } = await world.readLock();
  await world.stop();
  expect(missedKeys).toBeUndefined();
});

test("a lock names the nodes that a force-expire missed until its key is gone", async () => {
  const world = await startWorld([0, 1, 2, 3, 4]);
  const [value] = VALUES[3];
  await world.write(value, TTL_MS);
  const [missed] = await world.stopNodes(1);
  await world.act({ fingerprint: fingerprintOf(value), expiry: "any", dryRun: false });
  const whileDown = await world.readLock();
  await world.stopNodes(0);
  const whenBack = await world.readLock();
  await world.stop();
  expect(whileDown).toMatchObject({ verdict: "free", missedKeys: undefined });
  expect(whileDown.unfinishedWarning).toContain(`A force-expire missed ${missed?.id},`);
  expect(whenBack.missedKeys?.nodes).toEqual([missed?.id]);
  expect(whenBack.unfinishedWarning).toBe(`A force-expire missed ${missed?.id}, and the old key is still there.`);
});

// The second name does not suggest a lock.
test.each([LOCK, "report"].flatMap((name) => [VALUES[0][0], "locked"].map((value) => [name, value] as const)))(
  "on %s, a worker with the value %s beside a marker is not called revoked, and neither is called the holder",
  async (name, value) => {
    const masters = fakeMasters(3);
    const [marked, lost, read] = masters as [FakeMaster, FakeMaster, FakeMaster];
    const marker = revokedValue("0".repeat(40));
    marked.put(name, marker, 2 * TTL_MS);
    for (const master of [lost, read]) master.put(name, value, TTL_MS);
    lost.fault = { kind: "unreachable", reason: "connection refused" };
    for (const isShared of [false, true]) {
      const base = contextOver(masters);
      const inventory = inventoryOver(masters, { isShared });
      const context = { ...base, cluster: { ...base.cluster, inventory } };
      const preview = async (token: string) => {
        const body = { fingerprint: fingerprintOf(token), reason: "ended", dryRun: true } as never;
        return JSON.stringify((await forceExpire.run(inputOf({ resource: name }, body), context)).situation);
      };
      const { revoked } = await inventory.lookup.detail(name);
      const [ofWorker, ofMarker] = [await preview(value), await preview(marker)];
      await inventory.stop();
      expect(revoked).toBe(false);
      expect(ofWorker).not.toContain("revoked");
      expect(ofWorker + ofMarker).not.toMatch(/Another token holds|"role":"holder"/);
    }
  },
);

test("a hand-written lock that looks like a BullMQ job's goes on the operator's word", async () => {
  const [name, value] = ["shop:eu:report:lock", `${VALUES[0][0].replaceAll("-", "")}:4711`];
  const masters = fakeMasters(1);
  const [master] = masters as [FakeMaster];
  const context = contextOver(masters);
  const act = (resource: string, body: object) =>
    forceExpire.run(
      inputOf({ resource }, { fingerprint: fingerprintOf(value), reason: "ended", dryRun: false, ...body } as never),
      context,
    );
  for (const each of [name, "bull:mail:17:lock"]) master.put(each, value, TTL_MS);
  const { holdId, mayBeData } = await act(name, { dryRun: true });
  expect(mayBeData?.text).toContain("BullMQ");
  await expect(act(name, { holdId })).rejects.toThrow("--is-lock");
  expect((await act(name, { holdId, isLock: true })).outcome).toBe("expired");
  await expect(act("bull:mail:17:lock", { expiry: "any", isLock: true })).rejects.toThrow("the queue's own tooling");
  await context.cluster.inventory.stop();
});
