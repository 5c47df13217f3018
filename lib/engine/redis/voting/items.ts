// Requests of the engine as keys and arguments of scripts.

import type { FenceProposal, VoteSink } from "@/lib/engine/core";
import type { Argument } from "../connection/command";
import { keyArgument } from "../connection/key-bytes";
import type { GuardInput } from "../guard/auto-guard";
import { type NodeGuard, unguardedInput } from "../guard/node-guard";
import { counterKey, FENCE_KEY } from "../scripts/keys";
import type { ScriptInput } from "../scripts/script";
import { type AnyVote, type Request, tokenArgument, type Verb } from "../scripts/verbs";
import { performance } from "../timers";

const NO_VOTES = unguardedInput(0);

/** The keys and arguments of a script call, with the guard's part of them. */
export interface VoteInput extends ScriptInput {
  readonly guard: GuardInput;
}

/** What one node adds to its votes. */
export interface VoteContext {
  readonly guard: Pick<NodeGuard, "wordsOfVote">;
  /** Latest time of execution of a vote, on the server's clock; 0 = any. */
  notAfter(item: Item): number;
}

/** One request. */
export class Item {
  readonly verb: Verb;
  readonly asked: Request;
  readonly sink: VoteSink<AnyVote>;
  /** Monotonic, whole milliseconds, so that requests within one of them can share a latest time of execution. 0 for a release. */
  readonly askedAt: number;
  /** 0 for a release. */
  readonly ttlMs: number;
  /** How long the engine may wait for the vote, which decides its deadline on the server. */
  readonly waitMs: number;
  /** With fencing, the keys of the counters come after those of the resources. */
  readonly keys: readonly Argument[];
  /** Of the keys and the token. */
  readonly characters: number;
  readonly proposal: FenceProposal | undefined;
  #awaitedUntil: number | null | undefined;

  constructor(verb: Verb, asked: Request, sink: VoteSink<AnyVote>) {
    this.verb = verb;
    this.asked = asked;
    this.sink = sink;
    this.askedAt = verb.isVote ? Math.floor(performance.now()) : 0;
    this.ttlMs = "ttlMs" in asked ? asked.ttlMs : 0;
    this.waitMs = "waitMs" in asked && typeof asked.waitMs === "number" ? asked.waitMs : 0;
    this.proposal = "proposal" in asked ? asked.proposal : undefined;
    const keys = asked.resources.map(keyArgument);
    this.keys = this.proposal === undefined ? keys : [...keys, ...asked.resources.map(counterKey)];
    this.characters = this.keys.reduce<number>((sum, key) => sum + String(key).length, asked.token.length);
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

let lastItem: Item | null = null;

/** The item of a request. The engine sends one request to all nodes in a row, and they share the item. */
export function itemOf(verb: Verb, asked: Request, sink: VoteSink<AnyVote>): Item {
  if (lastItem?.asked !== asked || lastItem.verb !== verb || lastItem.sink !== sink)
    lastItem = new Item(verb, asked, sink);
  return lastItem;
}

/** For the script of the request's own verb. */
export function inputOfOne(item: Item, { guard, notAfter }: VoteContext): VoteInput {
  const { verb, keys, asked, ttlMs } = item;
  if (!verb.isVote) return { keys, args: [asked.token], guard: NO_VOTES };
  const admission = guard.wordsOfVote(notAfter(item), asked.serial);
  const args = [tokenArgument(asked), ttlMs, ...admission.args];
  if (!verb.isFenced) return { keys: [...keys, ...admission.keys], args, guard: admission };
  return { keys: [...keys, FENCE_KEY, ...admission.keys], args: [...args, ...wordsOfProposal(item)], guard: admission };
}

/** For `lua/batch.lua`, which takes runs of requests that differ only in keys and tokens. */
export function inputOfBatch(items: readonly Item[], { guard, notAfter }: VoteContext): VoteInput {
  const keys: Argument[] = [];
  const runs: { readonly first: Item; readonly tokens: string[] }[] = [];
  for (const item of items) {
    for (const key of item.keys) keys.push(key);
    const run = runs[runs.length - 1];
    if (run !== undefined && isAlike(run.first, item)) run.tokens.push(tokenArgument(item.asked));
    else runs.push({ first: item, tokens: [tokenArgument(item.asked)] });
  }
  const votes = runs.map(({ first }) => first).filter(({ verb }) => verb.isVote);
  const [oldest] = votes;
  const admission = oldest ? guard.wordsOfVote(Math.max(...votes.map(notAfter)), oldest.asked.serial) : NO_VOTES;
  const isFenced = runs.some(({ first }) => first.verb.isFenced);
  if (isFenced) keys.push(FENCE_KEY);
  keys.push(...admission.keys);
  const args = [3 + admission.args.length, isFenced ? 1 : 0, ...admission.args];
  for (const { first, tokens } of runs) {
    args.push(first.verb.letter, tokens.length, first.asked.resources.length, first.ttlMs, notAfter(first));
    args.push(...wordsOfProposal(first), ...tokens);
  }
  return { keys, args, guard: admission };
}

function wordsOfProposal({ proposal }: Item): readonly Argument[] {
  return proposal === undefined ? [] : [proposal.fence, proposal.limit];
}

function isAlike(a: Item, b: Item): boolean {
  return (
    a.verb === b.verb &&
    a.ttlMs === b.ttlMs &&
    a.waitMs === b.waitMs &&
    a.asked.resources.length === b.asked.resources.length &&
    a.proposal?.fence === b.proposal?.fence &&
    a.proposal?.limit === b.proposal?.limit &&
    a.askedAt === b.askedAt
  );
}
