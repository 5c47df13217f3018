import type { Socket } from "node:net";
import type { Redis } from "ioredis";
import { performance, setTimeout } from "../timers";
import { type Cause, LOOKUP_TIMED_OUT, SILENT, serverCause } from "./cause";
import type { Argument } from "./command";
import {
  CLOSED,
  connectionCause,
  Failure,
  hasAnswered,
  isReplyTo,
  isServerError,
  serverWords,
} from "./connection-reason";
import { SUSPECT_AFTER_MS } from "./dropped-socket";
import type { Reply, Send } from "./reply";
import { SilenceWatch } from "./silence-watch";
import { type ClientFactory, Transport, type TransportUser } from "./transport";

export interface ConnectionSetup {
  /** Creates the ioredis client: address and login of the node, and the given options. */
  readonly createClient: ClientFactory;
  /** A socket shared with other connections, in place of one from `createClient`. */
  readonly transport?: Transport | undefined;
  /** The database of its commands, if it differs from that in the options of the transport's client. */
  readonly database?: number | undefined;
  /** It connects with the first `whenOpen` or `resume`. */
  readonly isLazy?: boolean;
  /** When a command has no reply after this time, the connection counts as silent, milliseconds. */
  silentAfterMs(): number;
  /** Called for each reply, with the round trip and the monotonic time, milliseconds. */
  onRoundTrip?(roundTripMs: number, now: number): void;
  /**
   * Sends the first commands on a new connection. The connection counts as open when the returned reply has arrived: a hung server accepts
   * connections but does not reply.
   */
  onConnect(send: Send, socket: Socket): Promise<Reply>;
  /** Called when the connection opens or closes, and when it becomes silent or responsive. */
  onChange(): void;
  /** Called before each command, so that requests that are still waiting for their batch are sent first. */
  beforeSend?(): void;
}

export type { ClientFactory, Reply, Send };

/** The ioredis client emits this just before `onConnect`, with the same arguments, so that its factory can add commands to the handshake. */
export const GREETING_EVENT = "redlock:greeting";

/** The ioredis client emits this with the code of each error that the server has counted for this connection. */
export const SERVER_ERROR_EVENT = "redlock:server-error";

/** When a command has no reply after this time, the node counts as down, milliseconds. */
export const DOWN_AFTER_MS = 1000;

/** When a command has no reply after this time, the connection is closed, milliseconds. TCP alone would take a quarter of an hour. */
export const GIVE_UP_AFTER_MS = 5000;

/** After a server has closed a connection at once, the next one waits this long for an error message before it sends a command, milliseconds. */
const LISTEN_MS = 200;

/** How long `whenTried` starts further attempts while a name lookup runs, milliseconds. */
const LOOKUP_WAIT_MS = 5000;

/**
 * One connection to one database of one server, on a socket that it may share, see `Transport`.
 *
 * A command is written at once or not at all, at most once, and in the order of the calls. Nothing rejects.
 */
export class Connection {
  readonly #transport: Transport;
  readonly #user: TransportUser = {
    connected: () => {
      this.#handshake = this.#silence.begin();
      this.#failure.listen(this.#client.stream);
    },
    ready: () => this.#ready(),
    failed: (error) => this.#failed(error),
    ended: () => this.#ended(),
  };
  readonly #setup: ConnectionSetup;
  readonly #silence: SilenceWatch;
  /** `greeting`: connected, but the reply to `onConnect` has not arrived. */
  #state: "connecting" | "greeting" | "open" | "suspended" | "closed" = "connecting";
  /** Counts connections, so that a late reply on an earlier one cannot open a later one. */
  #epoch = 0;
  #downSince = performance.now();
  #opening: Promise<boolean> | null = null;
  #settleOpening: ((isOpen: boolean) => void) | null = null;
  /** Why the server refuses `database`. */
  #databaseRefusal: Cause | null = null;
  readonly #failure = new Failure();
  #lastAnswerAt: number | null = null;
  /** Number of ioredis' own AUTH and SELECT among the unanswered commands. */
  #handshake = 0;
  #wasWorking = false;

  constructor(setup: ConnectionSetup) {
    this.#setup = setup;
    this.#silence = new SilenceWatch({
      silentAfterMs: () => setup.silentAfterMs(),
      downAfterMs: DOWN_AFTER_MS,
      giveUpAfterMs: GIVE_UP_AFTER_MS,
      onSilent: () => setup.onChange(),
      suspectAfterMs: SUSPECT_AFTER_MS,
      onSuspect: () => void this.#transport.replaceIfDropped(),
      onGiveUp: () => this.#drop(SILENT),
    });
    this.#transport = setup.transport ?? new Transport(setup.createClient);
    if (setup.isLazy) this.#state = "suspended";
    else this.#activate();
  }

  get #client(): Redis {
    return this.#transport.client;
  }

  /** Connects now, without the usual pause. Resolves when that attempt has opened the connection (true) or failed (false). */
  whenOpen(): Promise<boolean> {
    if (this.#state === "open" && !this.#client.stream.writable) this.#transport.drop();
    if (this.#state === "open" || this.#state === "closed") return Promise.resolve(this.isOpen);
    if (this.#opening !== null) return this.#opening;
    this.#transport.hold();
    this.#opening = new Promise((resolve) => {
      this.#settleOpening = (isOpen) => {
        this.#opening = null;
        this.#settleOpening = null;
        this.#transport.release();
        resolve(isOpen);
      };
    });
    if (!this.resume()) this.#transport.connectNow();
    return this.#opening;
  }

  /** As `whenOpen`, for a caller that tries only once. A slow name lookup outlasts an attempt, and the next one joins it. */
  async whenTried(): Promise<boolean> {
    const endsAt = performance.now() + LOOKUP_WAIT_MS;
    let isOpen = await this.whenOpen();
    while (!isOpen && this.cause === LOOKUP_TIMED_OUT && performance.now() < endsAt) isOpen = await this.whenOpen();
    return isOpen;
  }

  /** For a holder whose connection is not usable: tries a new one now, without waiting for an earlier attempt. */
  hurry(): void {
    if (this.#state === "suspended" || this.#state === "closed") return;
    this.#transport.connectNow();
    void this.#transport.replaceIfDropped(true);
  }

  /** Replaces the sockets, since the address may lead to another server now. */
  replace(): void {
    this.#transport.onDropped();
  }

  /** Sends nothing and does not reconnect until `whenOpen` or `resume`, which repeat `onConnect` even if the socket is still there. */
  suspend(): void {
    if (this.#state === "closed" || this.#state === "suspended") return;
    // Nobody would watch the silence any more.
    if (this.silentForMs >= DOWN_AFTER_MS) this.#drop(this.cause);
    this.#state = "suspended";
    this.#failure.end(false);
    this.#epoch += 1;
    this.#silence.stop();
    this.#settleOpening?.(false);
    this.#transport.suspend(this.#user);
  }

  /** @returns whether it was suspended */
  resume(): boolean {
    if (this.#state !== "suspended") return false;
    this.#activate();
    return true;
  }

  #activate(): void {
    this.#downSince = performance.now();
    this.#state = "connecting";
    this.#transport.activate(this.#user);
    // Not at once: `onConnect` may need the object whose constructor creates this connection.
    void Promise.resolve().then(() => this.#transport.isReady && this.#ready());
  }

  /** True when the connection is open and not silent. */
  get isUsable(): boolean {
    return this.#state === "open" && this.#silence.silentForMs === 0;
  }

  /** True when there is no connection, or no reply for a second. A request by a person waits longer than a vote, until this is true. */
  get isDown(): boolean {
    return this.#state !== "open" || this.silentForMs >= DOWN_AFTER_MS;
  }

  /** A working connection was closed, and no attempt to replace it has failed yet. */
  get isReconnecting(): boolean {
    return this.#wasWorking && !this.isOpen && this.#databaseRefusal === null && this.silentForMs < DOWN_AFTER_MS;
  }

  /** Changes with each new connection, on which the server has forgotten all client settings. */
  get epoch(): number {
    return this.#epoch;
  }

  get isOpen(): boolean {
    return this.#state === "open";
  }

  /** Age of the oldest command without a reply, if it is above the limit, milliseconds; otherwise 0. */
  get silentForMs(): number {
    return this.#silence.silentForMs;
  }

  /** How long the connection has been silent or not open, milliseconds; infinite once closed for good. */
  get downForMs(): number {
    if (this.#state === "closed") return Number.POSITIVE_INFINITY;
    return this.#state === "open" ? this.silentForMs : performance.now() - this.#downSince;
  }

  get hasUnanswered(): boolean {
    return this.#silence.hasUnanswered;
  }

  /** Monotonic, milliseconds; null before the first reply. */
  get lastAnswerAt(): number | null {
    return this.#lastAnswerAt;
  }

  /** Why the connection is not usable, in a few words. */
  get reason(): string {
    return this.cause.text;
  }

  get cause(): Cause {
    if (this.#state === "closed") return { code: "other", text: "closed" };
    if (this.#databaseRefusal !== null) return this.#databaseRefusal;
    const isNew = this.#state === "greeting" && !this.#failure.wasRefused;
    return isNew || this.silentForMs > 0 ? SILENT : this.#failure.cause;
  }

  /** Sends a command if the connection is open, even if it is silent: the server then executes it after the earlier ones. */
  readonly send: Send = async (command, ...args) => {
    this.#setup.beforeSend?.();
    if (this.#state !== "open") return { kind: "not_sent", reason: this.reason };
    return this.#write(command, args);
  };

  /** As `send`, with a callback and without `beforeSend`. */
  call(command: string, args: readonly Argument[], onReply: (reply: Reply) => void): void {
    if (this.#state === "open") this.#call(command, args, onReply);
    else onReply({ kind: "not_sent", reason: this.reason });
  }

  /** Reports an error for `SERVER_ERROR_EVENT`. Callers need to do that only for one that their script has caught. */
  noteServerError(code: string): void {
    this.#client.emit(SERVER_ERROR_EVENT, code);
  }

  get keyPrefix(): string {
    const { keyPrefix = "" } = this.#client.options;
    return String(keyPrefix);
  }

  /** Everything that `sends` sends is written to the socket at once. */
  together<Result>(sends: () => Result): Result {
    if (!this.isOpen) return sends();
    const { stream } = this.#client;
    stream?.cork();
    try {
      return sends();
    } finally {
      stream?.uncork();
    }
  }

  /** Closes the connection for good. Commands without a reply are lost. Resolves when the socket is closed, or after a second. */
  async close(): Promise<void> {
    if (this.#state === "closed") return;
    const wasOpen = this.#state === "open";
    this.#state = "closed";
    this.#silence.stop();
    this.#settleOpening?.(false);
    await this.#transport.leave(this.#user, wasOpen);
  }

  #write(command: string, args: readonly Argument[]): Promise<Reply> {
    return new Promise((resolve) => this.#call(command, args, resolve));
  }

  /** Callbacks run in the order of the replies. The promises of traced commands do not: a rejection takes longer than a result. */
  #call(command: string, args: readonly Argument[], onReply: (reply: Reply) => void): void {
    const sent = this.#begin(onReply);
    if (sent === null) return;
    // Before 5.9, ioredis finds the keys that need the prefix only if the name is in lower case.
    const name = this.#client.options.keyPrefix ? command.toLowerCase() : command;
    void this.#client.callBuffer(name, args as Argument[], (error, value) =>
      onReply(error ? this.#refused(sent, error) : this.#answered(sent, { kind: "answer", value })),
    );
  }

  /** Registers a command that is about to be sent. @returns its number; null when nothing can be written, after `onReply` was called */
  #begin(onReply: (reply: Reply) => void): number | null {
    if (this.#client.status !== "ready" || !this.#client.stream?.writable) {
      onReply({ kind: "not_sent", reason: this.#failure.cause.text });
      return null;
    }
    if (this.#transport.database !== this.#setup.database) this.#switchDatabase();
    this.#transport.hold();
    return this.#silence.begin();
  }

  /** The next command follows without waiting for the reply. If SELECT is refused, no later reply on this socket counts. */
  #switchDatabase(): void {
    this.#transport.database = this.#setup.database;
    this.#select((error) => {
      if (!isServerError(error)) return;
      this.#transport.isMisdirected = true;
      this.#drop(databaseCause(error));
    });
  }

  #select(onReply: (error: Error | null) => void): void {
    void this.#client.select(this.#setup.database ?? this.#client.options.db ?? 0, (error) => onReply(error ?? null));
  }

  /** Tries SELECT alone, so that a database that does not exist costs the other users of the socket nothing. */
  async #checkDatabase(epoch: number): Promise<boolean> {
    this.#transport.database = null;
    const sent = this.#silence.begin();
    const error = await new Promise<Error | null>((resolve) => this.#select(resolve));
    this.#silence.end(sent);
    this.#databaseRefusal = isServerError(error) ? databaseCause(error) : null;
    if (this.#databaseRefusal === null) return error === null;
    setTimeout(() => void this.#open(epoch), DOWN_AFTER_MS).unref();
    this.#settleOpening?.(false);
    this.#setup.onChange();
    return false;
  }

  #refused(sent: number, error: unknown): Reply {
    if (isServerError(error)) {
      this.noteServerError(error.message.split(" ", 1)[0] ?? "");
      return this.#answered(sent, { kind: "error", reason: serverWords(error) });
    }
    this.#transport.release();
    this.#silence.end(sent);
    // ioredis rejects the commands before it emits `close`.
    const why = this.#state === "connecting" ? this.#failure.cause : (this.#failure.noticed ?? CLOSED);
    return { kind: "lost", reason: `connection lost before the reply: ${why.text}` };
  }

  #answered(sent: number, reply: Reply): Reply {
    if (this.#transport.isMisdirected) return this.#refused(sent, null);
    this.#transport.release();
    const wasSilent = this.silentForMs > 0;
    const now = performance.now();
    this.#lastAnswerAt = now;
    this.#setup.onRoundTrip?.(this.#silence.ageMs(sent, now), now);
    this.#silence.end(sent);
    if (wasSilent && this.silentForMs === 0) this.#setup.onChange();
    return reply;
  }

  #ready(): void {
    this.#silence.end(this.#handshake);
    // ioredis is ready even after a failed SELECT.
    if (this.#state !== "connecting" || this.#failure.noticed !== null) return;
    this.#state = "greeting";
    this.#epoch += 1;
    const epoch = this.#epoch;
    if (this.#failure.wasRefused) setTimeout(() => void this.#open(epoch), LISTEN_MS).unref();
    else void this.#open(epoch);
  }

  async #open(epoch: number): Promise<void> {
    const isOver = () => epoch !== this.#epoch || this.#state !== "greeting";
    if (isOver()) return;
    if (this.#setup.database !== undefined && (!(await this.#checkDatabase(epoch)) || isOver())) return;
    const write: Send = async (command, ...args) =>
      epoch === this.#epoch ? this.#write(command, args) : { kind: "not_sent", reason: this.reason };
    this.#client.emit(GREETING_EVENT, write, this.#client.stream);
    const reply = await this.#setup.onConnect(write, this.#client.stream);
    // A server that refuses the connection sends an error and then closes it.
    if (reply.kind === "error") await new Promise((resolve) => setTimeout(resolve, LISTEN_MS));
    if (!hasAnswered(reply) || isOver()) return;
    this.#state = "open";
    this.#transport.resetBackoff();
    this.#settleOpening?.(true);
    this.#setup.onChange();
  }

  #failed(error: unknown): void {
    // Another user may have dropped the socket for the same error.
    if (this.#client.stream?.destroyed && isReplyTo("select", error)) return;
    this.#failure.notice(connectionCause(error, this.#client.options));
    // After a refused SELECT ioredis continues in database 0, where other clients would not see the locks.
    if (isReplyTo("select", error)) this.#drop(databaseCause(error));
  }

  /** Closes the socket. The transport opens the next one. */
  #drop(why: Cause): void {
    this.#failure.decide(why);
    this.#transport.drop();
  }

  #ended(): void {
    this.#wasWorking = !this.isDown;
    if (this.#state === "open") this.#downSince = performance.now() - this.silentForMs;
    this.#silence.clear();
    this.#epoch += 1;
    this.#failure.end(this.#state === "greeting");
    if (this.#state === "closed") return;
    this.#state = "connecting";
    this.#databaseRefusal = null;
    this.#settleOpening?.(false);
    this.#setup.onChange();
  }
}

function databaseCause(error: Error): Cause {
  const { code, text } = serverCause(serverWords(error));
  return { code: code === "other" ? "database" : code, text: `the database could not be selected: ${text}` };
}
