import { type Cluster, Redis, type RedisOptions } from "ioredis";
import { type NodeId, nodeId } from "@/lib/engine/core";
import { addressOf, serverName } from "./connection/address";
import type { ClientFactory } from "./connection/connection";
import { maskUrl, type NodeEndpoint, nodeOf, parseNodeUrl } from "./connection/node-url";

/**
 * A client of ioredis 5 or 6, of one master or of a Redis Cluster. Has only members that are public in every version, so that TypeScript accepts a client of
 * another copy of the package.
 */
export interface IoredisClient {
  readonly status: string;
  readonly isCluster?: boolean;
  quit(): Promise<unknown>;
  disconnect(): void;
}

/** A client of the package `redis` 4, 5 or 6, as `createClient` returns it. */
export interface NodeRedisClient {
  readonly isOpen: boolean;
  readonly options?: object;
  quit(): Promise<unknown>;
}

export type GivenClient = IoredisClient | NodeRedisClient | string;

/** The address of one node, and how to connect to it. */
export type Target =
  | ({ readonly kind: "master" } & Pick<NodeEndpoint, "place"> & ReturnType<typeof nodeOf>)
  | { readonly kind: "cluster"; readonly id: NodeId; readonly place: string; readonly cluster: Cluster };

/** What locks need of the options of node-redis. The other socket options are those of TLS. */
interface NodeRedisOptions {
  readonly username?: string;
  readonly password?: string;
  readonly database?: number;
  readonly credentialsProvider?: { readonly type?: string };
  readonly socket?: {
    readonly host?: string;
    readonly port?: number;
    readonly path?: string;
    readonly family?: number;
    readonly tls?: boolean;
  };
}

type Place = Pick<RedisOptions, "host" | "port">;

const EXPECTED = "each client must be an ioredis client, a client of the package redis, or the URL of a master";

/** @throws RangeError or TypeError for a URL or client that cannot be used; the message never contains a password */
export function targetOf(client: GivenClient): Target {
  if (typeof client === "string") {
    const endpoint = parseNodeUrl(client);
    return { kind: "master", place: endpoint.place, ...nodeOf(endpoint) };
  }
  if (typeof client !== "object" || client === null) throw new TypeError(`${EXPECTED}, got ${typeof client}`);
  if (!("sendCommand" in client) && "duplicate" in client) {
    throw new TypeError(`${EXPECTED}; instead of ioredis-mock, use createTestRedlock of redlock-console/testing`);
  }
  if (!("sendCommand" in client && "duplicate" in client)) throw new TypeError(EXPECTED);
  if (!isIoredis(client)) return ofNodeRedis(client);
  // Not by `instanceof`: the application may use another copy or version of ioredis.
  return client.isCluster ? ofCluster(client as unknown as Cluster) : ofIoredis(client as unknown as Redis);
}

/** The same master, in another logical database. */
export function withDatabase(target: Extract<Target, { kind: "master" }>, db: number): Target {
  return { ...target, ...named(target.address, db), createClient: (safe) => target.createClient({ ...safe, db }) };
}

export function isIoredis(client: Exclude<GivenClient, string>): client is IoredisClient {
  return "status" in client;
}

function ofIoredis(client: Redis): Target {
  const { path, host = "localhost", port = 6379, db = 0, sentinels, name } = client.options;
  const createClient = endingWith(client, (safe) => client.duplicate(safe));
  // Clients of several groups have no host of their own to tell them apart.
  const group = sentinels?.map((sentinel) => `${sentinel.host}:${sentinel.port ?? 26_379}`).sort();
  const address = group === undefined ? (path ?? `${host}:${port}`) : `${name} of ${group}`;
  return { kind: "master", ...named(address, db), createClient };
}

/**
 * node-redlock has no connections of its own, so a program may end by closing its clients. Once `client` has ended, the connections made for it go on, but no
 * longer keep the process alive.
 */
function endingWith(client: Redis, create: ClientFactory): ClientFactory {
  const open = new Set<Redis>();
  client.on("end", () => {
    for (const own of open) unref(own);
  });
  return (safe) => {
    const own = create(safe);
    open.add(own);
    own.once("end", () => open.delete(own));
    return own;
  };
}

function unref(client: Redis): void {
  client.stream?.unref();
  client.on("connect", () => client.stream.unref());
  client.on("reconnecting", () => {
    // Private in the types of ioredis.
    const { reconnectTimeout } = client as unknown as { readonly reconnectTimeout: NodeJS.Timeout | null };
    reconnectTimeout?.unref();
  });
}

/** Named after its first startup node. */
function ofCluster(cluster: Cluster): Target {
  const { startupNodes = [] } = cluster as unknown as { readonly startupNodes?: readonly (string | number | Place)[] };
  const [first = {}] = startupNodes;
  const { host = "127.0.0.1", port = 6379 }: Place = typeof first === "number" ? { port: first } : Object(first);
  const address = typeof first === "string" ? maskUrl(first) : `${host}:${port}`;
  return { kind: "cluster", id: nodeId(`cluster ${address}`), place: address, cluster };
}

function ofNodeRedis(client: NodeRedisClient): Target {
  if ("masters" in client) throw new TypeError(`${EXPECTED}; of a cluster, an ioredis Cluster`);
  const {
    username,
    password,
    database = 0,
    credentialsProvider,
    socket = {},
  } = (client.options ?? {}) as NodeRedisOptions;
  if (credentialsProvider !== undefined && password === undefined) {
    throw new TypeError("a client of the package redis needs its password in the options, not a credentialsProvider");
  }
  const { host = "localhost", port = 6379, path, family = 0, tls, ...ofTls } = socket;
  const place: RedisOptions = path === undefined ? { host, port, family } : { path };
  const secure = tls ? { tls: { ...serverName(host), ...ofTls } } : {};
  const connect = { ...place, ...secure, username, password, db: database };
  return {
    kind: "master",
    ...named(path ?? addressOf(host, port), database),
    createClient: (safe) => new Redis({ ...connect, ...safe }),
  };
}

function named(address: string, database: number) {
  return { id: nodeId(database === 0 ? address : `${address}/${database}`), address, place: address, database };
}
