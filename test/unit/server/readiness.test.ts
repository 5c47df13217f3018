import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Scan } from "@/lib/contract";
import { readiness } from "@/lib/server";
import { errorOf } from "../../support/console/api";

type NodeScan = Pick<Scan["nodes"][number], "node" | "ageMs" | "problem" | "progress">;

let nodes: NodeScan[];
beforeEach(() => {
  nodes = [];
  const runtime = {
    config: { readOnly: false },
    inventory: { progress: { scan: () => ({ nodes }) } },
    audit: { problem: async () => null },
  };
  vi.stubGlobal(
    "__redlockInstance",
    Promise.resolve({ clusters: [runtime], requests: { begin: () => () => undefined } }),
  );
});
afterEach(() => vi.unstubAllGlobals());

const complete = { node: "a", ageMs: 5, progress: null };
const ready = () => readiness(new Request("http://127.0.0.1:3000/readyz"));

test("a console is not ready before every node was read, and names those it waits for", async () => {
  nodes = [complete, { node: "b", ageMs: null, progress: 0.42 }, { node: "c", ageMs: null, progress: null }];
  expect(await errorOf(ready())).toMatchObject({
    status: 503,
    code: "starting",
    message: "Initial scan in progress on: b (42 %), c.",
  });
});

test("nodes that cannot be read do not keep it from being ready: it is there to show that", async () => {
  nodes = ["a", "b", "c"].map((node) => ({ node, ageMs: null, problem: "unreachable", progress: null }));
  expect((await ready()).status).toBe(200);
});

test("it stays ready when a node comes back that was never read", async () => {
  nodes = [complete];
  expect((await ready()).status).toBe(200);
  nodes = [complete, { node: "b", ageMs: null, progress: 0 }];
  expect((await ready()).status).toBe(200);
});
