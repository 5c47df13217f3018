// Simulated nodes in the guard mode auto: what `lua/includes/auto-guard.lua` and `NodeAutoGuard` do, and a record of
// what really happened.

import {
  type AcquireRequest,
  type Admission,
  asFingerprint,
  type Clock,
  type LockNode,
  type MarkedVote,
  type Marker,
  nodeId,
} from "@/lib/engine/core";
import { type SimulatedNode, SimulatedServer, type VirtualClock } from "@/lib/engine/testing";

export const RESOURCE = "r";
const NEVER = Number.NEGATIVE_INFINITY;

/** Its times are true times. A client gets them as ages on the server's clock. */
export interface StoredMarker extends Marker {
  readonly runId: number;
  readonly evicted: number;
  readonly admittedAt: number;
}

interface Data {
  marker: StoredMarker | null;
  /** Highest fence; null without counters. One counter for all resources is enough here. */
  high: number | null;
}

/** A vote as the server executed it. */
export interface TrueVote {
  readonly server: GuardedServer;
  readonly vote: MarkedVote;
  readonly marker: StoredMarker;
  readonly at: number;
  /** The node had another key when it was first asked. */
  readonly isPassing?: boolean;
}

export class GuardedServer {
  readonly server: SimulatedServer;
  data: Data = { marker: null, high: null };
  runId = 0;
  startedAt = NEVER;
  /** When a fault deleted each token's key. */
  readonly lostTokens = new Map<string, number>();
  /** From each loss of data until the counters count again. */
  readonly uninformed: { from: number; until: number }[] = [];
  readonly silences: { from: number; until: number }[] = [];
  readonly onStart: (() => void)[] = [];
  readonly rate: number;
  readonly #clock: VirtualClock;
  #evicted = 0;
  #markers = 0;
  #snapshot = { data: { ...this.data }, key: null as ReturnType<SimulatedServer["store"]["get"]> };

  constructor(name: string, clock: VirtualClock, rate: number) {
    this.server = new SimulatedServer({ id: nodeId(name), clock, fingerprint: asFingerprint, clockRate: rate });
    this.#clock = clock;
    this.rate = rate;
    this.uninformed.push({ from: NEVER, until: Number.POSITIVE_INFINITY });
  }

  get token(): string | null {
    return this.server.store.get(RESOURCE)?.value ?? null;
  }

  save(): void {
    this.#snapshot = { data: { ...this.data }, key: this.server.store.get(RESOURCE) };
  }

  flush(): void {
    this.#lose();
    this.server.store.clear();
    this.data = { marker: null, high: null };
  }

  evict(takesMarker: boolean): void {
    this.#lose();
    this.server.store.delete(RESOURCE);
    this.#evicted += 1;
    if (takesMarker) this.data.marker = null;
  }

  /** A failover is a stale start of a server that has long been running. */
  start(kind: "empty" | "stale" | "failover" | "kept"): void {
    if (this.server.state !== "down") return;
    if (kind === "kept") this.save();
    this.flush();
    const { data, key } = this.#snapshot;
    if (kind !== "empty") this.data = { ...data };
    const { store } = this.server;
    if (kind !== "empty" && key?.value) store.set(RESOURCE, key.value, (key.expiresAt ?? 0) - store.now());
    this.runId += 1;
    this.#evicted = 0;
    this.startedAt = kind === "failover" ? NEVER : this.#clock.now();
    this.server.start();
    for (const callback of this.onStart) callback();
  }

  /** What every vote does first. @param replaced the run ID that the client saw earlier, and when that server ended */
  check(ttlMs: number, replaced: { readonly runId: number; readonly at: number }): StoredMarker {
    const now = this.#clock.now();
    const stored = this.data.marker;
    const { runId } = this;
    const times = { lostAt: NEVER, restartedAt: NEVER, emptiedAt: NEVER, admittedAt: Number.POSITIVE_INFINITY };
    let marker = stored ?? {
      ...times,
      id: "",
      cause: "",
      runId,
      evicted: 0,
      longestTtlMs: 60_000,
      hasFences: false,
      admission: null,
    };
    const lose = (cause: string, more: Partial<StoredMarker>): void => {
      this.#markers += 1;
      const id = `${this.server.id}-${this.#markers}`;
      marker = {
        ...marker,
        ...more,
        id,
        cause,
        runId,
        evicted: this.#evicted,
        admission: null,
        admittedAt: times.admittedAt,
      };
    };
    const found = { lostAt: now, hasFences: false };
    if (stored === null) lose("missing", found);
    else if (stored.runId !== runId) lose("restarted", { ...found, restartedAt: now });
    else if (stored.evicted !== this.#evicted) lose("evicted", found);
    if (marker.cause === "missing" && replaced.runId !== runId) {
      lose("emptied", { restartedAt: marker.lostAt, emptiedAt: Math.min(replaced.at, marker.lostAt) });
    }
    this.data.marker = { ...marker, longestTtlMs: Math.max(marker.longestTtlMs, ttlMs) };
    return this.data.marker;
  }

  acquire(request: AcquireRequest): MarkedVote {
    const { resources, token, ttlMs, queue, proposal } = request;
    const { store } = this.server;
    const isFree = store.get(resources[0] ?? "") === null;
    if (proposal && isFree && this.data.high === null)
      return { kind: "error", reason: "no counters", lacksFence: true };
    const vote = store.acquire({ resources, token, ttlMs, queue, isCancelled: () => false });
    if (proposal === undefined || vote.kind !== "granted") return vote;
    this.data.high = Math.max(proposal.fence, (this.data.high ?? 0) + 1);
    return { kind: "granted", fence: this.data.high };
  }

  admit(id: string, admission: Admission): void {
    const { marker } = this.data;
    if (marker?.id !== id || (marker.admission?.membership ?? 0) >= admission.membership) return;
    this.data.marker = { ...marker, admission, admittedAt: this.#clock.now() };
  }

  restoreFence(fence: number, markerId: string | undefined): void {
    this.data.high = Math.max(fence, this.data.high ?? 0);
    const { marker } = this.data;
    if (marker === null || marker.id !== markerId) return;
    this.data.marker = { ...marker, hasFences: true };
    for (const period of this.uninformed) period.until = Math.min(period.until, this.#clock.now());
  }

  #lose(): void {
    const now = this.#clock.now();
    if (this.token !== null && !this.lostTokens.has(this.token)) this.lostTokens.set(this.token, now);
    this.uninformed.push({ from: now, until: Number.POSITIVE_INFINITY });
  }
}

interface LinkOptions {
  readonly clock: Clock;
  /** How long the process takes to find a restart. */
  readonly noticeMs: number;
  onVote(request: AcquireRequest, vote: TrueVote): void;
}

/** One process's connection to a server. */
export function linkTo(
  target: GuardedServer,
  { clock, noticeMs, onVote }: LinkOptions,
): LockNode & { link: SimulatedNode } {
  const link = target.server.connect({ clientClock: clock });
  const listeners = new Set<() => void>();
  let seen = { runId: target.runId, at: clock.now() };
  let longestTtlMs = 0;

  async function vote<Vote extends { readonly kind: string }>(
    request: {
      readonly ttlMs?: number;
      readonly knownTtlMs?: number;
      isCancelled?(): boolean;
      timeLeftMs?(): number | null;
    },
    run: (marker: StoredMarker) => Vote,
  ) {
    const notAfter = clock.now() + (request.timeLeftMs?.() ?? 50);
    const reply = await link.send(() => {
      if (clock.now() > notAfter) return { kind: "error", reason: "stale" } as const;
      const marker = target.check(Math.max(request.ttlMs ?? 0, request.knownTtlMs ?? 0), {
        runId: seen.runId,
        at: Math.max(target.startedAt, seen.at),
      });
      return { kind: "done", result: run(marker), marker, at: clock.now() } as const;
    }, request);
    if (reply.kind !== "done") return reply;
    const { result, marker, at } = reply;
    seen = { runId: marker.runId, at };
    longestTtlMs = marker.longestTtlMs;
    const local = (time: number) => clock.now() - (at - time) * target.rate;
    const times = {
      lostAt: local(marker.lostAt),
      restartedAt: local(marker.restartedAt),
      emptiedAt: local(marker.emptiedAt),
    };
    return { ...result, marker: { ...marker, ...times } };
  }

  target.onStart.push(() =>
    clock.schedule(noticeMs, () => {
      if (longestTtlMs > 0) void vote({}, () => ({ kind: "checked" }));
      for (const listener of [...listeners]) listener();
    }),
  );
  const { store } = target.server;
  return {
    link,
    id: link.id,
    handOver: link.handOver,
    autoGuard: {
      get longestTtlMs() {
        return longestTtlMs;
      },
      admit: (id, admission) => void link.send(() => target.admit(id, admission)),
      onRestart(listener) {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
    },
    acquire: (request) =>
      vote(request, (marker) => {
        const result = target.acquire(request);
        onVote(request, { server: target, vote: result, marker, at: clock.now() });
        return result;
      }),
    extend: (request) => vote(request, () => store.extend(request)),
    heal: (request) => vote(request, () => store.heal(request)),
    release: (request) => link.release(request),
    raiseFence: ({ token, fence, isCancelled }) =>
      link.send(
        () => {
          if (target.token !== token || target.data.high === null) return { kind: "missing", resource: RESOURCE };
          target.data.high = Math.max(target.data.high, fence);
          return { kind: "raised" };
        },
        { isCancelled },
      ),
    readFence: () => vote({}, () => ({ kind: "high_water", fence: target.data.high }) as const),
    restoreFence: (request) =>
      vote(request, () => {
        target.restoreFence(request.fence, request.markerId);
        return { kind: "restored" } as const;
      }),
  };
}
