import { randomUUID } from "node:crypto";
import { type ClientReply, clientChannel, parseReply, RECORD_LENGTH_MAX, replyChannel } from "@/lib/engine/redis";
import { type Argument, type Connection, keyArgument, type VotingNode, withinLimit } from "@/lib/engine/redis/node-api";
import { isRefusal } from "./refusal";

const TIMEOUT_MS = 1000;
/** A refused command is not repeated for this time: each attempt is an entry in the server's ACL log. */
const REFUSAL_MS = 30_000;
const REFUSED = /NOPERM|unknown (?:sub)?command|not (?:supported|allowed)|unsupported|disabled/i;
const BATCH_SIZE = 500;
/** The most entries that `readIndex` returns. It reads those that expire last. */
export const INDEX_ENTRIES_MAX = 5000;

export type ClientCapability = "records" | "subscribers" | "messages";

/** Reads the records of the engine's clients on one node, and exchanges messages with them. Nothing rejects; null means no usable reply. */
export class ClientAccess {
  /** The ID of this object's reply channel. Requests that are published on this node carry it as `replyTo`. */
  readonly replyTo: string = randomUUID();
  readonly #reads: () => Pick<Connection, "send" | "isUsable">;
  readonly #subscriber: VotingNode["subscriber"];
  readonly #refusedAt = new Map<ClientCapability, number>();
  /** Callbacks of `flushReplies`, keyed by the marker message that each waits for. */
  readonly #echoes = new Map<string, () => void>();
  #unsubscribe: (() => void) | null = null;
  #isClosed = false;
  #subscribed: Promise<unknown> = Promise.resolve();

  constructor(reads: () => Pick<Connection, "send" | "isUsable">, subscriber: VotingNode["subscriber"]) {
    this.#reads = reads;
    this.#subscriber = subscriber;
  }

  /** Whether an ACL or a proxy refused the last attempt. */
  isRefused(capability: ClientCapability): boolean {
    if (capability === "messages" && isRefusal(this.#subscriber.findReply(replyChannel(this.replyTo)))) return true;
    return this.#refusedAt.has(capability);
  }

  /**
   * Reads a sorted set that indexes client records, as a map from member to score.
   *
   * @param isPrefixed whether the key has an application's prefix. An ACL may cover one prefix and not another, so only
   * a refusal without a prefix is remembered.
   */
  async readIndex(key: string, isPrefixed: boolean): Promise<ReadonlyMap<string, number> | null> {
    const range = [keyArgument(key), -INDEX_ENTRIES_MAX, -1, "WITHSCORES"];
    const words = await this.#send(isPrefixed ? null : "records", "ZRANGE", ...range);
    if (!Array.isArray(words)) return null;
    const entries = new Map<string, number>();
    for (let at = 0; at < words.length; at += 2) entries.set(String(words[at]), Number(words[at + 1]));
    return entries;
  }

  /** A missing key reads as "". GETRANGE bounds the reply, and the Reader ACL has no GET. */
  async readStrings(keys: readonly string[]): Promise<readonly (string | null)[]> {
    const values: (string | null)[] = [];
    for (let at = 0; at < keys.length; at += BATCH_SIZE) {
      const batch = keys.slice(at, at + BATCH_SIZE);
      const replies = batch.map((key) => this.#send(null, "GETRANGE", keyArgument(key), 0, RECORD_LENGTH_MAX));
      for (const value of await Promise.all(replies)) values.push(value === null ? null : String(value));
    }
    return values;
  }

  /** Returns the IDs of the given clients that are subscribed to their channel on this server. */
  async findSubscribed(clientIds: readonly string[]): Promise<ReadonlySet<string> | null> {
    const words = await this.#send("subscribers", "PUBSUB", "NUMSUB", ...clientIds.map(clientChannel));
    if (!Array.isArray(words) || words.length !== 2 * clientIds.length) return null;
    return new Set(clientIds.filter((_, index) => Number(words[2 * index + 1]) > 0));
  }

  /** @returns the number of receivers */
  async publish(channel: string, message: string): Promise<number | null> {
    const receivers = await this.#send("messages", "PUBLISH", channel, message);
    return typeof receivers === "number" ? receivers : null;
  }

  /** Subscribes to replies, unless it has already. @returns whether replies arrive */
  async listen(onReply: (reply: ClientReply) => void): Promise<boolean> {
    const channel = replyChannel(this.replyTo);
    // No connection is opened where messages are refused.
    if (this.#unsubscribe === null && (await this.publish(channel, "")) === null) return false;
    if (this.#isClosed) return false;
    if (this.#unsubscribe === null) {
      const { promise: subscribed, resolve } = Promise.withResolvers<void>();
      this.#unsubscribe = this.#subscriber.subscribe(channel, (message) => {
        if (message === null) return resolve();
        const echo = this.#echoes.get(message);
        if (echo !== undefined) return echo();
        const reply = parseReply(message);
        if (reply !== null) onReply(reply);
      });
      this.#subscribed = withinLimit(subscribed, TIMEOUT_MS);
    }
    await this.#subscribed;
    return this.flushReplies();
  }

  /**
   * Sends a message to itself. Messages arrive in order, so every reply published before this call has then been handled, however slow this
   * process is. @returns whether it arrived
   */
  async flushReplies(): Promise<boolean> {
    const marker = randomUUID();
    const echo = new Promise<true>((resolve) => this.#echoes.set(marker, () => resolve(true)));
    const receivers = (await this.publish(replyChannel(this.replyTo), marker)) ?? 0;
    const hasArrived = receivers > 0 && (await withinLimit(echo, TIMEOUT_MS)) === true;
    this.#echoes.delete(marker);
    if (!hasArrived) this.#subscriber.checkIfQuiet();
    return hasArrived;
  }

  stopListening(): void {
    this.#unsubscribe?.();
    this.#unsubscribe = null;
  }

  close(): void {
    this.#isClosed = true;
    this.stopListening();
  }

  async #send(capability: ClientCapability | null, command: string, ...args: readonly Argument[]): Promise<unknown> {
    const refusedAt = capability === null ? undefined : this.#refusedAt.get(capability);
    if (!this.#reads().isUsable || (refusedAt !== undefined && performance.now() - refusedAt < REFUSAL_MS)) return null;
    const reply = await withinLimit(this.#reads().send(command, ...args), TIMEOUT_MS);
    if (capability !== null) {
      if (reply.kind === "answer") this.#refusedAt.delete(capability);
      if (reply.kind === "error" && REFUSED.test(reply.reason)) this.#refusedAt.set(capability, performance.now());
    }
    return reply.kind === "answer" ? reply.value : null;
  }
}
