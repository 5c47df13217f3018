// Recordings of Redisson's real fair lock. test/tools/bench/fair-lock.ts makes them, and describes what happens.

import { describe, expect, test } from "vitest";
import type { LockDetail } from "@/lib/contract";
import { replayTraced } from "../../support/frameworks/replay-traced";
import { FAIR_RECORDINGS, readTracedRecording, TRACED_EXTENSION } from "../../support/frameworks/traced-recording";
import { traceLines } from "../../support/locks/trace-lines";

/** The last holder's lease has ended this long after the recording. */
const LEASE_LEFT_MS = 6000;

describe.each([
  ["4.8", 9 * 60_000, 11 * 60_000],
  ["4.9", 1000, 30_000],
])("Redisson %s", { timeout: 120_000 }, (version, blockedMsMin, blockedMsMax) => {
  const recording = readTracedRecording(`${FAIR_RECORDINGS}/redisson-${version}${TRACED_EXTENSION}`);

  test("a trace sees two clients take turns", () => {
    const { calls, connections, startedAt, durationMs } = recording;
    const toAddress = (index: number): string => `10.0.0.${connections[index]?.host}:${20_000 + index}`;
    const lines = calls.flatMap(([at, connection, ...commands]) =>
      commands.map((words, index) => {
        const head = `+${((startedAt + at) / 1000).toFixed(6)} [0 ${index === 0 ? toAddress(connection) : "lua"}]`;
        return { at, text: `${head} ${words.map((word) => `"${word}"`).join(" ")}` };
      }),
    );
    const names = new Map(connections.map(({ name }, index) => [toAddress(index), name]));
    const free = { resource: "payout:batch", type: "none", value: null, remainingMs: null, elements: null };
    const node = { node: "a", lines, names, before: free, after: free };
    const { summary } = traceLines(free.resource, [node], { from: 0, until: durationMs, epochMs: startedAt });
    expect(summary).toMatch(
      /^app-1 and app-2 took turns, and had the lock 8 times. .* refused .* No overlap was seen.$/,
    );
  });

  test("a deadlock is named, and dead waiters block until their deadlines", async () => {
    let settle: LockDetail | undefined;
    const longer = { ...recording, durationMs: recording.durationMs + LEASE_LEFT_MS };
    let second = 0;
    const { samples, startedAt } = await replayTraced(longer, {
      addresses: "own",
      async onSample(_, inventory, simulation) {
        second += 1;
        if (second === Math.floor(longer.durationMs / 1000))
          settle = await simulation.clock.until(inventory.lookup.detail("settle"));
      },
    });
    const beforeCrash = samples.findLast(({ at }) => at < startedAt + recording.durationMs - 4000);
    expect(beforeCrash?.issues.map(({ kind, locks }) => `${kind} of ${locks}`)).toEqual(["deadlock of 2"]);
    expect(settle).toMatchObject({ verdict: "free", status: "blocked", waiters: { count: 2 } });
    expect(settle?.nextChance?.inMs).toBeGreaterThan(blockedMsMin);
    expect(settle?.nextChance?.inMs).toBeLessThan(blockedMsMax);
  });
});
