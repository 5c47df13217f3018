import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const RETRY_MS = 1000;
const SESSION_ID = /^[0-9a-f]{64}$/;

export interface PendingLogoutOptions {
  readonly sessions: { end(id: string): Promise<void> };
  /** Called when a session cannot be read from or written to the database. */
  readonly onStoreFailure: (error: unknown) => void;
  /** Keeps pending logouts across restarts, as one empty file per session ID. The ID is a digest and cannot be used as a cookie. */
  readonly logoutFolder?: { readonly path: string; readonly onFailure: (error: unknown) => void };
}

/** Sessions that have ended but may still be in the database. Their deletion is retried until it is stored. */
export class PendingLogouts {
  readonly #options: PendingLogoutOptions;
  readonly #ids = new Set<string>();
  #isRetrying = false;
  #shutdown: AbortSignal | null = null;

  constructor(options: PendingLogoutOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#ids.size;
  }

  has(id: string): boolean {
    return this.#ids.has(id);
  }

  /** Takes over the logouts that an earlier process could not store. */
  resume(shutdown: AbortSignal): void {
    this.#shutdown = shutdown;
    this.#withFolder((path) => {
      for (const name of readdirSync(path)) if (SESSION_ID.test(name)) this.#ids.add(name);
    });
    this.#scheduleRetry(0);
  }

  /** Resolves after the first attempt, whether or not it succeeded. */
  async add(id: string): Promise<void> {
    this.#ids.add(id);
    // Written first: the process may be killed while it waits for the database.
    this.#withFolder((path) => {
      mkdirSync(path, { recursive: true, mode: 0o700 });
      writeFileSync(join(path, id), "");
    });
    try {
      await this.#delete(id);
    } catch (error) {
      this.#scheduleRetry(RETRY_MS);
      this.#options.onStoreFailure(error);
    }
  }

  async #delete(id: string): Promise<void> {
    await this.#options.sessions.end(id);
    this.#ids.delete(id);
    this.#withFolder((path) => rmSync(join(path, id)));
  }

  #scheduleRetry(delayMs: number): void {
    if (this.#isRetrying || this.#ids.size === 0) return;
    this.#isRetrying = true;
    setTimeout(() => void this.#retry(), delayMs).unref();
  }

  async #retry(): Promise<void> {
    if (this.#shutdown?.aborted) return;
    try {
      for (const id of this.#ids) await this.#delete(id);
    } catch {
      // The outage was reported at the first attempt.
    }
    this.#isRetrying = false;
    this.#scheduleRetry(RETRY_MS);
  }

  #withFolder(use: (path: string) => void): void {
    const folder = this.#options.logoutFolder;
    if (folder === undefined) return;
    try {
      use(folder.path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") folder.onFailure(error);
    }
  }
}
