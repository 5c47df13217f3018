import type { Clock } from "./ports";

interface Line {
  first: Waiter | undefined;
  /** In order. Created with the second waiter, which most lines never have. */
  others: Set<Waiter> | null;
  /** When the last attempt for these resources began; monotonic. */
  triedAt: number;
}

/**
 * The callers in this process that wait for the same resources, first come, first served.
 *
 * Only the first one sends attempts, and a release in this process wakes only the first one. If all of them polled, they would multiply the load on the
 * nodes and take votes from each other. Callers that wait for a fair lock have lines of their own, since their order is kept on the nodes.
 */
export class WaitingLines {
  readonly #lines = new Map<string, Line>();
  readonly #fairLines = new Map<string, Line>();
  #isClosed = false;
  #isShutDown = false;

  /** Joins at the end. The caller must call `leave`, whatever happens. */
  join(resources: readonly string[], isFair: boolean): Waiter {
    const lines = isFair ? this.#fairLines : this.#lines;
    const name = lineName(resources);
    const line: Line = lines.get(name) ?? { first: undefined, others: null, triedAt: Number.NEGATIVE_INFINITY };
    const waiter: Waiter = new Waiter(line, () => {
      if (line.first !== waiter) {
        line.others?.delete(waiter);
        return;
      }
      const next = line.others?.values().next().value;
      line.first = next;
      if (next === undefined) lines.delete(name);
      else line.others?.delete(next);
      if (next?.wakesWhenFirst) next.wake();
    });
    if (line.first === undefined) {
      line.first = waiter;
      lines.set(name, line);
    } else {
      line.others ??= new Set();
      line.others.add(waiter);
    }
    return waiter;
  }

  /** Wakes the first waiters for these resources: they may be free. */
  wake(resources: readonly string[]): void {
    if (this.#lines.size === 0 && this.#fairLines.size === 0) return;
    const name = lineName(resources);
    for (const lines of [this.#lines, this.#fairLines]) {
      const waiter = lines.get(name)?.first;
      if (waiter?.wakesOnRelease) waiter.wake();
    }
  }

  /** The connections are closed: every waiter makes one last attempt, however long it was prepared to wait. */
  close(): void {
    this.#isClosed = true;
    this.#wakeAll();
  }

  #wakeAll(): void {
    for (const { first, others } of [...this.#lines.values(), ...this.#fairLines.values()])
      for (const waiter of [first, ...(others ?? [])]) waiter?.wake();
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Every waiter is refused, without another attempt. */
  shutDown(): void {
    this.#isShutDown = true;
    this.#wakeAll();
  }

  /** No lock is granted any more, not even by an attempt in flight. */
  get isShutDown(): boolean {
    return this.#isShutDown;
  }
}

/** One caller in a line. */
export class Waiter {
  /** Called when it is woken. */
  onWake: (() => void) | null = null;
  /** Whether a release in this process wakes it. */
  wakesOnRelease = true;
  /** Whether it is woken when it becomes the first. */
  wakesWhenFirst = false;
  readonly leave: () => void;
  readonly #line: Line;
  #isWoken = false;

  constructor(line: Line, leave: () => void) {
    this.#line = line;
    this.leave = leave;
  }

  isFirst(): boolean {
    return this.#line.first === this;
  }

  /** Whether it was woken since the last call. */
  takeWake(): boolean {
    const wasWoken = this.#isWoken;
    this.#isWoken = false;
    return wasWoken;
  }

  wake(): void {
    this.#isWoken = true;
    this.onWake?.();
  }

  /** An attempt begins. @param now monotonic, milliseconds */
  beginAttempt(now: number): void {
    this.#isWoken = false;
    this.#line.triedAt = now;
  }

  /** Wakes the first waiter if there was no attempt for `idleMs`: its retry delay may be longer than that of the waiters behind it. @param now monotonic */
  wakeIdleFirst(now: number, idleMs: number): void {
    if (now - this.#line.triedAt > idleMs) this.#line.first?.wake();
  }
}

/** JSON, because a resource may contain any separator. A single resource that cannot be mistaken for JSON is its own name. */
function lineName(resources: readonly string[]): string {
  const only = resources.length === 1 ? resources[0] : undefined;
  return only === undefined || only.startsWith("[") ? JSON.stringify(resources) : only;
}

/** Resolves after `delayMs`, or earlier when the signal aborts or the waiter is woken. Removes its timer and its listeners. */
export function pause(
  clock: Clock,
  delayMs: number,
  { signal, waiter }: { readonly signal?: AbortSignal | undefined; readonly waiter?: Waiter } = {},
): Promise<void> {
  if (signal?.aborted || waiter?.takeWake()) return Promise.resolve();
  return new Promise((resolve) => {
    const finish = (): void => {
      cancelTimer();
      signal?.removeEventListener("abort", finish);
      if (waiter !== undefined) waiter.onWake = null;
      resolve();
    };
    const cancelTimer = clock.schedule(delayMs, finish, true);
    signal?.addEventListener("abort", finish, { once: true });
    if (waiter !== undefined) waiter.onWake = finish;
  });
}
