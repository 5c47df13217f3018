import { expect, test, vi } from "vitest";
import type { AcquireRequest } from "@/lib/engine/core";
import { engineOver } from "../../../support/engine/redlock-rig";
import { ScriptedNode } from "./scripted-node";

test("each of many acquires has the time limit for itself, and one timer serves them all", async () => {
  const nodes = ["a", "b", "c"].map((name) => new ScriptedNode(name, "silent"));
  const { engine, clock } = engineOver(nodes, { settings: { nodeTimeoutMs: 50 } });
  const ends: (readonly [number, number])[] = [];
  for (let count = 0; count < 40; count += 1) {
    const startedAt = clock.now();
    void engine.tryAcquire([`r${count}`], 1000).then(() => ends.push([startedAt, clock.now()]));
    await clock.advance(1);
  }
  expect(clock.pending).toBe(1);
  await clock.advance(100);
  expect(ends).toEqual(Array.from({ length: 40 }, (_, startedAt) => [startedAt, startedAt + 50]));
  expect(clock.pending).toBe(0);
});

test("a request is cancelled once its time limit is over", async () => {
  const node = new ScriptedNode("a", "silent");
  const acquire = vi.spyOn(node, "acquire");
  const { engine, clock } = engineOver([node]);
  await clock.until(engine.tryAcquire(["r"], 1000));
  const [request] = acquire.mock.calls[0] as [AcquireRequest];
  expect(request.isCancelled()).toBe(true);
});

test("a shorter ttl has a shorter limit of its own", async () => {
  const nodes = ["a", "b", "c"].map((name) => new ScriptedNode(name, "silent"));
  const { engine, clock } = engineOver(nodes, { settings: { nodeTimeoutMs: 50 } });
  const long = engine.tryAcquire(["long"], 1000).then(() => clock.now());
  const short = engine.tryAcquire(["short"], 40).then(() => clock.now());
  expect([await clock.until(short), await clock.until(long)]).toEqual([20, 50]);
});

/** A node that measures its round trips. */
class MeasuredNode extends ScriptedNode {
  readonly limits: { voteMs: number };

  constructor(name: string, voteMs: number) {
    super(name, "silent");
    this.limits = { voteMs };
  }
}

test("a silent node costs no more than its own limit, however far the others are", async () => {
  const nodes = [new MeasuredNode("a", 50), new MeasuredNode("b", 50), new MeasuredNode("c", 400)];
  const { engine, clock } = engineOver(nodes);
  const outcome = await clock.until(engine.tryAcquire(["r"], 10_000));
  expect(outcome).toMatchObject({ kind: "not_acquired", refusal: "quorum_unreachable" });
  expect(clock.now()).toBe(50);
  const ballots = await clock.until(outcome.settled());
  expect(ballots.map(({ vote }) => vote.kind)).toEqual(["timeout", "timeout", "timeout"]);
  expect(clock.now()).toBe(400);
});

test("a vote under way has longer when its node turns out to be slower", async () => {
  const nodes = [new MeasuredNode("a", 50), new MeasuredNode("b", 50), new MeasuredNode("c", 50)];
  const { engine, clock } = engineOver(nodes);
  const end = engine.tryAcquire(["r"], 10_000).then(() => clock.now());
  await clock.advance(40);
  for (const { limits } of nodes) limits.voteMs = 120;
  expect(await clock.until(end)).toBe(120);
});

test("a setting holds for all nodes, whatever they measure", async () => {
  const nodes = [new MeasuredNode("a", 50), new MeasuredNode("b", 400), new MeasuredNode("c", 400)];
  const { engine, clock } = engineOver(nodes, { settings: { nodeTimeoutMs: 70 } });
  expect(await clock.until(engine.tryAcquire(["r"], 10_000).then(() => clock.now()))).toBe(70);
});
