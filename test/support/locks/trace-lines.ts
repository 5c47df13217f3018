// Passes what MONITOR printed on each node through every step of a lock's trace.

import { interpretKey, isLock } from "@/lib/api/actions/traces/trace-conclusions";
import type { Rising } from "@/lib/contract";
import { findHarm } from "@/lib/locks";
import type { KeyReading, TracedKey } from "@/lib/masters";
import { layoutsWith } from "@/lib/masters/layouts";
import {
  joinAttempts,
  listClients,
  listFindings,
  summarize,
  type TraceFacts,
  toAnswer,
  toTimeline,
  wordFinding,
} from "@/lib/trace";
import { CallReader, OtherDatabases, Traffic } from "@/lib/trace/effect";
import { toMonitorLine } from "./monitor-line";

const LAYOUTS = layoutsWith([]);

interface NodeLines {
  readonly node: string;
  readonly lines: readonly { readonly at: number; readonly text: string }[];
  /** The connections' names, by address. */
  readonly names?: ReadonlyMap<string, string>;
  readonly roundTripMs?: number;
  readonly before: KeyReading;
  readonly after: KeyReading;
}

interface Setup extends Partial<Pick<TraceFacts, "laggingNodes">> {
  readonly from: number;
  readonly until: number;
  /** The Unix time on the nodes' clocks at the time 0. */
  readonly epochMs: number;
  readonly rising?: Rising;
  readonly lacksComparisons?: boolean;
  /** Further nodes, which could not be traced. */
  readonly down?: readonly string[];
}

export type Traced = ReturnType<typeof traceLines>;

export function traceLines(resource: string, nodes: readonly NodeLines[], setup: Setup) {
  const { from, until, epochMs, rising = [], laggingNodes = [] } = setup;
  const durationMs = until - from;
  const traced = nodes.map(({ node, lines, names, roundTripMs = 0, before, after }) => {
    const findName = (address: string) => names?.get(address) ?? null;
    const context = { readBefore: () => before, mayBeStale: () => false, showsScripts: () => true };
    const traffic = new Traffic(resource, context);
    const [reader, others] = [new CallReader(0, (call) => traffic.add(call)), new OtherDatabases(resource, 0)];
    reader.lacksComparisons = setup.lacksComparisons === true;
    for (const { at, text } of lines) for (const each of [reader, others]) each.add(toMonitorLine(text), at - from);
    reader.end();
    const [{ trace }] = traffic.list() as [ReturnType<Traffic["list"]>[number]];
    const summary = trace.summarize(after, false, durationMs);
    const addName = <Item extends { readonly address: string }>(item: Item) => ({
      ...item,
      name: findName(item.address),
    });
    const key = {
      ...summary,
      resource,
      field: null,
      reading: after,
      clients: summary.clients.map(addName),
      commands: summary.commands.map(addName),
    };
    const streams = [
      { database: null, commands: summary.lockCommands, origin: reader.origin },
      ...others.list(durationMs),
    ];
    return {
      ...{ node, findName, errorMs: 1 + roundTripMs, period: { from, until, isComplete: true } },
      ...traffic.describeOtherLocks(),
      streams: streams.map(({ origin, ...stream }) => ({
        ...stream,
        node,
        offsetMs: origin === null ? from : origin - epochMs,
      })),
      totals: interpretKey(key as unknown as TracedKey, undefined, LAYOUTS),
    };
  });
  const join = joinAttempts({
    nodes: [...traced, ...(setup.down ?? []).map((node) => ({ node, period: null, errorMs: 0, isDown: true }))],
    streams: traced.flatMap(({ streams }) => streams),
    isLock: isLock(resource, undefined),
    findEngineClient: () => null,
    isOneServer: () => false,
  });
  const [{ node, totals }] = traced as [(typeof traced)[number]];
  const facts: TraceFacts = { join, node, totals, durationMs, rising, laggingNodes };
  const found = listFindings(facts);
  const answer = toAnswer(facts, found, []);
  const clients = listClients({ facts, toUnixTime: Math.round, toCommand: () => null });
  const harm = findHarm(facts, found);
  return {
    ...answer,
    facts,
    found,
    clients,
    joinedSummary: summarize(facts, found),
    harm: harm && wordFinding(harm),
    lanes: toTimeline(facts, Math.round).lanes,
    text: [answer.summary ?? [], ...answer.findings.map(({ text, fix }) => `${text} ${fix}`)].flat().join("\n"),
    rows: clients.flatMap(({ label, rows }) => rows.map((row) => `${label} ${row.label}: ${row.result}`)),
  };
}
