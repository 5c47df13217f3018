// The trace and the client lists of one server, until it restarts. Times are monotonic milliseconds.

import type { Clock } from "@/lib/engine/core";
import type { CallListener, ClientList, TracedServer, WatchEnd } from "@/lib/masters";
import { ConnectionUse } from "./connection-use";
import { type KeyInterest, ServerKeys } from "./server-keys";

const RETRY_MS: Readonly<Record<WatchEnd["kind"], number>> = {
  disconnected: 2000,
  paused: 5000,
  refused: 60_000,
};
/**
 * The delay before retrying a `paused` trace doubles each time, up to this limit. A trace that lasts this long resets
 * the delay.
 */
const PAUSE_MS_MAX = 2 * 60_000;
/**
 * The pause after `CLIENT LIST`, per client. The command takes up to 4 µs for each, so it uses under 1 % of the
 * server's time.
 */
const LIST_PAUSE_MS_PER_CLIENT = 0.4;
/** The pause after `CLIENT LIST`, per byte of its reply. Long client names make a list large. */
const LIST_PAUSE_MS_PER_BYTE = 0.001;
const TIMEOUT_READ_EVERY_MS = 10_000;

export interface ClientSnapshot {
  readonly clients: ClientList;
  readonly sentAt: number;
  readonly receivedAt: number;
  /** The list is known to have the addresses that MONITOR prints. Behind a provider's proxy they may differ. */
  readonly hasTracedAddresses: boolean;
  /** When the console's own connection to the server was last found replaced. */
  readonly reconnectedAt: number;
  /** The server's `timeout` setting, after which it closes idle connections; 0 if it is off or unknown. */
  readonly timeoutMs: number;
  /** The list before this one. */
  readonly previous: Pick<ClientSnapshot, "clients" | "sentAt"> | null;
}

export class ServerTrace {
  readonly node: string;
  server: TracedServer;
  /** Null while no trace runs. */
  keys: ServerKeys | null = null;
  /** When the last trace ended. */
  tracedUntil = Number.NEGATIVE_INFINITY;
  /** Why the continuous trace does not run, and since when. */
  stop: (WatchEnd & { readonly since: number }) | null = null;
  /** Null until the clients were listed, and after a failure. */
  snapshot: ClientSnapshot | null = null;
  isListRefused = false;
  /** Kept through the pauses of the trace. */
  readonly connections = new ConnectionUse();
  readonly #clock: Clock;
  readonly #interest: KeyInterest;
  #watching: AbortController | null = null;
  #retryAt = Number.NEGATIVE_INFINITY;
  #pauses = 0;
  #listedAt = Number.NEGATIVE_INFINITY;
  #timeout = { ms: 0, readAt: Number.NEGATIVE_INFINITY };
  #reconnectedAt = Number.NEGATIVE_INFINITY;
  /**
   * The traced address of a connection that sent `INFO`, as the console's own does. It is looked up in the client list.
   */
  #probeAddress = "";
  #hasTracedAddresses = false;

  constructor(node: string, server: TracedServer, clock: Clock, interest: KeyInterest) {
    this.node = node;
    this.server = server;
    this.#clock = clock;
    this.#interest = interest;
  }

  get isWatching(): boolean {
    return this.#watching !== null && this.keys !== null;
  }

  update(server: TracedServer): void {
    if (server.epoch !== this.server.epoch) this.#reconnectedAt = this.#clock.now();
    if (server.isDown) this.snapshot = null;
    this.server = server;
  }

  /**
   * Creates the listener for a trace. Of two traces that run at once, only the first is followed.
   *
   * @param beforeEnd called when the trace ends, while `keys` can still be read
   */
  listen(beforeEnd?: () => void): CallListener {
    let keys: ServerKeys | null = null;
    const started = (): void => {
      if (this.keys !== null) return;
      keys = new ServerKeys(this.#interest, this.connections, this.#clock.now());
      this.keys = keys;
    };
    return {
      started,
      called: (call, ageMs) => {
        started();
        if (call.name === "info" && !this.#hasTracedAddresses) this.#probeAddress = call.address;
        const at = this.#clock.now() - ageMs;
        this.connections.noteCall(call, at);
        keys?.add(call, at);
      },
      ended: () => {
        if (keys === null) return;
        beforeEnd?.();
        keys.dropAll();
        this.keys = null;
        this.tracedUntil = this.#clock.now();
      },
    };
  }

  /** Runs the continuous trace, if it is due. */
  async watch(): Promise<void> {
    if (this.#watching !== null || this.server.isDown || this.#clock.now() < this.#retryAt) return;
    this.#watching = new AbortController();
    const listener = this.listen();
    const triedAt = this.#clock.now();
    const started = (): void => {
      this.stop = null;
      listener.started();
    };
    let end: WatchEnd = { kind: "paused", reason: "the console had an internal error" };
    try {
      end = await this.server.watch({ ...listener, started }, this.#watching.signal);
    } finally {
      const now = this.#clock.now();
      if (!this.#watching.signal.aborted) {
        this.stop = { ...end, since: this.stop?.since ?? now };
        if (now - triedAt >= PAUSE_MS_MAX) this.#pauses = 0;
        const factor = end.kind === "paused" ? 2 ** this.#pauses++ : 1;
        this.#retryAt = now + Math.min(PAUSE_MS_MAX, factor * RETRY_MS[end.kind]);
      }
      this.#watching = null;
    }
  }

  close(): void {
    this.#watching?.abort();
  }

  /** Lists the clients, unless the last list is younger than `maxAgeMs` or its cost requires a pause. @returns whether it has tried */
  async listClients(maxAgeMs: number): Promise<boolean> {
    const sentAt = this.#clock.now();
    const { size = 0, bytes = 0 } = this.snapshot?.clients ?? {};
    const pauseMs = this.isListRefused
      ? RETRY_MS.refused
      : Math.max(LIST_PAUSE_MS_PER_CLIENT * size, LIST_PAUSE_MS_PER_BYTE * bytes);
    if (sentAt - this.#listedAt < Math.max(maxAgeMs, pauseMs)) return false;
    this.#listedAt = sentAt;
    if (this.server.isDown) return true;
    const isTimeoutDue = sentAt - this.#timeout.readAt >= TIMEOUT_READ_EVERY_MS;
    const [clients, timeoutMs] = await Promise.all([
      this.server.listClients(),
      isTimeoutDue ? this.server.readTimeoutMs() : null,
    ]);
    if (timeoutMs !== null) this.#timeout = { ms: timeoutMs, readAt: sentAt };
    this.isListRefused = clients === "refused";
    const previous = this.snapshot && { clients: this.snapshot.clients, sentAt: this.snapshot.sentAt };
    this.snapshot = null;
    // The console's own connection is in every complete list.
    if (clients === null || clients === "refused" || clients.size === 0) return true;
    this.#hasTracedAddresses ||= clients.find(this.#probeAddress) !== undefined;
    this.snapshot = {
      clients,
      sentAt,
      receivedAt: this.#clock.now(),
      hasTracedAddresses: this.#hasTracedAddresses,
      reconnectedAt: this.#reconnectedAt,
      timeoutMs: this.#timeout.ms,
      previous,
    };
    return true;
  }
}
