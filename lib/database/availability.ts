import { diagnosePostgres } from "./postgres-errors";
import { errorCode } from "./sqlite-file";
import type { WriteFailure } from "./write-failure";

/** A query that takes longer triggers a probe. */
const SLOW_QUERY_MS = 500;
const RETRY_MS = 500;
/** Silence is counted in ticks, so that a stalled event loop is not mistaken for a frozen database. */
const TICK_MS = 100;
const SILENT_TICKS_MAX = 15;

interface AvailabilityOptions {
  /** Resolves if the database can be read, opening it if necessary. */
  readonly probe: () => Promise<void>;
  /** False where a probe has to queue behind long transactions. */
  readonly detectsSilence: boolean;
  readonly explain: (cause: unknown) => WriteFailure;
}

/** A circuit breaker that a probe decides: one slow or failed query is no outage. It stays open until the first probe succeeds. */
export class Availability {
  readonly #options: AvailabilityOptions;
  readonly #listeners = new Set<() => void>();
  readonly #pending = new Set<(failure: WriteFailure) => void>();
  #failure: WriteFailure | null;
  #checking: Promise<void> | null = null;
  #retry: NodeJS.Timeout | undefined;
  #silentTicks = 0;
  #isStopped = false;

  constructor(options: AvailabilityOptions) {
    this.#options = options;
    this.#failure = this.#explainSilence();
  }

  /** Null while the database is available. */
  get failure(): WriteFailure | null {
    return this.#failure;
  }

  /** Reports an outage, a change of its cause, and recovery. @returns unsubscribes */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Rejects at once during an outage, and as soon as one is detected.
   *
   * @param query its signal aborts when the caller was told of a failure
   * @throws WriteFailure
   */
  run<Result>(query: (abandoned: AbortSignal) => Promise<Result>): Promise<Result> {
    if (this.#failure !== null) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      const abandoned = new AbortController();
      const slow = setInterval(() => void this.check(), SLOW_QUERY_MS).unref();
      const finish = (): void => {
        clearInterval(slow);
        this.#pending.delete(fail);
      };
      const fail = (failure: WriteFailure): void => {
        finish();
        abandoned.abort(failure);
        reject(failure);
      };
      this.#pending.add(fail);
      query(abandoned.signal).then(
        (result) => {
          this.#silentTicks = 0;
          finish();
          resolve(result);
        },
        (cause: unknown) => {
          fail(this.#options.explain(cause));
          void this.check();
        },
      );
    });
  }

  /** Probes now, and keeps retrying in the background after a failure. Never rejects. */
  check(): Promise<void> {
    if (this.#isStopped) return Promise.resolve();
    this.#checking ??= this.#probe().finally(() => {
      this.#checking = null;
    });
    return this.#checking;
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#retry);
  }

  async #probe(): Promise<void> {
    const { probe, detectsSilence, explain } = this.#options;
    clearTimeout(this.#retry);
    this.#silentTicks = 0;
    const watchdog = setInterval(() => {
      if (detectsSilence && this.#failure === null && ++this.#silentTicks >= SILENT_TICKS_MAX)
        this.#update(this.#explainSilence());
    }, TICK_MS).unref();
    const failure = await probe().then(() => null, explain);
    clearInterval(watchdog);
    if (failure !== null) this.#retry = setTimeout(() => void this.check(), RETRY_MS).unref();
    this.#update(failure);
  }

  #update(failure: WriteFailure | null): void {
    if (this.#isStopped) return;
    const hasChanged = failure?.message !== this.#failure?.message;
    this.#failure = failure;
    if (failure !== null) for (const fail of this.#pending) fail(failure);
    if (hasChanged) for (const listener of [...this.#listeners]) listener();
  }

  #explainSilence(): WriteFailure {
    return this.#options.explain(Object.assign(new Error("no response"), { code: "ETIMEDOUT" }));
  }
}

/** Whether a read or write of a `Store` failed. Matched by name: a production build has a copy of the class per bundle. */
export function isDatabaseFailure(error: unknown): error is WriteFailure {
  return error instanceof Error && error.name === "WriteFailure";
}

/** A stopped container has no DNS name, so ENOTFOUND is among them. */
const TRANSIENT_SYSTEM_CODES =
  /^(ECONN|EHOST|ENET|ETIMEDOUT|EPIPE|ENOTFOUND|EAI_AGAIN|EADDRNOTAVAIL|ENOSPC|EDQUOT|EIO|SQLITE_(BUSY|FULL|IOERR))/;
/** Connection, rollback, resources, shutdown or start-up, I/O, lock timeout, and a standby during failover. */
const TRANSIENT_SQL_STATES = /^(08|40|53|57|58|55P03|25006)/;

/** Whether a failure can end without a change of settings or permissions. */
export function isTransient(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const code = errorCode(error);
  // PgBouncer reports refusals with the same code as an unreachable server.
  if (diagnosePostgres(error).isPermanent) return false;
  if (TRANSIENT_SYSTEM_CODES.test(code) || TRANSIENT_SQL_STATES.test(code)) return true;
  // A stopped server removes its Unix socket.
  if (code === "ENOENT") return "syscall" in error && error.syscall === "connect";
  if (error.cause !== undefined) return isTransient(error.cause);
  // The driver's own errors have no code.
  return code === "unknown" && /timeout|Connection terminated|not queryable/i.test(error.message);
}
