// What other parts may read of the traces. Only `observe` changes them.

import type { ConnectionUse } from "./connection-use";
import type { ServerKeys } from "./server-keys";
import type { ServerTrace } from "./server-trace";
import type { ServerTraces } from "./server-traces";
import type { TracedKeyView } from "./traced-key";

/**
 * The keys that a running trace follows. `readUntil` is the time of the latest traced call. `showsScripts` is true once
 * the server is known to show the commands that scripts run.
 */
interface ServerKeysView extends Readonly<Pick<ServerKeys, "completeFrom" | "readUntil" | "showsScripts">> {
  find(resource: string): TracedKeyView | undefined;
}

/**
 * The tracing of one server. `keys` is null while no trace runs, `tracedUntil` is when the last trace ended, and
 * `snapshot` is the server's latest list of clients, if any.
 */
export interface ServerTraceView extends Readonly<Pick<ServerTrace, "node" | "tracedUntil" | "snapshot">> {
  readonly server: Pick<ServerTrace["server"], "id" | "isDown">;
  readonly keys: ServerKeysView | null;
  readonly connections: Pick<ConnectionUse, "findUsedAt" | "listOfClient">;
}

/** A key, with the running trace that follows it. */
export interface FollowedKey {
  readonly trace: ServerTraceView;
  readonly keys: ServerKeysView;
  readonly key: TracedKeyView;
}

export interface TracesView extends Pick<ServerTraces, "isRunning" | "isUnbroken" | "hasRestarted"> {
  readonly all: readonly ServerTraceView[];
  find(node: string, serverId: string): ServerTraceView | undefined;
  findKey(node: string, resource: string): FollowedKey | undefined;
}
