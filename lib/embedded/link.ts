import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { Flow, type Valve } from "./flow";
import { givePortBack, randomPort, takePort } from "./ports";

/** Delay of replies over a slow link, milliseconds: noticeable, but within the default time limit of a node (50). */
const SLOW_REPLY_MS = 30;

/** A reply to TIME: seconds since 1970, and microseconds. No other reply of a server has this format. */
const TIME_REPLY = /\*2\r\n\$10\r\n(\d{10})\r\n\$(\d)\r\n(\d{1,6})\r\n/g;

const LISTEN_ATTEMPTS = 20;
const LISTEN_AGAIN_MS = 50;

type LinkMode = "open" | "slow" | "partitioned";

/**
 * The connection from the console or a client to one node, which can be slowed or cut.
 *
 * open: bytes pass. slow: each piece of a reply is delayed by SLOW_REPLY_MS. partitioned: bytes are held in both directions, and new connections are
 * accepted but get no reply. When the link opens again everything held arrives, late and in order, as on a real network.
 *
 * Bytes are never dropped: TCP never loses the middle of a stream.
 */
export class Link {
  /** The port to which the console connects. */
  readonly port: number;
  readonly #target: number;
  readonly #pairs = new Set<{ start(): void; review(): void; end(): void }>();
  /** Null while connections are refused. */
  #server: Promise<Server> | null = null;
  #mode: LinkMode = "open";
  #holdsReplies = false;
  #requestDelayMs = 0;
  #timeAheadMs = 0;

  /** @param target port of the node on 127.0.0.1 */
  constructor(port: number, target: number) {
    this.port = port;
    this.#target = target;
  }

  get mode(): LinkMode {
    return this.#mode;
  }

  setMode(mode: LinkMode): void {
    this.#mode = mode;
    for (const pair of this.#pairs) {
      if (mode !== "partitioned") pair.start();
      pair.review();
    }
  }

  /** True: replies are held while requests pass, so the node executes them and no reply arrives. */
  holdReplies(isHeld: boolean): void {
    this.#holdsReplies = isHeld;
    for (const pair of this.#pairs) pair.review();
  }

  /** Delay of each piece of a request, milliseconds: the distance of the node. */
  delayRequests(ms: number): void {
    this.#requestDelayMs = ms;
  }

  /** Added to the server's replies to TIME, so that its clock seems wrong over this link. */
  moveTime(aheadMs: number): void {
    this.#timeAheadMs = aheadMs;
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
    for (const pair of [...this.#pairs]) pair.end();
  }

  async #listen(): Promise<Server> {
    // After a refusal the port may still be in use for a moment.
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await listening(this.port, (client) => this.#accept(client));
      } catch (cause) {
        if (attempt === LISTEN_ATTEMPTS) {
          throw new Error(`The link to an embedded node cannot listen on port ${this.port}: it is taken.`, { cause });
        }
        await new Promise((resolve) => setTimeout(resolve, LISTEN_AGAIN_MS));
      }
    }
  }

  #accept(client: Socket): void {
    const requests: Valve = { isHeld: () => this.#mode === "partitioned", delayMs: () => this.#requestDelayMs };
    const isHeld = (): boolean => requests.isHeld() || this.#holdsReplies;
    const replies: Valve = {
      isHeld,
      delayMs: () => (this.#mode === "slow" ? SLOW_REPLY_MS : 0),
      rewrite: (bytes) => withMovedTime(bytes, this.#timeAheadMs),
    };
    client.pause();
    client.setNoDelay(true);
    let flows: readonly Flow[] = [];
    let upstream: Socket | null = null;
    const pair = {
      start: () => {
        if (upstream !== null) return;
        upstream = connect({ port: this.#target, host: "127.0.0.1", allowHalfOpen: true, noDelay: true });
        flows = [new Flow(client, upstream, requests), new Flow(upstream, client, replies)];
        // Refused or reset by the node. The client gets the same.
        upstream.on("error", () => client.resetAndDestroy());
        upstream.on("close", () => client.destroyed && pair.end());
        for (const flow of flows) flow.review();
      },
      review: () => {
        for (const flow of flows) flow.review();
      },
      end: () => {
        this.#pairs.delete(pair);
        for (const flow of flows) flow.stop();
        client.destroy();
        upstream?.destroy();
      },
    };
    this.#pairs.add(pair);
    client.on("error", () => upstream?.resetAndDestroy());
    client.on("close", () => (upstream === null || upstream.destroyed) && pair.end());
    if (this.#mode !== "partitioned") pair.start();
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
