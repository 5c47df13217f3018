/** The handle of a TCP or TLS socket. */
interface Handle {
  readStop?(): unknown;
  readStart?(): unknown;
}

/** A report is noticed at most this much later. */
const PAUSE_MS = 50;
/** After a read of this size more is probably waiting. A server drops a connection that falls behind. */
const BURST_BYTES = 16_000;

/**
 * Leaves a socket's data with the operating system for a moment. Waking the process for each small message costs more than handling it.
 *
 * `socket.pause()` would go on reading into a buffer, so this uses the handle, as Node's HTTP server does. Without one it does nothing.
 */
export class ReadPause {
  #current: { readonly handle: Handle; readonly timer: NodeJS.Timeout } | null = null;
  #bytesRead = 0;

  /** Call it for each message. */
  begin({ bytesRead, _handle: handle }: { readonly bytesRead: number; readonly _handle?: Handle | null }): void {
    const newBytes = bytesRead - this.#bytesRead;
    this.#bytesRead = bytesRead;
    if (newBytes <= 0 || newBytes >= BURST_BYTES || this.#current !== null || !handle?.readStop) return;
    handle.readStop();
    this.#current = { handle, timer: setTimeout(() => this.end(), PAUSE_MS) };
  }

  end(): void {
    clearTimeout(this.#current?.timer);
    this.#current?.handle.readStart?.();
    this.#current = null;
  }
}
