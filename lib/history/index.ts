// lib/history: `audit` is the log of operators' actions, `recording` writes the state of nodes and locks, and `past` reads what happened.

export { ActionRecord } from "./audit/action-record";
export type { AuditLog, Spooling } from "./audit/audit-log";
export { followActions } from "./audit/new-actions";
export { takeOverFile } from "./audit/old-record";
export { readCurrentAdvice, writeCurrentAdvice } from "./current-advice";
export { readCurrentProblems, type StoredProblem } from "./current-problems";
export { readHistory } from "./past/read-history";
export { readHolds } from "./past/read-holds";
export { readIncidents } from "./past/read-incidents";
export { readMoment } from "./past/read-moment";
export { AUDIT_SPOOL_FOLDER, AuditSpool, importAuditFile } from "./pending/audit-spool";
export { identifyDatabase, listFiles as listPendingFiles } from "./pending/files";
export { HistorySpool } from "./pending/history-spool";
export { HOLDS_BUCKET_MS, HoldTimes } from "./recording/hold-times";
export { BUCKET_MS, type Measurement, Measurements } from "./recording/measurements";
export { RetentionClock } from "./recording/retention-clock";
export { trimStore } from "./recording/trim";
export { trimHistory } from "./recording/trim-history";
