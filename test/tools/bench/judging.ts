// What judging one lock costs, without any node: `npm run bench -- judging [--json FILE] [LOCKS …]`

import { randomBytes } from "node:crypto";
import { monotonicMs, nodeId } from "@/lib/engine/core";
import { LockStore } from "@/lib/locks/diagnose/lock-store";
import type { ViewContext } from "@/lib/locks/observe/context";
import { type NodeKeyState, ReplyTimes, storedKeyOf } from "@/lib/locks/observe/mirror/key-state";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { type BenchRow, rounded } from "./support/bench";

const NODES = ["a", "b", "c", "d", "e"].map(nodeId);
const TTL_MS = 600_000;

/** What five nodes say of each lock, read at `at`. */
function readingsAt(names: readonly string[], tokens: readonly string[], at: number): NodeKeyState[][] {
  const times = new ReplyTimes(monotonicMs(at), monotonicMs(at + 1), false);
  return names.map((resource, index) => {
    const value = tokens[index] ?? "";
    const reading = { resource, type: "string", value, elements: null, remainingMs: TTL_MS } as const;
    const first = storedKeyOf(reading, times, KNOWN_LAYOUTS);
    return NODES.map((node) => {
      const key = storedKeyOf(reading, times, KNOWN_LAYOUTS, first?.content);
      return { node, key, silent: null, roundTripMs: 1 };
    });
  });
}

/** Judges all locks a few times over: new, the same again, without one node's word, with it, and renewed. */
function judgeAll(locks: number): readonly BenchRow[] {
  const names = Array.from({ length: locks }, (_, index) => `orders:${index}`);
  const tokens = names.map(() => randomBytes(16).toString("hex"));
  const store = new LockStore({ listsEverything: false, maxTtlMs: null });
  const known = readingsAt(names, tokens, 1000);
  const silent = known.map((states) =>
    states.map((state, index) => (index === 0 ? { ...state, silent: "timeout" } : state)),
  );
  const steps: readonly (readonly [string, number, readonly (readonly NodeKeyState[])[]])[] = [
    ["new", 1100, known],
    ["the same again", 1600, known],
    ["one node silent", 2100, silent],
    ["the node heard again", 2600, known],
    ["renewed", 4100, readingsAt(names, tokens, 4000)],
  ];
  return steps.map(([what, now, readings]) => {
    const context: ViewContext = { now: monotonicMs(now), readAt: now, votingNodes: 5, isQuarantined: () => false };
    const cpu = process.cpuUsage();
    let changed = 0;
    for (const [index, states] of readings.entries()) {
      if (store.judge(names[index] ?? "", states, context).kind === "changed") changed += 1;
    }
    const { user, system } = process.cpuUsage(cpu);
    return { what: `judging ${locks} locks: ${what}`, costUsPerLock: rounded((user + system) / locks), changed };
  });
}

/** @param words how many locks, instead of the usual */
export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const sizes = words.filter((word) => /^\d+$/.test(word)).map(Number);
  judgeAll(5000);
  const rows = (sizes.length > 0 ? sizes : [20_000, 100_000]).flatMap(judgeAll);
  for (const row of rows) console.info(JSON.stringify(row));
  return rows;
}
