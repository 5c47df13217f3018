import type { LabVote } from "@/lib/contract";
import {
  type AcquireRequest,
  type AcquireVote,
  type Ballot,
  describeVote,
  type ExtendRequest,
  type ExtendVote,
  type LockNode,
  type ReleaseRequest,
  type ReleaseVote,
} from "@/lib/engine/core";
import type { Master } from "@/lib/masters";

/** The requests that one client has sent to its masters. */
export class SentRequests {
  /** Commands sent. */
  commands = 0;
  /** When the last extension was sent. */
  extendMs = 0;
  /** Commands sent, by the token of the attempt. */
  readonly commandsOf = new Map<string, number>();
  /** The votes so far, by the token of the attempt. */
  readonly votes = new Map<string, LabVote[]>();
  /** From its first request to its last reply so far, by the token of the attempt. */
  readonly tries = new Map<string, { readonly fromMs: number; untilMs: number }>();
  /** The clock of the run. */
  readonly now: () => number;

  constructor(now: () => number) {
    this.now = now;
  }

  /** One more command. */
  count(token: string): void {
    this.commands += 1;
    this.commandsOf.set(token, (this.commandsOf.get(token) ?? 0) + 1);
  }
}

/** A vote as the record has it. */
export function labVoteOf({
  node,
  vote,
}: Pick<Ballot<AcquireVote | ExtendVote | ReleaseVote>, "node" | "vote">): LabVote {
  const code = vote.kind === "error" ? vote.code : undefined;
  return { node, kind: vote.kind, text: describeVote(vote), ...(code && { code }) };
}

/** Whether a node is up and gets vote requests. */
export function isReady(master: Master): boolean {
  const { state, refusesGrants } = master.status();
  return state === "up" && refusesGrants === null;
}

/** The same masters. Every request to them is recorded. */
export function recorded(nodes: readonly LockNode[], requests: SentRequests): readonly LockNode[] {
  return nodes.map((node) => wrapped(node, requests, (request) => sent(node, request, requests)));
}

/**
 * The same masters, which get their requests one after the other, as from clients without parallel requests.
 *
 * @param order of the masters, by index
 */
export function inTurn(
  nodes: readonly LockNode[],
  order: readonly number[],
  requests: SentRequests,
): readonly LockNode[] {
  const turns = new Map<string, Turns>();
  return nodes.map((node, index) =>
    wrapped(node, requests, async (request) => {
      const own = turns.getOrInsertComputed(request.token, () => new Turns(order));
      await own.of(index);
      // The engine has already decided or given up, so a key that was granted now would never be released.
      const vote: AcquireVote = request.isCancelled() ? { kind: "timeout" } : await sent(node, request, requests);
      if (own.pass(index)) turns.delete(request.token);
      return vote;
    }),
  );
}

class Turns {
  readonly #order: readonly number[];
  readonly #waiting = new Map<number, () => void>();
  #at = 0;

  constructor(order: readonly number[]) {
    this.#order = order;
  }

  of(index: number): Promise<void> {
    if (this.#order[this.#at] === index) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.set(index, resolve));
  }

  /** @returns whether it was the last */
  pass(index: number): boolean {
    this.#at = this.#order.indexOf(index) + 1;
    const next = this.#order[this.#at];
    if (next !== undefined) this.#waiting.get(next)?.();
    return next === undefined;
  }
}

/** Counted here, since requests whose turn never comes are not sent. */
function sent(node: LockNode, request: AcquireRequest, requests: SentRequests): Promise<AcquireVote> {
  requests.count(request.token);
  return node.acquire(request);
}

function wrapped(
  node: LockNode,
  requests: SentRequests,
  acquire: (request: AcquireRequest) => Promise<AcquireVote>,
): LockNode {
  return {
    id: node.id,
    autoGuard: node.autoGuard,
    async acquire(request) {
      const own = requests.tries.getOrInsert(request.token, { fromMs: requests.now(), untilMs: requests.now() });
      const vote = await acquire(request);
      if (vote.kind !== "timeout") own.untilMs = requests.now();
      requests.votes.getOrInsert(request.token, []).push(labVoteOf({ node: node.id, vote }));
      return vote;
    },
    extend(request: ExtendRequest) {
      requests.count(request.token);
      requests.extendMs = requests.now();
      return node.extend(request);
    },
    release(request: ReleaseRequest) {
      requests.count(request.token);
      return node.release(request);
    },
    heal: (request) => node.heal(request),
    raiseFence: (request) => node.raiseFence(request),
    readFence: () => node.readFence(),
    restoreFence: (request) => node.restoreFence(request),
  };
}
