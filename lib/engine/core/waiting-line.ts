import type { Clock } from "./ports";
import { Turns } from "./turns";

/** Locks whose turns are remembered. Forgetting one starts a new turn. */
const TURNS_MAX = 1000;

/**
 * The shortest hold after which an immediate new call starts `Turns`, in milliseconds. Between shorter holds, a waiter
 * in another process soon finds the lock free anyway.
 */
const LONG_HOLD_MS = 10;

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
 * The first one sends the attempts, and a release in this process wakes only the first one. If all of them polled, they
 * would multiply the load on the nodes and take votes from each other. Callers that wait for a fair lock have lines of
 * their own, since their order is kept on the nodes.
 *
 * It also stores each lock's `Turns`, which make this process pause between its holds so that other processes get the
 * lock too.
 */
export class WaitingLines {
  #lines = new Map<string, Line>();
  readonly #fairLines = new Map<string, Line>();
  /**
   * The `Turns` of each lock that a caller has had to wait for, or takes in a loop. They outlast the lines, which end
   * with each grant.
   */
  readonly #turns = new Map<string, Turns>();
  readonly #clock: Clock;
  /**
   * The last long hold of a lock without `Turns`. A caller that retakes a lock in a loop never has to wait, so it would
   * get no turns and never pause. A call for that lock counts as such a loop if it comes before `until`: after a hold
   * of 50 ms, within 50 ms of the release.
   */
  #lastHold: { readonly name: string; readonly until: number } | null = null;
  #isClosed = false;
  #isShutDown = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  findTurns(resources: readonly string[]): Turns | undefined {
    return this.#turns.size === 0 ? undefined : this.#turns.get(lineName(resources));
  }

  /** Like `findTurns`, for a new call. It also creates the turns if the call continues a loop (see `#lastHold`). */
  enterTurns(resources: readonly string[]): Turns | undefined {
    const turns = this.findTurns(resources);
    const last = this.#lastHold;
    if (turns !== undefined || last === null || last.name !== lineName(resources)) return turns;
    this.#lastHold = null;
    return this.#clock.now() < last.until ? this.addTurns(resources, false) : undefined;
  }

  /**
   * Creates the turns of a lock. On a manual test clock they are not stored, since a pause would never end there.
   *
   * @param isHeldHere this process holds the lock now
   */
  addTurns(resources: readonly string[], isHeldHere: boolean): Turns {
    const turns = new Turns(isHeldHere);
    if (this.#clock.isManual) return turns;
    const [oldest = ""] = this.#turns.set(lineName(resources), turns).keys();
    if (this.#turns.size > TURNS_MAX) this.#turns.delete(oldest);
    return turns;
  }

  noteGrant(resources: readonly string[]): void {
    this.findTurns(resources)?.noteGrant(this.#clock.now());
  }

  /** Joins at the end. The caller must call `leave`, whatever happens. */
  join(resources: readonly string[], isFair: boolean): Waiter {
    // Replaces the empty map to save garbage collection: V8 keeps rebuilding a map whose keys change, and does so in
    // the old generation once the map has been promoted.
    if (this.#lines.size === 0) this.#lines = new Map();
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
      else next?.onWake?.("moved");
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

  /**
   * Tells the first waiters of a release in this process. The ordinary one is woken to try at once, unless `Turns`
   * leaves the lock to other processes for a while. It then gets `moved`, and works out the time of its next attempt
   * again. The fair one is woken only if it has `wakesOnRelease`.
   *
   * @param heldSince when the hold began, monotonic; undefined if not known
   */
  noteRelease(resources: readonly string[], heldSince: number | undefined): void {
    const turns = this.findTurns(resources);
    const now = this.#clock.now();
    const heldMs = now - (heldSince ?? now);
    if (turns === undefined && heldMs >= LONG_HOLD_MS)
      this.#lastHold = { name: lineName(resources), until: now + heldMs };
    const mayFollow = turns?.noteRelease(heldMs, now) ?? true;
    if (this.#lines.size === 0 && this.#fairLines.size === 0) return;
    const name = lineName(resources);
    const [waiter, fairWaiter] = [this.#lines.get(name)?.first, this.#fairLines.get(name)?.first];
    if (mayFollow) waiter?.wake();
    else waiter?.onWake?.("moved");
    if (fairWaiter?.wakesOnRelease) fairWaiter.wake();
  }

  /** The connections are closing: every waiter makes one last attempt, however long it was prepared to wait. */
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
  /** Ends its `pause`. */
  onWake: ((end: PauseEnd) => void) | null = null;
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
    this.onWake?.("woken");
  }

  /** An attempt begins. @param now monotonic, milliseconds */
  beginAttempt(now: number): void {
    this.#isWoken = false;
    this.#line.triedAt = now;
  }

  wakeFirst(): void {
    this.#line.first?.wake();
  }

  /** Wakes the first waiter if there was no attempt for `idleMs`: its retry delay may be longer than that of the waiters behind it. @param now monotonic */
  wakeIdleFirst(now: number, idleMs: number): void {
    if (now - this.#line.triedAt > idleMs) this.wakeFirst();
  }
}

/**
 * The map key for a list of resources. It is JSON, because a resource may contain any separator. A single resource that
 * cannot be mistaken for JSON is its own key.
 */
function lineName(resources: readonly string[]): string {
  const only = resources.length === 1 ? resources[0] : undefined;
  return only === undefined || only.startsWith("[") ? JSON.stringify(resources) : only;
}

/**
 * Why `pause` ended. `woken` includes an aborted signal, and `moved` means that the time of the waiter's next attempt
 * may have changed.
 */
type PauseEnd = "elapsed" | "woken" | "moved";

/** Resolves after `delayMs`, or earlier when the signal aborts or the waiter is woken. Removes its timer and its listeners. */
export function pause(
  clock: Clock,
  delayMs: number,
  { signal, waiter }: { readonly signal?: AbortSignal | undefined; readonly waiter?: Waiter } = {},
): Promise<PauseEnd> {
  if (signal?.aborted || waiter?.takeWake()) return Promise.resolve("woken");
  return new Promise((resolve) => {
    const finish = (end: PauseEnd): void => {
      cancelTimer();
      signal?.removeEventListener("abort", onAbort);
      if (waiter !== undefined) waiter.onWake = null;
      resolve(end);
    };
    const onAbort = (): void => finish("woken");
    const cancelTimer = clock.schedule(delayMs, () => finish("elapsed"), true);
    signal?.addEventListener("abort", onAbort, { once: true });
    if (waiter !== undefined) waiter.onWake = finish;
  });
}
