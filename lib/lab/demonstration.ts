import { type Random, RedlockEngine } from "@/lib/engine/core";
import { fingerprintOf, type Guard, systemClock, systemRandom } from "@/lib/engine/redis";
import { createMasters, type Master } from "@/lib/masters";
import { HABITS, type Habit } from "./habits";
import { connected, releaseAll, type Worker } from "./worker";

/** How long `stop` may take, milliseconds. A hung node must not block the button. */
const STOP_MS_MAX = 2000;
/** How many tokens of the demonstration clients are remembered: enough for longer than their locks can last. */
const TOKENS_MAX = 2000;

interface DemonstrationOptions {
  /** URLs of the embedded nodes. Each client has its own connections. */
  readonly urls: readonly string[];
  /** The restart guard of the console. */
  readonly guard: Guard;
  /** See `MastersOptions`. */
  readonly nodeTimeoutMs: number | undefined;
}

interface Crew {
  readonly stopping: AbortController;
  readonly masters: readonly Master[];
  readonly work: Promise<unknown>;
}

/** Real clients that acquire, hold, extend and sometimes forget locks, so that a new console has something to show. */
export class Demonstration {
  readonly #options: DemonstrationOptions;
  readonly #listeners = new Set<() => void>();
  /** The client for which each token was created, by fingerprint, since a token does not show that. */
  readonly #owners = new Map<string, string>();
  #crew: Crew | null = null;

  constructor(options: DemonstrationOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#crew !== null;
  }

  get clients(): number {
    return this.#crew === null ? 0 : HABITS.length;
  }

  /** The client for which a token was created; null when there is none, or it was long ago. */
  ownerOf(fingerprint: string): string | null {
    return this.#owners.get(fingerprint) ?? null;
  }

  /** Calls back after each start and stop. @returns unsubscribes */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Without effect when they are already running. */
  async start(): Promise<void> {
    if (this.#crew !== null) return;
    const stopping = new AbortController();
    const crew = HABITS.map((habit, index) => {
      return { habit, ...this.#connect(`demonstration client ${index + 1}`, stopping.signal) };
    });
    this.#crew = {
      stopping,
      masters: crew.flatMap(({ masters }) => masters),
      // A client that fails must not stop the others or the console.
      work: Promise.allSettled(crew.map(({ habit, worker, masters }) => repeat(habit, worker, masters))),
    };
    this.#notify();
  }

  /** Stops the clients and releases their locks. Resolves in limited time. */
  async stop(): Promise<void> {
    const crew = this.#crew;
    if (crew === null) return;
    this.#crew = null;
    crew.stopping.abort();
    await atMost(STOP_MS_MAX, crew.work);
    await atMost(STOP_MS_MAX, Promise.allSettled(crew.masters.map((master) => master.close())));
    this.#notify();
  }

  #connect(name: string, signal: AbortSignal): { readonly worker: Worker; readonly masters: readonly Master[] } {
    const { urls, guard, nodeTimeoutMs } = this.#options;
    const random = this.#randomOf(name);
    const masters = createMasters(urls, { guard, nodeTimeoutMs, probeEveryMs: 0 });
    const engine = new RedlockEngine(masters, { clock: systemClock, random });
    return { worker: { engine, nodes: masters, clock: systemClock, random, signal, held: new Set() }, masters };
  }

  /** Random values for one client, whose tokens are remembered. */
  #randomOf(client: string): Random {
    return {
      ...systemRandom,
      token: () => {
        const token = systemRandom.token();
        this.#owners.set(fingerprintOf(token), client);
        const [oldest = ""] = this.#owners.keys();
        if (this.#owners.size > TOKENS_MAX) this.#owners.delete(oldest);
        return token;
      },
    };
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}

async function repeat(habit: Habit, worker: Worker, masters: readonly Master[]): Promise<void> {
  await connected(worker, masters);
  try {
    while (!worker.signal.aborted) await habit(worker);
  } finally {
    await releaseAll(worker);
  }
}

function atMost(limitMs: number, work: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    const cancel = systemClock.schedule(limitMs, resolve);
    void work.finally(() => {
      cancel();
      resolve();
    });
  });
}
