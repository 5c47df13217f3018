// lib/masters: the console's view of a node: reading keys, following changes and releasing other clients' locks.

export { checkTracking } from "./check-abilities";
export { type ClientAccess, type ClientCapability, INDEX_ENTRIES_MAX } from "./client-access";
export { findShard } from "./cluster/find-shard";
export { createMasters, type MastersOptions } from "./create-masters";
export { createFailedScanner, type KeyScanner, type ServerKeyspace } from "./key-scanner";
export { hasCredentialWord, hasDataWord, hasLockWord } from "./layouts";
export {
  type ChangeAnswer,
  type ChangeFeed,
  type ChangeListener,
  type Elements,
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
export { isPromotedFrom, isRelated } from "./replication/server-info";
export { EXPIRY_TOLERANCE_MS } from "./scripts";
export { type Call, copyText, unescapeBytes } from "./trace/calls";
export type { ClientList, ListedClient } from "./trace/client-list";
export { affectsAllKeys } from "./trace/commands";
export { KeyModel, type ReplayedHold, type Step as KeyStep } from "./trace/key-model";
export { KeyRoles, listCompared, SECOND_COMMAND_MS } from "./trace/key-roles";
export { copyUse, hasEffect, isOwnAction, type KeyUse, listKeyUses, mayBeToken } from "./trace/key-uses";
export type { CommandRole, LockCommand, LockCommands } from "./trace/lock-commands";
export { type Mistake, SATURATED_SHARE } from "./trace/mistakes";
export type { CallListener } from "./trace/read-calls";
export { toHost } from "./trace/same-holder";
export type { SentArgument, SentCommand, SentValue } from "./trace/sent-call";
export type { Span } from "./trace/step-totals";
export type { NodeCommands, TraceAnswer, TracedKey, TraceProgress } from "./trace/trace";
export type { TracedServer, WatchEnd } from "./trace/traced-server";
export { describeWriteRefusal } from "./write-refusal";
