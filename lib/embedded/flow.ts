import type { Socket } from "node:net";

/** How the bytes of one direction are handled at the moment. */
export interface Valve {
  /** While true, bytes wait in order. */
  isHeld(): boolean;
  /** Delay of each piece, milliseconds. */
  delayMs(): number;
  /** Asked for each piece, and for the end of the stream: true discards it. */
  drops?(): boolean;
  /** Replaces a piece; left out, it is unchanged. */
  rewrite?(bytes: Buffer): Buffer;
}

/** When more than this waits in one direction, reading stops, and the sender is slowed as on a real network. */
const WAITING_BYTES_MAX = 1024 * 1024;

/**
 * Forwards the bytes of one direction from one socket to another, possibly delayed or held, and in order.
 *
 * A valve that drops bytes must not pass later ones: a client that missed the middle of a stream would take later replies for earlier ones.
 */
export class Flow {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #valve: Valve;
  /** Bytes that wait; null is the end of the stream. */
  #waiting: { readonly dueAt: number; readonly bytes: Buffer | null }[] = [];
  #waitingBytes = 0;
  #isChoked = false;
  #hasEnded = false;
  #timer: NodeJS.Timeout | null = null;

  constructor(from: Socket, to: Socket, valve: Valve) {
    this.#from = from;
    this.#to = to;
    this.#valve = valve;
    from.on("data", (bytes: Buffer) => this.#take(bytes));
    for (const event of ["end", "close"]) from.on(event, () => this.#take(null));
    for (const event of ["drain", "close"]) {
      to.on(event, () => {
        this.#isChoked = false;
        this.review();
      });
    }
  }

  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** To be called when the valve has changed. */
  review(): void {
    this.#deliver();
    const isFull = this.#waitingBytes > WAITING_BYTES_MAX;
    if (isFull || this.#isChoked) this.#from.pause();
    else this.#from.resume();
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#waiting = [];
    this.#hasEnded = true;
  }

  #take(bytes: Buffer | null): void {
    if (this.#hasEnded) return;
    this.#hasEnded = bytes === null;
    if (this.#valve.drops?.()) return;
    const arriving = bytes === null ? null : (this.#valve.rewrite?.(bytes) ?? bytes);
    this.#waiting.push({ dueAt: performance.now() + this.#valve.delayMs(), bytes: arriving });
    this.#waitingBytes += arriving?.length ?? 0;
    this.review();
  }

  #deliver(): void {
    if (this.#valve.isHeld()) return;
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      const waitMs = next.dueAt - performance.now();
      if (waitMs > 0) {
        this.#arm(waitMs);
        return;
      }
      this.#waiting.shift();
      this.#waitingBytes -= next.bytes?.length ?? 0;
      if (next.bytes === null) this.#to.end();
      else if (this.#to.writable) this.#isChoked = !this.#to.write(next.bytes) || this.#isChoked;
    }
  }

  #arm(waitMs: number): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      this.review();
    }, waitMs);
  }
}
