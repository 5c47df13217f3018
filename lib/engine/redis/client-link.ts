import type { Redis } from "ioredis";
import { Subscriber } from "./connection/subscriber";
import { withinLimit } from "./connection/time-limit";
import { Transport } from "./connection/transport";
import { type GivenClient, isIoredis, type Target, targetOf } from "./given-clients";
import type { SharedSockets } from "./voting-node";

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
  const link = links.get(client) ?? new ClientLink(client);
  links.set(client, link);
  return link;
}

/** The engine's three sockets for one given client, which all `Redlock` instances share. */
export class ClientLink {
  readonly serial: number = ++linkCount;
  readonly target: Target;
  /** A Cluster has its own. */
  readonly sockets: SharedSockets | undefined;
  readonly #client: GivenClient;
  #wasOpen = false;
  #peer: string | null = null;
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
    if (typeof client === "string") return;
    this.#wasOpen = !isIoredis(client) && client.isOpen;
    this.#peer = readPeer(client);
    // Before the application's listeners, which may acquire a lock.
    (client as Partial<Redis>).prependListener?.("ready", () => this.#followReconnect());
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

  /** The client is between two connections, so the engine's socket may lead to a server that the client has left. */
  get isInDoubt(): boolean {
    const client = this.#client;
    if (typeof client === "string" || this.#isReplaced || !this.sockets?.votes.isReady) return false;
    if (!isIoredis(client)) return this.#wasOpen && client.isOpen && Reflect.get(client, "isReady") === false;
    if (client.status === "ready" && (client as Partial<Redis>).stream?.writable) return false;
    return this.#peer !== null && client.status !== "end" && Reflect.get(client, "manuallyClosing") !== true;
  }

  /** Waits briefly for the client, and replaces the sockets unless it has returned to the same server. Never rejects. */
  verify(): Promise<void> {
    this.#verifying ??= this.#waitForClient().then((isReady) => {
      this.#verifying = null;
      this.#isReplaced = !isReady;
      if (!isReady || this.#peer === null) this.reconnect();
    });
    return this.#verifying;
  }

  async #waitForClient(): Promise<boolean> {
    const ready = new Promise<boolean>((resolve) => {
      this.#onReady = () => resolve(true);
    });
    return (await withinLimit(ready, CLIENT_TIMEOUT_MS)) === true;
  }

  /** Replaces all sockets, since the address may lead to another server now. */
  reconnect(): void {
    this.sockets?.votes.drop();
    this.sockets?.reads.drop();
    this.sockets?.subscriber.reconnect();
  }

  #followReconnect(): void {
    if (this.sockets === undefined) return;
    const { votes, reads } = this.sockets;
    this.#wasOpen = true;
    const peer = readPeer(this.#client);
    if (this.#peer !== null && peer !== this.#peer) this.reconnect();
    this.#peer = peer;
    this.#isReplaced = false;
    this.#onReady?.();
    votes.connectNow();
    reads.connectNow();
  }
}

/** Address and port that an ioredis client is connected to; null when unknown. */
function readPeer(client: GivenClient): string | null {
  const { stream } = client as Partial<Redis>;
  return stream?.remoteAddress === undefined ? null : `${stream.remoteAddress} ${stream.remotePort}`;
}
