import type { Redis, RedisOptions } from "ioredis";
import { inBackground } from "../background";
import { clearTimeout, performance, setTimeout } from "../timers";
import { ONE_ATTEMPT } from "./client-options";
import { isDropped } from "./dropped-socket";
import { reauthenticateOnChange } from "./reauthenticate";

const PAUSE_MS_MIN = 50;
const PAUSE_MS_MAX = 1000;
/** A holder asks twice a second. Several may share the socket. */
const URGENT_TRIAL_PAUSE_MS = 400;
const CLOSE_WITHIN_MS = 1000;

export type ClientFactory = (options: RedisOptions) => Redis;

/** Receives the events of the current socket. */
export interface TransportUser {
  connected(): void;
  ready(): void;
  failed(error: unknown): void;
  ended(): void;
}

/**
 * One socket to one server, shared by any number of `Connection`s. It reconnects while it has an active user, at most about once a second. Each
 * attempt creates a new ioredis client, so it has the current address and credentials, and no command of an earlier socket.
 */
export class Transport {
  /** The database in which the next command runs. Undefined: that of the client's options. Null: unknown. */
  database: number | undefined | null;
  /** A SELECT was refused, so later commands on this socket ran in another database than intended. */
  isMisdirected = false;
  /** Called when the network has dropped the socket, and probably the others to this server too. */
  onDropped: () => void = () => this.drop();
  readonly #createClient: ClientFactory;
  #isBackground: boolean;
  readonly #users = new Set<TransportUser>();
  readonly #active = new Set<TransportUser>();
  #client: Redis | null = null;
  #state: "down" | "connecting" | "connected" | "ready" = "down";
  #retry: NodeJS.Timeout | undefined;
  /** Not counted by ioredis, for which a server that accepts a connection and closes it at once is a success. */
  #failures = 0;
  #attemptedAt = Number.NEGATIVE_INFINITY;
  #holds = 0;
  #isOnTrial = false;
  #triedAt = Number.NEGATIVE_INFINITY;

  /** @param isBackground it keeps the process alive only between `hold` and `release` */
  constructor(createClient: ClientFactory, isBackground = false) {
    this.#createClient = createClient;
    this.#isBackground = isBackground;
  }

  /** Of the current or last attempt. */
  get client(): Redis {
    return this.#client ?? this.#connect();
  }

  get isReady(): boolean {
    return this.#state === "ready";
  }

  /** Adds or resumes a user. On an existing socket, the caller handles `isReady` itself. */
  activate(user: TransportUser): void {
    this.#users.add(user);
    this.#active.add(user);
    if (this.#state === "down") this.#connect();
    else if (this.#state === "connected") user.connected();
  }

  /** The user gets no more events. An established socket stays, but is not replaced for this user. */
  suspend(user: TransportUser): void {
    this.#active.delete(user);
    if (!this.isReady) this.dropIfUnused();
  }

  /** The last user closes the socket. Resolves when it is closed, or after a second. */
  async leave(user: TransportUser, hasBytesToSend: boolean): Promise<void> {
    this.#users.delete(user);
    this.suspend(user);
    if (this.#users.size > 0 || !this.isReady) return;
    const { client } = this;
    this.#state = "down";
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, CLOSE_WITHIN_MS);
      client.once("end", () => {
        clearTimeout(timer);
        resolve();
      });
      if (hasBytesToSend) client.disconnect();
      else client.stream.destroy();
    });
  }

  /** Shortens the pause before the next attempt to the minimum. */
  connectNow(): void {
    if (this.#state === "down") this.#connectAfter(this.#attemptedAt + PAUSE_MS_MIN - performance.now());
  }

  /** To be called when the server has replied on this socket. */
  resetBackoff(): void {
    this.#failures = 0;
  }

  /** Closes the socket without waiting for the server. The kernel still delivers what was written. */
  drop(): void {
    if (this.#state === "down") return;
    const { client } = this;
    if (client.stream === undefined) client.disconnect();
    else client.stream.destroy();
    this.#ended();
  }

  /**
   * To be called while the socket owes a reply, see `isDropped`.
   * @param isUrgent also while it is still connecting, or an earlier trial is running
   */
  async replaceIfDropped(isUrgent = false): Promise<void> {
    const isTooSoon = performance.now() < this.#triedAt + URGENT_TRIAL_PAUSE_MS;
    if (isUrgent ? this.#state === "down" || isTooSoon : this.#isOnTrial || !this.isReady) return;
    this.#triedAt = performance.now();
    const { client } = this;
    this.#isOnTrial = true;
    const { stream } = client;
    const isDead = await inBackground(() => isDropped(stream, this.#createClient(ONE_ATTEMPT)));
    this.#isOnTrial = false;
    if (!isDead || client !== this.#client || client.stream !== stream) return;
    inBackground(() => {
      this.onDropped();
      this.connectNow();
    });
  }

  dropIfUnused(): void {
    if (this.#active.size > 0) return;
    clearTimeout(this.#retry);
    this.drop();
  }

  hold(): void {
    if (++this.#holds === 1 && this.#isBackground) this.#client?.stream?.ref();
  }

  release(): void {
    if (--this.#holds === 0 && this.#isBackground) this.#client?.stream?.unref();
  }

  /** From now on, it keeps the process alive only while it is held. */
  unref(): void {
    this.#isBackground = true;
    if (this.#holds === 0) this.#client?.stream?.unref();
  }

  #connect(): Redis {
    clearTimeout(this.#retry);
    const client = this.#createClient(ONE_ATTEMPT);
    this.#client = client;
    this.#state = "connecting";
    this.#attemptedAt = performance.now();
    this.database = undefined;
    this.isMisdirected = false;
    const on = (event: string, listener: (argument: unknown) => void): void => {
      client.on(event, (argument: unknown) => client === this.#client && this.#state !== "down" && listener(argument));
    };
    // Without an `error` listener ioredis prints every failed attempt.
    on("error", (error) => {
      for (const user of [...this.#active]) user.failed(error);
    });
    on("connect", () => {
      this.#state = "connected";
      // Each user listens for the server's first bytes.
      client.stream.setMaxListeners(0);
      if (this.#isBackground && this.#holds === 0) client.stream.unref();
      for (const user of [...this.#active]) user.connected();
    });
    on("ready", () => {
      this.#state = "ready";
      reauthenticateOnChange(client);
      for (const user of [...this.#active]) user.ready();
    });
    on("end", () => this.#ended());
    return client;
  }

  #ended(): void {
    this.#state = "down";
    if (this.#active.size === 0) return;
    // The time of the attempt counts, so that the next one is already waiting when a slow name lookup ends.
    const intervalMs = Math.min(PAUSE_MS_MIN * 2 ** this.#failures++, PAUSE_MS_MAX);
    const pauseMs = Math.max(PAUSE_MS_MIN, this.#attemptedAt + intervalMs - performance.now());
    // Random, so that many clients do not reconnect at once.
    this.#connectAfter(pauseMs * (0.75 + Math.random() / 4));
    for (const user of [...this.#active]) user.ended();
  }

  #connectAfter(pauseMs: number): void {
    clearTimeout(this.#retry);
    if (this.#active.size === 0) return;
    this.#retry = setTimeout(() => this.#connect(), Math.max(0, pauseMs));
    if (this.#isBackground && this.#holds === 0) this.#retry.unref();
  }
}
