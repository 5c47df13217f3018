import type { Clock } from "@/lib/engine/core";

/** The parts of the loop that can fail separately. While one with `isVital` fails, locks may be missing or outdated. */
const PARTS = {
  reading: { task: "reading keys", isVital: true },
  assessment: { task: "assessing locks", isVital: true },
  clients: { task: "checking holders and waiters", isVital: true },
  servers: { task: "checking for restarts and flushes", isVital: false },
  incidents: { task: "recording incidents", isVital: false },
  estimates: { task: "counting short holds", isVital: false },
  listeners: { task: "publishing changes", isVital: false },
  timers: { task: "running a timer", isVital: false },
} as const;

export type FailureArea = keyof typeof PARTS;

/** How long a failure counts as current. Failed work is retried well within this time, so a lasting failure recurs. */
const FAILURE_CURRENT_MS = 10_000;
const LOG_EVERY_MS = 60_000;

/** Keeps an exception in one part of the loop from stopping the others or the process, and remembers it for the pages. */
export class Failures {
  readonly #clock: Clock;
  readonly #log: (message: string, error: unknown) => void;
  readonly #latest = new Map<FailureArea, { readonly at: number; readonly loggedAt: number }>();

  constructor(clock: Clock, log: (message: string, error: unknown) => void) {
    this.#clock = clock;
    this.#log = log;
  }

  note(part: FailureArea, error: unknown): void {
    const at = this.#clock.now();
    const { loggedAt = Number.NEGATIVE_INFINITY } = this.#latest.get(part) ?? {};
    const isDue = at - loggedAt >= LOG_EVERY_MS;
    this.#latest.set(part, { at, loggedAt: isDue ? at : loggedAt });
    if (isDue) this.#log(`Internal error while ${PARTS[part].task}.`, error);
  }

  /** @returns undefined if the work failed */
  attempt<Result>(part: FailureArea, work: () => Result): Result | undefined {
    try {
      return work();
    } catch (error) {
      this.note(part, error);
      return undefined;
    }
  }

  /** Waits for the work and records its failure, if any. Never rejects. */
  async settle(part: FailureArea, work: Promise<unknown>): Promise<void> {
    await work.catch((error) => this.note(part, error));
  }

  /** Whether some locks may be missing or outdated. */
  get isVital(): boolean {
    return this.#listCurrent().some((part) => PARTS[part].isVital);
  }

  /**
   * A message about the current failures; undefined if there are none. It leaves out the error's text, which may name a
   * key that the reader must not see.
   */
  describe(): string | undefined {
    const tasks = this.#listCurrent().map((part) => PARTS[part].task);
    if (tasks.length === 0) return undefined;
    return `Internal error while ${tasks.join(", ")}. Data may be missing or out of date. The console keeps trying; its log has the details.`;
  }

  #listCurrent(): FailureArea[] {
    return [...this.#latest].flatMap(([part, { at }]) => (this.#clock.now() - at < FAILURE_CURRENT_MS ? part : []));
  }
}
