import type { Socket } from "node:net";
import { type MonitorLine, MonitorLines } from "@/lib/trace/effect";
import { isRefusal } from "../refusal";
import { LIMITING_CHANNEL } from "./monitor-buffer";

export interface MonitorLimits {
  readonly durationMs: number;
  readonly maxBytes: number;
  /** Counts the bytes toward `maxBytes`, which several servers can share. */
  readonly received?: { bytes: number } | undefined;
  readonly signal: AbortSignal;
  /** Called whenever lines arrive. If it returns true, the trace ends as if its duration had passed. */
  readonly isDone?: (() => boolean) | undefined;
}

export type MonitorEnd = "duration" | "byte_limit" | "cancelled" | "connection_lost";

export type MonitorResult =
  | {
      readonly kind: "ended";
      readonly endedBy: MonitorEnd;
      readonly durationMs: number;
      readonly isSubscribed: boolean;
    }
  | MonitorFailure;

/** Only `refused` says anything about permissions or support. */
export interface MonitorFailure {
  readonly kind: "refused" | "unanswered";
  readonly reason: string;
}

interface LineListener {
  started(): void;
  received(line: MonitorLine): "full" | undefined;
  /** Called when nothing has followed a whole line for `quietMs`. */
  wentQuiet(): void;
  readonly quietMs: number;
}

const MONITOR = "*1\r\n$7\r\nMONITOR\r\n";
/** After MONITOR, this puts the connection under the server's buffer limit for subscribers. The lines keep coming. */
const SUBSCRIBE = `*2\r\n$9\r\nSUBSCRIBE\r\n$${LIMITING_CHANNEL.length}\r\n${LIMITING_CHANNEL}\r\n`;
/** Starts the reply to SUBSCRIBE: an array, or a push in RESP3. */
const SUBSCRIBED = /^[*>]3/;
const END_MESSAGE = "redlock-console:end-of-trace";
const PING = `*2\r\n$4\r\nPING\r\n$${END_MESSAGE.length}\r\n${END_MESSAGE}\r\n`;
/** A line of the reply to that PING, or of its refusal. */
const PONG = /end-of-trace|^-/;
/** How long the server has to confirm the start of a trace, and its end. */
const REPLY_TIMEOUT_MS = 3000;
/** After reading for this time, the trace lets other work run. With less, the lines of the console's own scan would pile up. */
const SLICE_MS = 10;

/**
 * Takes over an idle, authenticated socket, runs MONITOR on it and destroys it at the end.
 *
 * ioredis' monitor mode is not used: it buffers lines of any size, and it puts a line that arrives together with the OK into an error message.
 */
export function monitor(
  socket: Socket,
  limits: MonitorLimits & { readonly maySubscribe: boolean },
  listener: LineListener,
): Promise<MonitorResult> {
  return new Promise((resolve, reject) => {
    let startedAt: number | null = null;
    let isSubscribed = limits.maySubscribe;
    let awaitsSubscription = limits.maySubscribe;
    let awaitsPong = false;
    let bytes = 0;
    const { received = { bytes: 0 } } = limits;
    let busyMs = 0;
    const lines = new MonitorLines();
    const quietTimer = setTimeout(() => {
      const bytesBefore = bytes;
      // After a stall, the rest may be waiting in the socket.
      setImmediate(() => {
        if (bytes === bytesBefore && !lines.isInLine && socket.readableLength === 0 && !socket.destroyed)
          attempt(listener.wentQuiet);
      });
    }, listener.quietMs);
    // After a stall of this process, the reply may be waiting in the socket.
    const giveUp = (): void => {
      if (startedAt === null) finish({ kind: "unanswered", reason: "no response" });
    };
    let timer = setTimeout(() => setImmediate(giveUp), REPLY_TIMEOUT_MS);

    function stop(): void {
      clearTimeout(quietTimer);
      clearTimeout(timer);
      limits.signal.removeEventListener("abort", cancel);
      socket.off("data", receive).off("close", closed).destroy();
    }
    function finish(result: MonitorResult): void {
      stop();
      resolve(result);
    }
    function end(endedBy: MonitorEnd): void {
      finish({
        kind: "ended",
        endedBy,
        isSubscribed,
        durationMs: startedAt === null ? 0 : Math.round(performance.now() - startedAt),
      });
    }
    function cancel(): void {
      end("cancelled");
    }
    function closed(): void {
      if (startedAt === null)
        finish({ kind: "unanswered", reason: "the connection was closed, as some proxies do for MONITOR" });
      else end("connection_lost");
    }
    function start(reply: string): void {
      if (!reply.startsWith("+OK")) {
        const reason = reply.startsWith("-") ? reply.slice(1, 200).trim() : "unexpected response";
        finish({ kind: isRefusal({ kind: "error", reason }) ? "refused" : "unanswered", reason });
        return;
      }
      startedAt = performance.now();
      clearTimeout(timer);
      if (Number.isFinite(limits.durationMs)) timer = setTimeout(requestEnd, limits.durationMs);
      listener.started();
    }
    /**
     * The reply to a PING follows every line that the server has buffered, so only that reply proves the trace complete.
     * A server that is printing a large value sends nothing for seconds, and may then close the connection.
     */
    function requestEnd(): void {
      awaitsPong = true;
      socket.write(PING);
      timer = setTimeout(() => setImmediate(() => end("connection_lost")), REPLY_TIMEOUT_MS);
    }
    /**
     * After a refused SUBSCRIBE the server's buffer is unlimited, so only a trace of limited duration goes on. Any other
     * error answers the AUTH that the socket's client sends when its `password_file` changes, and the earlier login stays.
     */
    function noteError(): void {
      if (!awaitsSubscription) return;
      awaitsSubscription = false;
      isSubscribed = false;
      if (!Number.isFinite(limits.durationMs))
        finish({ kind: "refused", reason: "the server cannot limit its buffer" });
    }
    function receive(chunk: Buffer): void {
      const receivedAt = performance.now();
      quietTimer.refresh();
      attempt(() => readLines(chunk));
      busyMs += performance.now() - receivedAt;
      if (busyMs < SLICE_MS) return;
      busyMs = 0;
      socket.pause();
      setImmediate(() => socket.resume());
    }
    function attempt(work: () => void): void {
      try {
        work();
      } catch (error) {
        // An exception in a socket's listener would end the process.
        stop();
        reject(error);
      }
    }
    function readLines(chunk: Buffer): void {
      for (const line of lines.read(chunk)) {
        if (socket.destroyed) break;
        if (SUBSCRIBED.test(line.head)) awaitsSubscription = false;
        if (startedAt === null) start(line.head);
        else if (awaitsPong && !awaitsSubscription && PONG.test(line.head)) end("duration");
        else if (line.head.startsWith("-")) noteError();
        else if (listener.received(line) === "full") end("byte_limit");
      }
      bytes += chunk.length;
      received.bytes += chunk.length;
      if (received.bytes >= limits.maxBytes) end("byte_limit");
      else if (startedAt !== null && limits.isDone?.()) end("duration");
    }

    limits.signal.addEventListener("abort", cancel);
    if (limits.signal.aborted) cancel();
    else
      socket
        .removeAllListeners("data")
        .on("data", receive)
        .on("close", closed)
        .write(isSubscribed ? MONITOR + SUBSCRIBE : MONITOR);
  });
}
