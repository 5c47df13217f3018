import type { FailureArea } from "../common/failures";
import { adjustPace } from "./adjust-pace";
import type { Parts } from "./wiring";

interface Stage {
  readonly name: string;
  /** An exception is reported under this area, and the next stage still runs. */
  readonly area: FailureArea;
  /** The turn goes on without waiting for it, so that a slow node delays no lock. */
  readonly isBackground?: true;
  run(parts: Parts): Promise<unknown>;
}

/** One turn of the loop, four times a second. Until the first scan shows locks, only the stages of `READ` run. */
export const READ: readonly Stage[] = [
  { name: "count the holds too short to read", area: "estimates", run: (p) => p.shortHolds.settle(() => p.view.stall) },
  { name: "read the changed keys", area: "reading", run: (p) => p.reader.readChanges() },
];

export const ASSESS: readonly Stage[] = [
  { name: "assess and publish the changed locks", area: "assessment", run: (p) => p.assessor.assessBacklog() },
  { name: "reread where nodes disagree", area: "assessment", isBackground: true, run: (p) => p.assessor.recheck() },
  { name: "follow traces and connections", area: "clients", isBackground: true, run: (p) => p.tracing.turn() },
  { name: "read the keys beside locks", area: "clients", isBackground: true, run: (p) => p.poller.pollNeighbors() },
  { name: "read the opened keys", area: "clients", isBackground: true, run: (p) => p.opened.readIfDue() },
  { name: "count the ended holds", area: "assessment", run: (p) => p.assessor.settleHolds() },
  { name: "choose the idle or active pace", area: "assessment", run: adjustPace },
  { name: "poll clients and waiters", area: "clients", isBackground: true, run: (p) => p.poller.pollIfDue() },
];
