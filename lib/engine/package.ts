// The package's entry: what `import … from "redlock-console"` gives.

import type { Settings as EngineSettings, LockSignal } from "@/lib/engine/core";

export type {
  AcquireOutcome,
  Ballot,
  BootstrapResult,
  CallSettings,
  ExecutionStats,
  ExtendOutcome,
  HolderClient,
  Inspection,
  KeepAlive,
  KeepAliveOptions,
  LockHolder,
  LockIntent,
  LockKey,
  LockTransfer,
  NodeStatus,
  NodeWarning,
  RedlockDiagnostics,
  RedlockEvents,
  RedlockWarning,
  ReleaseOutcome,
  Routine,
  UsingContext,
  UsingOutcome,
} from "@/lib/engine/core";
export {
  ExecutionError,
  Lock,
  LockLostError,
  ReleaseRequestedError,
  ResourceLockedError,
  ShutdownError,
} from "@/lib/engine/core";
export { Redlock, Redlock as default, type RedlockSettings } from "@/lib/engine/redis";

/** node-redlock's name of the signal that `using` passes to its function. */
export type RedlockAbortSignal = LockSignal;

/** The engine's settings. The five that node-redlock has are required, as in its type, and the others are optional. */
export type Settings = Partial<EngineSettings> &
  Pick<EngineSettings, "driftFactor" | "retryCount" | "retryDelay" | "retryJitter" | "automaticExtensionThreshold">;
