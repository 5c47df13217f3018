import { join } from "node:path";
import { CONNECTION_NAME } from "@/lib/trace/parse/own-commands";
import { isWrite } from "../../../support/frameworks/apply-write";
import {
  concernsLock,
  DELETIONS,
  TRACED_EXTENSION,
  type TracedRecording,
  writeTracedRecording,
} from "../../../support/frameworks/traced-recording";
import { type Bench, listProcesses, type Trial } from "./bench";
import type { Processes } from "./processes";
import type { KeptCall, Recorder } from "./recorder";

/** Writes one file for each application. The replay has one server, so applications with several get none. */
export function saveRecordings(bench: Bench, healthyUntil: number, folder: string): void {
  const [recorder, ...others] = bench.recorders;
  if (recorder === undefined || others.length > 0) return;
  for (const processes of listProcesses(bench)) {
    const trials = bench.trials.filter(({ application }) => application.processes === processes);
    const { startedAt } = bench.observer;
    const times = { startedAt, durationMs: Date.now() - startedAt, healthyMs: healthyUntil - startedAt };
    const recording = { ...times, ...selectTraffic(recorder, processes, trials, startedAt) };
    writeTracedRecording(join(folder, `${processes.id}${TRACED_EXTENSION}`), recording);
  }
}

function selectTraffic(
  recorder: Recorder,
  processes: Processes,
  trials: readonly Trial[],
  startedAt: number,
): Pick<TracedRecording, "subjects" | "connections" | "calls"> {
  // An operator's repair, or a call over a connection that closed before its process was found.
  const changesOwnLock = ({ connection, commands }: KeptCall): boolean =>
    commands.some(
      ([name, key = ""]) =>
        (connection.name === CONNECTION_NAME ? DELETIONS.includes(name) : isWrite(name)) &&
        trials.some(({ isOwn }) => concernsLock(key, isOwn)),
    );
  const calls = recorder.calls.filter(
    (call) => call.connection.processes === processes || (call.connection.processes === null && changesOwnLock(call)),
  );
  const used = new Set(calls.map(({ connection }) => connection));
  const connections = recorder.connections.filter((each) => each.processes === processes || used.has(each));
  const indexes = new Map(connections.map((connection, index) => [connection, index]));
  const written = new Set(
    calls.flatMap(({ commands }) => commands.flatMap(([name, key]) => (isWrite(name) && key) || [])),
  );
  const summarize = ({ keys, isOwn, application }: Trial) => ({
    keys: Object.fromEntries([...written].filter(isOwn).map((key) => [key, keys?.exec(key)?.[1] ?? key])),
    log: application.read(),
  });
  return {
    subjects: Object.fromEntries(trials.map((trial) => [trial.id, summarize(trial)])),
    connections: connections.map(({ host, pid, name, openedAt, closedAt }) => ({
      host,
      pid,
      name,
      openedAtMs: openedAt - startedAt,
      closedAtMs: closedAt === null ? null : closedAt - startedAt,
    })),
    calls: calls.map(({ at, connection, commands }) => [at - startedAt, indexes.get(connection) ?? 0, ...commands]),
  };
}
