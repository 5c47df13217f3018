// lib/masters: the console's view of a node: reading keys, following changes and releasing other clients' locks.

export { batchKeys } from "./batching";
export { checkTracking } from "./check-abilities";
export { type ClientAccess, type ClientCapability, INDEX_ENTRIES_MAX } from "./client-access";
export { findShard } from "./cluster/find-shard";
export { createMasters } from "./create-masters";
export { createFailedScanner, type KeyScanner, type ServerKeyspace } from "./key-scanner";
export { hasCredentialWord, hasDataWord, hasLockWord } from "./layouts";
export {
  type ChangeAnswer,
  type ChangeFeed,
  type ChangeListener,
  type IdleTime,
  type KeyReading,
  type KeyTtl,
  type Master,
  type ReadAnswer,
  type ReadOptions,
  type ScanAnswer,
  type ScanStep,
  VALUE_BYTES_MAX,
  type WaiterAnswer,
} from "./master";
export { MasterNode } from "./master-node";
export { type ProbeFailure, probeServer, type ServerFacts, type ServerProbe } from "./probe-server";
export { toKeySample } from "./reading/reader";
export type { StoredValue, ValueWord } from "./reading/value-reader";
export type { AttachedReplica, GroupReading, KeyOnServer, ServerInfo, ServerReading } from "./replication/readings";
export { isPromotedFrom, isRelated, wasRelated } from "./replication/server-info";
export { EXPIRY_TOLERANCE_MS } from "./scripts";
export type { ClientList, ListedClient } from "./trace/client-list";
export type { CallListener } from "./trace/read-calls";
export type { NodeCommands, TraceAnswer, TracedKey, TraceProgress } from "./trace/trace";
export type { TracedServer, WatchEnd } from "./trace/traced-server";
export { describeWriteRefusal } from "./write-refusal";
