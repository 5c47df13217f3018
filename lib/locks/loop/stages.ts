import type { FailureArea } from "../common/failures";
import type { Priority } from "../common/scheduler";
import { adjustPace } from "./adjust-pace";
import type { Parts } from "./wiring";

export interface Stage {
  readonly name: string;
  /** An exception is reported under this area, and the next stage still runs. */
  readonly area: FailureArea;
  /** The turn goes on without waiting for it, so that a slow node delays no lock. */
  readonly isBackground?: true;
  /**
   * If set, the stage waits for the scheduler while the console is short of CPU. Otherwise it follows the stage before
   * it at once.
   */
  readonly priority?: Priority;
  run(parts: Parts): Promise<unknown>;
}

/** Polls of clients and waiters. They skip turns of the loop while they wait for CPU time. */
const POLL = { area: "clients", isBackground: true, priority: "background" } as const;

/**
 * A turn of the loop runs `READ` and then `ASSESS`, four times a second. Until the first scan shows locks, only `READ`
 * runs.
 */
export const READ: readonly Stage[] = [
  {
    name: "count the holds too short to read",
    area: "estimates",
    priority: "changes",
    run: (p) => p.shortHolds.settle(() => p.view.stall, p.view.context()),
  },
  { name: "read the changed keys", area: "reading", run: (p) => p.reader.readChanges() },
];

export const ASSESS: readonly Stage[] = [
  {
    name: "assess and publish the changed locks",
    area: "assessment",
    priority: "changes",
    run: (p) => p.assessor.assessBacklog(),
  },
  { name: "reread where nodes disagree", area: "assessment", isBackground: true, run: (p) => p.assessor.recheck() },
  { name: "follow traces and connections", area: "clients", isBackground: true, run: (p) => p.tracing.turn() },
  { name: "read the keys beside locks", ...POLL, run: (p) => p.poller.pollNeighbors() },
  { name: "read the reports of progress", ...POLL, run: (p) => p.poller.pollProgress() },
  { name: "read the opened keys", ...POLL, run: (p) => p.opened.readIfDue() },
  { name: "count the ended holds", area: "assessment", run: (p) => p.assessor.settleHolds() },
  { name: "choose the idle or active pace", area: "assessment", run: adjustPace },
  { name: "poll clients and waiters", ...POLL, run: (p) => p.poller.pollIfDue() },
];
