// lib/locks: one loop (monitor.ts) reads the keys of every node (mirror/), counts their votes (verdict/), keeps each lock with its holds
// (lock-store.ts, holds/), assesses it (assess/), lists it (list/) and groups it by its cause (issues/).
// servers/ finds what can take keys away, and incidents/ publishes the overlaps of holds.
// A changed key passes mirror/watch.ts, monitor.ts, mirror/mirror.ts, publisher.ts, lock-store.ts, verdict/, holds/ and assess/ on its way to list/row.ts.
// Promises: a node that hangs delays no other; what is not known reads unknown; no token is stored or returned.

export { boundValidityMs } from "./assess/actions";
export { explainFairQueue, processExited, workStopped } from "./assess/phrases";
export { ABSENT_MS } from "./clients/directory";
export { addAlsoHeld } from "./detail/also-held";
export { Discovery } from "./discovery/discovery";
export type { HeldFamily } from "./families/held-families";
export { entriesByLock } from "./holds/operator-actions";
export { IncidentLog } from "./incidents/incident-log";
export { Inventory } from "./inventory";
export type { InventoryOptions } from "./inventory-options";
export { findDataKeys } from "./key-search/find-data-keys";
export { searchKeys } from "./key-search/search-keys";
export { deriveHolderMarks } from "./list/holder-marks";
export type { PageFeed, PageView } from "./list/page";
export type { KeyFate } from "./mirror/continuity";
export type { LockDifference } from "./publisher";
export { isPatternWithin, LockRules } from "./rules";
export { sleep, waitAtMost } from "./timing";
export { readTopology, type Topology } from "./topology";
export { concealName } from "./waits/conclusions";
export { type FairQueue, readFairQueues } from "./waits/fair-queues";
