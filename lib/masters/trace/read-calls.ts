// The one reader of MONITOR, for timed and continuous traces.

import { readRunId } from "@/lib/engine/redis/node-api";
import { type Call, CallReader, type MonitorLine } from "@/lib/trace/effect";
import type { Master } from "../master";
import { OTHER_SERVER } from "../read-server";
import { type MonitorLimits, type MonitorResult, monitor } from "./monitor";
import { withConnection } from "./own-connection";
import type { ServerAccess } from "./traced-server";

/** No line marks the end of a script, so it counts as ended when the server has sent nothing for this time. */
const SCRIPT_END_MS = 25;

/** Receives the calls on one server. None is missing between `started` and `ended`. */
export interface CallListener {
  started(): void;
  /** @param ageMs how long ago the server ran it */
  called(call: Call, ageMs: number): void;
  ended(): void;
}

interface CallRequest extends MonitorLimits {
  /** Whether to send SUBSCRIBE after MONITOR, which puts the connection under the buffer limit for subscribers. */
  readonly maySubscribe: boolean;
  readonly listeners: readonly Partial<CallListener>[];
  /** Runs just before MONITOR. @returns the start, from which the reader's times count, on the monotonic clock */
  prepare?(reader: CallReader): Promise<number>;
  /** Also gets the lines of other databases. @param receivedAt milliseconds since the start */
  onLine?(line: MonitorLine, receivedAt: number): void;
  /** Called with the size of each line, which is 0 for the command of a console. @returns whether the trace must end */
  isFull(bytes: number): boolean;
}

export function readCalls(master: Master, server: ServerAccess, request: CallRequest): Promise<MonitorResult> {
  return withConnection(master, server.createClient, async (connection, socket) => {
    if (socket === null) return { kind: "unanswered", reason: connection.reason };
    const { listeners } = request;
    const reply = await connection.send("INFO", "server");
    const info = reply.kind === "answer" ? String(reply.value) : "";
    const isReadServer = server.server.createCheck(readRunId(info));
    if (!(await isReadServer())) return { kind: "unanswered", reason: OTHER_SERVER };
    const isDragonfly = /^dragonfly_version:/m.test(info);
    const passOn = (call: Call): void => {
      const ageMs = performance.now() - startedAt - calls.toOwnTime(call.serverAt);
      for (const listener of listeners) listener.called?.(call, ageMs);
    };
    const calls = new CallReader(master.database, passOn, isDragonfly);
    calls.lacksComparisons = lacksComparisons(info);
    calls.ownAddresses = server.own;
    const startedAt = (await request.prepare?.(calls)) ?? performance.now();
    try {
      const result = await monitor(socket, request, {
        started() {
          for (const listener of listeners) listener.started?.();
        },
        received(line) {
          const bytesBefore = calls.applicationBytes;
          const receivedAt = performance.now() - startedAt;
          calls.add(line, receivedAt);
          request.onLine?.(line, receivedAt);
          const isFull = request.isFull(calls.applicationBytes - bytesBefore);
          return isFull || calls.isBehind || calls.isUnreadable ? "full" : undefined;
        },
        quietMs: SCRIPT_END_MS,
        wentQuiet: () => calls.end(),
      });
      calls.end();
      return calls.isUnreadable ? { kind: "refused", reason: "its output is unreadable" } : result;
    } finally {
      for (const listener of listeners) listener.ended?.();
    }
  });
}

/** SET has IFEQ since Redis 8.4 and Valkey 8.1. Another product's version says nothing about that. */
function lacksComparisons(info: string): boolean {
  const versions = new Map(
    Array.from(info.matchAll(/^(\w+)_version:(\d+)\.(\d+)/gm), ([, name, major, minor]) => [
      name,
      100 * Number(major) + Number(minor),
    ]),
  );
  versions.delete("gcc");
  const valkey = versions.get("valkey");
  return valkey === undefined ? versions.size === 1 && (versions.get("redis") ?? 804) < 804 : valkey < 801;
}
