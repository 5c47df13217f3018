import {
  type AcquireRequest,
  type AutoGuard,
  type ExtendRequest,
  type Fault,
  type FenceReading,
  type HealRequest,
  type Marker,
  type PromisedVerbs,
  passVote,
  type RaiseFenceRequest,
  type RaiseFenceVote,
  type ReleaseRequest,
  type RestoreFenceRequest,
  type RestoreFenceVote,
  type Verbs,
  type VoteSink,
} from "@/lib/engine/core";
import type { Reply, Send } from "../connection/connection";
import type { Exchange } from "../guard/server-time";
import { type AnyVote, VERB, type Verb } from "../scripts/verbs";
import { performance } from "../timers";
import { AwaitedReleases } from "./awaited-releases";
import { Batcher } from "./batch";
import { releaseResultOf } from "./clean-up";
import { type Item, itemOf } from "./items";
import {
  cannotVote,
  describeOutage,
  judge,
  type Queued,
  type ScriptVerbs,
  type VotingSetup,
  withMarker,
} from "./script-verbs";

/**
 * All verbs on one connection.
 *
 * They share the connection because it keeps their order: a release sent after an acquire is executed after it, even by a server that was hung in
 * between.
 */
export class LockVerbs implements Verbs {
  /** Receives all requests instead, once the server is known to be one member of a Redis Cluster. */
  cluster: (PromisedVerbs<"acquire" | "extend" | "heal" | "release"> & Pick<AutoGuard, "check">) | null = null;
  readonly #setup: VotingSetup;
  readonly #scripts: ScriptVerbs;
  readonly #batcher: Batcher;
  readonly #releases: AwaitedReleases;
  /** The turn of the event loop in which `cannotVote` last returned null; -1 = none. */
  #checkedInTurn = -1;

  /**
   * @param scripts for fair locks and fence counters
   * @param coalesce whether requests of one turn of the event loop are sent together, see `Batcher`
   */
  constructor(setup: VotingSetup, scripts: ScriptVerbs, coalesce: boolean) {
    this.#setup = setup;
    this.#scripts = scripts;
    this.#releases = new AwaitedReleases(setup);
    this.#batcher = new Batcher({
      connection: setup.connection,
      guard: setup.health.guard,
      coalesce,
      isSingleServer: () => setup.health.isSingleServer,
      notAfter: this.#notAfter,
      onReply: this.#onReply,
    });
  }

  /** Sends unconfirmed releases before any other command on a new connection. */
  onConnect(send: Send): void {
    this.#releases.onConnect(send);
    this.#setup.cleanUp.repeatAll(send);
  }

  /** Sends the requests that wait for the end of the turn. */
  flush(): void {
    this.#batcher.flush();
  }

  acquire(request: AcquireRequest, sink: VoteSink<AnyVote>, nodeIndex: number): void {
    if (this.cluster !== null) pass(this.cluster.acquire(request), sink, nodeIndex);
    else if (isQueued(request)) pass(this.#scripts.acquire(request), sink, nodeIndex);
    else
      this.#requestVote(request.proposal === undefined ? VERB.acquire : VERB.acquireFenced, request, sink, nodeIndex);
  }

  extend(request: ExtendRequest, sink: VoteSink<AnyVote>, nodeIndex: number): void {
    if (this.cluster !== null) pass(this.cluster.extend(request), sink, nodeIndex);
    else this.#requestVote(VERB.extend, request, sink, nodeIndex);
  }

  heal(request: HealRequest, sink: VoteSink<AnyVote>, nodeIndex: number): void {
    if (this.cluster !== null) pass(this.cluster.heal(request), sink, nodeIndex);
    else this.#requestVote(VERB.heal, request, sink, nodeIndex);
  }

  /** Is sent on an unresponsive connection as well, where it waits behind its acquire. */
  release(request: ReleaseRequest, sink: VoteSink<AnyVote>, nodeIndex: number): void {
    const verb = request.isValid === true ? VERB.releaseValid : VERB.release;
    if (this.cluster !== null) pass(this.cluster.release(request), sink, nodeIndex);
    else if (isQueued(request)) pass(this.#scripts.release(request), this.#releases.watch(request, sink), nodeIndex);
    else this.#batcher.add(itemOf(verb, request, sink), nodeIndex);
  }

  raiseFence(request: RaiseFenceRequest, sink: VoteSink<RaiseFenceVote>, nodeIndex: number): void {
    pass(this.#scripts.raiseFence(request), sink, nodeIndex);
  }

  readFence(_: object, sink: VoteSink<FenceReading>, nodeIndex: number): void {
    pass(this.#scripts.readFence(), sink, nodeIndex);
  }

  restoreFence(request: RestoreFenceRequest, sink: VoteSink<RestoreFenceVote>, nodeIndex: number): void {
    pass(this.#scripts.restoreFence(request), sink, nodeIndex);
  }

  #requestVote(verb: Verb, request: AcquireRequest, sink: VoteSink<AnyVote>, nodeIndex: number): void {
    const fault = this.#fault();
    if (fault !== null) {
      if (verb.isCreating && verb !== VERB.heal) this.#setup.cleanUp.noteUnsent(request.token);
      sink.vote(nodeIndex, describeOutage(this.#setup, request, fault), 0);
      return;
    }
    if (verb.isCreating) this.#setup.cleanUp.noteSent(request.token);
    this.#batcher.add(itemOf(verb, request, sink), nodeIndex);
  }

  /** Counted from the request of the engine, not from when the batch is sent, since the engine's time limit is. */
  readonly #notAfter = (item: Item): number => {
    if (!item.verb.isVote) return 0;
    const { health, limits } = this.#setup;
    const { askedAt, awaitedUntil, ttlMs } = item;
    const limitMs = awaitedUntil === null ? Math.min(limits.voteMs, ttlMs / 2) : awaitedUntil - askedAt;
    return health.clock.time.deadline(askedAt, limitMs);
  };

  /** `cannotVote`, checked once per turn of the event loop: until its end only a reply can change the result, and that resets it. */
  #fault(): Fault | null {
    if (this.#checkedInTurn === this.#batcher.turn && this.#setup.connection.isUsable) return null;
    const fault = cannotVote(this.#setup);
    if (fault === null) this.#checkedInTurn = this.#batcher.turn;
    return fault;
  }

  readonly #onReply = (
    { verb, asked, sink }: Item,
    nodeIndex: number,
    reply: Reply,
    exchange: Exchange,
    marker?: Marker,
  ): void => {
    const { sentAt, receivedAt } = exchange;
    if ("keepTryingForMs" in asked) this.#setup.cleanUp.add(asked, releaseResultOf(reply));
    else {
      if (verb.isCreating && reply.kind === "lost") this.#setup.cleanUp.doubt(asked.token, asked.ttlMs);
      // Only for votes: a user may be allowed to release but not to acquire.
      this.#setup.health.denial.note(reply);
    }
    const judgement = judge(this.#setup, reply, asked.resources, sentAt);
    if ("ttlMs" in asked && (reply.kind === "lost" || judgement.kind === "code")) {
      this.#setup.health.guard.noteTtl(asked.ttlMs);
    }
    if (verb.isVote && "reason" in judgement) this.#checkedInTurn = -1;
    const isDone = judgement.kind === "code" && judgement.code === 0;
    const vote =
      (isDone ? verb.done : null) ?? describeOutage(this.#setup, asked, verb.voteOf(judgement, asked), reply);
    const receiver = !isDone && "keepTryingForMs" in asked ? this.#releases.watch(asked, sink) : sink;
    receiver.vote(nodeIndex, verb.isVote && verb !== VERB.heal ? withMarker(vote, marker) : vote, receivedAt - sentAt);
  };
}

function isQueued<Request extends AcquireRequest | ReleaseRequest>(request: Request): request is Queued<Request> {
  return request.queue !== undefined;
}

function pass<Vote>(vote: Promise<Vote>, sink: VoteSink<Vote | Fault>, nodeIndex: number): void {
  passVote(vote, sink, nodeIndex, performance);
}
