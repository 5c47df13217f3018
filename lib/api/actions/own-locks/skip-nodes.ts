import * as z from "zod";
import { CONSOLE_CLIENT_NAME, refusedField } from "@/lib/contract";
import {
  type AutoGuard,
  type LockNode,
  type NodeId,
  RedlockEngine,
  type RequestOf,
  SendingNode,
  toSender,
  type VerbName,
  type VoteOf,
  type VoteSink,
} from "@/lib/engine/core";
import { EngineIdentity, systemClock, systemRandom } from "@/lib/engine/redis";
import type { Master } from "@/lib/masters";
import type { ClusterServices } from "../context";

export const skipNodesSchema = z
  .array(z.string().max(512))
  .max(64)
  .optional()
  .describe("IDs of nodes that get no request for this lock and count as unreachable, to demonstrate a partition.");

/** The engine of one lock. It shares the console's connections, but no circuit breaker or counter, so a skipped node looks down to nobody else. */
export class SkippingEngine extends RedlockEngine {
  readonly #skipped: Set<string>;

  constructor({ masters, engine, wallClock }: ClusterServices) {
    const skipped = new Set<string>();
    const { clockErrorMs, maxTtlMs } = engine.settings;
    super(
      masters.map((master) => new SkippableNode(master, skipped)),
      {
        clock: systemClock,
        random: systemRandom,
        wallClock,
        identity: new EngineIdentity(CONSOLE_CLIENT_NAME),
        settings: { clockErrorMs, maxTtlMs },
      },
    );
    this.#skipped = skipped;
  }

  /** Replaces the skipped nodes. @throws AppError invalid_request for an unknown node */
  skip(nodes: readonly string[]): this {
    const unknown = nodes.find((node) => !this.nodes.some((id) => id === node));
    if (unknown !== undefined) throw refusedField("body", "skipNodes", unknown, `one of ${this.nodes.join(", ")}`);
    this.#skipped.clear();
    for (const node of nodes) this.#skipped.add(node);
    return this;
  }

  isSkipping(node: string): boolean {
    return this.#skipped.has(node);
  }
}

/**
 * The engine for a request. A lock stays with the engine that acquired it.
 *
 * @throws AppError invalid_request
 */
export function chooseEngine(
  cluster: ClusterServices,
  skipNodes: readonly string[] | undefined,
  lock: { readonly token: string } | null = null,
): RedlockEngine {
  const own = lock && cluster.holdings.findEngine(lock.token);
  if (skipNodes === undefined) return own ?? cluster.engine;
  const engine = own ?? new SkippingEngine(cluster);
  if (engine instanceof SkippingEngine) return engine.skip(skipNodes);
  throw refusedField("body", "skipNodes", skipNodes.join(", "), "only for a lock that was acquired with skipNodes");
}

const SKIPPED = { kind: "unreachable", reason: "skipped on request" } as const;

/** A skipped node gets no check and no reclaim either. */
function toSkippableGuard(guard: AutoGuard, isSkipped: () => boolean): AutoGuard {
  return {
    get marker() {
      return isSkipped() ? undefined : guard.marker;
    },
    check: (locks, serial) => (isSkipped() ? Promise.resolve(locks.map(() => SKIPPED)) : guard.check(locks, serial)),
    onReconnect: (listener) => guard.onReconnect(listener),
  };
}

class SkippableNode extends SendingNode {
  readonly id: NodeId;
  readonly limits: LockNode["limits"];
  readonly autoGuard: LockNode["autoGuard"];
  readonly status: LockNode["status"];
  readonly #node: Master & { readonly presences?: unknown };
  readonly #skipped: ReadonlySet<string>;

  constructor(node: Master, skipped: ReadonlySet<string>) {
    super();
    this.id = node.id;
    this.limits = node.limits;
    this.autoGuard = node.autoGuard && toSkippableGuard(node.autoGuard, () => skipped.has(node.id));
    this.status = node.status.bind(node);
    this.#node = node;
    this.#skipped = skipped;
  }

  /** Where the engine announces its client. Without that record, a lock that is left to expire would look like one whose TTL is too short. */
  get presences(): unknown {
    return this.#skipped.has(this.id) ? undefined : this.#node.presences;
  }

  send<Name extends VerbName>(verb: Name, request: RequestOf<Name>, sink: VoteSink<VoteOf<Name>>, index: number): void {
    if (this.#skipped.has(this.id)) sink.vote(index, SKIPPED, 0);
    else toSender(this.#node, systemClock).send(verb, request, sink, index);
  }
}
