import dns from "node:dns";
import { once } from "node:events";
import type { Cluster, Redis, RedisOptions } from "ioredis";
import { inBackground } from "../background";
import { CONNECT_TIMEOUT_MS, ONE_ATTEMPT, SAFE_OPTIONS } from "../connection/client-options";
import type { Argument } from "../connection/command";
import { connectionCause, isReplyTo } from "../connection/connection-reason";
import { isDropped, SUSPECT_AFTER_MS } from "../connection/dropped-socket";
import { Subscriber } from "../connection/subscriber";
import { withinLimit } from "../connection/time-limit";
import { clearTimeout, performance, setTimeout } from "../timers";
import { lookUpStartupNode, lookupConnector } from "./lookup-connector";
import { runInRealTime, startConnecting } from "./real-time";

/** How long an unanswered command keeps the process alive, milliseconds. */
const KEEP_ALIVE_MS = 5000;

/** Between two attempts to connect to the cluster, milliseconds. */
const RECONNECT_MS = 500;

/** Without a request for this long after the application has closed its Cluster, the duplicate disconnects, milliseconds. */
const ABANDONED_MS = 2000;

/** A member that replies within this time needs no trial connection, milliseconds. */
const PING_MS = 20;

export interface ClusterUser {
  /** The cluster has connected or lost its connection. */
  onChange(): void;
  /** The last chance to send before the duplicate disconnects. Must not reject. */
  onSuspend(): Promise<unknown>;
}

const shared = new WeakMap<Cluster, SharedCluster>();

function describeMember({ options: { host, port } }: Redis): string {
  return `${host}:${port}`;
}

/** For commands that belong to no database: a refused SELECT would end the connection. */
function connectTo(member: Redis, options: RedisOptions): Redis {
  const client = member.duplicate({ ...options, db: 0, lazyConnect: true }) as Redis;
  startConnecting(client);
  return client;
}

/** ioredis 5 goes back to "close" for each member that ends after the cluster has. */
function isClosed({ status }: Cluster): boolean {
  return status === "end" || status === "close";
}

/** A Cluster that is closed while it has no connection can stay "disconnecting", and never end. */
function isClosing(cluster: Cluster): boolean {
  return isClosed(cluster) || cluster.status === "disconnecting";
}

/** The engine's one duplicate of an application's Cluster. While idle, it does not keep the process alive, and it disconnects after the original. */
export class SharedCluster {
  readonly firstContact: Promise<void>;
  /** Why the cluster is not ready. */
  reason = "connecting";
  /** The database of the locks. Only Valkey 9 has others than 0 in cluster mode, and after a refused SELECT ioredis continues in 0. */
  database = 0;
  /** On any one master: a Cluster delivers messages to all members. */
  readonly subscriber = new Subscriber((options) => this.#connectToMaster(options));
  readonly #given: Cluster;
  readonly #own: Cluster;
  readonly #users = new Set<ClusterUser>();
  readonly #onTrial = new Set<Redis>();
  readonly #keepAlive = setTimeout(() => {}, KEEP_ALIVE_MS).unref();
  readonly #abandoned = setTimeout(() => void this.#suspend(), ABANDONED_MS).unref();
  #requests = 0;
  #isSuspended = false;
  #resuming: Promise<void> | null = null;
  #unanswered = 0;
  #downSince: number | null = performance.now();
  #lastMember: Redis | undefined;

  static join(given: Cluster, user: ClusterUser): SharedCluster {
    const cluster = shared.getOrInsertComputed(given, () => new SharedCluster(given));
    cluster.#users.add(user);
    return cluster;
  }

  private constructor(given: Cluster) {
    this.#given = given;
    const { enableOfflineQueue: _queue, readOnly: _role, ...safe } = SAFE_OPTIONS;
    const configured = { ...given.options.redisOptions };
    const connectTimeout = Math.max(configured.connectTimeout ?? 0, CONNECT_TIMEOUT_MS);
    const { dnsLookup } = given.options;
    const own = given.duplicate([], {
      // ioredis 5 replaces these options instead of merging them.
      redisOptions: { Connector: lookupConnector(), ...configured, ...safe, connectTimeout, lazyConnect: true },
      dnsLookup: dnsLookup === undefined || dnsLookup === dns.lookup ? lookUpStartupNode : dnsLookup,
      enableOfflineQueue: false,
      enableAutoPipelining: false,
      lazyConnect: true,
      scaleReads: "master",
      shardedSubscribers: false,
      // Slots are read again after a redirection or a lost connection.
      slotsRefreshInterval: 0,
      clusterNodeRetryStrategy: null,
      clusterRetryStrategy: () => null,
    });
    this.#own = own;
    runInRealTime(own);
    own.on("connecting", () => {
      this.database = Number(configured.db ?? 0);
    });
    own.on("+node", (node: Redis) => this.#adopt(node, configured));
    // Not through `clusterRetryStrategy`, whose timer would keep the process alive and stop under fake timers.
    const retry = setTimeout(() => this.#reconnect(), RECONNECT_MS).unref();
    own.on("close", () => retry.refresh());
    own.on("ready", () => (this.#isSuspended ? own.disconnect() : this.#followEnd()));
    own.on("error", (error: unknown) => {
      this.reason = connectionCause(error).text;
    });
    this.firstContact = new Promise((resolve) => {
      const notify = (): void => {
        if (this.#isSuspended) return;
        this.#downSince = this.isReady ? null : (this.#downSince ?? performance.now());
        // Connects to the masters now, so that the first vote does not spend its timeout on that.
        const pings = this.isReady ? own.nodes("master").map((node) => node.ping()) : [];
        void withinLimit(Promise.allSettled(pings), CONNECT_TIMEOUT_MS).then(() => resolve());
        for (const user of this.#users) user.onChange();
      };
      own.on("ready", notify).on("close", notify);
    });
    given.prependListener("ready", this.#followConnect).on("end", this.#followEnd);
    startConnecting(own);
  }

  /** The application's client has connected, possibly with a new login, or to another cluster behind the same startup nodes. */
  readonly #followConnect = (): void => {
    void this.use();
    this.#reconnect();
    if (!this.isReady) return;
    const theirs = new Set(this.#given.nodes().map(describeMember));
    if (!this.#own.nodes().some((node) => theirs.has(describeMember(node)))) this.#own.disconnect();
  };

  readonly #followEnd = (): void => void this.#abandoned.refresh();

  get isReady(): boolean {
    return this.#own.status === "ready";
  }

  /** Disconnected on purpose, or connecting after that: not an outage. */
  get isResting(): boolean {
    return this.#isSuspended || this.#resuming !== null;
  }

  /** To be called before each request. @returns what the request must wait for, if the duplicate had disconnected. Never rejects. */
  use(): Promise<void> | null {
    this.#requests += 1;
    if (isClosing(this.#given)) this.#followEnd();
    if (!this.#isSuspended) return this.#resuming;
    this.#isSuspended = false;
    this.#resuming = withinLimit(once(this.#own, "ready"), CONNECT_TIMEOUT_MS)
      .catch(() => {})
      .then(() => {
        this.#resuming = null;
        if (!this.isReady) for (const user of this.#users) user.onChange();
      });
    this.#reconnect();
    return this.#resuming;
  }

  /** How long the cluster has not been ready, milliseconds. */
  get downForMs(): number {
    return this.#downSince === null ? 0 : performance.now() - this.#downSince;
  }

  async call(command: string, args: readonly Argument[]): Promise<unknown> {
    this.#unanswered += 1;
    this.#keepAlive.refresh().ref();
    const suspicion = setTimeout(() => inBackground(() => this.#replaceDropped()), SUSPECT_AFTER_MS).unref();
    try {
      // Before 5.9, ioredis finds the keys, for the prefix and the member, only if the name is in lower case.
      return await this.#own.callBuffer(command.toLowerCase(), ...args);
    } finally {
      clearTimeout(suspicion);
      this.#unanswered -= 1;
      if (this.#unanswered === 0) this.#keepAlive.unref();
    }
  }

  leave(user: ClusterUser): void {
    if (!this.#users.delete(user) || this.#users.size > 0) return;
    shared.delete(this.#given);
    this.#given.off("ready", this.#followConnect).off("end", this.#followEnd);
    clearTimeout(this.#keepAlive);
    clearTimeout(this.#abandoned);
    this.#own.disconnect();
  }

  /** ioredis does not say which member owes the reply, so each is asked for one. */
  #replaceDropped(): void {
    for (const member of this.#own.nodes("master")) {
      if (member.status !== "ready" || this.#onTrial.has(member)) continue;
      this.#onTrial.add(member);
      void withinLimit(member.ping().then(String, String), PING_MS).then(async (reply) => {
        const { stream } = member;
        const isDead = typeof reply !== "string" && (await isDropped(stream, connectTo(member, ONE_ATTEMPT)));
        this.#onTrial.delete(member);
        if (!isDead) return;
        // Without its last member the cluster closes.
        member.once("end", () => setTimeout(() => this.#reconnect(), PING_MS).unref());
        stream.destroy();
      });
    }
  }

  #reconnect(): void {
    if (this.#users.size > 0 && !this.#isSuspended && isClosed(this.#own)) startConnecting(this.#own);
  }

  async #suspend(): Promise<void> {
    if (!isClosing(this.#given) || this.#isSuspended) return;
    const requests = this.#requests;
    await Promise.all([...this.#users].map((user) => user.onSuspend()));
    await this.subscriber.closeIfUnused();
    if (requests !== this.#requests || this.#unanswered > 0 || this.#resuming !== null) return this.#followEnd();
    this.#isSuspended = true;
    if (this.isReady) this.#own.disconnect();
  }

  #connectToMaster(options: RedisOptions): Redis {
    const masters = this.#own.nodes("master");
    // Subscriptions start after a reply, so a member is known even while the cluster is down.
    const member = (masters[Math.floor(Math.random() * masters.length)] ?? this.#lastMember) as Redis;
    return connectTo(member, options);
  }

  #adopt(node: Redis, configured: RedisOptions): void {
    this.#lastMember = node;
    for (const name of ["username", "password", "tls"] as const) {
      // A startup node may have a value of its own.
      if ((node.options[name] ?? null) !== (configured[name] ?? null)) continue;
      const get = (): unknown => this.#given.options.redisOptions?.[name];
      Object.defineProperty(node.options, name, { get, enumerable: true });
    }
    runInRealTime(node);
    node.on("connect", () => node.stream.unref());
    node.on("error", (error: unknown) => {
      if (isReplyTo("select", error)) this.database = 0;
    });
    // ioredis reads the slots on a short-lived duplicate.
    const duplicate = node.duplicate.bind(node);
    Reflect.set(node, "duplicate", (options: RedisOptions): Redis => {
      // While the cluster is down, the disconnect timers of successive attempts would keep the process alive.
      const reader = duplicate({ ...options, disconnectTimeout: 0 }) as Redis;
      runInRealTime(reader);
      return reader;
    });
  }
}
