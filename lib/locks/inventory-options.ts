import type { IsRetired, LockDetail } from "@/lib/contract";
import type { Clock } from "@/lib/engine/core";
import type { Master } from "@/lib/masters";
import type { Layouts } from "@/lib/masters/layouts";
import type { ViewContext } from "./observe/context";
import type { IncidentLog } from "./diagnose/incidents/incident-log";
import type { LockRules } from "./recognize/rules";

/** What the locks of an inventory are judged by. */
export interface LockStoreOptions {
  /** Others use the servers, too; they do not when it is left out. */
  readonly isShared?: boolean;
  /** The configured key patterns, which confirm the locks that they match. */
  readonly patterns?: readonly string[];
  /** Also keys that no layout recognises. */
  readonly listsEverything: boolean;
  /** The operator's limit, milliseconds; null without one. */
  readonly maxTtlMs: number | null;
  /** What admins have declared about name patterns. */
  readonly rules?: LockRules;
  readonly isRetired?: IsRetired;
}

/** What an inventory is given. */
export interface InventoryOptions extends LockStoreOptions {
  readonly masters: readonly Master[];
  readonly clock: Clock;
  /** Epoch milliseconds. */
  readonly wallClock: () => number;
  readonly patterns: readonly string[];
  /** Gets the overlaps of holds; null when nobody reads them. */
  readonly incidents: IncidentLog | null;
  /** Whether a continuous trace runs on every master. The answer may change. */
  readonly identifiesHolders?: () => boolean;
  /** The client of a lost lock is asked to verify it. */
  readonly notifiesHolders?: boolean;
  /** Logs an exception that the loop has survived. Without it, the exception is thrown again, so that a test fails. */
  readonly onFailure?: (message: string, error: unknown) => void;
  /** Whose locks there may be. */
  readonly layouts: Layouts;
  /** Between two scans for missed changes, milliseconds; 30 s by default. */
  readonly verifyEveryMs?: number;
  /** See `Pace`. */
  readonly idleCheckMs?: number;
  /** For a one-shot command: reads wait until the status of their clients is decided. */
  readonly waitsForStatus?: boolean;
  /** See `KeyTable`. */
  readonly rowsMax?: number;
  /** Heap that the locks may take, bytes. */
  readonly memoryBytes?: number;
  /** What this console holds under a name. */
  readonly ownedByConsole: (resource: string) => LockDetail["ownedByConsole"];
  /** See `ViewContext`. */
  readonly ownerOf?: ViewContext["ownerOf"];
}
