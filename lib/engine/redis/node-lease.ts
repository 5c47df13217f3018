import type {
  AcquireRequest,
  AcquireVote,
  DirectVerbs,
  ExtendRequest,
  ExtendVote,
  Fault,
  FenceReading,
  HealRequest,
  HealVote,
  LockNode,
  NodeId,
  RaiseFenceRequest,
  RaiseFenceVote,
  ReleaseRequest,
  ReleaseVote,
  RestoreFenceRequest,
  RestoreFenceVote,
  VoteSink,
} from "@/lib/engine/core";
import type { Presences } from "./identity/presence";
import type { ProcessClient } from "./identity/process-client";

const CLOSED: Fault = { kind: "unreachable", reason: "closed" };
const CANCELLED: Fault = { kind: "unreachable", reason: "canceled before it was sent" };

type SharedNode = LockNode & { readonly presences?: Presences; use?(): Promise<void> | null };
type Verb<Request, Vote> = (request: Request, sink: VoteSink<Vote | Fault>, nodeIndex: number) => void;

/** One `Redlock`'s access to a shared node. It resumes an idle node before a request, and ends with `quit()` while other instances go on. */
export class NodeLease implements LockNode, Record<keyof LockNode, unknown> {
  readonly id: NodeId;
  readonly limits: LockNode["limits"];
  readonly handOver: LockNode["handOver"];
  readonly status: LockNode["status"];
  readonly direct: DirectVerbs | undefined;
  readonly presences: Presences | undefined;
  readonly #client: ProcessClient | undefined;
  readonly #node: SharedNode;
  readonly #owner: { readonly isClosed: boolean };

  /** @param client announced beside its acquires and extensions */
  constructor(node: SharedNode, owner: { readonly isClosed: boolean }, client?: ProcessClient) {
    const { direct } = node;
    this.presences = node.presences;
    this.#client = client;
    this.#node = node;
    this.#owner = owner;
    this.id = node.id;
    this.limits = node.limits;
    this.handOver = node.handOver;
    this.status = node.status?.bind(node);
    this.direct = direct && {
      acquire: this.#gate<AcquireRequest, AcquireVote>((request, sink, index) =>
        direct.acquire(this.#announce(request), sink, index),
      ),
      extend: this.#gate<ExtendRequest, ExtendVote>((request, sink, index) =>
        direct.extend(this.#announceIfOwn(request), sink, index),
      ),
      release: this.#gate<ReleaseRequest, ReleaseVote>(direct.release.bind(direct)),
    };
  }

  acquire(request: AcquireRequest): Promise<AcquireVote> {
    return this.#ask(() => this.#node.acquire(this.#announce(request)), request);
  }

  extend(request: ExtendRequest): Promise<ExtendVote> {
    return this.#ask(() => this.#node.extend(this.#announceIfOwn(request)), request);
  }

  heal(request: HealRequest): Promise<HealVote> {
    return this.#ask(() => this.#node.heal(request), request);
  }

  release(request: ReleaseRequest): Promise<ReleaseVote> {
    return this.#ask(() => this.#node.release(request), request);
  }

  raiseFence(request: RaiseFenceRequest): Promise<RaiseFenceVote> {
    return this.#ask(() => this.#node.raiseFence(request), request);
  }

  restoreFence(request: RestoreFenceRequest): Promise<RestoreFenceVote> {
    return this.#ask(() => this.#node.restoreFence(request), request);
  }

  readFence(): Promise<FenceReading> {
    return this.#ask(() => this.#node.readFence());
  }

  /** The record is pipelined before the request, so it exists once the lock does. */
  #announce(request: AcquireRequest): AcquireRequest {
    if (this.#client !== undefined) this.presences?.cover(this.#client, request.ttlMs);
    return request;
  }

  /** `inspect` extends with a random token, and must write nothing. */
  #announceIfOwn(request: ExtendRequest): ExtendRequest {
    return this.#client !== undefined && request.token.startsWith(this.#client.info.id)
      ? this.#announce(request)
      : request;
  }

  #gate<Request extends object, Vote>(send: Verb<Request, Vote>): Verb<Request, Vote> {
    return (request, sink, nodeIndex) => {
      if (this.#owner.isClosed) return sink.vote(nodeIndex, CLOSED, 0);
      const resuming = this.#node.use?.();
      if (!resuming) return send(request, sink, nodeIndex);
      void resuming.then(() => {
        const fault = this.#checkWanted(request);
        if (fault === null) send(request, sink, nodeIndex);
        else sink.vote(nodeIndex, fault, 0);
      });
    };
  }

  #ask<Vote>(send: () => Promise<Vote>, request: object = {}): Promise<Vote | Fault> {
    if (this.#owner.isClosed) return Promise.resolve(CLOSED);
    return this.#node.use?.()?.then<Vote | Fault>(() => this.#checkWanted(request) ?? send()) ?? send();
  }

  /** Nothing but a release is sent after its attempt has ended. */
  #checkWanted(request: { isCancelled?(): boolean }): Fault | null {
    if (this.#owner.isClosed) return CLOSED;
    return request.isCancelled?.() ? CANCELLED : null;
  }
}
