import { expect, test } from "vitest";
import { keepAlive } from "@/lib/api/actions/own-locks/keep-alive";
import { recorded } from "@/lib/api/actions/record";
import { type ExtendVote, type LockNode, RedlockEngine } from "@/lib/engine/core";
import { fingerprintOf, systemRandom } from "@/lib/engine/redis";
import { VirtualClock } from "@/lib/engine/testing/virtual-clock";
import { fakeMasters } from "../../../support/fakes/fake-master";
import { ScriptedNode } from "../../engine/core/scripted-node";
import { contextOver } from "./context-over";

const DOWN: ExtendVote = { kind: "unreachable", reason: "connection refused" };
const MISSING: ExtendVote = { kind: "missing", resource: "r" };

async function keep(forMs?: number, ttlMs = 9000) {
  const clock = new VirtualClock();
  const nodes: LockNode[] = [..."abcde"].map((name) => new ScriptedNode(name, "grant"));
  const engine = new RedlockEngine(nodes, { clock, random: systemRandom });
  const context = contextOver(fakeMasters(5));
  const lock = await clock.until(engine.acquire(["r"], ttlMs));
  const kept = keepAlive(context, lock, { engine, clock, ttlMs, forMs });
  /** @param vote null = they hang */
  const setThree = (vote: ExtendVote | null): void => {
    for (const node of nodes.slice(2)) node.extend = () => (vote ? Promise.resolve(vote) : new Promise(() => {}));
  };
  const readLosses = async () => {
    await clock.advance(60_000);
    const entries = await context.cluster.audit.list({ limit: 99 });
    return entries.filter(({ action, phase }) => action === "lock.lost" && phase === "outcome");
  };
  return { nodes, clock, context, lock, kept, setThree, readLosses };
}

test.each([
  ["unreachable", 9000, DOWN, "2 of 5 nodes extended it, 3 needed"],
  ["timeout", 9000, null, "2 of 5 nodes extended it, 3 needed"],
  ["timeout", 500, null, "2 of 5 nodes extended it, 3 needed"],
  ["missing", 9000, MISSING, "gone on 3 of 5 nodes"],
])("a loss by three votes of %s is recorded once, with a TTL of %i", async (kind, ttlMs, vote, reason) => {
  const { setThree, readLosses } = await keep(undefined, ttlMs);
  setThree(vote);
  const failed = vote === null ? expect.stringMatching(/timeout|unreachable/) : kind;
  const votes = ["extended", "extended", failed, failed, failed].map((each) => ({ vote: each }));
  expect(await readLosses()).toMatchObject([{ reason: expect.stringContaining(reason), details: { votes } }]);
});

test("healthy nodes are not blamed for the last tries, which leave them no time to respond", async () => {
  const { nodes, clock, lock, setThree, readLosses } = await keep();
  setThree(DOWN);
  for (const node of nodes.slice(0, 2))
    node.extend = () =>
      new Promise((resolve) => clock.schedule(lock.remaining() < 300 ? 300 : 1, () => resolve({ kind: "extended" })));
  expect(await readLosses()).toMatchObject([{ reason: expect.stringContaining("2 of 5") }]);
});

test("a suspension is not blamed on the nodes, and is a loss even if it outlasts the planned end", async () => {
  const { clock, readLosses } = await keep(20_000);
  clock.stall(30_000);
  expect(await readLosses()).toMatchObject([{ reason: expect.stringContaining("suspended"), details: { votes: [] } }]);
});

test("neither an outage within the validity nor the planned end is a loss", async () => {
  const { clock, lock, kept, setThree, readLosses } = await keep(20_000);
  setThree(DOWN);
  await clock.advance(7500);
  expect(kept.isFailing()).toBe(true);
  setThree({ kind: "extended" });
  expect([await readLosses(), kept.isFailing(), lock.remaining()]).toEqual([[], false, 0]);
});

test.each([
  ["lock.force_expired", "expired", ["Force-expired by ann."]],
  ["lock.force_expired", "refused: lock_changed", ["The key was gone on 3 of 5 nodes."]],
  ["lock.released", "released", []],
] as const)("after %s with the outcome %s, the losses are %j", async (action, outcome, reasons) => {
  const { context, lock, setThree, readLosses } = await keep();
  const details = { fingerprint: fingerprintOf(lock.token) };
  await recorded(context, { action, target: "r", details }, async () => ({ answer: null, outcome, details }));
  setThree(MISSING);
  expect((await readLosses()).map(({ reason }) => reason)).toEqual(reasons);
});
