// Plays a recording with its trace beside a console without an open page. All times are those of the console's wall clock.

import { append, areRecordsOfSameHold, type DoubleHolder, type HoldRecord, type LockDetail } from "@/lib/contract";
import type { Inventory } from "@/lib/locks";
import { unescapeBytes } from "@/lib/trace/effect";
import { CONNECTION_NAME } from "@/lib/trace/parse/own-commands";
import type { Entry } from "../../tools/bench/frameworks/log";
import { type Issue, isAboutNodes, readIssues } from "../scorecard/observe";
import { type Settings, Simulation } from "../scorecard/simulation";
import { applyWrite } from "./apply-write";
import { shiftTimestamp } from "./replay";
import { type Addresses, ReplayedServer } from "./replayed-server";
import { concernsLock, DELETIONS, type RecordedCall, type TracedRecording, type Words } from "./traced-recording";

const SAMPLE_EVERY_MS = 1000;

interface TracedSettings extends Settings {
  readonly addresses: Addresses;
  readonly traceDelayMs?: number;
  /** Runs after each sample. Whatever it asks the inventory counts as a request. */
  readonly onSample?: (at: number, inventory: Inventory, simulation: Simulation) => Promise<void>;
}

export interface TracedSample {
  readonly at: number;
  readonly issues: readonly Issue[];
  /** Of the locks in these issues, each as it was when its issue last changed. */
  readonly details: ReadonlyMap<string, LockDetail>;
}

export interface TracedReplay {
  readonly startedAt: number;
  readonly healthyUntil: number;
  /** Each entry has the addresses of all connections of its process. */
  readonly subjects: TracedRecording["subjects"];
  readonly samples: readonly TracedSample[];
  /** The record, oldest first. */
  readonly holds: readonly HoldRecord[];
  /** The holds that the statistics count. */
  readonly counted: readonly { readonly resource: string; readonly endedAt: number }[];
  /** When each name was first listed as a confirmed lock. */
  readonly confirmedAt: ReadonlyMap<string, number>;
  readonly incidents: readonly DoubleHolder[];
}

export async function replayTraced(recording: TracedRecording, settings: TracedSettings): Promise<TracedReplay> {
  const { addresses, traceDelayMs = 2, onSample } = settings;
  const simulation = new Simulation({ identifiesHolders: true, ...settings, nodeCount: 1, library: "unidentified" });
  const startedAt = Math.round(simulation.wallClock() - 1000 * simulation.now);
  const { connections, durationMs, healthyMs } = recording;
  const server = new ReplayedServer(simulation, { startedAt, connections, addresses, traceDelayMs });
  scheduleCalls(simulation, server, recording, startedAt - recording.startedAt);

  const inventory = await simulation.startConsole();
  const samples: TracedSample[] = [];
  let holds: HoldRecord[] = [];
  const counted: { resource: string; endedAt: number }[] = [];
  const confirmedAt = new Map<string, number>();
  const takeHolds = (isLast: boolean): void => {
    const { stored, ended, inferred } = inventory.record.takeHolds(isLast);
    for (const { hold } of stored) holds = [...holds.filter((other) => !isReplacedBy(other, hold)), hold];
    for (const { resource, endedAt } of [...ended.map(({ hold }) => hold), ...inferred])
      if (endedAt !== null) counted.push({ resource, endedAt });
  };
  try {
    for (let atMs = SAMPLE_EVERY_MS; atMs <= durationMs; atMs += SAMPLE_EVERY_MS) {
      await simulation.advanceTo(atMs / 1000);
      const at = simulation.wallClock();
      takeHolds(false);
      samples.push(await takeSample(simulation, inventory, samples.at(-1)));
      for (const { resource, certainty } of inventory.names.listNames())
        if (certainty !== "possible" && !confirmedAt.has(resource)) confirmedAt.set(resource, at);
      await onSample?.(at, inventory, simulation);
    }
  } finally {
    inventory.stop();
  }
  takeHolds(true);
  return {
    startedAt,
    healthyUntil: startedAt + healthyMs,
    subjects: shiftLogs(recording, server.listAddresses(), startedAt - recording.startedAt),
    samples,
    holds: holds.filter(({ kind }) => kind === "hold").sort((a, b) => a.startedAt - b.startedAt),
    counted,
    confirmedAt,
    incidents: simulation.incidents.list(),
  };
}

/** As in the database. */
function isReplacedBy(stored: HoldRecord, next: HoldRecord): boolean {
  return (
    stored.resource === next.resource && (stored.startedAt === next.startedAt || areRecordsOfSameHold(stored, next))
  );
}

function scheduleCalls(
  simulation: Simulation,
  server: ReplayedServer,
  recording: TracedRecording,
  shiftMs: number,
): void {
  const keys = new Set(Object.values(recording.subjects).flatMap(({ keys }) => Object.keys(keys)));
  const shift = ([name, ...args]: Words): Words => [name, ...args.map((word) => shiftTimestamp(word, shiftMs))];
  const play = ([atMs, connection, command, ...inner]: RecordedCall): void => {
    const call: RecordedCall = [atMs, connection, shift(command), ...inner.map(shift)];
    const isConsole = recording.connections[connection]?.name === CONNECTION_NAME;
    const [, , ...commands] = call;
    for (const [name, ...args] of inner.length > 0 ? commands.slice(1) : commands) {
      const words = args.map(unescapeBytes);
      const isDeletion = DELETIONS.includes(name);
      for (const key of isDeletion ? words : words.slice(0, 1)) {
        if (!concernsLock(key, (each) => keys.has(each)) || (isConsole && !isDeletion)) continue;
        if (isConsole) simulation.forceExpire(key);
        simulation.onNodes("a", (master) => applyWrite(master, [atMs, name, key, ...words.slice(1)]));
      }
    }
    server.receive(call);
  };
  // The clock gets slow with many timers, so each call schedules the next.
  const schedule = (index: number): void => {
    const call = recording.calls[index];
    if (call === undefined) return;
    simulation.at(Math.max(simulation.now, call[0] / 1000), () => {
      play(call);
      schedule(index + 1);
    });
  };
  schedule(0);
}

async function takeSample(simulation: Simulation, inventory: Inventory, last?: TracedSample): Promise<TracedSample> {
  const at = simulation.wallClock();
  const issues = (await readIssues(simulation, inventory)).filter((issue) => !isAboutNodes(issue));
  const summarize = (all: readonly Issue[], resource: string): string =>
    all
      .filter(({ items }) => items.some((item) => item.resource === resource))
      .map(({ id, severity, evidence, advice }) => `${id} ${severity} ${evidence} ${advice?.action}`)
      .join();
  const details = new Map<string, LockDetail>();
  for (const { resource } of issues.flatMap(({ items }) => items)) {
    const isSame = summarize(issues, resource) === summarize(last?.issues ?? [], resource);
    const kept = isSame ? last?.details.get(resource) : undefined;
    details.set(resource, kept ?? (await simulation.clock.until(inventory.lookup.detail(resource))));
  }
  return { at, issues, details };
}

function shiftLogs(
  { subjects, connections }: TracedRecording,
  addresses: readonly string[],
  shiftMs: number,
): TracedRecording["subjects"] {
  const addressesByPid = new Map<number | null, string[]>();
  for (const [index, { pid }] of connections.entries()) append(addressesByPid, pid, addresses[index] ?? "");
  const shift = (entry: Entry): Entry => ({
    ...entry,
    at: entry.at + shiftMs,
    addresses: addressesByPid.get(entry.pid) ?? [],
  });
  return Object.fromEntries(Object.entries(subjects).map(([id, { keys, log }]) => [id, { keys, log: log.map(shift) }]));
}
