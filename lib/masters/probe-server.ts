// Tries an address that a user has entered. It writes nothing and reads no key. The peer may be anything, so no text of it is passed on.

import { type CauseCode, Connection, nodeOf, parseNodeUrl, type Reply, withinLimit } from "@/lib/engine/redis/node-api";

const PROBE_MS_MAX = 6000;

export interface ServerFacts {
  readonly kind: "redis";
  /** Such as "Redis 7.0"; null without INFO. */
  readonly product: string | null;
  readonly runId: string | null;
  readonly isClusterMember: boolean;
  readonly isReplica: boolean;
  readonly roundTripMs: number;
  readonly hasScripts: boolean;
  readonly hasTracking: boolean;
  /** The policy, if the server has a memory limit and evicts at it. */
  readonly evicts: string | null;
  readonly keys: number;
  /** Those with keys. */
  readonly otherDatabases: readonly number[];
}

export interface ProbeFailure {
  readonly kind: "failed";
  readonly code: CauseCode | "not_redis" | "is_sentinel";
}

export type ServerProbe = { readonly node: string } & (ServerFacts | ProbeFailure);

export async function probeServer(url: string): Promise<ServerProbe> {
  const { id, database, createClient, sentinels } = nodeOf(parseNodeUrl(url));
  let hasConnected = false;
  sentinels?.start(() => {});
  const connection = new Connection({
    createClient: (safe) =>
      createClient(safe).on("connect", () => {
        hasConnected = true;
      }),
    isLazy: true,
    silentAfterMs: () => PROBE_MS_MAX,
    onConnect: (send) => send("ping"),
    onChange: () => {},
  });
  const run = async (): Promise<ServerFacts | ProbeFailure> => {
    // Only the second attempt waits for the message of a server that closes the connection at once.
    const isOpen =
      (await connection.whenOpen()) || (connection.cause.code === "other" && (await connection.whenOpen()));
    if (isOpen) return readFacts(connection, database);
    const { code } = connection.cause;
    return { kind: "failed", code: code === "other" && hasConnected ? "not_redis" : code };
  };
  try {
    const result = await withinLimit(run(), PROBE_MS_MAX);
    return result.kind === "timeout" ? { node: id, kind: "failed", code: "silent" } : { node: id, ...result };
  } finally {
    await Promise.all([connection.close(), sentinels?.close()]);
  }
}

async function readFacts({ send }: Connection, database: number): Promise<ServerFacts | ProbeFailure> {
  const sentAt = performance.now();
  const pong = await send("ping");
  const roundTripMs = performance.now() - sentAt;
  const refusal = pong.kind === "error" ? pong.reason : "";
  if (/^(NOAUTH|WRONGPASS)/.test(refusal)) return { kind: "failed", code: "login" };
  if (/^(BUSY|LOADING|MASTERDOWN)/.test(refusal)) return { kind: "failed", code: "busy" };
  if (textOf(pong) !== "PONG" && !refusal.startsWith("NOPERM")) return { kind: "failed", code: "not_redis" };
  const info = textOf(await send("info"));
  const find = (pattern: RegExp): string | null => pattern.exec(info)?.[1] ?? null;
  const mode = find(/^(?:redis|server)_mode:(\w+)/m);
  if (mode === "sentinel") return { kind: "failed", code: "is_sentinel" };
  const [script, tracking] = await Promise.all([send("eval", "return 1", 0), send("client", "TRACKING", "ON")]);
  const [valkey, redis] = [find(/^valkey_version:(\d{1,3}\.\d{1,3})/m), find(/^redis_version:(\d{1,3}\.\d{1,3})/m)];
  const sizes = new Map(
    Array.from(info.matchAll(/^db(\d{1,5}):keys=([1-9]\d{0,11})/gm), ([, db, keys]) => [Number(db), Number(keys)]),
  );
  return {
    kind: "redis",
    product: valkey === null ? redis && `Redis ${redis}` : `Valkey ${valkey}`,
    runId: find(/^run_id:(\w+)/m),
    isClusterMember: mode === "cluster",
    isReplica: mode !== "cluster" && find(/^role:(slave|replica)/m) !== null,
    roundTripMs,
    hasScripts: script.kind === "answer",
    hasTracking: tracking.kind === "answer",
    evicts: /^maxmemory:0\b/m.test(info) ? null : find(/^maxmemory_policy:((?:volatile|allkeys)-[a-z]{3,6})\b/m),
    keys: sizes.get(database) ?? 0,
    otherDatabases: [...sizes.keys()].filter((each) => each !== database).slice(0, 16),
  };
}

function textOf(reply: Reply): string {
  return reply.kind === "answer" ? String(reply.value) : "";
}
