import {
  type AcquireRequest,
  type AutoGuard,
  type CheckedLock,
  type ExtendRequest,
  GRACE_PERIOD_MS,
  type HealRequest,
  type LockNode,
  type Marker,
  nextSerial,
  type RaiseFenceRequest,
  RECENT_LOSS_MS,
  type ReleaseRequest,
  type RestoreFenceRequest,
} from "@/lib/engine/core";
import { checkMarker, NEVER, shiftTimes } from "./simulated-marker";
import type { SimulatedNode } from "./simulated-node";
import type { SimulatedServer } from "./simulated-server";

/** What the guard reads of a request. */
export type GuardedRequest = Partial<ExtendRequest & CheckedLock>;

/** A connection in the guard mode `auto`: each of its requests checks the server's marker, and its vote has it. */
export class GuardedNode implements LockNode, AutoGuard {
  readonly id: LockNode["id"];
  readonly handOver: LockNode["handOver"];
  readonly autoGuard: AutoGuard = this;
  readonly link: SimulatedNode;
  marker: Marker | undefined;
  readonly #server: SimulatedServer;
  readonly #listeners = new Set<() => void>();
  /** The run at the last contact, and the time of that on the server's clock. */
  #seen: { readonly run: string; readonly at: number } | null;
  /** The run in which this process knew a marker after its grace period. */
  #settledRun: string | null = null;

  constructor(server: SimulatedServer, link: SimulatedNode) {
    this.id = link.id;
    this.handOver = link.handOver;
    this.link = link;
    this.#server = server;
    this.#seen = server.state === "down" ? null : { run: server.info.run, at: server.now() };
  }

  acquire(request: AcquireRequest) {
    return this.ask("acquire", request, (_, graceMs) => this.#server.store.acquire(request, graceMs));
  }

  extend(request: ExtendRequest) {
    return this.ask("extend", request, (_, graceMs) => this.#server.store.extend(request, graceMs));
  }

  heal(request: HealRequest) {
    return this.ask("heal", request, () => this.#server.store.heal(request));
  }

  release(request: ReleaseRequest) {
    return this.link.release(request);
  }

  raiseFence(request: RaiseFenceRequest) {
    return this.link.raiseFence(request);
  }

  readFence() {
    return this.ask("readFence", {}, () => this.#server.store.readFence());
  }

  restoreFence(request: RestoreFenceRequest) {
    return this.ask("restoreFence", request, () => this.#server.store.restoreFence(request));
  }

  check(locks: readonly CheckedLock[], serial?: number) {
    const { store } = this.#server;
    return Promise.all(
      locks.map((lock) => this.ask("check", { ...lock, serial }, (_, graceMs) => store.check(lock, graceMs))),
    );
  }

  onReconnect(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Records a restart, and lets holders check their locks. */
  announceReconnect(): void {
    if (this.#seen?.run !== this.#server.info.run) void this.readFence();
    for (const listener of [...this.#listeners]) listener();
  }

  /** @param execute gets the marker on the server's clock, and what is left of the grace period */
  protected async ask<Vote extends { readonly kind: string }>(
    _verb: keyof LockNode | "check",
    request: GuardedRequest,
    execute: (marker: Marker, graceMs: number) => Vote,
  ) {
    const reply = await this.link.send((store) => {
      const [now, { info }, seen] = [store.now(), this.#server, this.#seen];
      const marker = checkMarker(store, info, {
        serial: request.serial ?? nextSerial(),
        isYoung: (info.wasReplica || now - info.startedAt < RECENT_LOSS_MS) && this.#settledRun !== info.run,
        replacedAt: seen === null || seen.run === info.run ? NEVER : Math.max(info.startedAt, seen.at),
      });
      const vote = execute(marker, marker.restartedAt + GRACE_PERIOD_MS - now);
      return { kind: "done", vote, marker, now } as const;
    }, request);
    if (reply.kind !== "done") return reply;
    const { vote, marker, now } = reply;
    this.#seen = { run: marker.run, at: now };
    if (marker.restartedAt + GRACE_PERIOD_MS <= now) this.#settledRun = marker.run;
    this.marker = shiftTimes(marker, this.link.now() - now);
    return { ...vote, marker: this.marker };
  }
}
