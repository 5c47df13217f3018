import { clearInterval, performance, setInterval } from "../timers";
import { type ClientFactory, Connection, DOWN_AFTER_MS, type Reply, type Send } from "./connection";
import { hasAnswered } from "./connection-reason";
import { readRunId } from "./run-id";
import { Transport } from "./transport";

/** Null: the subscription has begun or resumed, and messages before it are lost. */
type Listener = (message: string | null) => void;

/** After this time without a message, `checkIfQuiet` sends a PING, milliseconds. */
const QUIET_MS = 1000;

/** Channels without listeners stay subscribed for the next one, and are removed at this interval, milliseconds. */
const LINGER_MS = 10_000;

/** No call waits for a subscription, so even an unanswered command does not keep the process alive. */
class UnreferencedTransport extends Transport {
  override hold(): void {}
  override release(): void {}
}

/**
 * All subscriptions on one server. The connection exists only while there are any, and does not keep the process alive.
 *
 * Commands are in lower case, because ioredis allows no other spelling on a subscribed connection.
 */
export class Subscriber {
  /** Of the server of the last handshake; null when unknown. */
  runId: string | null = null;
  readonly #createClient: ClientFactory;
  readonly #transport: Transport;
  readonly #channels = new Map<string, Set<Listener>>();
  /** Channels requested on the current socket. */
  #requested = new Set<string>();
  readonly #replies = new Map<string, Reply>();
  readonly #onLostHandshake = new Set<() => void>();
  #connection: Connection | null = null;
  #wasOpen = false;
  #messageAt = Number.NEGATIVE_INFINITY;
  #usedAt = Number.NEGATIVE_INFINITY;
  #sweep: NodeJS.Timeout | undefined;

  constructor(createClient: ClientFactory) {
    this.#createClient = (safe) =>
      createClient(safe).on("message", (channel: unknown, message: unknown) => {
        this.#messageAt = performance.now();
        this.#notify(String(channel), String(message));
      });
    this.#transport = new UnreferencedTransport(this.#createClient, true);
  }

  /** @returns removes the listener */
  subscribe(channel: string, listener: Listener): () => void {
    const listeners = this.#channels.getOrInsert(channel, new Set()).add(listener);
    this.#usedAt = performance.now();
    this.#connection ??= this.#open();
    if (!this.#requested.has(channel)) this.#request(channel);
    return () => void listeners.delete(listener);
  }

  get isOpen(): boolean {
    return this.#connection?.isOpen ?? false;
  }

  /** The reply to SUBSCRIBE on the open connection, if it has arrived. */
  findReply(channel: string): Reply | undefined {
    return this.isOpen ? this.#replies.get(channel) : undefined;
  }

  /** Calls back when a server accepted the connection and closed it instead of replying. @returns removes the listener */
  onLostHandshake(listener: () => void): () => void {
    this.#onLostHandshake.add(listener);
    return () => void this.#onLostHandshake.delete(listener);
  }

  reconnect(): void {
    this.#transport.drop();
  }

  async closeIfUnused(): Promise<void> {
    if ([...this.#channels.values()].some(({ size }) => size > 0)) return;
    const connection = this.#connection;
    clearInterval(this.#sweep);
    this.#connection = null;
    this.#wasOpen = false;
    this.#channels.clear();
    this.#requested.clear();
    this.runId = null;
    await connection?.close();
  }

  #open(): Connection {
    this.#sweep = setInterval(() => this.#removeUnused(), LINGER_MS).unref();
    return new Connection({
      createClient: this.#createClient,
      transport: this.#transport,
      silentAfterMs: () => DOWN_AFTER_MS,
      onConnect: async (send) => {
        this.#requested = new Set(this.#channels.keys());
        this.#replies.clear();
        const info = send("info", "server");
        // One per command, so that a channel that the ACL denies does not fail the others.
        const replies = await Promise.all([...this.#requested].map((channel) => this.#sendSubscribe(send, channel)));
        const server = await info;
        const lost = [server, ...replies].find((reply) => !hasAnswered(reply));
        if (lost !== undefined) for (const listener of [...this.#onLostHandshake]) listener();
        else this.runId = server.kind === "answer" ? readRunId(String(server.value)) : null;
        return lost ?? { kind: "answer", value: null };
      },
      onChange: () => this.#onChange(),
    });
  }

  async #sendSubscribe(send: Send, channel: string): Promise<Reply> {
    this.#replies.delete(channel);
    const reply = await send("subscribe", channel);
    if (hasAnswered(reply)) this.#replies.set(channel, reply);
    return reply;
  }

  #request(channel: string): void {
    if (!this.#connection?.isOpen) return;
    this.#requested.add(channel);
    void this.#sendSubscribe(this.#connection.send, channel).then(() => this.#notify(channel, null));
  }

  #onChange(): void {
    const wasOpen = this.#wasOpen;
    this.#wasOpen = this.#connection?.isOpen ?? false;
    if (wasOpen || !this.#wasOpen) return;
    for (const channel of [...this.#channels.keys()]) {
      if (this.#requested.has(channel)) this.#notify(channel, null);
      else this.#request(channel);
    }
  }

  #removeUnused(): void {
    if (performance.now() - this.#usedAt > LINGER_MS) void this.closeIfUnused();
    // The next listener tries a refused channel again.
    for (const [channel, { kind }] of this.#replies) if (kind === "error") this.#requested.delete(channel);
    // The newest channel stays, so that the connection never leaves subscriber mode.
    const unused = [...this.#channels].slice(0, -1).flatMap(([channel, { size }]) => (size === 0 ? [channel] : []));
    for (const channel of unused) {
      this.#channels.delete(channel);
      this.#replies.delete(channel);
      // One per command: the server replies once per channel.
      if (this.#requested.delete(channel)) void this.#connection?.send("unsubscribe", channel);
    }
  }

  #notify(channel: string, message: string | null): void {
    for (const listener of [...(this.#channels.get(channel) ?? [])]) listener(message);
  }

  /** A subscribed connection sends nothing by itself, so a server that has disappeared would not be noticed. */
  checkIfQuiet(): void {
    const connection = this.#connection;
    if (connection === null) return;
    const isQuiet = performance.now() - Math.max(this.#messageAt, connection.lastAnswerAt ?? 0) > QUIET_MS;
    if (isQuiet && !connection.hasUnanswered) void connection.send("ping");
  }
}
