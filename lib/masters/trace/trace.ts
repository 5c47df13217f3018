import type { Socket } from "node:net";
import { keyFromBytes } from "@/lib/engine/core";
import { type ClientFactory, Connection, keyArgument } from "@/lib/engine/redis/node-api";
import { isHelperKey } from "@/lib/masters/layouts";
import type { KeyReading, Master } from "../master";
import { type Call, CallReader, escapeBytes, unescapeBytes } from "./calls";
import { KeyTraffic, type KeyUser } from "./key-traffic";
import { listKeyUses, mayBeToken } from "./key-uses";
import { type MonitorEnd, type MonitorLimits, monitor } from "./monitor";

export interface TraceRequest extends MonitorLimits {
  /** The key, as just read on this node. Without it, every key that clients try to take. */
  readonly reading?: KeyReading;
}

export interface TracedKey {
  readonly resource: string;
  /** The field of a hash that clients try to set. */
  readonly field: string | null;
  /** After the trace; null if it could not be read. Secret. */
  readonly reading: KeyReading | null;
  readonly hasSameHolder: boolean;
  readonly isTruncated: boolean;
  /** Times are milliseconds from the start of the trace. */
  readonly clients: readonly (KeyUser & { readonly name: string | null })[];
}

export type TraceAnswer =
  | {
      readonly kind: "traced";
      readonly keys: readonly TracedKey[];
      readonly endedBy: MonitorEnd;
      readonly durationMs: number;
      readonly notes: readonly string[];
    }
  | { readonly kind: "refused"; readonly reason: string };

const NAME_LENGTH_MAX = 200;
/** Keys that are followed at a time, and those with the most attempts that are read afterwards. */
const FOLLOWED_MAX = 10_000;
const READ_MAX = 200;

/** Finds the connections that use a key, or that try to take any. @param servers one, or the shards of a Redis Cluster */
export async function trace(
  master: Master,
  servers: readonly ClientFactory[],
  request: TraceRequest,
): Promise<TraceAnswer> {
  const traffic = new Traffic(request.reading);
  const limits = { ...request, maxBytes: request.maxBytes / servers.length };
  const results = await Promise.all(
    servers.map((createClient) =>
      withConnection(master, createClient, async (connection, socket) => {
        if (socket === null) return { kind: "refused", reason: connection.reason } as const;
        const calls = new CallReader(master.database, (call) => traffic.add(call));
        const startedAt = performance.now();
        const result = await monitor(socket, limits, (line) => calls.add(line, performance.now() - startedAt));
        calls.end();
        return result;
      }),
    ),
  );
  const ended = results.filter((result) => result.kind === "ended");
  const [refusal] = results.filter((result) => result.kind === "refused");
  const [shortest] = ended.sort((a, b) => a.durationMs - b.durationMs);
  if (shortest === undefined) return refusal ?? { kind: "refused", reason: "no shard is reachable" };

  const notes = refusal === undefined ? [] : [`A shard was not traced: ${refusal.reason}.`];
  const followed = traffic.list();
  const answer = await master.read(followed.map(({ resource }) => resource));
  const needsNames = followed.length > 0 && !request.signal.aborted;
  const names = needsNames ? await Promise.all(servers.map((each) => withConnection(master, each, readNames))) : [];
  if (names.includes(null))
    notes.push("Client names are missing: CLIENT LIST failed. It needs the ACL permission +client|list.");
  const nameOf = (address: string): string | null => names.find((some) => some?.has(address))?.get(address) ?? null;
  const keys = followed.map(({ resource, field, uses }, index): TracedKey => {
    const reading = answer.kind === "readings" ? (answer.readings[index] ?? null) : null;
    const known = reading ?? request.reading;
    const tokens = known === undefined ? null : field === null ? listTokens(known) : [];
    const clients = uses.list(tokens).map((user) => ({ ...user, name: nameOf(user.address) }));
    const { isTruncated } = uses;
    return { resource, field, reading, clients, isTruncated, hasSameHolder: uses.hasSameHolder(tokens) };
  });
  return { kind: "traced", keys, endedBy: shortest.endedBy, durationMs: shortest.durationMs, notes };
}

/** The keys that a trace follows: the one that was asked for, or each from the first attempt to take it. */
class Traffic {
  readonly #only: string | null;
  /** By key, or by key and field with a line feed between them, which MONITOR never prints. The least recently tried comes first. */
  readonly #keys = new Map<string, KeyTraffic>();

  constructor(reading: KeyReading | undefined) {
    this.#only = reading ? escapeBytes(Buffer.from(keyArgument(reading.resource)).toString("latin1")) : null;
    if (reading && this.#only !== null) this.#keys.set(this.#only, new KeyTraffic(listTokens(reading) ?? []));
  }

  add(call: Call): void {
    for (const use of listKeyUses(call)) {
      const name = use.field === null || this.#only !== null ? use.key : `${use.key}\n${use.field}`;
      if (this.#only === null && (use.kind === "try" || use.kind === "refusal")) {
        const known = this.#keys.get(name) ?? new KeyTraffic();
        this.#keys.delete(name);
        this.#keys.set(name, known);
        if (this.#keys.size > FOLLOWED_MAX) this.#keys.delete(this.#keys.keys().next().value ?? "");
      }
      this.#keys.get(name)?.add(call, use);
    }
  }

  list(): { readonly resource: string; readonly field: string | null; readonly uses: KeyTraffic }[] {
    const decode = (printed: string): string => keyFromBytes(Buffer.from(unescapeBytes(printed), "latin1"));
    const countRefusals = (uses: KeyTraffic): number =>
      uses.list(null).reduce((sum, { refused }) => sum + refused.count, 0);
    return [...this.#keys]
      .filter(([, uses]) => this.#only !== null || (uses.attempts > 1 && !uses.isCounter))
      .map(([name, uses]) => {
        const [resource = "", field = null] = name.split("\n").map(decode);
        return { resource, field, uses, refusals: countRefusals(uses) };
      })
      .filter(({ resource }) => this.#only !== null || !isHelperKey(resource))
      .sort((a, b) => b.refusals - a.refusals)
      .slice(0, READ_MAX);
  }
}

/** Null without a key. */
function listTokens({ type, value, elements }: KeyReading): string[] | null {
  if (type === "none") return null;
  return (value === null ? (elements?.words ?? []) : [value]).filter(mayBeToken).sort().map(escapeBytes);
}

/** Uses a separate connection, because a proxy may close it for an unsupported command. The socket is null if it did not open. */
async function withConnection<Result>(
  master: Master,
  createClient: ClientFactory,
  run: (connection: Connection, socket: Socket | null) => Promise<Result>,
): Promise<Result> {
  let socket: Socket | null = null;
  const connection = new Connection({
    createClient,
    isLazy: true,
    silentAfterMs: () => master.limits.readMs,
    onConnect(send, opened) {
      socket = opened;
      return send("ping");
    },
    onChange: () => {},
  });
  try {
    return await run(connection, (await connection.whenOpen()) ? socket : null);
  } finally {
    await connection.close();
  }
}

async function readNames(connection: Connection): Promise<Map<string, string> | null> {
  const reply = await connection.send("client", "LIST");
  if (reply.kind !== "answer") return null;
  const matches = String(reply.value).matchAll(/ addr=(\S+) .*? name=(\S+)/g);
  return new Map(Array.from(matches, ([, address = "", name = ""]) => [address, name.slice(0, NAME_LENGTH_MAX)]));
}
