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

const CLOSED: Fault = { kind: "unreachable", reason: "closed" };
const CANCELLED: Fault = { kind: "unreachable", reason: "given up before it was sent" };

type SharedNode = LockNode & { use?(): Promise<void> | null };
type Verb<Request, Vote> = (request: Request, sink: VoteSink<Vote | Fault>, nodeIndex: number) => void;

/** One `Redlock`'s access to a shared node. It resumes an idle node before a request, and ends with `quit()` while other instances go on. */
export class NodeLease implements LockNode, Record<keyof LockNode, unknown> {
  readonly id: NodeId;
  readonly limits: LockNode["limits"];
  readonly handOver: LockNode["handOver"];
  readonly status: LockNode["status"];
  readonly direct: DirectVerbs | undefined;
  readonly #node: SharedNode;
  readonly #owner: { readonly isClosed: boolean };

  constructor(node: SharedNode, owner: { readonly isClosed: boolean }) {
    const { direct } = node;
    this.#node = node;
    this.#owner = owner;
    this.id = node.id;
    this.limits = node.limits;
    this.handOver = node.handOver;
    this.status = node.status?.bind(node);
    this.direct = direct && {
      acquire: this.#gate<AcquireRequest, AcquireVote>(direct.acquire.bind(direct)),
      extend: this.#gate<ExtendRequest, ExtendVote>(direct.extend.bind(direct)),
      release: this.#gate<ReleaseRequest, ReleaseVote>(direct.release.bind(direct)),
    };
  }

  acquire(request: AcquireRequest): Promise<AcquireVote> {
    return this.#ask(() => this.#node.acquire(request), request);
  }

  extend(request: ExtendRequest): Promise<ExtendVote> {
    return this.#ask(() => this.#node.extend(request), request);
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
