import { systemClock } from "@/lib/engine/redis";
import { type ClientFactory, Connection, withinLimit } from "@/lib/engine/redis/node-api";
import { NoAnswer } from "../reading/no-answer";
import { PlainReader } from "../reading/plain-reader";
import { isRefusal } from "../refusal";
import type { KeyOnServer, ServerInfo, ServerReading } from "./readings";
import { parseServerInfo } from "./server-info";

/** A server that has not replied within this time is not read, until it replies. */
const SILENT_AFTER_MS = 1000;
const ERRORS_WINDOW_MS = 15_000;
/** A server that refuses the login or INFO is tried again after this time: each refusal is an entry in its ACL log. */
const REFUSED_AGAIN_MS = 60_000;
const REFUSAL_CAUSES: readonly string[] = ["login", "password_file", "no_permission"];

/**
 * Reads one server that the Sentinels list. It never reconnects by itself, since the next connection would send the
 * password to whatever has that address then.
 */
export class ListedConnection {
  readonly #createClient: ClientFactory;
  #connection: Connection | null = null;
  /** The recent readings, oldest first. */
  #readings: ServerInfo[] = [];
  #problem: string | null = "no response";
  #isStopped = false;
  #refusedUntil = Number.NEGATIVE_INFINITY;

  constructor(createClient: ClientFactory, place: { readonly host: string; readonly port: number }) {
    const masterOf = { firstReplies: Promise.resolve(), place: () => place, watch: () => {} };
    const fixed = { masterOf };
    this.#createClient = (safe) => createClient({ ...safe, ...fixed });
  }

  /** Null while the server is not being read. */
  get info(): ServerInfo | null {
    return this.#problem === null && this.#connection?.isUsable ? (this.#readings.at(-1) ?? null) : null;
  }

  get needsSecondReading(): boolean {
    return this.#readings.length === 1 && this.info?.role === "replica" && this.info.readOnlyErrors > 0;
  }

  describe(): Pick<ServerReading, "info" | "problem" | "isStopped" | "refusedWrites"> {
    const { info } = this;
    if (info === null) return { info, problem: this.#problem ?? "no response", isStopped: this.#isStopped };
    const [first = info] = this.#readings;
    const count = info.readOnlyErrors - first.readOnlyErrors;
    const withinMs = Math.round(info.receivedAt - first.receivedAt);
    return { info, problem: null, refusedWrites: count > 0 ? { count, withinMs } : undefined };
  }

  /**
   * @param refusal why no new connection may be opened; null if one may
   * @param beforeUse is awaited before a reading counts
   */
  async read(refusal: string | null, beforeUse: (info: ServerInfo) => Promise<void>): Promise<void> {
    if (this.#connection === null && refusal !== null) return this.#fail(refusal);
    if (this.#connection?.hasUnanswered || systemClock.now() < this.#refusedUntil) return;
    const connection = this.#connection ?? this.#connect();
    if (!(await connection.whenOpen())) return;
    const sentAt = systemClock.now();
    const reply = await connection.send("INFO");
    if (isRefusal(reply)) this.#refusedUntil = sentAt + REFUSED_AGAIN_MS;
    if (reply.kind !== "answer") return this.#fail(this.#connection === null ? this.#problem : reply.reason);
    const info = parseServerInfo(String(reply.value), sentAt, systemClock.now());
    await beforeUse(info);
    const earlier = this.#readings.filter(({ runId }) => runId === info.runId);
    const recent = earlier.filter(({ receivedAt }) => info.receivedAt - receivedAt <= ERRORS_WINDOW_MS);
    this.#readings = [...(recent.length > 0 ? recent : earlier.slice(-1)), info];
    this.#problem = null;
  }

  async readKey(resource: string, limitMs: number): Promise<KeyOnServer | null> {
    const connection = this.#connection;
    if (connection === null || this.info === null) return null;
    const reading = Promise.all([
      connection.send("INFO", "replication"),
      new PlainReader(connection).read([resource], { isRequested: true }),
    ]).catch((error: unknown) => {
      if (error instanceof NoAnswer) return null;
      throw error;
    });
    const replies = await withinLimit(reading, limitMs);
    if (!Array.isArray(replies)) return null;
    const [info, [key]] = replies;
    if (info.kind !== "answer" || key === undefined || key.type === "unknown") return null;
    return { key, offset: parseServerInfo(String(info.value), 0, 0).offset };
  }

  async close(): Promise<void> {
    const connection = this.#connection;
    this.#connection = null;
    await connection?.close();
  }

  #fail(problem: string | null, isStopped = false): void {
    this.#isStopped = isStopped;
    this.#problem = problem;
    this.#readings = [];
  }

  #connect(): Connection {
    const connection: Connection = new Connection({
      createClient: this.#createClient,
      isLazy: true,
      silentAfterMs: () => SILENT_AFTER_MS,
      onConnect: (send) => send("PING"),
      onChange: () => {
        // While it is silent, it may still open or reply.
        if (connection.isOpen || connection.hasUnanswered || connection !== this.#connection) return;
        if (REFUSAL_CAUSES.includes(connection.cause.code)) this.#refusedUntil = systemClock.now() + REFUSED_AGAIN_MS;
        this.#fail(connection.reason, connection.cause.code === "not_listening");
        void this.close();
      },
    });
    this.#connection = connection;
    return connection;
  }
}
