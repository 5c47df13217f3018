// lib/api/actions: the endpoints of the HTTP API, one file per action. Every action is recorded before it is done, and no token is recorded or logged.
// The browser imports only types from here.

export type {
  ActionContext,
  Caller,
  ClusterServices,
  ConnectionDraft,
  ConnectionServices,
  ConsoleContext,
  ConsoleServices,
} from "./context";
export { type Calls, ENDPOINT_GROUPS, ENDPOINTS } from "./endpoints";
export { alertsNow } from "./issues/alerts";
export { readIssues } from "./issues/issues";
export { bootstrap, bootstrapAnswerSchema } from "./nodes/bootstrap";
export { drain, drainAnswerSchema, undrain } from "./nodes/drain";
export { type FaultBody, setFault } from "./nodes/faults";
export { type AcquireAnswer, type AcquireBody, acquire, acquireAnswerSchema } from "./own-locks/acquire";
export { extend, extendAnswerSchema } from "./own-locks/extend";
export { Holdings } from "./own-locks/holdings";
export { acquireForRun, releaseOwnLock } from "./own-locks/own-lock";
export { release, releaseAnswerSchema } from "./own-locks/release";
export type { Vote } from "./own-locks/votes";
export { readFamilies } from "./queries/families";
export type { ActiveHolder } from "./removal/active-holder";
export { type BulkBody, bulkForceExpire, bulkRevoke } from "./removal/bulk";
export { type ForceExpireAnswer, forceExpire, forceExpireAnswerSchema } from "./removal/force-expire";
export { HOLD_ID_LENGTH_MAX, parseHoldId } from "./removal/hold-id";
export { type RevokeAnswer, revoke, revokeAnswerSchema } from "./removal/revoke";
