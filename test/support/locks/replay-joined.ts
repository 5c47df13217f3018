// Replays a recording of five masters through each node's trace and the join. The join's times are epoch milliseconds.

import type { KeyReading } from "@/lib/masters";
import type { TraceFacts } from "@/lib/trace";
import { Traffic } from "@/lib/trace/effect/traffic";
import { type Join, joinAttempts } from "@/lib/trace/join/join";
import type { CommandStream } from "@/lib/trace/join/timeline";
import { CallReader } from "@/lib/trace/parse/calls";
import type { RedlockRecording } from "../frameworks/redlock-recording";
import { toMonitorLine } from "./monitor-line";

export interface NodeClock {
  /** How far the node's clock is ahead. */
  readonly shiftMs: number;
  /** The error that the console states for its measurement of that shift. */
  readonly errorMs: number;
  /** By how much that measurement is really off. */
  readonly mistakeMs: number;
}

const EXACT: NodeClock = { shiftMs: 0, errorMs: 1, mistakeMs: 0 };

/** A node that was down counts as not traced. @param clocks in the order of the nodes */
export function replayJoined(recording: RedlockRecording, clocks: readonly NodeClock[] = []): Join {
  const { from, until, nodes } = recording;
  return joinAttempts({
    nodes: nodes.map(({ node, lines }, index) => ({
      node,
      period: lines && { from, until, isComplete: true },
      errorMs: (clocks[index] ?? EXACT).errorMs,
    })),
    streams: nodes.flatMap(({ node, lines }, index) =>
      lines === null ? [] : { node, ...replayNode(recording, lines, clocks[index] ?? EXACT) },
    ),
    isLock: true,
    findEngineClient: () => null,
    isOneServer: () => false,
  });
}

/** The facts of a trace that has ended, for the rules that need only the join. */
export function toFacts(join: Join): TraceFacts {
  const empty = new Traffic("k", { readBefore: () => undefined, showsScripts: () => true });
  const totals = { ...empty.list()[0]?.trace.summarize(null, false, 0), reading: null } as TraceFacts["totals"];
  return { join, node: "a", totals, durationMs: join.until - join.from, rising: [], laggingNodes: [] };
}

function replayNode(
  { key, from, until }: RedlockRecording,
  lines: readonly string[],
  { shiftMs, mistakeMs }: NodeClock,
): Omit<CommandStream, "node"> {
  // Every recording begins without a key.
  const before = { resource: key, type: "none", value: null, remainingMs: null, elements: null } as KeyReading;
  const traffic = new Traffic(key, { readBefore: () => before, showsScripts: () => reader.showsScripts });
  const reader: CallReader = new CallReader(0, (call) => traffic.add(call));
  for (const line of lines) {
    const at = 1000 * Number.parseFloat(line);
    reader.add(toMonitorLine(line.replace(/[\d.]+/, ((at + shiftMs) / 1000).toFixed(6))), at - from);
  }
  reader.end();
  const commands = traffic.list()[0]?.trace.summarize(null, false, until - from).lockCommands;
  if (commands === undefined || reader.origin === null) throw new Error("The node ran no command.");
  return { database: null, commands, offsetMs: reader.origin - shiftMs + mistakeMs };
}
