import type { IncomingHttpHeaders } from "node:http";
import type { Scheduler } from "@/lib/locks";

/** What the HTTP server needs from the console, which runs in Next's bundle in the same process. */
export interface ConsoleHandle {
  /** Resolves when the console can answer; rejects with a BootError when it cannot start. */
  readonly ready: Promise<void>;
  /** Undefined until the console has opened. */
  scheduler?: Pick<Scheduler, "beginUrgent" | "waitForTurn">;
  shutdown(): Promise<void>;
  listClusters(): Promise<readonly string[]>;
  /** Ids of the clusters that the sender of these headers may use; null without a login. */
  clustersFor(headers: Pick<IncomingHttpHeaders, "cookie" | "authorization">): Promise<readonly string[] | null>;
  /** Logs a request that was answered with 403 because of its host name. */
  logForeignHost(host: string, address: string): void;
}

/** Undefined until Next has run instrumentation.ts. */
export function getConsoleHandle(): ConsoleHandle | undefined {
  return (globalThis as { __redlockConsole?: ConsoleHandle }).__redlockConsole;
}

/** What the console needs from the HTTP server. */
interface OwnServer {
  loadPages(): Promise<void>;
}

const shared = globalThis as { __redlockOwnServer?: OwnServer };

/** Called by `serve` before it starts Next. */
export function noteOwnServer(server: OwnServer): void {
  shared.__redlockOwnServer = server;
}

/** Undefined under `next dev`, `next start` and Next's standalone server. */
export function getOwnServer(): OwnServer | undefined {
  return shared.__redlockOwnServer;
}
