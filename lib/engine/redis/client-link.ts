import type { EventEmitter } from "node:events";
import type { Redis } from "ioredis";
import { Subscriber } from "./connection/subscriber";
import { withinLimit } from "./connection/time-limit";
import { Transport } from "./connection/transport";
import {
  type GivenClient,
  type IoredisClient,
  isIoredis,
  type NodeRedisClient,
  type Target,
  targetOf,
} from "./given-clients";

/** Sockets that several nodes of one server use together. */
export interface SharedSockets {
  readonly votes: Transport;
  readonly reads: Transport;
  readonly subscriber: Subscriber;
}

/** How long a request waits for a reconnecting client before the engine resolves the address itself, milliseconds. */
const CLIENT_TIMEOUT_MS = 250;

const links = new WeakMap<object, ClientLink>();
let linkCount = 0;

/**
 * The one link of a client object, or a new one for a URL. Connects to nothing yet.
 *
 * @throws as `targetOf`
 */
export function linkTo(client: GivenClient): ClientLink {
  if (typeof client === "string") return new ClientLink(client);
  // The constructor names what is wrong with a value that is no client, which the map would refuse as a key.
  return links.get(client) ?? links.getOrInsert(client, new ClientLink(client));
}

/** The engine's three sockets for one given client, which all `Redlock` instances share. */
export class ClientLink {
  readonly serial: number = ++linkCount;
  readonly target: Target;
  /** A Cluster has its own. */
  readonly sockets: SharedSockets | undefined;
  readonly #client: GivenClient;
  readonly #onReplace = new Set<() => void>();
  #followers = 0;
  #stopWatches: readonly (() => void)[] = [];
  #wasOpen = false;
  /** The client was already connecting when the engine got it, so no socket of the engine is older than that attempt. */
  #isFirstAttempt = false;
  /** The client's options when the sockets were last replaced. */
  #options: string | undefined;
  /** The sockets were replaced after the client lost its connection. */
  #isReplaced = false;
  #verifying: Promise<void> | null = null;
  #onReady: (() => void) | null = null;

  constructor(client: GivenClient) {
    this.#client = client;
    this.target = targetOf(client);
    if (this.target.kind === "cluster") return;
    const { createClient } = this.target;
    // A client object decides by its own socket how long the process lives.
    const isBackground = typeof client !== "string";
    this.sockets = {
      votes: new Transport(createClient, isBackground),
      reads: new Transport(createClient, true),
      subscriber: new Subscriber(createClient),
    };
    this.sockets.votes.onDropped = () => this.reconnect();
    if (typeof client === "string") return;
    this.#wasOpen = !isIoredis(client) && client.isOpen;
    this.#isFirstAttempt = isConnecting(client) && Reflect.get(client, "status") !== "reconnecting";
    this.#options = this.#readOptions();
    const events = client as unknown as EventEmitter;
    const endFirstAttempt = (): void => {
      this.#isFirstAttempt = false;
    };
    events.once("reconnecting", endFirstAttempt).once("end", endFirstAttempt);
    // Before the application's listeners, which may acquire a lock.
    events.prependListener("ready", () => this.#followConnect());
  }

  /** Whether the application has closed its client. One that has yet to connect is not closed. */
  get isClosed(): boolean {
    const client = this.#client;
    if (typeof client === "string") return false;
    if (!isIoredis(client)) return this.#wasOpen && !client.isOpen;
    // After `disconnect()` between two attempts, ioredis stays "reconnecting" and emits nothing.
    return (
      client.status === "end" || (client.status === "reconnecting" && Reflect.get(client, "manuallyClosing") === true)
    );
  }

  /** The client has no connection, and its next one may lead elsewhere than the engine's sockets. */
  get isInDoubt(): boolean {
    const client = this.#client;
    if (typeof client === "string" || isConnected(client) || this.isClosed) return false;
    return this.#isAwaitingClient || this.#options !== this.#readOptions();
  }

  get #isAwaitingClient(): boolean {
    const client = this.#client;
    if (typeof client === "string" || this.#isReplaced || this.#isFirstAttempt) return false;
    return this.sockets?.votes.isReady === true && isConnecting(client);
  }

  /** Ends the doubt: waits briefly for a client that is connecting, and otherwise replaces the sockets. Never rejects. */
  async verify(): Promise<void> {
    if (this.#isAwaitingClient) {
      this.#verifying ??= this.#waitForClient().then((isReady) => {
        this.#verifying = null;
        this.#isReplaced = !isReady;
        if (!isReady) this.#replace();
      });
      await this.#verifying;
    }
    if (this.isInDoubt) this.#replace();
  }

  /** Calls back just before the sockets are replaced to follow the client. @returns removes the listener */
  onReplace(listener: () => void): () => void {
    this.#onReplace.add(listener);
    return () => void this.#onReplace.delete(listener);
  }

  /** Follows each switch that the client's Sentinels announce, for as long as any caller wants it. @returns ends this caller's wish */
  followSwitches(): () => void {
    const followed = this.target.kind === "master" ? this.target.followed : undefined;
    if (++this.#followers === 1) this.#stopWatches = followed?.watchSwitches(() => this.#replace()) ?? [];
    return () => {
      if (--this.#followers === 0) for (const stop of this.#stopWatches) stop();
    };
  }

  async #waitForClient(): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<true>();
    this.#onReady = () => resolve(true);
    return (await withinLimit(promise, CLIENT_TIMEOUT_MS)) === true;
  }

  /** Replaces all sockets, since the address may lead to another server now. */
  reconnect(): void {
    this.sockets?.votes.drop();
    this.sockets?.reads.drop();
    this.sockets?.subscriber.reconnect();
  }

  /** An unchanged address proves nothing: a proxy or a DNS name may send new connections to another server while the old one stays up. */
  #followConnect(): void {
    if (!this.#isFirstAttempt) this.#replace();
    this.#wasOpen = true;
    this.#isFirstAttempt = false;
    this.#isReplaced = false;
    this.#onReady?.();
    this.sockets?.votes.connectNow();
    this.sockets?.reads.connectNow();
  }

  #replace(): void {
    this.#options = this.#readOptions();
    for (const listener of [...this.#onReplace]) listener();
    this.sockets?.votes.drop();
    this.sockets?.reads.drop();
    // Messages would be lost meanwhile. A subscriber that knows its server follows the votes when they have moved.
    if (this.sockets?.subscriber.runId === null) this.sockets.subscriber.reconnect();
  }

  #readOptions(): string | undefined {
    return this.target.kind === "master" ? this.target.followed?.describeOptions() : undefined;
  }
}

function isConnected(client: IoredisClient | NodeRedisClient): boolean {
  // node-redis 4.0 has no `isReady`.
  if (!isIoredis(client)) return Reflect.get(client, "isReady") ?? Reflect.get(client, "isOpen");
  return client.status === "ready" && (client as Partial<Redis>).stream?.writable === true;
}

function isConnecting(client: IoredisClient | NodeRedisClient): boolean {
  if (isConnected(client)) return false;
  if (!isIoredis(client)) return client.isOpen;
  return client.status !== "wait" && client.status !== "end" && Reflect.get(client, "manuallyClosing") !== true;
}
