import type { Clock } from "@/lib/engine/core";
import type { Master } from "@/lib/masters";
import type { Layouts } from "@/lib/masters/layouts";
import type { Scheduler } from "../common/scheduler";
import type { DeclaredRules } from "./interest";

/** The settings that say which servers and keys the console reads, and how. */
export interface Sources {
  readonly masters: readonly Master[];
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Epoch milliseconds. */
  readonly wallClock: () => number;
  /** The configured key patterns, which also confirm the locks that they match. */
  readonly patterns: readonly string[];
  /** The lock libraries whose keys are recognized. */
  readonly layouts: Layouts;
  readonly rules?: DeclaredRules;
  /** Other programs use the servers too. */
  readonly isShared?: boolean;
  /** Keys that no layout recognizes are listed too. */
  readonly listsEverything: boolean;
  /** Whether a continuous trace runs on every master. The answer may change. */
  readonly identifiesHolders?: () => boolean;
  /** Set for a CLI command, which waits until all keys are read and the status of their clients is decided. */
  readonly isCliCommand?: boolean;
  /** The time between two scans for changes that tracking missed, in milliseconds; 30s by default. */
  readonly verifyEveryMs?: number;
  /** The most names that the mirror keeps. */
  readonly rowsMax?: number;
  /** Heap that the locks may take, bytes. */
  readonly memoryBytes?: number;
}
