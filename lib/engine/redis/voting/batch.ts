import type { FenceProposal, VoteSink } from "@/lib/engine/core";
import type { Connection, Reply } from "../connection/connection";
import { keyArgument, prefixed } from "../connection/key-bytes";
import { type Argument, bulk, NO_TEXT, type WordsText } from "../connection/wire";
import type { NodeGuard } from "../guard/node-guard";
import type { Exchange } from "../guard/server-time";
import { BATCH } from "../lua/scripts.generated";
import { counterKey, FENCE_KEY } from "../scripts/keys";
import type { Script, ScriptInput } from "../scripts/script";
import type { AnyVote, Request, Verb } from "../scripts/verbs";
import { UNEXPECTED } from "../scripts/votes";
import { nextTick, performance } from "../timers";

/**
 * Keys per call at most. This limits how long the server is blocked: a key takes a few microseconds, whatever its value, since long values are never
 * copied.
 */
const KEYS_MAX = 128;

/** Characters of keys and tokens per call at most. A server reads a longer command in several steps anyway. */
const CHARACTERS_MAX = 16_384;

/** For a batch without votes: guard mode "off". */
const NO_VOTES: WordsText = { keyCount: 0, keys: "", argCount: 2, args: bulk(0) + bulk("off") };
const CANCELLED: Reply = { kind: "not_sent", reason: "canceled before it was sent" };
const NEVER: Exchange = { sentAt: 0, receivedAt: 0 };

/** How sharded servers refuse a script with keys in several hash slots, before they run it. */
const CROSS_SLOT = /CROSSSLOT|same (hash )?slot/i;

/** One callback per node with requests in this turn. They share one `nextTick`. */
let turnEnds: (() => void)[] = [];

function endTurns(): void {
  const callbacks = turnEnds;
  turnEnds = [];
  for (const endTurn of callbacks) endTurn();
}

export interface BatcherSetup {
  readonly connection: Pick<Connection, "sendText" | "keyPrefix" | "together">;
  readonly guard: Pick<NodeGuard, "wordsOfVote">;
  /** Latest time of execution of a vote, on the server's clock; 0 = any. */
  notAfter(item: Item): number;
  /** False: each request is sent alone, at once. */
  readonly coalesce: boolean;
  /**
   * Whether all keys are known to be on one server. A sharding proxy routes a script by its first key, so a batch would set the others where no other
   * client looks for them.
   */
  isSingleServer(): boolean;
  /** Called once per request. */
  onReply(item: Item, nodeIndex: number, reply: Reply, exchange: Exchange): void;
}

/** The last command for a single request. Nodes share its text if their guard arguments are equal, as for every release. */
let lastCommand: { item: Item; callText: string; args: string; text: string } | null = null;

/** Requests that are sent together. */
interface Call {
  /** Emptied once all are answered. */
  readonly items: Item[];
  readonly nodeIndex: number;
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
  readonly #admission: AdmissionText;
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
    this.#admission = new AdmissionText(setup.connection.keyPrefix);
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
    const characters = item.keys.length + item.token.length;
    const isFull = this.#keys + item.keyCount > KEYS_MAX || this.#characters + characters > CHARACTERS_MAX;
    // Another engine may know this node by another index.
    if (isFull || nodeIndex !== this.#nodeIndex) this.flush();
    this.#nodeIndex = nodeIndex;
    this.#queue.push(item);
    this.#keys += item.keyCount;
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

  /** @param command in lower case, or ioredis would convert it several times per call */
  #call(command: "evalsha" | "eval", script: Script, call: Call): void {
    const callText = command === "eval" ? bulk(command) + bulk(script.source) : script.callText;
    const text = this.#textOf(callText, call.items, script === BATCH);
    const sentAt = performance.now();
    this.#inFlight.push(call);
    this.#setup.connection.sendText(command, text, (reply) => {
      this.#remove(call);
      if (reply.kind === "error" && this.#sendAgain(command, script, reply.reason, call)) return;
      const exchange = { sentAt, receivedAt: performance.now() };
      const { items, nodeIndex } = call;
      for (let index = 0; index < items.length; index += 1) {
        const item = items[index];
        const own = script === BATCH ? pickReply(reply, index, items.length) : reply;
        if (item !== undefined) this.#setup.onReply(item, nodeIndex, own, exchange);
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

  #textOf(callText: string, items: readonly Item[], isBatch: boolean): string {
    const { guard, notAfter } = this.#setup;
    const [first] = items;
    if (first === undefined) return "";
    if (isBatch) {
      const requests = requestsOf(items);
      let latest = -1;
      for (const run of requests.runs) if (run.first.verb.isVote) latest = Math.max(latest, notAfter(run.first));
      const admission = latest < 0 ? NO_VOTES : this.#admission.of(guard.wordsOfVote(latest));
      return textOfBatch(callText, requests, admission, notAfter);
    }
    const admission = first.verb.isVote ? this.#admission.of(guard.wordsOfVote(notAfter(first))) : NO_TEXT;
    const last = lastCommand;
    if (last?.item === first && last.callText === callText && last.args === admission.args) return last.text;
    const text = textOfOne(callText, first, admission);
    lastCommand = { item: first, callText, args: admission.args, text };
    return text;
  }

  /** After a call that the server refused as a whole. @returns false when that cannot be repaired */
  #sendAgain(command: "evalsha" | "eval", script: Script, reason: string, { items, nodeIndex }: Call): boolean {
    const isUnknown = command === "evalsha" && reason.startsWith("NOSCRIPT");
    // A server checks the permission for every key before it runs anything, so one forbidden key fails the whole batch.
    const isDenied = script === BATCH && reason.startsWith("NOPERM");
    const isCrossSlot = script === BATCH && CROSS_SLOT.test(reason);
    if (!isUnknown && !isDenied && !isCrossSlot) return false;
    this.#isSharded ||= isCrossSlot;
    const left = items.filter((item) => this.#maySendAgain(item) || this.#cancel(item, nodeIndex));
    if (!isUnknown) this.#sendSeparately({ items: left, nodeIndex });
    else if (left.length > 0) this.#call("eval", script, { items: left, nodeIndex });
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

// Requests as they are written to the socket. The text is made once for all nodes: putting a command together from its words, anew for each node,
// took most of the client's processor time.

/** One request, with its own words as text. */
export class Item {
  readonly verb: Verb;
  readonly asked: Request;
  readonly sink: VoteSink<AnyVote>;
  readonly keyPrefix: string;
  /** Monotonic, whole milliseconds, so that requests within one of them can share a latest time of execution. 0 for a release. */
  readonly askedAt: number;
  /** 0 for a release. */
  readonly ttlMs: number;
  /** How long the engine may wait for the vote, which decides its deadline on the server. */
  readonly waitMs: number;
  readonly keyCount: number;
  /** With fencing, the keys of the counters come after those of the resources. */
  readonly keys: string;
  readonly token: string;
  /** The proposed fence and its limit; empty without fencing. */
  readonly proposal: string;
  #awaitedUntil: number | null | undefined;

  /** @param keyPrefix of the ioredis client, for every key */
  constructor(verb: Verb, asked: Request, sink: VoteSink<AnyVote>, keyPrefix: string) {
    this.verb = verb;
    this.asked = asked;
    this.sink = sink;
    this.keyPrefix = keyPrefix;
    this.askedAt = verb.isVote ? Math.floor(performance.now()) : 0;
    this.ttlMs = "ttlMs" in asked ? asked.ttlMs : 0;
    this.waitMs = "waitMs" in asked && typeof asked.waitMs === "number" ? asked.waitMs : 0;
    const { resources, token } = asked;
    const proposal = "proposal" in asked ? asked.proposal : undefined;
    let keys = "";
    for (const resource of resources) keys += bulk(prefixed(keyPrefix, keyArgument(resource)));
    if (proposal !== undefined)
      for (const resource of resources) keys += bulk(prefixed(keyPrefix, counterKey(resource)));
    this.keyCount = proposal === undefined ? resources.length : 2 * resources.length;
    this.keys = keys;
    this.token = bulk(token);
    this.proposal = proposal === undefined ? "" : proposalText(proposal);
  }

  /** When the engine stops waiting for the vote, monotonic; null if the node's own limit applies. Read once for all nodes. */
  get awaitedUntil(): number | null {
    if (this.#awaitedUntil === undefined) {
      const leftMs = this.asked.timeLeftMs?.() ?? null;
      this.#awaitedUntil = leftMs === null ? null : performance.now() + leftMs;
    }
    return this.#awaitedUntil;
  }

  get isCancelled(): boolean {
    return "isCancelled" in this.asked && this.asked.isCancelled();
  }
}

let lastProposal: FenceProposal = { fence: 0, limit: 0 };
let lastProposalText = "";

function proposalText(proposal: FenceProposal): string {
  if (proposal !== lastProposal) lastProposalText = bulk(proposal.fence) + bulk(proposal.limit);
  lastProposal = proposal;
  return lastProposalText;
}

let lastItem: Item | null = null;

/** The item of a request. The engine sends one request to all nodes in a row, and they share the item. */
export function itemOf(verb: Verb, asked: Request, sink: VoteSink<AnyVote>, keyPrefix: string): Item {
  const isSame =
    lastItem?.asked === asked && lastItem.verb === verb && lastItem.sink === sink && lastItem.keyPrefix === keyPrefix;
  if (lastItem === null || !isSame) lastItem = new Item(verb, asked, sink, keyPrefix);
  return lastItem;
}

/** The words that the restart guard adds to votes. Only the latest time of execution changes often, so the text of the others is kept. */
class AdmissionText {
  readonly #keyPrefix: string;
  #args: readonly Argument[] = [];
  #restText = "";
  #text: WordsText = NO_TEXT;

  constructor(keyPrefix: string) {
    this.#keyPrefix = keyPrefix;
  }

  of({ keys, args }: ScriptInput): WordsText {
    let isRestSame = args.length === this.#args.length;
    for (let index = 1; isRestSame && index < args.length; index += 1) isRestSame = args[index] === this.#args[index];
    if (isRestSame && args[0] === this.#args[0]) return this.#text;
    if (!isRestSame) this.#restText = args.slice(1).map(bulk).join("");
    // The keys depend only on the guard's mode, which is one of the arguments.
    const keyText = isRestSame ? this.#text.keys : keys.map((key) => bulk(this.#keyPrefix + String(key))).join("");
    this.#args = args;
    this.#text = {
      keyCount: keys.length,
      keys: keyText,
      argCount: args.length,
      args: bulk(args[0] ?? 0) + this.#restText,
    };
    return this.#text;
  }
}

/**
 * The command for a single request.
 *
 * @param callText EVALSHA and a hash, or EVAL and a source
 * @param admission see `AdmissionText`; empty for a release
 */
function textOfOne(callText: string, item: Item, admission: WordsText): string {
  const { verb, ttlMs } = item;
  const highWater = verb.isFenced ? highWaterText(item.keyPrefix) : "";
  const ttl = verb.isVote ? bulk(ttlMs) : "";
  const keyCount = item.keyCount + (verb.isFenced ? 1 : 0) + admission.keyCount;
  const count = 3 + keyCount + (ttl === "" ? 1 : 2) + admission.argCount + (verb.isFenced ? 2 : 0);
  const keys = item.keys + highWater + admission.keys;
  return `*${count}\r\n${callText}${bulk(keyCount)}${keys}${item.token}${ttl}${admission.args}${item.proposal}`;
}

/** Key of the highest fence that the node has issued. */
function highWaterText(keyPrefix: string): string {
  return bulk(prefixed(keyPrefix, FENCE_KEY));
}

/** Words before the tokens of a run: verb, number of requests, resources per request, ttl, latest time of execution. */
const WORDS_PER_RUN = 5;

/** Consecutive requests that differ only in keys and tokens. */
interface Run {
  readonly first: Item;
  readonly count: number;
  /** The words before the latest time of execution, which differs between the nodes. */
  readonly head: string;
  readonly tokens: string;
}

interface Requests {
  readonly items: readonly Item[];
  readonly runs: readonly Run[];
  readonly keys: string;
  readonly keyCount: number;
  readonly isFenced: boolean;
}

let lastRequests: Requests = { items: [], runs: [], keys: "", keyCount: 0, isFenced: false };

/** The text of several requests. All nodes get the same requests in a row, and share it. */
function requestsOf(items: readonly Item[]): Requests {
  const { items: last } = lastRequests;
  const isSame = items.length === last.length && items.every((item, index) => item === last[index]);
  if (!isSame) lastRequests = newRequests(items);
  return lastRequests;
}

function newRequests(items: readonly Item[]): Requests {
  const keys: string[] = [];
  const runs: Run[] = [];
  let keyCount = 0;
  let isFenced = false;
  for (let from = 0; from < items.length; ) {
    const first = items[from];
    if (first === undefined) break;
    const tokens: string[] = [];
    let at = from;
    for (let item: Item | undefined = first; item !== undefined && isAlike(first, item); item = items[at]) {
      keys.push(item.keys);
      tokens.push(item.token);
      at += 1;
    }
    keyCount += (at - from) * first.keyCount;
    isFenced ||= first.verb.isFenced;
    const head = [first.verb.letter, at - from, first.asked.resources.length, first.ttlMs].map(bulk).join("");
    // `join`, because V8 keeps a string made with `+` as a tree of its parts, which would be copied piece by piece for every node.
    runs.push({ first, count: at - from, head, tokens: tokens.join("") });
    from = at;
  }
  return { items, runs, keys: keys.join(""), keyCount, isFenced };
}

function isAlike(a: Item, b: Item): boolean {
  return (
    a.verb === b.verb &&
    a.ttlMs === b.ttlMs &&
    a.waitMs === b.waitMs &&
    a.asked.resources.length === b.asked.resources.length &&
    a.proposal === b.proposal &&
    a.askedAt === b.askedAt
  );
}

/**
 * The command for several requests, see `lua/batch.lua` for its input.
 *
 * @param admission with guard mode "off" when none of the requests is a vote
 * @param notAfter latest time of execution of a vote, on the clock of the node
 */
function textOfBatch(
  callText: string,
  { runs, keys, keyCount, isFenced }: Requests,
  admission: WordsText,
  notAfter: (item: Item) => number,
): string {
  let words = "";
  let argCount = 2 + admission.argCount;
  for (const { first, count, head, tokens } of runs) {
    words += `${head}${bulk(notAfter(first))}${first.proposal}${tokens}`;
    argCount += WORDS_PER_RUN + (first.verb.isFenced ? 2 : 0) + count;
  }
  const highWater = isFenced ? highWaterText(runs[0]?.first.keyPrefix ?? "") : "";
  const allKeys = keyCount + (isFenced ? 1 : 0) + admission.keyCount;
  const start = `*${3 + allKeys + argCount}\r\n${callText}${bulk(allKeys)}${keys}${highWater}${admission.keys}`;
  return `${start}${bulk(3 + admission.argCount)}${bulk(isFenced ? 1 : 0)}${admission.args}${words}`;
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
