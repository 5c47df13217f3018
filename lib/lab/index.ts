// lib/lab: the demonstration clients, on the console's own cluster, and the Quorum Lab, in which every run has its own redis-servers, links and
// client processes.
// Stopping takes limited time and ends every process that was started. A verdict is computed from the record of what happened, never from what was
// intended.

export { Demonstration } from "./demonstration";
export { DemonstrationRoster } from "./demonstration-roster";
export {
  type ClaimRecord,
  claimsOf,
  type Interval,
  intervalsOf,
  nowMs,
  type Overlap,
  overlaps,
} from "./intervals";
export { Lab, type LabOptions } from "./lab";
export { Run } from "./run";
export type { Scenario } from "./scenario";
export { SCENARIOS } from "./scenarios/table";
