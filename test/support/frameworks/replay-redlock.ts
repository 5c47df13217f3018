// Plays a recording of five masters beside a console that has no trace.

import type { DoubleHolder } from "@/lib/contract";
import type { Master } from "@/lib/masters";
import { toMonitorLine } from "../locks/monitor-line";
import { isAboutNodes, readIssues } from "../scorecard/observe";
import { Simulation } from "../scorecard/simulation";
import { applyWrite } from "./apply-write";
import type { RedlockRecording } from "./redlock-recording";
import { mergeChanges } from "./replayed-server";

const SAMPLE_EVERY = 0.25;
/** The last keys have expired, and the last holds are counted, this many seconds after a recording. */
const SETTLES = 40;

export interface RedlockReplay {
  /** The holds that the statistics count. */
  readonly holds: number;
  /** The statistics mark that count as an estimate. */
  readonly isEstimated: boolean;
  /** The holds that were read and not inferred. Times are milliseconds from the start of the recording. */
  readonly recorded: readonly { readonly from: number; readonly until: number; readonly label: string | null }[];
  /** Each issue about the lock, as its kind and its first time in seconds. An outage of the nodes is none. */
  readonly issues: readonly string[];
  readonly incidents: readonly DoubleHolder[];
}

export async function replayRedlock(recording: RedlockRecording, isPageOpen: boolean): Promise<RedlockReplay> {
  const simulation = new Simulation({ nodeCount: recording.nodes.length, library: "unidentified" });
  for (const master of simulation.masters) {
    const follow = master.follow.bind(master);
    Object.assign(master, {
      follow: (prefixes, listener) => follow(prefixes, mergeChanges(listener)),
    } satisfies Partial<Master>);
  }
  for (const { node, lines } of recording.nodes) if (lines === null) simulation.stopNodes(node);
  scheduleWrites(simulation, recording);
  const inventory = await simulation.startConsole();
  const issues = new Map<string, number>();
  const recorded: RedlockReplay["recorded"][number][] = [];
  let inferredCount = 0;
  let isAssumed = false;
  const countHolds = (isLast: boolean): void => {
    const { ended, inferred } = inventory.record.takeHolds(isLast);
    const start = simulation.wallClock() - Math.round(1000 * simulation.now);
    for (const { kind, startedAt, seenAt, label } of ended.map(({ hold }) => hold))
      if (kind === "hold") recorded.push({ from: startedAt - start, until: seenAt - start, label });
    inferredCount += inferred.length;
    isAssumed ||= ended.some((each) => each.isAssumed);
  };
  try {
    const length = (recording.until - recording.from) / 1000;
    for (let at = 0; at < length + SETTLES; at += at < length ? SAMPLE_EVERY : 2) {
      await simulation.advanceTo(at);
      if (isPageOpen) await simulation.clock.until(inventory.list({ q: "", sort: "resource", limit: 1 }));
      for (const issue of await readIssues(simulation, inventory))
        if (!isAboutNodes(issue) && !issues.has(issue.kind)) issues.set(issue.kind, at);
      countHolds(false);
    }
  } finally {
    inventory.stop();
  }
  countHolds(true);
  return {
    holds: recorded.length + inferredCount,
    isEstimated: isAssumed || inferredCount > 0,
    recorded,
    issues: [...issues].map(([kind, at]) => `${kind} at ${at}s`),
    incidents: simulation.incidents.list(),
  };
}

/** The commands of one script get its time, as they take effect together. */
function scheduleWrites(simulation: Simulation, { key, from, nodes }: RedlockRecording): void {
  const writes = nodes.flatMap(({ node, lines }) => {
    let atMs = 0;
    return (lines ?? []).flatMap((line) => {
      const { head, words } = toMonitorLine(line);
      if (!head.includes(" lua]")) atMs = 1000 * Number.parseFloat(line) - from;
      const [command = "", target, ...rest] = words;
      return target === key ? { node, atMs, command: command.toLowerCase(), rest } : [];
    });
  });
  writes.sort((a, b) => a.atMs - b.atMs);
  // The clock gets slow with many timers, so each group of writes schedules the next.
  const schedule = (index: number): void => {
    const first = writes[index];
    if (first === undefined) return;
    simulation.at(Math.max(simulation.now, first.atMs / 1000), () => {
      let next = index;
      for (let write = writes[next]; write?.atMs === first.atMs; write = writes[++next]) {
        const { node, atMs, command, rest } = write;
        simulation.onNodes(node, (master) => applyWrite(master, [atMs, command, key, ...rest]));
      }
      schedule(next);
    });
  };
  schedule(0);
}
