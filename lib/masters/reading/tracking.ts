import {
  type ClientFactory,
  Connection,
  type Reply,
  resourceOf,
  type Send,
  type TimeLimits,
} from "@/lib/engine/redis/node-api";
import type { ChangeFeed, ChangeListener } from "../master";
import { OTHER_SERVER, type ReadServer, requestRunId } from "../read-server";
import { isRefusal } from "../refusal";
import { switchToResp3 } from "./resp3";
import { describeUnboundedBuffer, readBufferLimits } from "./tracking-buffer";

export interface TrackingSetup {
  readonly createClient: ClientFactory;
  readonly limits: TimeLimits;
  readonly server: Pick<ReadServer, "createCheck">;
  /** Changes of keys with these prefixes are reported; no prefix may begin with another. None: every key. */
  readonly prefixes: readonly string[];
  readonly listener: ChangeListener;
}

/** The channel on which a RESP2 connection receives changes. */
const CHANNEL = "__redis__:invalidate";
/** After so many keys the next ones wait for a turn of the event loop, so that requests and timers also run during a burst of changes. */
const KEYS_PER_TURN = 1000;
/** Memory limit for queued messages, enough for about 400,000 keys. Beyond it the whole queue is dropped. */
const QUEUED_BYTES_MAX = 64 * 2 ** 20;
/** Estimated memory overhead of one queued message or key, excluding the key's name. */
const ENTRY_BYTES = 128;
/** Permissions and limits can change while the connection is open. */
const BUFFER_CHECK_EVERY_MS = 60_000;

/**
 * The changes on one master by `CLIENT TRACKING … BCAST`, on a connection of its own: over RESP3, or else over RESP2 with a redirect to itself.
 *
 * So there is no second connection that could be lost unnoticed, and the reply to a PING proves that all changes before it were received.
 * A lost connection is made again, and tracking is enabled again. So is one to another server than the node reads.
 */
export class Tracking implements ChangeFeed {
  readonly #setup: TrackingSetup;
  readonly #connection: Connection;
  /** Whether tracking is on, so that every change is reported to the listener. */
  #isArmed = false;
  #refusal: string | null = null;
  /** Ends the connection unless it reaches the server that the node reads. @returns whether it does */
  #checkServer: () => Promise<boolean> = async () => false;
  #isOnOtherServer = false;
  #isClosed = false;
  #isSubscribed = false;
  /**
   * When the output buffer limits are checked next, monotonic. Infinite over RESP2, where a subscriber cannot read
   * settings.
   */
  #nextBufferCheckAt = Number.POSITIVE_INFINITY;
  /** Counts how often tracking was enabled, so that a fence cannot span two connections. */
  #epoch = 0;
  /** Messages that are not passed on yet, and fences that wait for those before them. */
  #queue: (readonly unknown[] | null | (() => void))[] = [];
  #queuedBytes = 0;
  #keysLeft = KEYS_PER_TURN;
  #nextTurn: NodeJS.Immediate | null = null;

  constructor(setup: TrackingSetup) {
    this.#setup = setup;
    let client: ReturnType<ClientFactory>;
    this.#connection = new Connection({
      createClient: (safe) => {
        client = setup.createClient(safe);
        client.on("messageBuffer", (_channel: unknown, message: unknown) => this.#received(message));
        return client;
      },
      silentAfterMs: () => setup.limits.readMs,
      onConnect: (send) => this.#arm(client, send),
      onChange: () => this.#review(),
    });
  }

  async fence(isAfterReading = false): Promise<boolean> {
    const epoch = this.#epoch;
    if (this.#isArmed && performance.now() >= this.#nextBufferCheckAt) void this.#recheckBuffer();
    // The server sends changes before it waits for the next requests, so perhaps just after the reply to the first PING.
    // The reply to a reading can take the place of that reply.
    const pings = isAfterReading ? 1 : 2;
    for (let ping = 0; ping < pings; ping += 1) {
      if (!this.#isArmed || this.#epoch !== epoch) return false;
      const reply = await this.#connection.send("ping");
      // A server that cannot save to disk refuses PING, but still reports changes.
      if (reply.kind !== "answer" && !(reply.kind === "error" && reply.reason.startsWith("MISCONF"))) return false;
    }
    if (!(await this.#checkServer())) return false;
    await new Promise<void>((resolve) => {
      this.#queue.push(resolve);
      this.#drainQueue();
    });
    return this.#isArmed && this.#epoch === epoch;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#isArmed = false;
    await this.#connection.close();
  }

  /**
   * Enables tracking on a new connection. Commands are in lower case, because ioredis recognizes `subscribe` and `ping`
   * only in that form.
   */
  async #arm(client: ReturnType<ClientFactory>, send: Send): Promise<Reply> {
    this.#refusal = null;
    this.#isOnOtherServer = false;
    const isResp3 = await switchToResp3(client, send, (keys) => this.#received(keys));
    const id = isResp3 ? null : await send("client", "ID");
    if (id !== null && id.kind !== "answer") return this.#noteRefusal(id, "CLIENT ID");
    const redirect = id === null ? [] : ["REDIRECT", Number(id.value)];
    const prefixes = this.#setup.prefixes.flatMap((prefix) => ["PREFIX", prefix]);
    const tracking = await send("client", "TRACKING", "ON", ...redirect, "BCAST", ...prefixes);
    if (tracking.kind !== "answer") return this.#noteRefusal(tracking, "CLIENT TRACKING");
    const [limits, runId] = await Promise.all([readBufferLimits(send), requestRunId(send)]);
    const isReadServer = this.#setup.server.createCheck(runId);
    this.#checkServer = async () => {
      if (await isReadServer()) return true;
      this.#isOnOtherServer = true;
      client.stream.destroy();
      return false;
    };
    if (!(await this.#checkServer())) return { kind: "lost", reason: OTHER_SERVER };
    // RESP3 needs no subscription, but the server limits a subscriber's output buffer and does not close it as idle.
    const subscribed = await send("subscribe", CHANNEL);
    this.#isSubscribed = subscribed.kind === "answer";
    if (!this.#isSubscribed && !(isResp3 && isRefusal(subscribed)))
      return this.#noteRefusal(subscribed, `SUBSCRIBE ${CHANNEL}`);
    this.#nextBufferCheckAt = isResp3 ? performance.now() + BUFFER_CHECK_EVERY_MS : Number.POSITIVE_INFINITY;
    this.#setup.listener.bufferChecked?.(describeUnboundedBuffer(limits, this.#isSubscribed));
    return tracking;
  }

  async #recheckBuffer(): Promise<void> {
    this.#nextBufferCheckAt = performance.now() + BUFFER_CHECK_EVERY_MS;
    const epoch = this.#epoch;
    const { send } = this.#connection;
    const limits = await readBufferLimits(send);
    const isSubscribed = this.#isSubscribed || (await send("subscribe", CHANNEL)).kind === "answer";
    if (!this.#isArmed || this.#epoch !== epoch) return;
    this.#isSubscribed = isSubscribed;
    this.#setup.listener.bufferChecked?.(describeUnboundedBuffer(limits, isSubscribed));
  }

  #noteRefusal(reply: Reply, command: string): Reply {
    if (reply.kind === "error") this.#refusal = `${command} is refused: ${reply.reason}`;
    return reply;
  }

  #review(): void {
    if (this.#isClosed) return;
    if (this.#refusal !== null) {
      const reason = this.#refusal;
      void this.close();
      this.#setup.listener.lost(reason, true);
    } else if (this.#connection.isOpen && !this.#isArmed) {
      this.#isArmed = true;
      this.#epoch += 1;
      this.#setup.listener.armed();
    } else if (!this.#connection.isOpen) {
      this.#isArmed = false;
      this.#setup.listener.lost(this.#isOnOtherServer ? OTHER_SERVER : this.#connection.reason, false);
    }
  }

  #received(message: unknown): void {
    // Any other message was published to this channel by a client.
    if (message !== null && !Array.isArray(message)) return;
    this.#queue.push(message);
    this.#queuedBytes += measureBytes(message);
    if (this.#queuedBytes > QUEUED_BYTES_MAX) this.#dropQueue();
    else this.#drainQueue();
  }

  /**
   * Discards all queued messages. The listener is told as for a lost connection, and pending fences resolve to false.
   */
  #dropQueue(): void {
    let keys = 0;
    for (const next of this.#queue.splice(0)) {
      if (typeof next === "function") next();
      else keys += next?.length ?? 1;
    }
    this.#queuedBytes = 0;
    if (!this.#isArmed) return;
    this.#isArmed = false;
    this.#setup.listener.dropped?.(keys);
    this.#setup.listener.lost("changes arrived faster than they could be processed", false);
    this.#review();
  }

  #drainQueue(): void {
    while (this.#queue.length > 0 && this.#keysLeft > 0) {
      const next = this.#queue.shift();
      if (typeof next === "function") next();
      else if (next !== undefined) this.#reportChanges(next);
    }
    if (this.#keysLeft > 0) return;
    this.#nextTurn ??= setImmediate(() => {
      this.#nextTurn = null;
      this.#keysLeft = KEYS_PER_TURN;
      this.#drainQueue();
    });
  }

  /** @param keys null: the node was flushed */
  #reportChanges(keys: readonly unknown[] | null): void {
    this.#queuedBytes -= measureBytes(keys);
    this.#keysLeft -= keys?.length ?? 0;
    if (!this.#isArmed) return;
    if (keys === null) {
      this.#setup.listener.changed(null);
      return;
    }
    const resources: string[] = [];
    for (const key of keys) if (key instanceof Buffer) resources.push(resourceOf(key.toString("latin1")));
    this.#setup.listener.changed(resources);
  }
}

function measureBytes(keys: readonly unknown[] | null): number {
  let bytes = ENTRY_BYTES;
  for (const key of keys ?? []) bytes += ENTRY_BYTES + (key instanceof Buffer ? key.length : 0);
  return bytes;
}
