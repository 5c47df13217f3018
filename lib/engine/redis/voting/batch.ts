import type { Marker } from "@/lib/engine/core";
import type { Argument } from "../connection/command";
import type { Connection, Reply } from "../connection/connection";
import { isCrossSlot } from "../connection/denial";
import { mayBeAboutMarker } from "../guard/auto-guard";
import { type NodeGuard, unguardedInput } from "../guard/node-guard";
import type { Exchange } from "../guard/server-time";
import { BATCH } from "../lua/scripts.generated";
import type { Script } from "../scripts/script";
import { UNEXPECTED } from "../scripts/votes";
import { nextTick, performance } from "../timers";
import { type Item, inputOfBatch, inputOfOne, type VoteContext } from "./items";

/**
 * Keys per call at most. This limits how long the server is blocked: a key takes a few microseconds, whatever its value, since long values are never
 * copied.
 */
const KEYS_MAX = 128;

/** Characters of keys and tokens per call at most. A server reads a longer command in several steps anyway. */
const CHARACTERS_MAX = 16_384;

const CANCELLED: Reply = { kind: "not_sent", reason: "canceled before it was sent" };
const NEVER: Exchange = { sentAt: 0, receivedAt: 0 };

/** One callback per node with requests in this turn. They share one `nextTick`. */
let turnEnds: (() => void)[] = [];

function endTurns(): void {
  const callbacks = turnEnds;
  turnEnds = [];
  for (const endTurn of callbacks) endTurn();
}

export interface BatcherSetup extends VoteContext {
  readonly guard: Pick<NodeGuard, "wordsOfVote" | "auto">;
  readonly connection: Pick<Connection, "call" | "together">;
  /** False: each request is sent alone, at once. */
  readonly coalesce: boolean;
  /**
   * Whether all keys are known to be on one server. A sharding proxy routes a script by its first key, so a batch would set the others where no other
   * client looks for them.
   */
  isSingleServer(): boolean;
  /** Called once per request. */
  onReply(item: Item, nodeIndex: number, reply: Reply, exchange: Exchange, marker?: Marker): void;
}

/** Requests that are sent together. */
interface Call {
  /** Emptied once all are answered. */
  readonly items: Item[];
  readonly nodeIndex: number;
  /** The error of an earlier try with the guard's keys. This one is sent without them. */
  readonly markerError?: string;
}

/**
 * Sends the requests to one node that are made in the same turn of the event loop in one script call, in the order in which they were made. The cost
 * for client and server depends on the number of calls more than on the number of locks.
 *
 * No request waits for others that may not come: it is sent at once, unless there were several in the last turn that had any. Then it is sent at the
 * end of its turn. Each request has its own reply and its own error. If a call gets no reply, that holds for every request in it.
 *
 * Where the keys may be sharded, each request is a call of its own, and the calls of a turn share one write.
 */
export class Batcher {
  readonly #setup: BatcherSetup;
  /** In the order sent. */
  readonly #inFlight: Call[] = [];
  #queue: Item[] = [];
  #nodeIndex = 0;
  #keys = 0;
  #characters = 0;
  /** Requests in this turn. */
  #count = 0;
  /** The last turn that had any request had several. */
  #isCrowded = false;
  /** The server has refused a batch across hash slots. */
  #isSharded = false;
  #turn = 0;
  readonly #endTurn = (): void => {
    this.#turn += 1;
    this.#isCrowded = this.#count > 1;
    this.#count = 0;
    this.flush();
  };

  constructor(setup: BatcherSetup) {
    this.#setup = setup;
  }

  /** A new number for each turn with requests; without `coalesce`, for each request. */
  get turn(): number {
    return this.#turn;
  }

  add(item: Item, nodeIndex: number): void {
    if (!this.#setup.coalesce) {
      this.#turn += 1;
      this.#send({ items: [item], nodeIndex });
      return;
    }
    this.#count += 1;
    if (this.#count === 1) {
      // Not `setImmediate`, which is later: a caller whose attempt failed may rely on its releases having been sent.
      if (turnEnds.push(this.#endTurn) === 1) nextTick(endTurns);
      if (!this.#isCrowded) {
        this.#send({ items: [item], nodeIndex });
        return;
      }
    }
    const { characters } = item;
    const isFull = this.#keys + item.keys.length > KEYS_MAX || this.#characters + characters > CHARACTERS_MAX;
    // Another engine may know this node by another index.
    if (isFull || nodeIndex !== this.#nodeIndex) this.flush();
    this.#nodeIndex = nodeIndex;
    this.#queue.push(item);
    this.#keys += item.keys.length;
    this.#characters += characters;
  }

  /** Sends the requests made so far. */
  flush(): void {
    if (this.#queue.length === 0) return;
    const [queue, nodeIndex] = [this.#queue, this.#nodeIndex];
    this.#queue = [];
    this.#keys = 0;
    this.#characters = 0;
    const items = queue.every(isWanted)
      ? queue
      : queue.filter((item) => isWanted(item) || this.#cancel(item, nodeIndex));
    this.#send({ items, nodeIndex });
  }

  #send(call: Call): void {
    const [first] = call.items;
    if (first === undefined) return;
    if (call.items.length === 1) this.#call("evalsha", first.verb.script, call);
    else if (!this.#isSharded && this.#setup.isSingleServer()) this.#call("evalsha", BATCH, call);
    else this.#sendSeparately(call);
  }

  #sendSeparately({ items, nodeIndex }: Call): void {
    this.#setup.connection.together(() => {
      for (const item of items) this.#send({ items: [item], nodeIndex });
    });
  }

  #call(command: "evalsha" | "eval", script: Script, call: Call): void {
    const [first] = call.items;
    if (first === undefined) return;
    const { markerError } = call;
    const admission =
      markerError === undefined ? this.#setup : { ...this.#setup, guard: { wordsOfVote: unguardedInput } };
    const { keys, args, guard } = script === BATCH ? inputOfBatch(call.items, admission) : inputOfOne(first, admission);
    const words: Argument[] = [command === "eval" ? script.source : script.sha, keys.length];
    for (const key of keys) words.push(key);
    for (const arg of args) words.push(arg);
    const sentAt = performance.now();
    this.#inFlight.push(call);
    this.#setup.connection.call(command, words, (received) => {
      this.#remove(call);
      if (
        received.kind === "error" &&
        this.#sendAgain(command, script, received.reason, call, mayBeAboutMarker(received, guard))
      )
        return;
      const exchange = { sentAt, receivedAt: performance.now() };
      const { auto } = this.#setup.guard;
      if (markerError !== undefined && received.kind === "answer") auto?.noteRefusal(markerError);
      const { reply, marker } = auto?.read(received, guard, exchange.receivedAt) ?? { reply: received };
      const { items, nodeIndex } = call;
      for (let index = 0; index < items.length; index += 1) {
        const item = items[index];
        const own = script === BATCH ? pickReply(reply, index, items.length) : reply;
        if (item !== undefined) this.#setup.onReply(item, nodeIndex, own, exchange, marker);
      }
      // A list that survives a few garbage collections is moved to V8's old generation, where it keeps alive what it contains, even when it is dead
      // itself. Each lock of the last second was then copied at every collection: half of the time, and most of the longest waits.
      while (items.length > 0) items.pop();
    });
  }

  #remove(call: Call): void {
    if (this.#inFlight[0] === call) this.#inFlight.shift();
    else this.#inFlight.splice(this.#inFlight.indexOf(call), 1);
  }

  /** After a call that the server refused as a whole. @returns false when that cannot be repaired */
  #sendAgain(command: "evalsha" | "eval", script: Script, reason: string, call: Call, mayBeMarker: boolean): boolean {
    const { items, nodeIndex } = call;
    const isUnknown = command === "evalsha" && reason.startsWith("NOSCRIPT");
    // A server checks the permission for every key before it runs anything, so one forbidden key fails the whole batch.
    const isDenied = script === BATCH && reason.startsWith("NOPERM");
    const isSharded = script === BATCH && isCrossSlot(reason);
    if (!isUnknown && !isDenied && !isSharded && !mayBeMarker) return false;
    this.#isSharded ||= isSharded;
    const left = items.filter((item) => this.#maySendAgain(item) || this.#cancel(item, nodeIndex));
    if (isUnknown) this.#call("eval", script, { ...call, items: left });
    else if (script === BATCH) this.#sendSeparately({ items: left, nodeIndex });
    else this.#call("evalsha", script, { items: left, nodeIndex, markerError: reason });
    return true;
  }

  /** Not after it was cancelled, nor after its release was requested: this command would come after the release. */
  #maySendAgain(item: Item): boolean {
    if (item.isCancelled) return false;
    const { token } = item.asked;
    // Replies come in order, so everything sent since is still in flight.
    return ![...this.#inFlight.map(({ items }) => items), this.#queue].some((items) =>
      items.some(({ verb, asked }) => !verb.isVote && asked.token === token && asked !== item.asked),
    );
  }

  /** @returns false */
  #cancel(item: Item, nodeIndex: number): boolean {
    this.#setup.onReply(item, nodeIndex, CANCELLED, NEVER);
    return false;
  }
}

/** A cancelled request that creates no key is still sent: it does no harm, and its reply may be useful. */
function isWanted(item: Item): boolean {
  return !item.verb.isCreating || !item.isCancelled;
}

const ZERO: Reply = { kind: "answer", value: 0 };
const ONE: Reply = { kind: "answer", value: 1 };
const UNEXPECTED_REPLY: Reply = { kind: "error", reason: UNEXPECTED.reason };

/** The reply to one of `count` requests, from the reply to their batch. */
function pickReply(reply: Reply, index: number, count: number): Reply {
  if (reply.kind !== "answer") return reply;
  const { value } = reply;
  if (value === count) return ZERO;
  return Array.isArray(value) && value.length === count ? replyOf(value[index]) : UNEXPECTED_REPLY;
}

function replyOf(answer: unknown): Reply {
  if (answer === 0) return ZERO;
  if (answer === 1) return ONE;
  if (!Array.isArray(answer) || answer[0] !== -1) return { kind: "answer", value: answer };
  return { kind: "error", reason: String(answer[1]) };
}
