import type { ViewContext } from "../observe/context";

/** How a request gets current data without waiting for the next turn of the loop. `loop/catch-up.ts` provides it. */
export interface Freshness {
  /** False until the first scans have ended, and always for a command that reads single locks. */
  readonly isOpen: boolean;
  /** The present time and the states of the nodes. */
  context(): ViewContext;
  /** Someone uses the console, so it must not be idle. */
  noteRequest(): void;
  /** Waits a moment for the list to be as the nodes are now. @returns the time after that, the same for all callers that waited together */
  freshen(): Promise<ViewContext>;
  /** Assesses one lock from the mirror, and tells the open pages. */
  publish(resource: string): void;
  /** Polls the engine's clients, unless that was just done. */
  catchUpOnClients(): Promise<void>;
  /** For a command: reads the queues and the connections. */
  catchUpOnWaiters(): Promise<void>;
}
