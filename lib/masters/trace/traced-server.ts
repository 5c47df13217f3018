// What identifying holders needs of one server: a continuous trace within a budget, and its list of clients.

import { setTimeout as sleep } from "node:timers/promises";
import { linkSignals } from "@/lib/engine/core";
import { type ClientFactory, type Connection, withinLimit } from "@/lib/engine/redis/node-api";
import { CONNECTION_NAME } from "@/lib/trace/effect";
import type { Master } from "../master";
import type { OwnConnections } from "../own-connections";
import type { ReadServer } from "../read-server";
import { isRefusal } from "../refusal";
import { ClientList } from "./client-list";
import { checkMonitorBuffer } from "./monitor-buffer";
import { type CallListener, readCalls } from "./read-calls";

/** The cost of MONITOR for a server grows with its output. The application's commands may have this size, which is about 8,000 small ones a second. */
const BYTES_PER_SECOND_MAX = 2 ** 20;
/** The bytes by which a burst may exceed that rate. */
const BURST_BYTES = 4 * BYTES_PER_SECOND_MAX;
/** A line of MONITOR is about this much longer than its request. */
const LINE_HEADER_BYTES = 30;
/** The approximate period over which INFO averages its `instantaneous_*` rates. */
const RATE_PERIOD_MS = 2000;
/** The console's scripts run several commands for each name, so each byte that it sends adds up to this much to the estimate. */
const OWN_BYTE_WEIGHT = 20;
/** Free memory and limits change while a trace runs. */
const BUFFER_CHECK_EVERY_MS = 30_000;

const TOO_BUSY = "the application's commands exceed the budget of 1 MB a second, or 4 MB at once";
const NEEDED_RULES =
  "it needs the ACL permissions +monitor +client|list, and some proxies and providers do not support it";

/** Why a continuous trace has ended or did not start. */
export interface WatchEnd {
  readonly kind: "refused" | "paused" | "disconnected";
  readonly reason: string;
}

/** One server, or one shard of a Redis Cluster. */
export interface TracedServer {
  /** Its address and its run ID, with a space between them. */
  readonly id: string;
  readonly isDown: boolean;
  /** Changes when the console's own connection is replaced. */
  readonly epoch: number;
  /** Resolves when the trace has ended. */
  watch(listener: CallListener, signal: AbortSignal): Promise<WatchEnd>;
  /** Null without a reply. */
  listClients(): Promise<ClientList | "refused" | null>;
  /** The idle time after which the server closes a connection; 0 if it never does, or the setting is unknown. */
  readTimeoutMs(): Promise<number>;
}

/** How to reach one server: a factory for new connections, and the console's existing ones. */
export interface ServerAccess {
  readonly id: string;
  readonly createClient: ClientFactory;
  readonly reads: Connection;
  readonly server: Pick<ReadServer, "createCheck">;
  readonly own: OwnConnections;
}

export function toTracedServer(master: Master, access: ServerAccess): TracedServer {
  const { id, reads } = access;
  return {
    id,
    isDown: reads.isDown,
    epoch: reads.epoch,
    watch: (listener, signal) => watch(master, access, listener, signal),
    listClients: () => listClients(master, access),
    async readTimeoutMs() {
      const reply = await withinLimit(reads.send("CONFIG", "GET", "timeout"), master.limits.readMs);
      return reply.kind === "answer" ? 1000 * Number(/\d+/.exec(String(reply.value))?.[0] ?? 0) : 0;
    },
  };
}

async function listClients(master: Master, { reads, own }: ServerAccess): ReturnType<TracedServer["listClients"]> {
  const reply = await withinLimit(reads.send("client", "LIST"), master.limits.actionMs);
  if (reply.kind === "answer") return new ClientList(String(reply.value), own);
  return isRefusal(reply) ? "refused" : null;
}

/** Why a continuous trace would not start on a server that can be reached; null if it would. */
export async function findTraceObstacle(
  master: Master,
  access: ServerAccess,
  signal: AbortSignal,
): Promise<string | null> {
  const [buffer, isBusy] = await Promise.all([
    checkMonitorBuffer(master, access.createClient),
    isTooBusy(master, access, signal),
  ]);
  if (buffer?.risk && !buffer.isUnanswered) return buffer.risk;
  return isBusy ? "the application sends more than 1 MB of commands a second" : null;
}

async function watch(
  master: Master,
  access: ServerAccess,
  listener: CallListener,
  signal: AbortSignal,
): Promise<WatchEnd> {
  const { createClient } = access;
  const buffer = await checkMonitorBuffer(master, createClient);
  if (buffer === null) return { kind: "disconnected", reason: "the server cannot be reached" };
  if (buffer.risk !== null) return { kind: buffer.isUnanswered ? "paused" : "refused", reason: buffer.risk };
  if (await isTooBusy(master, access, signal)) return { kind: "paused", reason: TOO_BUSY };

  const unsafe = new AbortController();
  const timer = setInterval(async () => {
    const latest = await checkMonitorBuffer(master, createClient).catch(() => null);
    if (latest?.risk && !latest.isUnanswered) unsafe.abort(latest.risk);
  }, BUFFER_CHECK_EVERY_MS).unref();
  let [excessBytes, countedAt] = [0, performance.now()];
  const linked = linkSignals([signal, unsafe.signal]);
  const result = await readCalls(master, access, {
    durationMs: Number.POSITIVE_INFINITY,
    maxBytes: Number.POSITIVE_INFINITY,
    signal: linked.signal,
    maySubscribe: true,
    listeners: [listener],
    async prepare({ names }) {
      // Behind NAT, only their name shows the connections that a console opened before the trace.
      const clients = await listClients(master, access);
      if (clients instanceof ClientList)
        for (const address of clients.listConsoleAddresses()) names.set(address, CONNECTION_NAME);
      return performance.now();
    },
    isFull(bytes) {
      const now = performance.now();
      excessBytes = bytes + Math.max(0, excessBytes - ((now - countedAt) * BYTES_PER_SECOND_MAX) / 1000);
      countedAt = now;
      return excessBytes > BURST_BYTES;
    },
  }).finally(() => {
    clearInterval(timer);
    linked.unlink();
  });
  if (unsafe.signal.aborted) return { kind: "refused", reason: String(unsafe.signal.reason) };
  if (result.kind === "unanswered") return { kind: "paused", reason: `MONITOR did not start (${result.reason})` };
  if (result.kind !== "ended")
    return { kind: "refused", reason: `MONITOR is unavailable (${result.reason}); ${NEEDED_RULES}` };
  if (result.endedBy !== "byte_limit") return { kind: "disconnected", reason: "the connection was closed" };
  return { kind: "paused", reason: excessBytes > BURST_BYTES ? TOO_BUSY : "the console fell behind the server" };
}

/**
 * Whether the application's traffic exceeds the budget for a continuous trace. INFO includes the console's own
 * commands, so a high rate is measured again, and an estimate of the console's share is subtracted.
 */
async function isTooBusy(master: Master, { reads, own }: ServerAccess, signal: AbortSignal): Promise<boolean> {
  if ((await estimateRate(master, reads)) <= BYTES_PER_SECOND_MAX) return false;
  const sentBefore = own.sentBytes;
  await sleep(RATE_PERIOD_MS, null, { signal, ref: false }).catch(() => null);
  const rate = await estimateRate(master, reads);
  const ownRate = (1000 * (own.sentBytes - sentBefore)) / RATE_PERIOD_MS;
  return rate - OWN_BYTE_WEIGHT * ownRate > BYTES_PER_SECOND_MAX;
}

/** The size of all commands per second, as the budget counts it; 0 without a reply. */
async function estimateRate(master: Master, reads: Connection): Promise<number> {
  const reply = await withinLimit(reads.send("INFO", "stats"), master.limits.readMs);
  const stats = reply.kind === "answer" ? String(reply.value) : "";
  const read = (name: string): number =>
    Number(new RegExp(`^instantaneous_${name}:([\\d.]+)`, "m").exec(stats)?.[1] ?? 0);
  return 1024 * read("input_kbps") + LINE_HEADER_BYTES * read("ops_per_sec");
}
