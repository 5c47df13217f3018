// Runs a script only if nobody has written its key since the caller's check, with WATCH, MULTI and EXEC.

import {
  type Argument,
  type ClientFactory,
  Connection,
  type Reply,
  readRunId,
  replyFromError,
  type Script,
  type ScriptInput,
  type TimeLimits,
  whileAnswering,
  withinLimit,
} from "@/lib/engine/redis/node-api";
import { isRefusal } from "./refusal";

export const GUARD_CONNECTIONS_MAX = 8;
const WAITING_MAX = 1024;
/** An unused connection stays open this long, for the next lock of a bulk action. */
const IDLE_MS = 1000;
/** Refused commands are tried again after this time, since the ACL may have been extended. */
const REFUSED_AGAIN_MS = 60_000;
/** The errors for a command that is not allowed. They include OOM, which prevents queueing a script but not running it. */
const NOT_ALLOWED = /permissions to run|unknown command|unsupported|not (?:supported|allowed|available)/i;

/** `touched`: the key was written, and the script did not run. */
export type GuardedReply = Reply | { readonly kind: "timeout" } | { readonly kind: "touched" };

interface GuardedChange {
  readonly script: Script;
  readonly input: ScriptInput;
  /** Whether the server with this run ID may be changed. */
  isAccepted(runId: string | null): boolean;
  isUntouched(): Promise<boolean>;
}

/** The guarded changes of one server. Each has a connection to itself, because a connection has only one WATCH. */
export class KeyGuard {
  readonly #createClient: ClientFactory;
  /** Every connection, with the timer that closes it while it is idle. */
  readonly #connections = new Map<Connection, NodeJS.Timeout | null>();
  readonly #runIds = new WeakMap<Connection, string | null>();
  readonly #waiting = new Set<() => void>();
  /** Why the last connection ended. */
  #failure = "closed";
  #refusedUntil = 0;
  #isClosed = false;

  constructor(createClient: ClientFactory) {
    this.#createClient = createClient;
  }

  get isRefused(): boolean {
    return performance.now() < this.#refusedUntil;
  }

  /**
   * Sends the script at most once. Only `timeout` and `lost` leave open whether it ran.
   *
   * @returns null if it did not run, because the server allows no guard, or no new connection reaches that server
   */
  async run(
    { script, input: { keys, args }, isAccepted, isUntouched }: GuardedChange,
    { actionMs }: TimeLimits,
  ): Promise<GuardedReply | null> {
    if (this.isRefused) return null;
    const connection = await this.#take(actionMs);
    if (connection === null) return { kind: "not_sent", reason: "too many changes are waiting for this node" };
    const prepare = async (command: string, ...words: readonly Argument[]): Promise<Reply> => {
      const reply = await whileAnswering(connection, connection.send(command, ...words), actionMs);
      if (reply.kind === "answer" || reply.kind === "error") return reply;
      return { kind: "not_sent", reason: reply.kind === "timeout" ? "timeout" : this.#failure };
    };
    let isReusable = false;
    try {
      const isOpen = (await withinLimit(connection.whenOpen(), actionMs)) === true;
      if (!isOpen || !isAccepted(this.#runIds.get(connection) ?? null)) return null;
      const watched = await prepare("WATCH", ...keys);
      if (watched.kind !== "answer") return this.#judge(watched);
      const check = await withinLimit(isUntouched(), actionMs);
      if (check !== true) return check === false ? { kind: "touched" } : { kind: "not_sent", reason: "timeout" };
      // After a refused MULTI, a script that was sent with it would run unguarded.
      const begun = await prepare("MULTI");
      if (begun.kind !== "answer") return this.#judge(begun);
      const sent = [
        connection.send("EVAL", script.source, keys.length, ...keys, ...args),
        connection.send("EXEC"),
      ] as const;
      const replies = await whileAnswering(connection, Promise.all(sent), actionMs);
      if ("kind" in replies) return replies;
      const [queued, executed] = replies;
      if (queued.kind !== "answer" || String(queued.value) !== "QUEUED") return this.#judge(queued);
      if (executed.kind !== "answer") return this.#judge(executed);
      isReusable = true;
      if (!Array.isArray(executed.value)) return { kind: "touched" };
      // A rotated password can put an AUTH before the script.
      const value: unknown = executed.value.at(-1);
      if (!(value instanceof Error)) return { kind: "answer", value };
      connection.noteServerError(value.message.split(" ", 1)[0] ?? "");
      return replyFromError(value);
    } finally {
      if (!isReusable || !connection.isOpen) void this.#discard(connection);
      else this.#connections.set(connection, setTimeout(() => void this.#discard(connection), IDLE_MS).unref());
      this.#wakeWaiting();
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#connections.keys()].map((connection) => this.#discard(connection)));
  }

  #judge(reply: Reply): Reply | null {
    if (reply.kind !== "error" || !NOT_ALLOWED.test(reply.reason)) return reply;
    if (isRefusal(reply)) this.#refusedUntil = performance.now() + REFUSED_AGAIN_MS;
    return null;
  }

  /** An idle connection or a new one; null if all of them stay in use for `limitMs`. */
  async #take(limitMs: number): Promise<Connection | null> {
    const endsAt = performance.now() + limitMs;
    while (!this.#isClosed) {
      const [idle, timer] = [...this.#connections].find(([, timer]) => timer !== null) ?? [];
      clearTimeout(timer ?? undefined);
      if (idle !== undefined || this.#connections.size < GUARD_CONNECTIONS_MAX) {
        const connection = idle ?? this.#connect();
        this.#connections.set(connection, null);
        return connection;
      }
      if (performance.now() >= endsAt || this.#waiting.size >= WAITING_MAX) break;
      const { promise: woken, resolve: wake } = Promise.withResolvers<void>();
      this.#waiting.add(wake);
      await withinLimit(woken, endsAt - performance.now());
      this.#waiting.delete(wake);
    }
    return null;
  }

  #connect(): Connection {
    const connection: Connection = new Connection({
      createClient: this.#createClient,
      isLazy: true,
      silentAfterMs: () => IDLE_MS,
      // A server that turns the connection away says so here, and not in the reply to WATCH.
      onConnect: async (send) => {
        const reply = await send("INFO", "server");
        this.#runIds.set(connection, reply.kind === "answer" ? readRunId(String(reply.value)) : null);
        return reply;
      },
      // It never reconnects, because the server would have forgotten the WATCH.
      onChange: () => {
        if (connection.isOpen) return;
        this.#failure = connection.reason;
        void this.#discard(connection);
      },
    });
    return connection;
  }

  #discard(connection: Connection): Promise<void> {
    clearTimeout(this.#connections.get(connection) ?? undefined);
    this.#connections.delete(connection);
    return connection.close();
  }

  #wakeWaiting(): void {
    const [first] = this.#waiting;
    if (first === undefined) return;
    this.#waiting.delete(first);
    first();
  }
}
