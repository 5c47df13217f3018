// The test double's nodes in the guard mode auto, with every kind of loss and a record of what really happened.

import { asFingerprint, asToken, type Clock, type Marker, nodeId } from "@/lib/engine/core";
import { type SimulatedKey, SimulatedServer, type VirtualClock } from "@/lib/engine/testing";
import { GuardedNode, type GuardedRequest } from "@/lib/engine/testing/simulated-guard";
import { NEVER, type StoredMarker, shiftTimes } from "@/lib/engine/testing/simulated-marker";

export const RESOURCE = "r";

/** A failover is a stale start of a server that has long been running. */
export const RESTARTS = ["empty", "stale", "failover", "kept"] as const;
export type Restart = (typeof RESTARTS)[number];

export interface Period {
  readonly from: number;
  until: number;
}

/** A fault that may have taken keys from a server. `new` is its first start. */
export interface Loss {
  readonly kind: Restart | "flush" | "evict" | "delete" | "new";
  readonly at: number;
  /** The token in `RESOURCE` before and after it. */
  readonly before: string | null;
  readonly after: string | null;
  /** When the next request read the marker. */
  noticedAt: number;
  /** Whether that request found none. */
  wasMarkerMissing: boolean;
  /** Whether that request began a grace period. */
  startsGrace: boolean;
}

/** A request as the server executed it. */
export interface TrueVote {
  readonly server: GuardedServer;
  readonly verb: string;
  readonly request: GuardedRequest;
  readonly kind: string;
  /** With true times. */
  readonly marker: Marker;
  readonly sentAt: number;
  readonly at: number;
  /** When its process read the reply. */
  readAt: number;
  /** The token in the request's resource before and after it. */
  readonly before: string | null;
  readonly after: string | null;
}

export class GuardedServer {
  readonly server: SimulatedServer;
  readonly losses: Loss[] = [];
  /** Each reclaim that wrote a key. */
  readonly reclaims: TrueVote[] = [];
  /** While it was down or hung. */
  readonly outages: Period[] = [];
  /** While the connection of any process was cut or slow. */
  readonly cuts: Period[] = [];
  /** From each loss of data until the fence counters count again. */
  readonly uninformed: Period[] = [];
  readonly #clock: VirtualClock;
  #isMarkerMissing = true;
  #snapshot: { marker: StoredMarker | null; key: SimulatedKey | null; fence: number | null } | null = null;

  constructor(name: string, clock: VirtualClock, clockRate = 1, isYoung = false) {
    this.server = new SimulatedServer({ id: nodeId(name), clock, fingerprint: asFingerprint, clockRate });
    this.#clock = clock;
    if (isYoung) this.server.info = { ...this.server.info, startedAt: this.server.now() };
    this.#lose("new", () => {});
  }

  get token(): string | null {
    return this.server.store.get(RESOURCE)?.value ?? null;
  }

  save(): void {
    const { store } = this.server;
    const reading = store.readFence();
    this.#snapshot = {
      marker: store.marker,
      key: store.get(RESOURCE),
      fence: "fence" in reading ? reading.fence : null,
    };
  }

  flush(): void {
    this.#lose("flush", () => this.server.store.clear());
  }

  delete(): void {
    this.#lose("delete", () => this.server.store.delete(RESOURCE));
  }

  evict(takes: "other keys" | "the key" | "the marker too"): void {
    const { store, info } = this.server;
    this.#lose("evict", () => {
      this.server.info = { ...info, evicted: info.evicted + 1 };
      if (takes !== "other keys") store.delete(RESOURCE);
      if (takes === "the marker too") store.marker = null;
    });
  }

  start(kind: Restart): void {
    const { store, info } = this.server;
    this.#lose(kind, () => {
      const startedAt = kind === "failover" ? NEVER : store.now();
      this.server.info = { run: `${Number(info.run) + 1}`, startedAt, evicted: 0, wasReplica: kind === "failover" };
      if (kind === "kept") return;
      store.clear();
      if (kind === "empty" || this.#snapshot === null) return;
      const { marker, key, fence } = this.#snapshot;
      if (key?.value) store.set(RESOURCE, key.value, (key.expiresAt ?? 0) - store.now());
      if (fence !== null) store.restoreFence({ fence });
      store.marker = marker;
    });
    this.server.start();
  }

  /** As if a snapshot had brought back a fair queue, whose second waiter now leaves: a free key goes to the first. */
  handOver(): void {
    const { store } = this.server;
    const place = { waiter: "first", since: 0, round: 1, aliveForMs: 1000, handOverMs: 1000 };
    store.queues.join(RESOURCE, asToken("first"), place, store.now());
    const queue = { waiter: "second", round: 1 };
    store.release({ resources: [RESOURCE], token: asToken("second"), queue, keepTryingForMs: 0 });
  }

  /** To be called for each request that has read the marker. */
  noteMarker({ hasFences, restartedAt }: Marker): void {
    const now = this.#clock.now();
    for (const loss of this.losses) {
      if (loss.noticedAt <= now) continue;
      loss.noticedAt = now;
      loss.wasMarkerMissing = this.#isMarkerMissing;
      loss.startsGrace = restartedAt === this.server.now();
    }
    if (hasFences) for (const period of this.uninformed) period.until = Math.min(period.until, now);
  }

  #lose(kind: Loss["kind"], change: () => void): void {
    const [at, before, never] = [this.#clock.now(), this.token, Number.POSITIVE_INFINITY];
    change();
    this.#isMarkerMissing = this.server.store.marker === null;
    this.losses.push({
      kind,
      at,
      before,
      after: this.token,
      noticedAt: never,
      wasMarkerMissing: false,
      startsGrace: false,
    });
    if (kind !== "delete") this.uninformed.push({ from: at, until: never });
  }
}

/** One process's connection to a server. As on a real one, a request that arrives after its deadline does nothing. */
export class RecordingNode extends GuardedNode {
  readonly target: GuardedServer;
  /** While it was cut or slow. */
  readonly troubles: Period[] = [];
  onRequest: (verb: string, request: GuardedRequest) => void = () => {};
  onVote: (vote: TrueVote) => void = () => {};

  constructor(target: GuardedServer, clientClock: Clock) {
    super(target.server, target.server.connect({ clientClock }));
    this.target = target;
  }

  protected override async ask<Vote extends { readonly kind: string }>(
    verb: Parameters<GuardedNode["ask"]>[0],
    request: GuardedRequest,
    execute: (marker: Marker, graceMs: number) => Vote,
  ) {
    this.onRequest(verb, request);
    const { link, target } = this;
    const { store } = target.server;
    const sentAt = link.now();
    const checkMs = request.reclaim === undefined ? Number.POSITIVE_INFINITY : 1000;
    const notAfter = sentAt + (verb === "check" ? checkMs : (request.timeLeftMs?.() ?? 50));
    const read = () => store.get(request.resources?.[0] ?? "")?.value ?? null;
    const executed: TrueVote[] = [];
    const reply = await super.ask(verb, request, (stored, graceMs) => {
      const [at, before] = [link.now(), read()];
      const vote = at > notAfter ? ({ kind: "timeout" } as const) : execute(stored, graceMs);
      target.noteMarker(store.marker ?? stored);
      if (vote.kind === "timeout") return vote as Vote;
      const marker = shiftTimes(stored, at - store.now());
      const times = { sentAt, at, readAt: Number.POSITIVE_INFINITY };
      executed.push({ server: target, verb, request, kind: vote.kind, marker, before, after: read(), ...times });
      if (request.reclaim !== undefined && read() !== before) target.reclaims.push(...executed);
      this.onVote(executed[0] as TrueVote);
      return vote;
    });
    if ("marker" in reply) for (const vote of executed) vote.readAt = link.now();
    return reply.kind === "timeout" ? ({ kind: "timeout" } as const) : reply;
  }
}
