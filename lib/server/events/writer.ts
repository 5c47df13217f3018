import { countDrops, STREAM_PING_MS } from "@/lib/contract";
import { type Clocks, linkSignals, repeat } from "@/lib/engine/core";
import { log } from "../telemetry/log";
import type { StreamSlot } from "./quota";

/** How long a browser waits before it reconnects, milliseconds. */
const RETRY_MS = 1000;
/** A client with more unread bytes is disconnected: it reconnects and gets a snapshot, which is less to read. */
const BACKLOG_BYTES_MAX = 8 * 1024 * 1024;
/** A client with more unread bytes counts as behind. */
const BEHIND_BYTES = 64 * 1024;

const HEADERS = {
  "content-type": "text/event-stream; charset=utf-8",
  // no-transform: a proxy that compresses would hold events back.
  "cache-control": "no-cache, no-transform",
  "x-accel-buffering": "no",
};

/** What a stream needs of the console. */
interface StreamSource extends Clocks {
  readonly slot: StreamSlot;
  /** Each aborts when the client disconnects or the console ends. */
  readonly leaving: readonly AbortSignal[];
  /** Id for an event without one: higher than every id before. */
  newId(): number;
  /** An event's data as this client may see it. */
  show?(data: object): object;
}

export interface OutgoingEvent {
  readonly id?: number;
  readonly name: string;
  readonly data: object;
}

/** Writes events to one client until it disconnects or has too many unread bytes. */
export interface EventWriter {
  send(event: OutgoingEvent): void;
  /** Runs expensive work in this client's turn. An error ends the stream. @returns null if the stream has ended */
  schedule<Result>(task: () => Result): Promise<Result | null>;
  end(): void;
  hasEnded(): boolean;
  /** The client has unread bytes. */
  readonly isBehind: boolean;
  /** Calls back once, when nothing can be sent any more. */
  onEnd(listener: () => void): void;
}

/** One event goes to many clients: it is encoded once, with its id, and they share the bytes. */
const encoded = new WeakMap<object, { readonly name: string; readonly bytes: Uint8Array }>();
const encoder = new TextEncoder();
const PING = encoder.encode(": ping\n");

/**
 * Server-sent events, with a ping at least every `STREAM_PING_MS`.
 *
 * @param begin starts writing; what it throws ends the stream
 */
export function serverSentEvents(
  { slot, leaving, newId, clock, wallClock, show = (data) => data }: StreamSource,
  begin: (writer: EventWriter) => Promise<void>,
): Response {
  const { signal: gone, unlink } = linkSignals(leaving);
  const listeners = new Set<() => void>();
  let isEnded = false;
  let controller: ReadableStreamDefaultController<Uint8Array>;
  const freeBytes = (): number => controller.desiredSize ?? 0;
  const stopWriting = (): void => {
    isEnded = true;
    for (const listener of listeners) if (listeners.delete(listener)) listener();
  };
  const close = (): void => {
    stopWriting();
    unlink();
    slot.release();
    closeQuietly(controller);
  };
  const fail = (error: unknown): void => {
    log("error", "An event stream failed.", {}, error);
    writer.end();
  };
  const send = (encode: () => Uint8Array): void => {
    if (isEnded) return;
    if (freeBytes() > 0) controller.enqueue(encode());
    else {
      countDrops("event_streams");
      writer.end();
    }
  };
  const writer: EventWriter = {
    send: ({ id, name, data }) => send(() => bytesOf(name, show(data), () => id ?? newId())),
    schedule: (task) =>
      new Promise((resolve) => {
        const abandon = (): void => resolve(null);
        writer.onEnd(abandon);
        slot.schedule(() => {
          try {
            if (!isEnded) resolve(task());
            listeners.delete(abandon);
          } catch (error) {
            fail(error);
          }
        });
      }),
    // Unread bytes keep their slot, or a client that never reads could fill the memory with ended streams.
    end: () => (writer.isBehind ? stopWriting() : close()),
    hasEnded: () => isEnded,
    get isBehind() {
      return freeBytes() < BACKLOG_BYTES_MAX - BEHIND_BYTES;
    },
    onEnd(listener) {
      if (isEnded) listener();
      else listeners.add(listener);
    },
  };
  const body = new ReadableStream<Uint8Array>(
    {
      start(given) {
        controller = given;
        if (gone.aborted) return close();
        gone.addEventListener("abort", close);
        send(() => encoder.encode(`retry: ${RETRY_MS}\n\n`));
        const stopPings = repeat(clock, STREAM_PING_MS, () => {
          send(() => PING);
          writer.send({ name: "ping", data: { readAt: wallClock() } });
        });
        writer.onEnd(stopPings);
        begin(writer).catch(fail);
      },
      pull() {
        if (isEnded) writer.end();
      },
      cancel: close,
    },
    new ByteLengthQueuingStrategy({ highWaterMark: BACKLOG_BYTES_MAX }),
  );
  return new Response(body, { headers: HEADERS });
}

/** The answer to HEAD where GET is a stream: otherwise a stream would be opened and never read. */
export function streamHead(): Response {
  return new Response(null, { headers: { "content-type": HEADERS["content-type"] } });
}

function bytesOf(name: string, data: object, id: () => number): Uint8Array {
  const known = encoded.get(data);
  if (known?.name === name) return known.bytes;
  const bytes = encoder.encode(`id: ${id()}\nevent: ${name}\ndata: ${JSON.stringify(data)}\n\n`);
  encoded.set(data, { name, bytes });
  return bytes;
}

function closeQuietly(controller: ReadableStreamDefaultController<Uint8Array>): void {
  try {
    controller.close();
  } catch {
    // The client closed it first.
  }
}
