// Runs the commands that a real server got on a simulated node, at their real times.

import { isDeepStrictEqual } from "node:util";
import type { RealCommand } from "./real-nodes";
import { printCommand, SimulatedNode } from "./simulated-nodes";

/** Redis counts a TTL in whole milliseconds. */
const ROUNDING_MS = 2;

function runAt(commands: readonly RealCommand[], times: readonly number[]) {
  const node = new SimulatedNode();
  const results = times.map((at, index) => {
    const { words, database, address, attempt } = commands[index] as RealCommand;
    const { reply, inner } = node.run(words, database, at, attempt);
    const scriptLines = inner.map((each) => printCommand(database, "lua", each));
    return { reply, lines: [printCommand(database, address, words), ...scriptLines] };
  });
  return { results, interferences: node.interferences };
}

/**
 * Time decides only whether a key has expired. A command that meets a key near its expiry is therefore moved to the
 * side on which the server had it, by no more than is unknown about the times of the command and of the key's write.
 */
export function replay(commands: readonly RealCommand[]) {
  const unknownMs = Math.max(0, ...commands.map(({ writtenAt, printedAt }) => printedAt - writtenAt));
  const steps = Array.from({ length: Math.ceil(2 * unknownMs + ROUNDING_MS) }, (_, index) => index + 1);
  const shifts = [0, ...steps.flatMap((ms) => [-ms, ms])];
  const times: number[] = [];
  const movesMs: number[] = [];
  for (const { printedAt, reply, lines } of commands) {
    const isAlike = (shift: number): boolean =>
      isDeepStrictEqual(runAt(commands, [...times, printedAt + shift]).results.at(-1), { reply, lines });
    const shift = shifts.find(isAlike) ?? 0;
    times.push(printedAt + shift);
    if (shift !== 0) movesMs.push(shift);
  }
  return { ...runAt(commands, times), movesMs };
}
