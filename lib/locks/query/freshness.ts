import type { ViewContext } from "../observe/context";

/** How a request gets current data without waiting for the next turn of the loop. `loop/catch-up.ts` provides it. */
export interface Freshness {
  /**
   * Whether the loop is running and has finished its first scans. Always false for a CLI command that reads single
   * locks.
   */
  readonly isOpen: boolean;
  /** The present time and the states of the nodes. */
  context(): ViewContext;
  /** Records that someone is using the console, so that the loop does not slow to its idle pace. */
  noteRequest(): void;
  /**
   * Reads and assesses pending changes, and waits a limited time for that.
   *
   * @returns the context afterwards, which is the same for all callers that waited together
   */
  freshen(): Promise<ViewContext>;
  /** Assesses locks from the mirror, together with those of concurrent callers, and tells the open pages. */
  publish(resources: readonly string[]): Promise<void>;
  /** Polls the engine's clients, unless that was just done. */
  catchUpOnClients(): Promise<void>;
  /** For a CLI command: reads the locks' wait queues and the servers' connections. */
  catchUpOnWaiters(): Promise<void>;
}
