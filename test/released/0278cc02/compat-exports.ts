// Every export of the release. The type check fails if one is removed.
export type {
  ClientExecutionResult,
  ExecutionError,
  ExecutionResult,
  ExecutionStats,
  Lock,
  Redlock,
  RedlockAbortSignal,
  ReleaseRequestedError,
  ResourceLockedError,
  Settings,
} from "@/lib/engine/compat";
