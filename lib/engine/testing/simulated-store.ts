import type {
  AcquireRequest,
  AcquireVote,
  CheckedLock,
  ExtendRequest,
  ExtendVote,
  Fault,
  FenceReading,
  Fingerprint,
  HealRequest,
  HealVote,
  Obstacle,
  QueuePlace,
  RaiseFenceRequest,
  RaiseFenceVote,
  ReleaseRequest,
  ReleaseVote,
  RestoreFenceRequest,
  RestoreFenceVote,
  Token,
} from "@/lib/engine/core";
import { SimulatedFences } from "./simulated-fences";
import type { StoredMarker } from "./simulated-marker";
import { type NextWaiter, SimulatedQueues } from "./simulated-queues";

/** A key of a simulated server. */
export interface SimulatedKey {
  /** Null when the key is not a string. */
  readonly value: string | null;
  /** The Redis type, such as `string` or `hash`. */
  readonly type: string;
  /** On the server's clock, milliseconds; null = never. */
  readonly expiresAt: number | null;
}

function inGracePeriod(forMs: number): Fault {
  return { kind: "quarantined", forMs, reason: "it has restarted" };
}

/** The keys of one simulated server, and what its lock scripts do. */
export class SimulatedStore {
  readonly #keys = new Map<string, SimulatedKey>();
  readonly #now: () => number;
  readonly #fingerprint: (token: string) => Fingerprint;
  #fences = new SimulatedFences();
  /** The queues of waiters for fair locks. */
  readonly queues = new SimulatedQueues();
  /** The marker of the guard mode `auto`. Only a `GuardedNode` reads it. */
  marker: StoredMarker | null = null;
  /** Called when a key was handed to a waiter. */
  onHandOver: (waiter: string, round: number) => void = () => {};

  /** When the quarantine ends, on the server's own clock. */
  #quarantinedUntil = Number.NEGATIVE_INFINITY;

  /**
   * @param now the server's own clock, in milliseconds
   * @param fingerprint turns a token into the fingerprint by which a refusal names the holder. It is passed in because
   *   this module may not import the Redis adapter's `fingerprintOf`.
   */
  constructor(now: () => number, fingerprint: (token: string) => Fingerprint) {
    this.#now = now;
    this.#fingerprint = fingerprint;
  }

  /** The time on the server's own clock, in milliseconds. */
  now(): number {
    return this.#now();
  }

  /** @returns null when there is no such key, or it has expired */
  get(resource: string): SimulatedKey | null {
    const key = this.#keys.get(resource);
    if (key === undefined) return null;
    if (key.expiresAt === null || this.#now() < key.expiresAt) return key;
    this.#keys.delete(resource);
    return null;
  }

  /** Writes a string, as another client would. `ttlMs` null: no expiry. */
  set(resource: string, value: string, ttlMs: number | null): void {
    this.#keys.set(resource, { value, type: "string", expiresAt: ttlMs === null ? null : this.#now() + ttlMs });
  }

  /** Writes a key of another type, without expiry. */
  setForeign(resource: string, type: string): void {
    this.#keys.set(resource, { value: null, type, expiresAt: null });
  }

  delete(resource: string): void {
    this.#keys.delete(resource);
  }

  /** Deletes all keys, queues and fence counters, and the marker. */
  clear(): void {
    this.marker = null;
    this.#keys.clear();
    this.queues.clear();
    this.#fences = new SimulatedFences();
  }

  /** Makes the server vote `quarantined` for the next `ms`, as the restart guard does. Releases still work. */
  quarantine(ms: number): void {
    this.#quarantinedUntil = this.#now() + ms;
  }

  /** @param graceMs what is left of the grace period, in which only reclaims are written */
  acquire(request: AcquireRequest, graceMs = 0): AcquireVote {
    const { resources, token, ttlMs, proposal, queue } = request;
    const fault = this.#quarantine();
    if (fault !== null) return fault;
    const [resource] = resources;
    const own = queue !== undefined && resource !== undefined ? this.queues.tokenOf(resource, queue.waiter) : null;
    const obstacle = this.#obstacle(resources, (key) => own !== null && key.value === own);
    if (graceMs > 0 && obstacle === null) return inGracePeriod(graceMs);
    if (queue !== undefined && resource !== undefined) return this.#acquireQueued(resource, queue, request);
    if (obstacle !== null) return { kind: "refused", ...obstacle };
    const vote: AcquireVote = proposal === undefined ? { kind: "granted" } : this.#fences.issue(resources, proposal);
    if (vote.kind !== "granted") return vote;
    for (const resource of resources) this.set(resource, token, ttlMs);
    return vote;
  }

  extend({ resources, token, ttlMs, replaces = [] }: ExtendRequest, graceMs = 0): ExtendVote {
    const reason = this.#quarantine() ?? this.#otherThan([token, ...replaces], resources);
    if (graceMs > 0 && replaces.length > 0 && reason?.kind !== "refused") return inGracePeriod(graceMs);
    if (reason !== null) return reason;
    for (const resource of resources) this.#lengthen(resource, token, ttlMs);
    return { kind: "extended" };
  }

  /** As `check.lua`, or with `reclaim` as `reclaim.lua`. */
  check({ resources, token, reclaim }: CheckedLock, graceMs: number): ExtendVote {
    const mismatch = this.#otherThan([token], resources);
    if (reclaim === undefined) return mismatch ?? { kind: "extended" };
    const isWritable = (resource: string): boolean => {
      const key = this.get(resource);
      if (key === null || [token, ...reclaim.replaced].some((each) => each === key.value)) return true;
      return this.queues.isHandedOver(resource, key.value, (key.expiresAt ?? Number.POSITIVE_INFINITY) - this.#now());
    };
    if (mismatch !== null && !(reclaim.mayWrite && graceMs > 0 && resources.every(isWritable))) return mismatch;
    for (const resource of resources) {
      if (mismatch === null) this.#lengthen(resource, token, reclaim.ttlMs);
      else this.set(resource, token, reclaim.ttlMs);
    }
    if (reclaim.fence !== null) this.#fences.reclaim(resources, reclaim.fence);
    return { kind: "extended" };
  }

  heal({ resources, token, ttlMs }: HealRequest): HealVote {
    const fault = this.#quarantine();
    if (fault !== null) return fault;
    const obstacle = this.#obstacle(resources, (key) => key.value === token);
    if (obstacle !== null) return { kind: "refused", ...obstacle };
    for (const resource of resources) if (this.get(resource) === null) this.set(resource, token, ttlMs);
    return { kind: "healed" };
  }

  release({ resources, token, queue }: ReleaseRequest): ReleaseVote {
    const [resource] = resources;
    if (queue !== undefined && resource !== undefined) return this.#releaseQueued(resource, token, queue);
    const obstacle = this.#obstacle(resources, (key) => key.value === token);
    const isGone = resources.some((resource) => this.get(resource) === null);
    for (const resource of resources) if (this.get(resource)?.value === token) this.delete(resource);
    if (obstacle !== null) return { kind: "refused", ...obstacle };
    return { kind: isGone ? "gone" : "released" };
  }

  #acquireQueued(resource: string, queue: QueuePlace, { token, ttlMs, proposal }: AcquireRequest): AcquireVote {
    const { waiter } = queue;
    const own = this.queues.tokenOf(resource, waiter);
    if (!this.queues.join(resource, token, queue, this.#now())) {
      return { kind: "error", reason: "an older acquire of this waiter" };
    }
    const key = this.get(resource);
    if (key === null || (own !== null && key.value === own)) {
      const head = this.queues.head(resource, this.#now());
      if (head?.waiter === waiter) {
        const vote: AcquireVote =
          proposal === undefined ? { kind: "granted" } : this.#fences.issue([resource], proposal);
        if (vote.kind !== "granted") return vote;
        this.queues.dequeue(resource, waiter);
        this.set(resource, token, ttlMs);
        return vote;
      }
      if (head !== null) this.#handOver(resource, head);
    }
    const ahead = Math.max(0, this.queues.order(resource).indexOf(waiter));
    const obstacle = this.#obstacle([resource], () => false);
    if (obstacle === null) throw new Error(`${resource} is free although a waiter was before ${waiter}`);
    return { kind: "refused", ...obstacle, ahead };
  }

  #releaseQueued(resource: string, token: Token, queue: NonNullable<ReleaseRequest["queue"]>): ReleaseVote {
    const own = this.queues.leave(resource, queue);
    const key = this.get(resource);
    const isOurs = key !== null && (key.value === token || (own !== null && key.value === own));
    if (key !== null && !isOurs) {
      const obstacle = this.#obstacle([resource], () => false);
      if (obstacle !== null) return { kind: "refused", ...obstacle };
    }
    this.delete(resource);
    const head = this.queues.head(resource, this.#now());
    if (head !== null) this.#handOver(resource, head);
    return { kind: key === null ? "gone" : "released" };
  }

  #handOver(resource: string, { waiter, round, token, handOverMs }: NextWaiter): void {
    this.queues.dequeue(resource, waiter);
    this.set(resource, token, handOverMs);
    this.onHandOver(waiter, round);
  }

  raiseFence({ resources, token, fence }: RaiseFenceRequest): RaiseFenceVote {
    return this.#otherThan([token], resources) ?? this.#fences.raise(resources, fence);
  }

  readFence(): FenceReading {
    return this.#quarantine() ?? { kind: "high_water", fence: this.#fences.highWater };
  }

  restoreFence({ fence, markerId }: Pick<RestoreFenceRequest, "fence" | "markerId">): RestoreFenceVote {
    const fault = this.#quarantine();
    if (fault !== null) return fault;
    this.#fences.restore(fence);
    if (this.marker !== null) this.#fences.raiseAll(fence);
    if (this.marker !== null && this.marker.id === markerId) this.marker = { ...this.marker, hasFences: true };
    return { kind: "restored" };
  }

  #quarantine(): Fault | null {
    const forMs = this.#quarantinedUntil - this.#now();
    return forMs > 0 ? { kind: "quarantined", forMs, reason: "it has lost its votes" } : null;
  }

  /** Why not all keys hold one of the tokens; null when they do. */
  #otherThan(tokens: readonly Token[], resources: readonly string[]): Exclude<ExtendVote, { kind: "extended" }> | null {
    const obstacle = this.#obstacle(resources, (key) => tokens.some((token) => key.value === token));
    if (obstacle !== null) return { kind: "refused", ...obstacle };
    const missing = resources.find((resource) => this.get(resource) === null);
    return missing === undefined ? null : { kind: "missing", resource: missing };
  }

  /** The first key with another holder. */
  #obstacle(resources: readonly string[], isOurs: (key: SimulatedKey) => boolean): Obstacle | null {
    for (const resource of resources) {
      const key = this.get(resource);
      if (key === null || isOurs(key)) continue;
      return {
        resource,
        holder: key.value === null ? null : this.#fingerprint(key.value),
        remainingMs: key.expiresAt === null ? null : key.expiresAt - this.#now(),
        foreignType: key.value === null ? key.type : null,
      };
    }
    return null;
  }

  #lengthen(resource: string, token: Token, ttlMs: number): void {
    const expiresAt = this.get(resource)?.expiresAt;
    // A key without expiry gets one, as on Redis: there PTTL is -1, which is less than any ttl.
    const isLateEnough = typeof expiresAt === "number" && this.#now() + ttlMs <= expiresAt;
    if (isLateEnough) this.#keys.set(resource, { value: token, type: "string", expiresAt });
    else if (expiresAt !== undefined) this.set(resource, token, ttlMs);
  }
}
