// lib/locks: one loop (monitor.ts) reads the keys of every node (mirror/), counts their votes (verdict/), keeps each lock with its holds
// (lock-store.ts, holds/), assesses it (assess/), lists it (list/) and groups it by its cause (issues/).
// servers/ finds what can take keys away, and incidents/ publishes the overlaps of holds.
// A changed key passes mirror/watch.ts, monitor.ts, mirror/mirror.ts, publisher.ts, lock-store.ts, verdict/, holds/ and assess/ on its way to list/row.ts.
// Promises: a node that hangs delays no other; what is not known reads unknown; no token is stored or returned.

export { boundValidityMs } from "./diagnose/assess/actions";
export { explainFairQueue, processExited, workStopped } from "./diagnose/assess/phrases";
export { ABSENT_MS } from "./observe/clients/directory";
export { addAlsoHeld } from "./query/detail/also-held";
export { Discovery } from "./query/discovery/discovery";
export type { HeldFamily } from "./query/held-families";
export { entriesByLock } from "./holds/operator-actions";
export { IncidentLog } from "./diagnose/incidents/incident-log";
export { Inventory } from "./inventory";
export type { InventoryOptions } from "./inventory-options";
export { findDataKeys } from "./query/key-search/find-data-keys";
export { searchKeys } from "./query/key-search/search-keys";
export { deriveHolderMarks } from "./query/holder-marks";
export type { PageFeed, PageView } from "./query/page";
export type { KeyFate } from "./observe/mirror/continuity";
export type { LockDifference } from "./loop/publisher";
export { isPatternWithin, LockRules } from "./recognize/rules";
export { sleep, waitAtMost } from "./common/timing";
export { readTopology, type Topology } from "./observe/topology";
export { concealName } from "./diagnose/waits/conclusions";
export { type FairQueue, readFairQueues } from "./diagnose/waits/fair-queues";
