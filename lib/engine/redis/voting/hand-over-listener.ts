import type { HandOver } from "@/lib/engine/core";
import { type ClientFactory, Connection, type Reply, type Send } from "../connection/connection";
import type { TimeLimits } from "../connection/node-limits";
import type { ServerTime } from "../guard/server-time";
import { HANDED_CHANNEL } from "../scripts/keys";

interface ListenerSetup {
  readonly createClient: ClientFactory;
  readonly limits: TimeLimits;
  /** The server's clock. */
  readonly time: ServerTime;
}

type OnHandOver = (round: number | null) => void;

/** After this time without a message the connection is checked with a PING, milliseconds. */
const QUIET_MS = 1000;

/**
 * Notifies the waiters of this process when a key was handed to them on one node. They share one connection, which the first waiter opens.
 *
 * Messages published while the connection is closed are lost. When it is open again every waiter is called with null, and tries to acquire.
 */
export class HandOverListener implements HandOver {
  readonly #setup: ListenerSetup;
  readonly #listeners = new Map<string, OnHandOver>();
  readonly #channels = new Set<string>();
  #connection: Connection | null = null;
  #wasOpen = false;
  /** Time of the last message, monotonic. */
  #messageAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(setup: ListenerSetup) {
    this.#setup = setup;
  }

  now(): number | null {
    return this.#setup.time.latest(performance.now());
  }

  listen(waiter: string, onHandOver: OnHandOver): () => void {
    if (this.#isClosed) return () => {};
    this.#listeners.set(waiter, onHandOver);
    const channel = `${HANDED_CHANNEL}:${waiter.split("-", 1)[0]}`;
    const isNew = !this.#channels.has(channel);
    this.#channels.add(channel);
    const connection = this.#connection;
    if (connection === null) this.#connection = this.#open();
    else if (isNew) void this.#subscribe(connection.send, [channel]).then(() => this.#notifyAll());
    else this.#checkIfQuiet(connection);
    return () => this.#listeners.delete(waiter);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#listeners.clear();
    await this.#connection?.close();
  }

  #open(): Connection {
    return new Connection({
      createClient: (safe) => {
        const client = this.#setup.createClient(safe);
        client.on("message", (_channel: unknown, message: unknown) => this.#onMessage(String(message)));
        return client;
      },
      silentAfterMs: () => this.#setup.limits.voteMs,
      onConnect: (send) => this.#subscribe(send, [...this.#channels]),
      onChange: () => this.#onChange(),
    });
  }

  /** In lower case, because ioredis treats only `subscribe` and `ping` as allowed on a subscribed connection. */
  #subscribe(send: Send, channels: readonly string[]): Promise<Reply> {
    return send("subscribe", ...channels);
  }

  #onChange(): void {
    const isOpen = this.#connection?.isOpen ?? false;
    if (isOpen && !this.#wasOpen) this.#notifyAll();
    this.#wasOpen = isOpen;
  }

  #notifyAll(): void {
    for (const onHandOver of [...this.#listeners.values()]) onHandOver(null);
  }

  #onMessage(message: string): void {
    this.#messageAt = performance.now();
    const [waiter = "", round] = message.split(" ");
    this.#listeners.get(waiter)?.(Number(round));
  }

  /** A subscribed connection sends nothing by itself, so a server that has disappeared would not be noticed. */
  #checkIfQuiet(connection: Connection): void {
    const isQuiet = performance.now() - Math.max(this.#messageAt, connection.lastAnswerAt ?? 0) > QUIET_MS;
    if (isQuiet && !connection.hasUnanswered) void connection.send("ping");
  }
}
