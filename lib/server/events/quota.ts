import { AppError } from "@/lib/contract";
import { type Scheduler, SLICE_MS } from "@/lib/locks";

/** Each stream may have unread bytes in memory. */
const STREAMS_MAX = 500;
/** Enough for 50 pages: each has a list stream, its replacement while the user scrolls, and a lab stream. */
const CLIENT_STREAMS_MAX = 200;
/** Socket writes happen after a slice and are not part of its time, so the number of tasks is limited too. */
const SLICE_TASKS_MAX = 16;

/** One stream's share of the console. */
export interface StreamSlot {
  /** Runs `task` in the client's next turn. It must not throw. */
  schedule(task: () => void): void;
  /** Frees the slot and drops its waiting tasks. */
  release(): void;
}

/** Divides stream slots and processor time between clients. */
export class StreamQuota {
  /** The client of each open stream. */
  readonly #slots = new Map<StreamSlot, string>();
  /** Waiting tasks by client, in round-robin order. */
  readonly #queues = new Map<string, Map<() => void, StreamSlot>>();
  readonly #scheduler: Scheduler;
  #isRunning = false;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** @throws AppError too_many_requests */
  acquire(client: string): StreamSlot {
    if ([...this.#slots.values()].filter((each) => each === client).length >= CLIENT_STREAMS_MAX) {
      const message = `Your login or address already has ${CLIENT_STREAMS_MAX} open event streams. Close one first.`;
      throw new AppError("too_many_requests", message);
    }
    if (this.#slots.size >= STREAMS_MAX) {
      const message = `The limit of ${STREAMS_MAX} event streams is reached. Close one, or try again later.`;
      throw new AppError("too_many_requests", message);
    }
    const slot: StreamSlot = {
      schedule: (task) => {
        if (!this.#slots.has(slot)) return;
        this.#queues.getOrInsertComputed(client, () => new Map()).set(task, slot);
        if (!this.#isRunning) void this.#run();
      },
      release: () => {
        this.#slots.delete(slot);
        const queue = this.#queues.get(client);
        for (const [task, owner] of queue ?? []) if (owner === slot) queue?.delete(task);
      },
    };
    this.#slots.set(slot, client);
    return slot;
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#queues.size > 0) {
      await this.#scheduler.pause("background");
      this.#runSlice();
    }
    this.#isRunning = false;
  }

  #runSlice(): void {
    const startedAt = performance.now();
    let count = 0;
    for (const [client, queue] of this.#queues) {
      this.#queues.delete(client);
      const [task] = queue.keys();
      if (task === undefined) continue;
      queue.delete(task);
      if (queue.size > 0) this.#queues.set(client, queue);
      task();
      count += 1;
      if (count >= SLICE_TASKS_MAX || performance.now() - startedAt >= SLICE_MS) break;
    }
  }
}
