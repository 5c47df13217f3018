import { AppError } from "@/lib/contract";

/**
 * The requests that are being handled. Once the console stops, no other one begins, and connections stay open until these have ended: an
 * action is answered only after its outcome is on record.
 */
export class Requests {
  readonly #stopping = new AbortController();
  readonly #ended = new AbortController();
  #count = 0;
  readonly #drained = Promise.withResolvers<void>();

  /** Aborts when the console begins to stop: requests that wait for a lock stop waiting. */
  get stopping(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Aborts once they have ended, or their time limit is over: streams close. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  /** @returns call it when the request has ended @throws AppError stopping */
  begin(): () => void {
    if (this.stopping.aborted) throw new AppError("stopping", "The console is shutting down. Nothing was done.");
    this.#count += 1;
    return () => {
      this.#count -= 1;
      if (this.#count === 0 && this.stopping.aborted) this.#drained.resolve();
    };
  }

  /** Refuses new requests from now on. Resolves when the last one has ended. */
  stop(): Promise<void> {
    this.#stopping.abort();
    if (this.#count === 0) this.#drained.resolve();
    return this.#drained.promise;
  }

  end(): void {
    this.#ended.abort();
  }
}
