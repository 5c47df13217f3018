// Replays healthy programs through the trace of one key, which must not find a wrong acquire or release in them.

import { readdirSync } from "node:fs";
import { assert, expect, test } from "vitest";
import { joinAttempts, listFindings } from "@/lib/trace";
import { Traffic } from "@/lib/trace/effect/traffic";
import { chooseKind, writeStory } from "@/test/support/frameworks/hand-written-locks";
import {
  type RecordedCall,
  readTracedRecording,
  TRACED_RECORDINGS,
  type Words,
} from "@/test/support/frameworks/traced-recording";

const toCommand = ([name, ...args]: Words) => ({ name, args });

function expectNoMistake(key: string, calls: readonly RecordedCall[], toAddress: (connection: number) => string): void {
  const free = { resource: key, type: "none", value: null, remainingMs: null, elements: null };
  const traffic = new Traffic(key, { readBefore: () => free, showsScripts: () => true });
  for (const [unit, [at, connection, command, ...inner]] of calls.entries()) {
    const address = toAddress(connection);
    traffic.add({
      ...toCommand(command),
      inner: inner.map(toCommand),
      address,
      at,
      serverAt: at,
      unit,
      isTruncated: false,
    });
  }
  const durationMs = calls.at(-1)?.[0] ?? 0;
  const summary = traffic.list()[0]?.trace.summarize(null, false, durationMs);
  assert(summary);
  const { commands, omittedCommands, lockCommands } = summary;
  const join = joinAttempts({
    nodes: [{ node: "a", period: { from: 0, until: durationMs, isComplete: true }, errorMs: 1 }],
    streams: [{ node: "a", database: null, commands: lockCommands, offsetMs: 0 }],
    isLock: true,
    findEngineClient: () => null,
    isOneServer: () => false,
  });
  const totals = { ...summary, reading: null, commands: commands.map((row) => ({ ...row, name: null })) };
  const found = listFindings({ join, node: "a", totals, durationMs, rising: [], laggingNodes: [] });
  expect(
    found.filter(({ kind, level }) => level !== "remark" && kind !== "separate_expire"),
    key,
  ).toEqual([]);
  expect(
    commands.reduce((sum, { count }) => sum + count, omittedCommands),
    key,
  ).toBe(calls.length);
}

test.each(readdirSync(TRACED_RECORDINGS))("the healthy part of %s", (file) => {
  const { calls, connections, subjects, healthyMs } = readTracedRecording(`${TRACED_RECORDINGS}/${file}`);
  const keys = Object.values(subjects).flatMap((subject) => Object.keys(subject.keys));
  const byKey = new Map(keys.map((key) => [key, [] as RecordedCall[]]));
  for (const call of calls) if (call[0] < healthyMs) for (const word of new Set(call[2])) byKey.get(word)?.push(call);
  expect([...byKey.values()].flat().length).toBeGreaterThan(10);
  for (const [key, own] of byKey) expectNoMistake(key, own, (index) => `10.0.0.${connections[index]?.host}:${index}`);
});

test("generated hand-written locks", () => {
  for (let seed = 1; seed <= 300; seed += 1) {
    const { steps } = writeStory(chooseKind(seed), `lock:${seed}`, 1_800_000_000);
    const calls = steps.flatMap(({ at, client, command }): RecordedCall[] =>
      command ? [[1000 * at, client, command]] : [],
    );
    expectNoMistake(`lock:${seed}`, calls, (client) => `10.0.0.${client}:1`);
  }
});
