// What the rest of the console uses of lib/locks. README.md explains the inside.

export { hashKeyName } from "./common/hash-key-name";
export { isMaskedName, maskFamilyHolder, maskSessions, maskSessionsFor } from "./common/mask-sessions";
export { Scheduler, SLICE_MS } from "./common/scheduler";
export { boundValidityMs } from "./diagnose/assess/actions";
export { explainFairQueue, PAUSE_ATTEMPTS, workEnded, workStopped } from "./diagnose/assess/phrases";
export { createHolderTest } from "./diagnose/focus";
export { IncidentLog } from "./diagnose/incidents/incident-log";
export type { AssessedGroup } from "./diagnose/servers/node-servers";
export { concealName } from "./diagnose/waits/conclusions";
export { type FairQueue, readFairQueues } from "./diagnose/waits/fair-queues";
export { findHarm } from "./diagnose/waits/trace-harms";
export { deriveHolderMarks } from "./holds/holders/holder-marks";
export {
  decideKey,
  isOneOf,
  type KeyDecision,
  type KeyFacts,
  type KeyRecord,
  type KeyWatch,
  NO_TTL,
} from "./holds/removals/key-decision";
export { isRemovedEngineToken } from "./holds/removals/old-keys";
export { addLostOutcomes, entriesByLock, NO_OUTCOME, type StoredRecord } from "./holds/removals/operator-actions";
export { Inventory } from "./inventory";
export type { InventoryOptions } from "./loop/options";
export type { LockDifference } from "./loop/publisher";
export { ABSENT_MS } from "./observe/clients/directory";
export { findRecentLoss } from "./observe/guard-wait";
export { contentOf } from "./observe/mirror/key-state";
export { readTopology, type Topology } from "./observe/topology";
export { describeConnection } from "./query/detail/key-facts";
export { Discovery } from "./query/discovery/discovery";
export type { HeldFamily } from "./query/held-families";
export type { KeyAges } from "./query/key-history";
export { findDataKeys } from "./query/key-search/find-data-keys";
export { searchKeys } from "./query/key-search/search-keys";
export type { PageFeed, PageView } from "./query/page";
export type { RemovedValue } from "./query/removed-values";
export { Families } from "./recognize/families";
export { mayProve, PROOFS, WRITTEN_ONCE } from "./recognize/proofs";
export { isPatternWithin, LockRules } from "./recognize/rules";
export { isProbablyUnique } from "./recognize/value-scope";
