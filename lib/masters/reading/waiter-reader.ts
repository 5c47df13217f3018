import { type Connection, faultOf, type Reply, UNEXPECTED } from "@/lib/engine/redis/node-api";
import type { Bytes, WaiterSource } from "@/lib/masters/layouts";
import { ELEMENT_BYTES_MAX, WAITERS_MAX, type WaiterAnswer } from "../master";
import { toBuffer } from "../scripts";
import { KeySizes, LOCK_BYTES_MAX, TRIMMED_BYTES_MAX } from "./key-sizes";
import { type Ask, NoAnswer, toAsk } from "./no-answer";

type Queue = Extract<WaiterSource, { kind: "list" | "sorted_set" }>;

const TOO_LARGE: WaiterAnswer = { kind: "error", reason: "the entries are too large for a queue of waiters" };

/**
 * Where to count the clients that may be waiting for a wake-up. For pattern subscriptions, the server has only one
 * total for all channels.
 */
export type Audience =
  WaiterSource | { readonly kind: "shard_subscribers"; readonly channel: Bytes } | { readonly kind: "patterns" };

/** Counts the waiters in one source, and reads the first entries if the source is a queue. */
export async function readWaiters(
  { send, isUsable, reason }: Pick<Connection, "send" | "isUsable" | "reason">,
  source: Audience,
  sizes: KeySizes = new KeySizes(),
): Promise<WaiterAnswer> {
  if (!isUsable) return { kind: "unreachable", reason };
  switch (source.kind) {
    case "list":
    case "sorted_set":
      return readQueue(toAsk(send), source, sizes).catch((error: unknown) => {
        if (error instanceof NoAnswer) return faultOf(error.reply);
        throw error;
      });
    case "subscribers":
    case "shard_subscribers":
      return countIn(
        await send("PUBSUB", source.kind === "subscribers" ? "NUMSUB" : "SHARDNUMSUB", toBuffer(source.channel)),
        (value) => (Array.isArray(value) ? Number(value[1]) : Number.NaN),
      );
    case "blocked_clients":
      return countIn(await send("INFO", "clients"), (value) =>
        Number(/^blocked_clients:(\d+)/m.exec(String(value))?.[1]),
      );
    case "patterns":
      return countIn(await send("INFO", "stats"), (value) =>
        Number(/^pubsub_patterns:(\d+)/m.exec(String(value))?.[1]),
      );
    default:
      return source satisfies never;
  }
}

/** Reads a queue of waiters. An application's job queue can have the same name, so it is measured first. */
async function readQueue(ask: Ask, { kind, key: name }: Queue, sizes: KeySizes): Promise<WaiterAnswer> {
  const key = toBuffer(name);
  const count = await ask(kind === "list" ? "LLEN" : "ZCARD", key);
  if (typeof count !== "number") return UNEXPECTED;
  const memory = count === 0 ? 0 : await sizes.measure(ask, key, WAITERS_MAX);
  const isSmall = memory === null ? await sizes.isCompact(ask, key) : memory <= LOCK_BYTES_MAX;
  const mayBeTrimmed = kind === "sorted_set" && memory !== null && memory <= TRIMMED_BYTES_MAX;
  const isLarge = memory !== null && !mayBeTrimmed && memory * Math.min(1, WAITERS_MAX / count) > LOCK_BYTES_MAX;
  if (!isSmall && (isLarge || sizes.wasTooLarge(name))) return TOO_LARGE;
  const readRange = async (first: number, last: number): Promise<readonly Buffer[]> =>
    (await (kind === "list"
      ? ask("LRANGE", key, first, last)
      : ask("ZRANGE", key, first, last, "WITHSCORES"))) as Buffer[];
  const isLong = (word: Buffer): boolean => word.length > ELEMENT_BYTES_MAX;
  const head = isSmall || count === 1 ? [] : await readRange(0, 0);
  const words = count === 0 || head.some(isLong) ? head : await readRange(0, WAITERS_MAX - 1);
  if (!isSmall) sizes.noteCopied(name, words.some(isLong));
  if (words.some(isLong)) return TOO_LARGE;
  if (kind === "list") return { kind: "waiters", count, entries: words, scores: null };
  const entries = words.filter((_, index) => index % 2 === 0);
  return { kind: "waiters", count, entries, scores: words.filter((_, index) => index % 2 === 1).map(Number) };
}

function countIn(reply: Reply, read: (value: unknown) => number): WaiterAnswer {
  if (reply.kind !== "answer") return faultOf(reply);
  const count = read(reply.value);
  return Number.isInteger(count) ? { kind: "waiters", count, entries: null, scores: null } : UNEXPECTED;
}
