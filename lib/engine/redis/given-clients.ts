import type { Cluster, Redis, RedisOptions } from "ioredis";
import { type NodeId, nodeId } from "@/lib/engine/core";
import { addressOf } from "./connection/address";
import type { ClientFactory } from "./connection/connection";
import { maskUrl, type NodeEndpoint, nodeOf, parseNodeUrl } from "./connection/node-url";
import type { FollowedClient } from "./follow/followed-client";
import { followIoredis } from "./follow/ioredis";
import { followNodeRedis, type NodeRedis, readSocketOptions } from "./follow/node-redis";
import { runInRealTime, startConnecting } from "./follow/real-time";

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
  | ({ readonly kind: "master"; readonly followed?: FollowedClient } & Pick<NodeEndpoint, "place"> &
      ReturnType<typeof nodeOf>)
  | { readonly kind: "cluster"; readonly id: NodeId; readonly place: string; readonly cluster: Cluster };

type Place = Pick<RedisOptions, "host" | "port">;

const EXPECTED = "each client must be an ioredis client, a client of the package redis, or the URL of a master";

/** Clients that do not tell their server, by members that only they have. The first match counts. */
const ALTERNATIVES: readonly (readonly [members: readonly string[], advice: string])[] = [
  [["getSentinelNode"], "for Sentinel, use an ioredis client with the sentinels option, or a sentinel:// URL"],
  [["masters"], "for Redis Cluster, use an ioredis Cluster"],
  [["totalClients"], "instead of a pool, pass a client from createClient(), or the URL"],
  [
    ["send_command", "connection_options"],
    "instead of a client of redis 3, pass its URL, or upgrade to redis 4 or later",
  ],
  [
    ["addTelemetry", "use"],
    "Upstash's HTTP client is not supported: pass the database's rediss:// URL, which uses the Redis protocol",
  ],
  [["shaScripts", "keyData"], "instead of ioredis-mock, use createTestRedlock of redlock-console/testing"],
];

/** Call once per client object. @throws RangeError or TypeError for a URL or client that cannot be used; the message never contains a password */
export function targetOf(client: GivenClient): Target {
  if (typeof client === "string") {
    const endpoint = parseNodeUrl(client);
    const node = nodeOf(endpoint);
    const createClient: ClientFactory = (safe) => {
      const own = node.createClient({ ...safe, lazyConnect: true });
      runInRealTime(own);
      if (!safe.lazyConnect) startConnecting(own);
      return own;
    };
    return { kind: "master", place: endpoint.place, ...node, createClient };
  }
  if (typeof client !== "object" || client === null) throw new TypeError(`${EXPECTED}, got ${typeof client}`);
  // Not by `instanceof`: the application may use another copy or version of ioredis.
  if (isIoredis(client) && hasMembers(client, ["options", "sendCommand", "duplicate"])) {
    if (client.isCluster && "startupNodes" in client) return ofCluster(client as unknown as Cluster);
    if (!client.isCluster && "connector" in client) return ofIoredis(client as unknown as Redis);
  }
  if (isNodeRedis(client)) return ofNodeRedis(client);
  const [, advice = "pass the client itself, as new Redis() or createClient() returns it, or its URL"] =
    ALTERNATIVES.find(([members]) => hasMembers(client, members)) ?? [];
  throw new TypeError(`${EXPECTED}; ${advice}`);
}

/** The same master, in another logical database. */
export function withDatabase(target: Extract<Target, { kind: "master" }>, db: number): Target {
  return { ...target, ...named(target.address, db), createClient: (safe) => target.createClient({ ...safe, db }) };
}

export function isIoredis(client: Exclude<GivenClient, string>): client is IoredisClient {
  return typeof (client as Partial<IoredisClient>).status === "string";
}

/** Only in a real client, whose class has a getter for its options, does a missing address mean the library's default. */
function isNodeRedis(client: object): client is NodeRedis {
  const members = ["options", "isOpen", "sendCommand", "duplicate", "SELECT", "QUIT", "on"];
  return hasMembers(client, members) && !Object.hasOwn(client, "options");
}

function hasMembers(client: object, members: readonly string[]): boolean {
  return members.every((member) => member in client);
}

function ofIoredis(client: Redis): Target {
  const { path, host = "localhost", port = 6379, db = 0, keyPrefix, sentinels, name } = client.options;
  // Clients of several groups have no host of their own to tell them apart.
  const group = sentinels?.map((sentinel) => `${sentinel.host}:${sentinel.port ?? 26_379}`).sort();
  const address = group === undefined ? (path ?? `${host}:${port}`) : `${name} of ${group}`;
  return { kind: "master", ...named(address, db), ...connectAs(followIoredis(client), { db, keyPrefix }) };
}

/** @param keyspace fixed for all connections of a node, so that a held lock stays where it was acquired */
function connectAs(
  followed: FollowedClient,
  keyspace: RedisOptions,
): { followed: FollowedClient; createClient: ClientFactory } {
  return { followed, createClient: (safe) => followed.createClient({ ...keyspace, ...safe }) };
}

/** Named after its first startup node. */
function ofCluster(cluster: Cluster): Target {
  const { startupNodes = [] } = cluster as unknown as { readonly startupNodes?: readonly (string | number | Place)[] };
  const [first = {}] = startupNodes;
  const { host = "127.0.0.1", port = 6379 }: Place = typeof first === "number" ? { port: first } : Object(first);
  const address = typeof first === "string" ? maskUrl(first) : `${host}:${port}`;
  return { kind: "cluster", id: nodeId(`cluster ${address}`), place: address, cluster };
}

function ofNodeRedis(client: NodeRedis): Target {
  const { database = 0 } = client.options ?? {};
  const { host = "localhost", port = 6379, path } = readSocketOptions(client);
  return {
    kind: "master",
    ...named(path ?? addressOf(host, port), database),
    ...connectAs(followNodeRedis(client), { db: database }),
  };
}

function named(address: string, database: number) {
  return { id: nodeId(database === 0 ? address : `${address}/${database}`), address, place: address, database };
}
