import type { Socket } from "node:net";
import type { Redis, RedisOptions } from "ioredis";
import { type Cause, serverCause } from "./cause";
import { SAFE_OPTIONS } from "./client-options";
import {
  CLOSED,
  connectionCause,
  Failure,
  hasAnswered,
  isReplyTo,
  isServerError,
  serverWords,
} from "./connection-reason";
import { SilenceWatch } from "./silence-watch";
import { type Argument, WireCommand } from "./wire";

export interface ConnectionSetup {
  /** Creates the ioredis client: address and login of the node, and the given options. */
  readonly createClient: ClientFactory;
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

export type ClientFactory = (options: RedisOptions) => Redis;

/** When a command has no reply after this time, the node counts as down, milliseconds. */
export const DOWN_AFTER_MS = 1000;

/** The result of one command. */
export type Reply =
  | { readonly kind: "answer"; readonly value: unknown }
  /** The error message of the server. */
  | { readonly kind: "error"; readonly reason: string }
  /** There was no connection. The command is not executed. */
  | { readonly kind: "not_sent"; readonly reason: string }
  /** The connection closed before the reply. The command may have been executed, or may be executed when a hung server continues. */
  | { readonly kind: "lost"; readonly reason: string };

/** Sends one command; never rejects. */
export type Send = (command: string, ...args: readonly Argument[]) => Promise<Reply>;

/** When a command has no reply after this time, the connection is closed, milliseconds. TCP alone would take a quarter of an hour. */
const GIVE_UP_AFTER_MS = 5000;

/** After a server has closed a connection at once, the next one waits this long for an error message before it sends a command, milliseconds. */
const LISTEN_MS = 200;

/**
 * One connection to one server. It reconnects by itself, at most about once a second.
 *
 * A command is written at once or not at all, at most once, and in the order of the calls. Nothing rejects.
 */
export class Connection {
  readonly #client: Redis;
  readonly #setup: ConnectionSetup;
  readonly #silence: SilenceWatch;
  /** `greeting`: connected, but the reply to `onConnect` has not arrived. */
  #state: "connecting" | "greeting" | "open" | "closed" = "connecting";
  /** Counts connections, so that a late reply on an earlier one cannot open a later one. */
  #epoch = 0;
  readonly #pauses = new ConnectPauses();
  readonly #failure = new Failure();
  #lastAnswerAt: number | null = null;
  /** Number of ioredis' own AUTH and SELECT among the unanswered commands. */
  #handshake = 0;

  constructor(setup: ConnectionSetup) {
    this.#setup = setup;
    this.#silence = new SilenceWatch({
      silentAfterMs: () => setup.silentAfterMs(),
      downAfterMs: DOWN_AFTER_MS,
      giveUpAfterMs: GIVE_UP_AFTER_MS,
      onSilent: () => setup.onChange(),
      onGiveUp: (silentMs) => this.#drop({ code: "silent", text: `silent for ${silentMs} ms` }),
    });
    this.#client = setup.createClient({ ...SAFE_OPTIONS, retryStrategy: () => this.#pauses.nextMs() });
    // Without an `error` listener ioredis prints every failed attempt.
    this.#client.on("error", (error: unknown) => this.#failed(error));
    this.#client.on("connect", () => {
      this.#handshake = this.#silence.begin();
      this.#failure.listen(this.#client.stream);
    });
    this.#client.on("ready", () => this.#ready());
    this.#client.on("close", () => this.#ended());
  }

  /** True when the connection is open and not silent. */
  get isUsable(): boolean {
    return this.#state === "open" && this.#silence.silentForMs === 0;
  }

  /** True when there is no connection, or no reply for a second. A request by a person waits longer than a vote, until this is true. */
  get isDown(): boolean {
    return this.#state !== "open" || this.silentForMs >= DOWN_AFTER_MS;
  }

  get isOpen(): boolean {
    return this.#state === "open";
  }

  /** Age of the oldest command without a reply, if it is above the limit, milliseconds; otherwise 0. */
  get silentForMs(): number {
    return this.#silence.silentForMs;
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
    const silentMs = this.silentForMs;
    if (silentMs > 0) return { code: "silent", text: `silent for ${Math.round(silentMs)} ms` };
    const isNew = this.#state === "greeting" && !this.#failure.wasRefused;
    return isNew ? { code: "silent", text: "connected, not answered yet" } : this.#failure.cause;
  }

  /** Sends a command if the connection is open, even if it is silent: the server then executes it after the earlier ones. */
  readonly send: Send = async (command, ...args) => {
    this.#setup.beforeSend?.();
    if (this.#state !== "open") return { kind: "not_sent", reason: this.reason };
    return this.#write(command, args);
  };

  /** As `send`, with the text of the whole command, see `wire.ts`. The caller must add the key prefix. */
  sendText(command: string, text: string, onReply: (reply: Reply) => void): void {
    if (this.#state !== "open") {
      onReply({ kind: "not_sent", reason: this.reason });
      return;
    }
    const sent = this.#begin(onReply);
    if (sent === null) return;
    const written = new WireCommand(command, text, (value, error) =>
      onReply(error === null ? this.#answered(sent, { kind: "answer", value }) : this.#refused(sent, error)),
    );
    written.sendBy(this.#client);
  }

  get keyPrefix(): string {
    const { keyPrefix = "" } = this.#client.options;
    return String(keyPrefix);
  }

  /** Everything that `sends` sends is written to the socket at once. */
  together<Result>(sends: () => Result): Result {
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
    const hasSocket = this.#client.status !== "end" && this.#client.status !== "reconnecting";
    this.#client.disconnect();
    if (!hasSocket) return;
    await disconnected(this.#client, wasOpen);
  }

  #write(command: string, args: readonly Argument[]): Promise<Reply> {
    return new Promise((resolve) => {
      const sent = this.#begin(resolve);
      if (sent === null) return;
      // ioredis knows which of the arguments are keys, and adds the prefix.
      this.#client.callBuffer(command, ...args).then(
        (value) => resolve(this.#answered(sent, { kind: "answer", value })),
        (error: unknown) => resolve(this.#refused(sent, error)),
      );
    });
  }

  /** Registers a command that is about to be sent. @returns its number; null when nothing can be written, after `onReply` was called */
  #begin(onReply: (reply: Reply) => void): number | null {
    if (this.#client.status !== "ready" || !this.#client.stream?.writable) {
      onReply({ kind: "not_sent", reason: this.#failure.cause.text });
      return null;
    }
    return this.#silence.begin();
  }

  #refused(sent: number, error: unknown): Reply {
    if (isServerError(error)) return this.#answered(sent, { kind: "error", reason: serverWords(error) });
    this.#silence.end(sent);
    // ioredis rejects the commands before it emits `close`.
    const why = this.#state === "connecting" ? this.#failure.cause : (this.#failure.noticed ?? CLOSED);
    return { kind: "lost", reason: `connection lost before the reply: ${why.text}` };
  }

  #answered(sent: number, reply: Reply): Reply {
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
    const write: Send = async (command, ...args) =>
      epoch === this.#epoch ? this.#write(command, args) : { kind: "not_sent", reason: this.reason };
    const reply = await this.#setup.onConnect(write, this.#client.stream);
    // A server that refuses the connection sends an error and then closes it.
    if (reply.kind === "error") await new Promise((resolve) => setTimeout(resolve, LISTEN_MS));
    if (!hasAnswered(reply) || isOver()) return;
    this.#state = "open";
    this.#pauses.reset();
    this.#setup.onChange();
  }

  #failed(error: unknown): void {
    this.#failure.notice(connectionCause(error, this.#client.options));
    // After a refused SELECT ioredis continues in database 0, where other clients would not see the locks.
    if (isReplyTo("select", error)) {
      const { code, text } = serverCause(serverWords(error));
      this.#drop({ code: code === "other" ? "database" : code, text: `the database could not be selected: ${text}` });
    }
  }

  /** Closes this connection. ioredis opens the next one. */
  #drop(why: Cause): void {
    this.#failure.decide(why);
    // Not `disconnect`, which would wait for the server to close. The kernel still delivers what was written.
    this.#client.stream?.destroy();
  }

  #ended(): void {
    this.#silence.clear();
    this.#epoch += 1;
    this.#failure.end(this.#state === "greeting");
    if (this.#state === "closed") return;
    this.#state = "connecting";
    this.#setup.onChange();
  }
}

const CLOSE_WITHIN_MS = 1000;
const PAUSE_MS_MIN = 50;
const PAUSE_MS_MAX = 1000;

/** The pauses before attempts to connect. Not counted by ioredis, for which a server that accepts a connection and closes it at once is a success. */
class ConnectPauses {
  #failures = 0;

  /** @returns milliseconds, longer each time, and random so that many clients do not reconnect at once */
  nextMs(): number {
    const pauseMs = Math.min(PAUSE_MS_MIN * 2 ** this.#failures, PAUSE_MS_MAX);
    this.#failures += 1;
    return pauseMs * (0.75 + Math.random() / 4);
  }

  /** To be called when the server has replied on a connection. */
  reset(): void {
    this.#failures = 0;
  }
}

/** Waits until a client has closed its socket after `disconnect`, for a second at most. */
function disconnected(client: Redis, wasOpen: boolean): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, CLOSE_WITHIN_MS);
    client.once("end", () => {
      clearTimeout(timer);
      resolve();
    });
    // Only an open connection may still have bytes to send.
    if (!wasOpen) client.stream?.destroy();
  });
}
