// A verb is an operation on one node, such as acquire or release. The engine sends every verb through `Sender.send`,
// with a callback for the vote. This file converts between that form and the methods of `LockNode`.

import type {
  AcquireRequest,
  AcquireVote,
  Clock,
  ExtendRequest,
  ExtendVote,
  Fault,
  FenceReading,
  HealRequest,
  HealVote,
  LockNode,
  RaiseFenceRequest,
  RaiseFenceVote,
  ReleaseRequest,
  ReleaseVote,
  RestoreFenceRequest,
  RestoreFenceVote,
  VoteSink,
} from "./ports";
import type { NodeId } from "./units";

/** The request type and the vote type of each verb. */
interface Exchanges {
  acquire: [AcquireRequest, AcquireVote];
  extend: [ExtendRequest, ExtendVote];
  heal: [HealRequest, HealVote];
  release: [ReleaseRequest, ReleaseVote];
  raiseFence: [RaiseFenceRequest, RaiseFenceVote];
  readFence: [object, FenceReading];
  restoreFence: [RestoreFenceRequest, RestoreFenceVote];
}

export type VerbName = keyof Exchanges;
export type RequestOf<Name extends VerbName> = Exchanges[Name][0];
export type VoteOf<Name extends VerbName> = Exchanges[Name][1] | Fault;

/**
 * One function per verb, which passes the vote to a callback. At ten requests per lock, promises were a large part of
 * the client's CPU time.
 */
export type Verbs<Names extends VerbName = VerbName> = {
  readonly [Name in Names]: (request: RequestOf<Name>, sink: VoteSink<VoteOf<Name>>, nodeIndex: number) => void;
};

export type PromisedVerbs<Names extends VerbName = VerbName> = {
  readonly [Name in Names]: (request: RequestOf<Name>) => Promise<VoteOf<Name>>;
};

/**
 * Sends any verb to one node, with the guarantees of `LockNode`. Each request gets exactly one vote, at once or later,
 * except that a release whose fault has `downForMs` gets a second vote if the node reconnects in time.
 */
export interface Sender {
  send<Name extends VerbName>(
    verb: Name,
    request: RequestOf<Name>,
    sink: VoteSink<VoteOf<Name>>,
    nodeIndex: number,
  ): void;
}

/** A node that implements `send`, and gets the methods of `LockNode` from it. */
export abstract class SendingNode implements LockNode, Sender {
  abstract readonly id: NodeId;

  abstract send<Name extends VerbName>(
    verb: Name,
    request: RequestOf<Name>,
    sink: VoteSink<VoteOf<Name>>,
    nodeIndex: number,
  ): void;

  acquire(request: AcquireRequest): Promise<AcquireVote> {
    return this.#ask("acquire", request);
  }

  extend(request: ExtendRequest): Promise<ExtendVote> {
    return this.#ask("extend", request);
  }

  heal(request: HealRequest): Promise<HealVote> {
    return this.#ask("heal", request);
  }

  release(request: ReleaseRequest): Promise<ReleaseVote> {
    return this.#ask("release", request);
  }

  raiseFence(request: RaiseFenceRequest): Promise<RaiseFenceVote> {
    return this.#ask("raiseFence", request);
  }

  readFence(): Promise<FenceReading> {
    return this.#ask("readFence", {});
  }

  restoreFence(request: RestoreFenceRequest): Promise<RestoreFenceVote> {
    return this.#ask("restoreFence", request);
  }

  #ask<Name extends VerbName>(verb: Name, request: RequestOf<Name>): Promise<VoteOf<Name>> {
    return new Promise((resolve) => this.send(verb, request, { vote: (_, vote) => resolve(vote) }, 0));
  }
}

/** Adapts any `LockNode` to `Sender`. */
export function toSender(node: LockNode, clock: Pick<Clock, "now">): Sender {
  if (node instanceof SendingNode) return node;
  const promised: PromisedVerbs = node;
  return {
    send(verb, request, sink, nodeIndex) {
      passVote(promised[verb](request), sink, nodeIndex, clock);
    },
  };
}

/**
 * Passes a promised vote to `sink`, with its round trip. A rejection, which `LockNode` forbids, becomes an `error` vote
 * instead of crashing the process.
 */
export function passVote<Vote>(
  vote: Promise<Vote>,
  sink: VoteSink<Vote | Fault>,
  nodeIndex: number,
  clock: { now(): number },
): void {
  const sentAt = clock.now();
  void vote.catch(toFault).then((answer) => sink.vote(nodeIndex, answer, clock.now() - sentAt));
}

export function toFault(cause: unknown): Fault {
  return { kind: "error", reason: cause instanceof Error ? cause.message : String(cause) };
}
