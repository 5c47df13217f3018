import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { Flow, type Valve } from "./flow";
import { acceptsConnections, givePortBack, randomPort, takePort } from "./ports";

/** Delay of replies over a slow link, milliseconds: noticeable, but within the default time limit of a node (50). */
const SLOW_REPLY_MS = 30;

/** A reply to TIME: seconds since 1970, and microseconds. No other reply of a server has this format. */
const TIME_REPLY = /\*2\r\n\$10\r\n(\d{10})\r\n\$(\d)\r\n(\d{1,6})\r\n/g;

const LISTEN_ATTEMPTS = 20;
const LISTEN_AGAIN_MS = 50;

type LinkMode = "open" | "slow" | "partitioned";
export type Direction = "requests" | "replies";

/** One client connection, and its counterpart to the node. */
export interface Pair {
  readonly client: Socket;
  /** Null until a partition that the client connected in has ended. */
  upstream: Socket | null;
  flows: readonly Flow[];
}

/**
 * A TCP proxy to one node that injects network faults, for embedded nodes and the lab.
 *
 * open: bytes pass. slow: each piece of a reply is delayed by SLOW_REPLY_MS. partitioned: bytes are held in both directions, and new connections are
 * accepted but get no reply. When the link opens again everything held arrives, late and in order, as on a real network.
 */
export class Link {
  #port: number;
  protected target: number;
  protected readonly pairs = new Set<Pair>();
  /** Null while connections are refused. */
  #server: Promise<Server> | null = null;
  #mode: LinkMode = "open";
  #areRepliesHeld = false;
  #requestDelayMs = 0;
  #aheadMs = 0;

  /** @param target port of the node on 127.0.0.1 */
  constructor(port: number, target: number) {
    this.#port = port;
    this.target = target;
  }

  /** The port to which clients connect. */
  get port(): number {
    return this.#port;
  }

  get mode(): LinkMode {
    return this.#mode;
  }

  setMode(mode: LinkMode): void {
    this.#mode = mode;
    this.#review();
  }

  /** True: replies are held while requests pass, so the node executes them and no reply arrives. */
  holdReplies(isHeld: boolean): void {
    this.#areRepliesHeld = isHeld;
    this.#review();
  }

  /** Delay of each piece of a request, milliseconds: the distance of the node. */
  delayRequests(ms: number): void {
    this.#requestDelayMs = ms;
  }

  /** Added to the server's replies to TIME, so that its clock seems wrong over this link. */
  moveTime(aheadMs: number): void {
    this.#aheadMs = aheadMs;
  }

  /**
   * Accepts connections from now on.
   *
   * @throws Error when the port is taken
   */
  async listen(): Promise<void> {
    this.#server ??= this.#listen();
    const server = this.#server;
    try {
      await server;
    } catch (error) {
      if (this.#server === server) this.#server = null;
      throw error;
    }
  }

  /** Refuses new connections until `listen`, like a host without a server. Existing ones close when the node closes them. */
  refuse(): void {
    this.#server?.then(
      (server) => server.close(),
      () => {}, // It never listened. The caller of `listen` got the error.
    );
    this.#server = null;
  }

  /** Closes all connections, and refuses new ones until `listen`. */
  close(): void {
    this.refuse();
    for (const pair of this.pairs) this.end(pair, "destroy");
  }

  async #listen(): Promise<Server> {
    // After a refusal the port may still be in use for a moment.
    for (let attempt = 1; ; attempt += 1) {
      try {
        if (this.port !== 0 && (await acceptsConnections("127.0.0.1", this.port)))
          throw new Error("Another program accepts connections there.");
        const server = await listening(this.port, (client) => this.accept(client));
        this.#port = (server.address() as AddressInfo).port;
        return server;
      } catch (cause) {
        if (attempt === LISTEN_ATTEMPTS) {
          throw new Error(`The proxy for an embedded node cannot listen on port ${this.port}: it is in use.`, {
            cause,
          });
        }
        await sleep(LISTEN_AGAIN_MS);
      }
    }
  }

  protected accept(client: Socket): void {
    const pair: Pair = { client, upstream: null, flows: [] };
    this.pairs.add(pair);
    client.pause();
    client.setNoDelay(true);
    client.on("error", () => {}); // The close that follows reaches the node after the pending requests.
    client.on("close", () => (pair.upstream === null || pair.upstream.destroyed) && this.end(pair, "destroy"));
    if (this.#mode !== "partitioned") this.#connect(pair);
  }

  #connect(pair: Pair): void {
    const { client } = pair;
    const upstream = connect({ port: this.target, host: "127.0.0.1", allowHalfOpen: true, noDelay: true });
    pair.upstream = upstream;
    pair.flows = [this.forward(pair, "requests", client, upstream), this.forward(pair, "replies", upstream, client)];
    for (const flow of pair.flows) flow.review();
    // Refused or reset by the node. The client gets the same.
    upstream.on("error", () => this.end(pair, "resetAndDestroy"));
    upstream.on("close", () => client.destroyed && this.end(pair, "destroy"));
  }

  protected forward(_pair: Pair, direction: Direction, from: Socket, to: Socket): Flow {
    return new Flow(from, to, this.createValve(direction));
  }

  protected createValve(direction: Direction): Valve {
    if (direction === "requests")
      return { isHeld: () => this.#mode === "partitioned", delayMs: () => this.#requestDelayMs };
    return {
      isHeld: () => this.#mode === "partitioned" || this.#areRepliesHeld,
      delayMs: () => (this.#mode === "slow" ? SLOW_REPLY_MS : 0),
      rewrite: (bytes) => withMovedTime(bytes, this.#aheadMs),
    };
  }

  #review(): void {
    for (const pair of this.pairs) {
      if (pair.upstream === null && this.#mode !== "partitioned") this.#connect(pair);
      for (const flow of pair.flows) flow.review();
    }
  }

  protected end(pair: Pair, how: "destroy" | "resetAndDestroy"): void {
    this.pairs.delete(pair);
    for (const flow of pair.flows) flow.stop();
    for (const socket of [pair.client, pair.upstream]) if (socket !== null && !socket.destroyed) socket[how]();
  }
}

/**
 * Opens the links from one client to all nodes.
 *
 * @param targets ports of the nodes on 127.0.0.1
 * @throws Error when no port is free
 */
export async function openLinks(targets: readonly number[]): Promise<readonly Link[]> {
  const links: Link[] = [];
  const from = randomPort();
  try {
    for (const target of targets) {
      const link = new Link(await takePort(from), target);
      links.push(link);
      await link.listen();
    }
    return links;
  } catch (error) {
    closeLinks(links);
    throw error;
  }
}

/** Closes every connection, and releases the ports. */
export function closeLinks(links: readonly Link[]): void {
  for (const link of links) {
    link.close();
    givePortBack(link.port);
  }
}

async function listening(port: number, onConnection: (client: Socket) => void): Promise<Server> {
  const server = createServer({ allowHalfOpen: true }, onConnection);
  server.listen({ port, host: "127.0.0.1", exclusive: true });
  await once(server, "listening");
  // The cluster must not keep the process alive.
  server.unref();
  return server;
}

/**
 * The replies of a server, with `aheadMs` added to every reply to TIME. The length stays the same, unless the microseconds have fewer digits.
 *
 * @param bytes one piece of a stream; a reply that is split over two pieces is not changed
 */
export function withMovedTime(bytes: Buffer, aheadMs: number): Buffer {
  if (aheadMs === 0) return bytes;
  const text = bytes.toString("latin1");
  const told = text.replace(TIME_REPLY, (_, seconds: string, _length: string, micros: string) => {
    const atUs = BigInt(seconds) * 1_000_000n + BigInt(micros) + BigInt(Math.round(aheadMs)) * 1000n;
    const [wholes, rest] = [String(atUs / 1_000_000n), String(atUs % 1_000_000n)];
    return `*2\r\n$${wholes.length}\r\n${wholes}\r\n$${rest.length}\r\n${rest}\r\n`;
  });
  return told === text ? bytes : Buffer.from(told, "latin1");
}
