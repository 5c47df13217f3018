import {
  type Argument,
  type ClientFactory,
  Connection,
  type Reply,
  readRunId,
  resourceOf,
  withinLimit,
} from "@/lib/engine/redis/node-api";
import type { KeyReading } from "./master";
import type { KeySizes } from "./reading/key-sizes";
import { PlainReader } from "./reading/plain-reader";

type Failure = { readonly kind: "failed"; readonly reason: string };

export interface ServerKeyspace {
  readonly kind: "keyspace";
  /** Changes with a restart or failover, which invalidates SCAN cursors. Without INFO, only a change of address is noticed. */
  readonly serverId: string;
  readonly isClusterMember: boolean;
  /** Number of keys by database, without empty ones; null if the server refuses INFO. */
  readonly databases: ReadonlyMap<number, number> | null;
}

export type NamePage =
  | { readonly kind: "page"; readonly cursor: string; readonly names: readonly string[] }
  /** The server has no such database, and none with a higher number. */
  | { readonly kind: "no_database" }
  | Failure;

type NamedKeys =
  | { readonly kind: "readings"; readonly readings: readonly KeyReading[] }
  /** The server refuses SELECT. */
  | { readonly kind: "refused" }
  | Failure;

/** Reads the keys in any database of one server, one request at a time. Nothing rejects. */
export interface KeyScanner {
  /** Address of the shard; null unless the node is a Redis Cluster. */
  readonly shard: string | null;
  open(): Promise<ServerKeyspace | Failure>;
  scan(database: number, cursor: string, match: string | Buffer, count: number): Promise<NamePage>;
  /** Missing keys are left out. */
  read(database: number, resources: readonly string[]): Promise<NamedKeys>;
  close(): Promise<void>;
}

const TIMEOUT_MS = 2000;
const NO_DATABASE = /out of range|invalid DB index|not allowed in cluster mode/i;

/**
 * The `KeyScanner` of one server. It opens its own connection in `open`, because SELECT on a shared connection would
 * switch the database for votes and reads too.
 */
export class ServerKeyScanner implements KeyScanner {
  readonly shard: string | null;
  readonly #connection: Connection;
  readonly #sizes: KeySizes;
  #selected: number;
  #connects = 0;
  #peer = "";

  /** @param database the database that clients from `createClient` start in */
  constructor(createClient: ClientFactory, database: number, shard: string | null, sizes: KeySizes) {
    this.#sizes = sizes;
    this.shard = shard;
    this.#selected = database;
    this.#connection = new Connection({
      createClient,
      isLazy: true,
      silentAfterMs: () => TIMEOUT_MS,
      onConnect: (send, socket) => {
        this.#connects += 1;
        this.#peer = `${socket.remoteAddress}:${socket.remotePort}`;
        return send("ping");
      },
      onChange: () => {},
    });
  }

  async open(): Promise<ServerKeyspace | Failure> {
    const opening = this.#connection.whenOpen().then(() => ({ kind: "settled" }));
    await withinLimit(opening, TIMEOUT_MS);
    const [keyspace, server] = await Promise.all([this.#send("info", "keyspace"), this.#send("info", "server")]);
    if (keyspace.kind === "lost" || keyspace.kind === "not_sent") return { kind: "failed", reason: keyspace.reason };
    const runId = server.kind === "answer" ? readRunId(String(server.value)) : null;
    const info = keyspace.kind === "answer" ? String(keyspace.value) : "";
    const sizes = Array.from(
      info.matchAll(/^db(\d+):keys=(\d+)/gm),
      ([, db, keys]) => [Number(db), Number(keys)] as const,
    );
    return {
      kind: "keyspace",
      serverId: runId ?? this.#peer,
      isClusterMember: server.kind === "answer" && /^(redis|server)_mode:cluster/m.test(String(server.value)),
      databases: /^# Keyspace/im.test(info) ? new Map(sizes) : null,
    };
  }

  async scan(database: number, cursor: string, match: string | Buffer, count: number): Promise<NamePage> {
    if (database !== this.#selected) {
      const reply = await this.#send("select", database);
      if (reply.kind === "error" && NO_DATABASE.test(reply.reason)) return { kind: "no_database" };
      if (reply.kind !== "answer") return { kind: "failed", reason: `SELECT failed: ${reply.reason}` };
      this.#selected = database;
    }
    const reply = await this.#send("scan", cursor, "MATCH", match, "COUNT", count);
    if (reply.kind !== "answer") return { kind: "failed", reason: `SCAN failed: ${reply.reason}` };
    const [next, names]: unknown[] = Array.isArray(reply.value) ? reply.value : [];
    if (!Array.isArray(names) || !names.every(Buffer.isBuffer))
      return { kind: "failed", reason: "SCAN failed: unexpected response" };
    return { kind: "page", cursor: String(next), names: names.map((name) => resourceOf(name.toString("latin1"))) };
  }

  async read(database: number, resources: readonly string[]): Promise<NamedKeys> {
    const reply = await this.#send("select", database);
    if (reply.kind === "error") return { kind: "refused" };
    if (reply.kind !== "answer") return { kind: "failed", reason: `SELECT failed: ${reply.reason}` };
    this.#selected = database;
    const reader = new PlainReader(
      {
        send: (command, ...args) => this.#send(command, ...args),
        together: (sends) => this.#connection.together(sends),
      },
      this.#sizes,
    );
    try {
      return { kind: "readings", readings: await reader.readExisting(resources) };
    } catch (error) {
      return { kind: "failed", reason: String(error) };
    }
  }

  close(): Promise<void> {
    return this.#connection.close();
  }

  async #send(command: string, ...args: readonly Argument[]): Promise<Reply> {
    // After a reconnect, the server and the selected database may be different ones.
    if (this.#connects > 1) return { kind: "not_sent", reason: "the connection was lost" };
    const reply = await withinLimit(this.#connection.send(command, ...args), TIMEOUT_MS);
    if (reply.kind !== "timeout") return reply;
    void this.close();
    return { kind: "lost", reason: `no response within ${TIMEOUT_MS / 1000}s` };
  }
}

/** Stands for a shard or node that cannot be searched, so that the search is reported as incomplete. */
export function createFailedScanner(reason: string): KeyScanner {
  const fail = async (): Promise<Failure> => ({ kind: "failed", reason });
  return { shard: null, open: fail, scan: fail, read: fail, close: async () => {} };
}
