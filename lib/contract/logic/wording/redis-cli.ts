import { bytesOfKey } from "@/lib/engine/core";
import type { ClusterNode } from "../../schemas/cluster/cluster-answer";
import type { LockDetail, Reading } from "../../schemas/locks/answers";
import { readableKey } from "../names/readable-key";

/** Quotes a text for a POSIX shell. */
function quoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

function quoteIfNeeded(word: string): string {
  return /^[\w:./-]+$/.test(word) ? word : quoted(word);
}

/**
 * redis-cli knows neither a pinned certificate nor NODE_EXTRA_CA_CERTS. The hint is not a comment, because an
 * interactive zsh would pass that on as arguments.
 */
const CA_HINT = " || echo 'If certificate verification failed, add --cacert FILE with the CA of the server.'";

const READ_BY_TYPE: Readonly<Record<string, (key: string) => string>> = {
  string: (key) => `GET ${key}`,
  hash: (key) => `HGETALL ${key}`,
  zset: (key) => `ZRANGE ${key} 0 -1 WITHSCORES`,
  list: (key) => `LRANGE ${key} 0 -1`,
  set: (key) => `SMEMBERS ${key}`,
};

/**
 * Commands that read the key and its expiry on one node.
 *
 * @param reading the key's Redis type (null if unknown), and its server in a Redis Cluster
 */
export function redisCliCommand(
  {
    address,
    database,
    shards,
    cliArguments = [],
  }: Pick<ClusterNode, "address" | "database" | "shards" | "cliArguments">,
  resource: string,
  { type, server = address }: Pick<Reading, "type" | "server">,
): string {
  const isPlain = readableKey(resource) === resource;
  const target = [
    targetOf(server),
    ...cliArguments.map(quoteIfNeeded),
    ...(shards === undefined ? [] : ["-c"]),
    ...(database === 0 ? [] : [`-n ${database}`]),
    ...(isPlain ? [] : ["--quoted-input"]),
  ].join(" ");
  const key = quoted(isPlain ? resource : escapeBytes(resource));
  const read = READ_BY_TYPE[type ?? "string"] ?? ((name: string) => `TYPE ${name}`);
  const mayLackCa = cliArguments.includes("--tls") && !cliArguments.includes("--cacert");
  return `redis-cli ${target} ${read(key)}; redis-cli ${target} PTTL ${key}${mayLackCa ? CA_HINT : ""}`;
}

/** The syntax of `--quoted-input`, for bytes that cannot be pasted into a shell. */
function escapeBytes(resource: string): string {
  const characters = Array.from(bytesOfKey(resource) ?? new TextEncoder().encode(resource), (byte) => {
    const character = String.fromCharCode(byte);
    return /[\w:./-]/.test(character) ? character : `\\x${byte.toString(16).padStart(2, "0")}`;
  });
  return `"${characters.join("")}"`;
}

function targetOf(address: string): string {
  if (address.startsWith("/")) return `-s ${quoted(address)}`;
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
  const port = `-p ${quoteIfNeeded(address.slice(colon + 1))}`;
  return host === "127.0.0.1" || host === "localhost" ? port : `-h ${quoteIfNeeded(host)} ${port}`;
}

/** The reading of a node that has the key, preferably with the holder's value. */
export function findKeyReading({ nodes, holder }: LockDetail): LockDetail["nodes"][number] | undefined {
  const present = nodes.filter(({ reading }) => reading === "token" || reading === "foreign");
  return present.find(({ fingerprint }) => fingerprint === holder?.fingerprint) ?? present[0];
}
