import type { Socket } from "node:net";
import { Redis } from "ioredis";
import { clearInterval, performance, setInterval, setTimeout } from "../timers";
import { addressOf } from "./address";
import { type Cause, CauseError, isCertificateCause } from "./cause";
import { Connection, type Reply, type Send } from "./connection";
import type { FileOptions } from "./file-connector";
import { watchSwitches } from "./switch-watch";

export interface SentinelEndpoint {
  /** host:port */
  readonly address: string;
  readonly connect: FileOptions;
}

const ASK_EVERY_MS = 1000;

/**
 * How long the reply of a Sentinel counts, milliseconds. After a failover a client may request votes of the former master for this long, so the
 * quarantine of the new one is longer by that, see `Guard`.
 */
export const REPLY_COUNTS_MS = 3000;

/** How long the first connection to the master waits for the Sentinels, milliseconds. */
const FIRST_REPLIES_MS = 1000;

const DISCOVERED_MAX = 32;

const LOOPBACK = /^(127\.|::1$|localhost$)/i;
/** A replica can announce the address that it binds. A connection to these leads to this machine too. */
const ALSO_THIS_MACHINE = /^(0\.0\.0\.0$|::$|::ffff:127\.)/i;
const LOGIN_REFUSED = /^(NOAUTH|WRONGPASS)\b/;

interface Place {
  readonly host: string;
  readonly port: number;
}

/** The last reply of one Sentinel. */
interface Named extends Place {
  /** Monotonic. */
  readonly askedAt: number;
  /** Number of Sentinels that watch this master, as it knows. */
  readonly sentinels: number;
}

interface Link {
  readonly address: string;
  readonly isLocal: boolean;
  readonly connection: Connection;
  readonly connect: SentinelEndpoint["connect"];
  /** Another Sentinel named it; it is not in the URL. */
  readonly isDiscovered: boolean;
  /** Tells two addresses of one Sentinel apart from two Sentinels. Null where SENTINEL MYID is unavailable. */
  id: string | null;
  named: Named | null;
  /** Why it names no master, in a few words. */
  refusal: string | null;
}

/**
 * The Sentinels of one master.
 *
 * Only the address that a majority of them names is connected to, and only while they confirm it the master may vote. One Sentinel is not enough: after
 * a partition it may name a former master, which then votes beside the new one.
 */
export class Sentinels {
  /** What they call the master. */
  readonly name: string;
  /** Called with the former master when the Sentinels name another one. */
  onFailover: (former: Place) => void = () => {};
  readonly #endpoints: readonly SentinelEndpoint[];
  #links: readonly Link[] = [];
  #asking: NodeJS.Timeout | null = null;
  #stopWatches: readonly (() => void)[] = [];
  #master: Place | null = null;
  /** Since then the replies of a majority are newer, monotonic. */
  #confirmedAt = Number.NEGATIVE_INFINITY;
  readonly #sockets = new Set<Socket>();
  #onChange: () => void = () => {};
  readonly #firstReplies = Promise.withResolvers<void>();
  /** Resolves when the master is known, or the Sentinels had their time. */
  readonly firstReplies: Promise<void> = this.#firstReplies.promise;

  constructor(name: string, endpoints: readonly SentinelEndpoint[]) {
    this.name = name;
    this.#endpoints = endpoints;
  }

  /** host:port of the master; its name before that is known. */
  get address(): string {
    return this.#master === null ? this.name : addressOf(this.#master.host, this.#master.port);
  }

  /** Why the master may not vote, in a few words; null when it may. */
  get doubt(): Cause | null {
    return performance.now() - this.#confirmedAt <= REPLY_COUNTS_MS ? null : this.#disagreement();
  }

  /**
   * @param onChange called when the Sentinels name another master, before anything connects to it
   * @param followsAtOnce also asks whenever a Sentinel announces a switch
   */
  start(onChange: () => void, followsAtOnce = false): void {
    this.#stopWatches = (followsAtOnce ? this.#endpoints : []).map(({ connect }) =>
      watchSwitches(
        (safe) => new Redis({ ...connect, ...safe }),
        this.name,
        () => this.#ask(),
      ),
    );
    this.#onChange = onChange;
    this.#links = this.#endpoints.map(({ address, connect }) => this.#linkTo(address, connect));
    this.#asking = setInterval(() => this.#ask(), ASK_EVERY_MS);
    this.#asking.unref();
    setTimeout(this.#firstReplies.resolve, FIRST_REPLIES_MS).unref();
  }

  /** @throws Error when no majority names one master */
  place(): Place {
    const { doubt } = this;
    if (doubt !== null || this.#master === null) throw new CauseError(doubt ?? this.#disagreement());
    return this.#master;
  }

  /** The responding Sentinels that name the present master. */
  listAgreeing(): { readonly address: string; readonly send: Send; isForeignLoopback(host: string): boolean }[] {
    return this.#links
      .filter(
        ({ connection, named }) => connection.isUsable && named && addressOf(named.host, named.port) === this.address,
      )
      .map(({ address, connection, isLocal }) => ({
        address,
        send: connection.send,
        isForeignLoopback: (host) => (LOOPBACK.test(host) || ALSO_THIS_MACHINE.test(host)) && !isLocal,
      }));
  }

  /** Whether the Sentinels at these addresses are a majority. As in `#count`, none counts twice. */
  isMajority(addresses: readonly string[]): boolean {
    const links = this.#links.filter(({ address }) => addresses.includes(address));
    const ids = new Set(links.flatMap(({ id }) => id ?? []));
    return Math.max(ids.size, links.filter(({ isDiscovered }) => !isDiscovered).length) >= this.#needed;
  }

  /** Closes the socket when the Sentinels name another master. */
  watch(socket: Socket): void {
    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket));
  }

  async close(): Promise<void> {
    if (this.#asking !== null) clearInterval(this.#asking);
    this.#asking = null;
    for (const stop of this.#stopWatches) stop();
    this.#firstReplies.resolve();
    await Promise.all(this.#links.map(({ connection }) => connection.close()));
  }

  #linkTo(address: string, connect: SentinelEndpoint["connect"], id: string | null = null): Link {
    const link: Link = {
      address,
      connect,
      id,
      isDiscovered: id !== null,
      isLocal: LOOPBACK.test(connect.host ?? ""),
      named: null,
      refusal: null,
      connection: new Connection({
        createClient: (safe) => new Redis({ ...connect, ...safe }),
        silentAfterMs: () => ASK_EVERY_MS,
        onConnect: (send) => this.#askOne(link, send),
        onChange: () => {},
      }),
    };
    return link;
  }

  #ask(): void {
    for (const link of this.#links) {
      const { connection } = link;
      if (connection.isUsable && !connection.hasUnanswered) void this.#askOne(link, connection.send);
    }
  }

  async #askOne(link: Link, send: Send): Promise<Reply> {
    const askedAt = performance.now();
    const reply = await send("SENTINEL", "MASTER", this.name);
    const named = reply.kind === "answer" ? namedIn(reply.value, askedAt) : null;
    if (named !== null && named.sentinels > this.#endpoints.length) await this.#discover(link, send);
    link.named = named;
    link.refusal = reply.kind === "answer" ? null : reply.reason;
    if (link.named !== null && LOOPBACK.test(link.named.host) && !link.isLocal) {
      link.refusal = `reports ${link.named.host}, which is this machine`;
      link.named = null;
    }
    this.#count();
    return reply;
  }

  /** Connects to the Sentinels that this one knows, with its login and TLS settings. */
  async #discover(source: Link, send: Send): Promise<void> {
    const [own, others] = await Promise.all([send("SENTINEL", "MYID"), send("SENTINEL", "SENTINELS", this.name)]);
    if (own.kind === "answer") source.id = String(own.value);
    if (this.#asking === null || others.kind !== "answer" || !Array.isArray(others.value)) return;
    for (const other of others.value) {
      const [host, port, id] = [
        readSentinelField(other, "ip"),
        Number(readSentinelField(other, "port")),
        readSentinelField(other, "runid"),
      ];
      if (!host || !id || !(port > 0) || (LOOPBACK.test(host) && !source.isLocal)) continue;
      const address = addressOf(host, port);
      const known = this.#links.find((link) => link.address === address);
      if (known !== undefined) known.id ??= id;
      else if (!this.#links.some((link) => link.id === id && link.connection.isUsable) && this.#makeRoom())
        this.#links = [...this.#links, this.#linkTo(address, { ...source.connect, host, port }, id)];
    }
  }

  /** Sentinels in containers get new addresses, so unreachable ones must give way. */
  #makeRoom(): boolean {
    if (this.#links.length < this.#endpoints.length + DISCOVERED_MAX) return true;
    const dead = this.#links.find((link) => link.isDiscovered && link.connection.downForMs > REPLY_COUNTS_MS);
    this.#links = this.#links.filter((link) => link !== dead);
    void dead?.connection.close();
    return dead !== undefined;
  }

  /** No Sentinel may count twice: either those of the URL are a majority, or those with distinct IDs. */
  #count(): void {
    const replied = this.#links
      .flatMap(({ named, id, isDiscovered }) => (named === null ? [] : [{ ...named, id, isDiscovered }]))
      .sort((a, b) => a.askedAt - b.askedAt);
    const newestById = new Map(replied.filter(({ id }) => id !== null).map((named) => [named.id, named]));
    if (!this.#confirm([...newestById.values()])) this.#confirm(replied.filter(({ isDiscovered }) => !isDiscovered));
  }

  #confirm(all: readonly Named[]): boolean {
    for (const { host, port } of all) {
      const alike = all.filter((other) => other.host === host && other.port === port);
      // The oldest reply that is needed for a majority.
      const confirmedAt = alike.map(({ askedAt }) => askedAt).sort((a, b) => b - a)[this.#needed - 1];
      if (confirmedAt === undefined || performance.now() - confirmedAt > REPLY_COUNTS_MS) continue;
      this.#confirmedAt = confirmedAt;
      if (this.#master?.host !== host || this.#master.port !== port) this.#move({ host, port });
      return true;
    }
    return false;
  }

  #move(master: Place): void {
    if (this.#master !== null) this.onFailover(this.#master);
    this.#master = master;
    this.#onChange();
    for (const socket of this.#sockets)
      socket.destroy(new CauseError({ code: "failover", text: "its Sentinels report a different master" }));
    this.#firstReplies.resolve();
  }

  /** A majority of all Sentinels, also of those that the URL does not name. */
  get #needed(): number {
    return Math.floor(this.#total / 2) + 1;
  }

  get #total(): number {
    return Math.max(this.#endpoints.length, ...this.#links.map(({ named }) => named?.sentinels ?? 0));
  }

  #disagreement(): Cause {
    const replies = this.#links.map(({ address, connection, named, refusal }) => {
      if (!connection.isUsable) return `${address}: ${connection.reason}`;
      return `${address}: ${named === null ? refusal : addressOf(named.host, named.port)}`;
    });
    const failures = this.#links.flatMap(({ connection }) => (connection.isUsable ? [] : [connection.cause]));
    // Without any connection, a certificate error is the thing to fix, and has its own next step.
    const certificate = failures.length === this.#links.length ? failures.find(isCertificateCause) : undefined;
    const isLoginRefused = this.#links.some(({ connection, refusal }) =>
      connection.isUsable ? LOGIN_REFUSED.test(refusal ?? "") : connection.cause.code === "login",
    );
    return {
      code: certificate?.code ?? (isLoginRefused ? "sentinel_login" : "no_sentinel_majority"),
      text: `no majority of its Sentinels agrees on the master of ${this.name} (${replies.join(", ")})`,
    };
  }
}

/** @param reply names and values in turn */
export function readSentinelField(reply: unknown, name: string): string | undefined {
  const words = Array.isArray(reply) ? reply.map(String) : [];
  return words.find((_, index) => index % 2 === 1 && words[index - 1] === name);
}

/** @param reply to SENTINEL MASTER */
function namedIn(reply: unknown, askedAt: number): Named | null {
  const text = (name: string) => readSentinelField(reply, name);
  const [host, port, others] = [text("ip"), Number(text("port")), Number(text("num-other-sentinels"))];
  return host === undefined || !(port > 0) ? null : { host, port, askedAt, sentinels: others + 1 };
}
