import type { Calls } from "@/lib/api/actions";
import type { Call } from "@/lib/api/run-endpoint";
import type { Cluster, CommandWord, LockDetail, LockState, Rights, StreamEvents } from "@/lib/contract";
import type { Runtime } from "@/lib/server";

export interface Search {
  readonly q: string;
  readonly exclude?: string;
  readonly family?: string;
}

export interface Range {
  readonly from?: number;
  readonly to?: number;
}

export type RuledLock = LockState & Pick<LockDetail, "rule">;

export type LockChanges = Pick<StreamEvents["locks"], "readAt" | "changed" | "removed" | "page">;

export interface LockListener {
  /** Called first, with the number of locks that match. */
  onStart(count: number): void;
  onLocks(changes: LockChanges): void;
  onCluster(cluster: Cluster): void;
  /** A console's stream was lost, and is being opened again. */
  onDisconnect(reason: string): void;
  /** Nothing was reported between these Unix times. The locks that differ now follow. */
  onReconnect(from: number, until: number): void;
}

/** One person's access to one cluster: directly, or through a running console. */
export interface Session {
  /** The console's parts in this process; null if a running console answers. */
  readonly direct: Runtime | null;
  readonly rights: Rights;
  /** The console or the nodes, for a prompt. */
  readonly target: string;
  readonly call: Call;
  /** Checks whether the person may use an endpoint, and change these locks. @throws AppError */
  check(name: keyof Calls, locks: readonly string[]): Promise<void>;
  readCluster(): Promise<Cluster>;
  /** A direct session conceals no key, since its user has the nodes' passwords. */
  readLock(resource: string): Promise<LockDetail>;
  readLocks(resources: readonly string[]): Promise<readonly RuledLock[]>;
  /** The names with recorded holds that contain a text, best match first. */
  findRecordedNames(text: string, range: Range): Promise<{ names: readonly string[]; notes: readonly string[] }>;
  /** Reports the changes of the matching locks until the signal aborts. */
  follow(search: Search, listener: LockListener, signal: AbortSignal): Promise<void>;
  /**
   * Only for a direct connection: a session for another Redis database of the same nodes. The caller shuts it down.
   *
   * @param urls for the commands that it suggests, with placeholders for the secrets
   */
  openDatabase?(database: number, urls: readonly string[]): Promise<Session>;
  /** A command line that reaches the same cluster in the same way, or else another cluster of the same console. */
  formatCommand(words: readonly CommandWord[], otherCluster?: string): string;
}

/** For the commands that `selectConsole` never sends to a running console. */
export function requireDirect({ direct }: Session): Runtime {
  if (direct === null) throw new TypeError("This command needs a direct session.");
  return direct;
}
