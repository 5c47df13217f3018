import { expect, test } from "vitest";
import { traceNodes } from "@/lib/api/actions/traces/trace-nodes";
import type { Inventory } from "@/lib/locks";
import type { Master, TraceAnswer } from "@/lib/masters";

const SHORT = { kind: "short_of_memory", reason: "only 8 MB are free" } as const;
const TRACED = { kind: "traced", endedBy: "duration", risks: [], notes: [] } as unknown as TraceAnswer;

function traceFirstOf(answers: Record<string, TraceAnswer>) {
  const targets = Object.entries(answers).map(([id, answer]) => ({
    master: { id, status: () => ({}), trace: async () => answer } as unknown as Master,
  }));
  return traceNodes(targets, false, { durationMs: 1, signal: new AbortController().signal }, {} as Inventory);
}

test("a trace passes over a node that is short of memory, and says so", async () => {
  const notes = ["Node a was not traced: only 8 MB are free."];
  expect(await traceFirstOf({ a: SHORT, b: TRACED })).toMatchObject({ node: "b", notes });
});

test("a trace without another node is refused, with the reason and the override", async () => {
  await expect(traceFirstOf({ a: SHORT })).rejects.toThrow(/node a: only 8 MB are free.*--accept-memory-risk/);
});
