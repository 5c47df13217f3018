// The types that this release's manual names or promises. The type check fails if one is removed.
export type {
  ClientExecutionResult,
  ExecutionResult,
  ExecutionStats,
  RedlockAbortSignal,
  Settings,
} from "@/lib/engine/compat";
export type { LockTransfer, RedlockDiagnostics } from "@/lib/engine/package";
