// `redlock-console/compat`: the interface of node-redlock 5 on top of the engine.

// biome-ignore-all lint/style/noDefaultExport: node-redlock has a default export

export { ReleaseRequestedError } from "@/lib/engine/core";
export { Lock, type RedlockAbortSignal, type Settings } from "./client";
export { Redlock, Redlock as default } from "./redlock";
export {
  type ClientExecutionResult,
  ExecutionError,
  type ExecutionResult,
  type ExecutionStats,
  ResourceLockedError,
} from "./results";
