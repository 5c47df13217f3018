// lib/engine/core: the Redlock algorithm over the interfaces LockNode, Clock and Random, and the verdict on a lock from readings of N nodes.
// It does no I/O and has no clock or random source of its own, so the same code runs on real nodes and in the simulation.

export { READING_TOKEN } from "./acquire-poll";
export { DRIFT_FACTOR, driftMs, marginMs, quorumOf } from "./arithmetic";
export { checkOptions } from "./check-options";
export { type BootstrapResult, type NodeGroup, type NodeStatus, type NodeWarning, RedlockClient } from "./client";
export { type Clocks, repeat } from "./clocks";
export { medianOf, setBounded } from "./collections";
export type { RedlockDiagnostics } from "./diagnostics";
export { formatCountdown, formatDuration } from "./duration";
export type { EngineEvent, EngineOptions } from "./engine";
export {
  describeOutage,
  describeRefusal,
  describeVote,
  ExecutionError,
  type ExecutionStats,
  LockLostError,
  ReleaseRequestedError,
  ResourceLockedError,
  ShutdownError,
} from "./errors";
export type { RedlockEvents, RedlockWarning } from "./events";
export type { KeepAlive, KeepAliveOptions } from "./extension";
export { findGrantTime, findLossTime, GRACE_PERIOD_MS, RECENT_LOSS_MS, voteIfFree, WAIT_MS_MAX } from "./grant";
export type * from "./identity";
export type { Inspection, LockHolder } from "./inspect";
export { linkSignals, withLinkedSignal } from "./linked-signal";
export type { LockSignal, LockTransfer } from "./lock";
export { Lock } from "./lock";
export { KEYS_PER_CHECK } from "./lock-watch";
export { editsBetween } from "./near-names";
export { type CallSettings, GUARDED_TTL_MS, type Resources, type Settings, TTL_MS_MAX, TTL_MS_MIN } from "./options";
export type * from "./outcomes";
export { nextSerial, quorumWaitMs } from "./poll";
export type * from "./ports";
export { describeLoss, quarantineFor } from "./quarantine";
export { RedlockEngine } from "./redlock";
export { bytesOfKey, canonicalKey, isGuardKey, keyFromBytes, toLatin1 } from "./resource-key";
export { sleep, waitAtMost } from "./timeouts";
export {
  asFingerprint,
  asToken,
  type Fingerprint,
  type MonotonicMs,
  monotonicMs,
  type NodeId,
  nodeId,
  type Token,
} from "./units";
export type { Routine, UsingContext } from "./using";
export {
  type PromisedVerbs,
  passVote,
  type RequestOf,
  type Sender,
  SendingNode,
  toSender,
  type VerbName,
  type Verbs,
  type VoteOf,
} from "./verbs";
export { type NodeReading, type Verdict, type VerdictKind, verdictOf } from "./verdict";
