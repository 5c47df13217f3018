import type { Clock, Fingerprint, NodeId } from "@/lib/engine/core";
import { NEVER, type ServerInfo } from "./simulated-marker";
import { SimulatedNode } from "./simulated-node";
import { SimulatedStore } from "./simulated-store";
import type { SimulatedClock } from "./test-clock";

export interface SimulatedServerOptions {
  readonly id: NodeId;
  readonly clock: SimulatedClock;
  /** Turns a token into the fingerprint by which a refusal names the holder. */
  readonly fingerprint: (token: string) => Fingerprint;
  /** Speed of this server's clock relative to `clock`, for example 1.003. Default 1. */
  readonly clockRate?: number;
  /**
   * Simulates the restart guard: milliseconds without a vote after the server has lost its keys. Default 0, no guard.
   */
  readonly quarantineMs?: number;
}

/** One Redis master in memory, with the faults of a real one. */
export class SimulatedServer {
  readonly id: NodeId;
  /** The server's keys, which a test can read and change. */
  readonly store: SimulatedStore;
  /** What the guard mode `auto` compares its marker with. A start with all keys loses nothing, and continues the run. */
  info: ServerInfo = { run: "0", startedAt: NEVER, evicted: 0 };
  readonly #clock: SimulatedClock;
  readonly #quarantineMs: number;
  readonly #connections: SimulatedNode[] = [];
  #state: "up" | "hung" | "down" = "up";
  #knowsScripts = true;
  #steppedMs = 0;
  readonly #onStop: (() => void)[] = [];
  readonly #onChange: (() => void)[] = [];

  constructor({ id, clock, fingerprint, clockRate = 1, quarantineMs = 0 }: SimulatedServerOptions) {
    this.id = id;
    this.#clock = clock;
    this.#quarantineMs = quarantineMs;
    this.store = new SimulatedStore(() => clock.now() * clockRate + this.#steppedMs, fingerprint);
    this.store.onHandOver = (waiter, round) => {
      for (const { handOver } of this.#connections) handOver.publish(waiter, round);
    };
  }

  /**
   * Opens a client's connection to this server.
   *
   * @param clientClock the client process's clock, if it can be paused separately. Default: the `clock` option.
   * @param roundTripMs the time from a request to its reply. Default 1.
   */
  connect({
    clientClock = this.#clock,
    roundTripMs = 1,
  }: {
    readonly clientClock?: Clock;
    readonly roundTripMs?: number;
  } = {}): SimulatedNode {
    const connection = new SimulatedNode(this, { network: this.#clock, clientClock, roundTripMs });
    this.#connections.push(connection);
    return connection;
  }

  /** The server's own clock, milliseconds. */
  now(): number {
    return this.store.now();
  }

  get state(): "up" | "hung" | "down" {
    return this.#state;
  }

  /** Whether the lock scripts are cached. If not, the next request needs a second round trip to load them. */
  get knowsScripts(): boolean {
    return this.#knowsScripts;
  }

  /** As SIGSTOP: requests wait, and are executed in order after `wake`. */
  hang(): void {
    if (this.#state === "up") this.#state = "hung";
  }

  /** Ends `hang`, and executes the waiting requests. */
  wake(): void {
    if (this.#state !== "hung") return;
    this.#state = "up";
    for (const connection of this.#connections) connection.serve();
    this.#reportChange();
  }

  /** Takes the server down until `start`. Connections close, and waiting requests and replies in transit are lost. */
  stop(): void {
    this.#state = "down";
    for (const connection of this.#connections) connection.reset();
    for (const callback of this.#onStop) callback();
  }

  /** Calls `callback` at every `stop`. */
  onStop(callback: () => void): void {
    this.#onStop.push(callback);
  }

  /** Calls `callback` after every `start`, `wake` and `forgetVotes`. */
  onChange(callback: () => void): void {
    this.#onChange.push(callback);
  }

  #reportChange(): void {
    if (this.#state === "up") for (const callback of this.#onChange) callback();
  }

  /** Restarts a stopped server with its keys, or without them if `isEmpty` is true (default false). */
  start({ isEmpty = false }: { readonly isEmpty?: boolean } = {}): void {
    if (this.#state !== "down") return;
    if (isEmpty) this.forgetVotes();
    if (isEmpty) this.info = { run: `${Number(this.info.run) + 1}`, startedAt: this.now(), evicted: 0 };
    this.#state = "up";
    this.#knowsScripts = false;
    for (const connection of this.#connections) connection.resume();
    this.#reportChange();
  }

  /** Deletes every key, as FLUSHALL does. The restart guard, if there is one, detects that. */
  forgetVotes(): void {
    this.store.clear();
    if (this.#quarantineMs > 0) this.store.quarantine(this.#quarantineMs);
    this.#reportChange();
  }

  /** Moves the server's clock forward by `ms`, or back if negative, so that keys expire earlier or later. */
  stepClock(ms: number): void {
    this.#steppedMs += ms;
  }

  /** Empties the script cache, as SCRIPT FLUSH does. */
  forgetScripts(): void {
    this.#knowsScripts = false;
  }

  /** Caches the lock scripts, as SCRIPT LOAD does. */
  learnScripts(): void {
    this.#knowsScripts = true;
  }
}
