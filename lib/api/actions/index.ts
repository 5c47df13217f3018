// lib/api/actions: the endpoints of the HTTP API, one file per action. Every action is recorded before it is done, and no token is recorded or logged.
// The browser imports only types from here.

export { type AcquireAnswer, type AcquireBody, acquire, acquireAnswerSchema } from "./acquire";
export { alertsNow } from "./alerts";
export { bootstrap, bootstrapAnswerSchema } from "./bootstrap";
export { type BulkBody, bulkForceExpire, bulkRevoke } from "./bulk";
export { readCauses } from "./causes";
export type {
  ActionContext,
  Caller,
  ClusterServices,
  ConnectionDraft,
  ConnectionServices,
  ConsoleContext,
  ConsoleServices,
} from "./context";
export { drain, drainAnswerSchema, undrain } from "./drain";
export { type Calls, ENDPOINTS } from "./endpoints";
export { extend, extendAnswerSchema } from "./extend";
export { readFamilies } from "./families";
export { type FaultBody, setFault } from "./faults";
export { type ForceExpireAnswer, forceExpire, forceExpireAnswerSchema } from "./force-expire";
export { formatExpiry, parseHoldId } from "./hold-id";
export { Holdings } from "./holdings";
export { acquireForRun, releaseOwnLock } from "./own-lock";
export { release, releaseAnswerSchema } from "./release";
export { type RevokeAnswer, revoke, revokeAnswerSchema } from "./revoke";
export type { Vote } from "./votes";
