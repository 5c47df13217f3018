// lib/history: `store` is the database of the console, with the record of operators' actions, and `past` reads what happened from it.

export type { AuditLog, Spooling } from "./audit/audit-log";
export { readCurrentAdvice, writeCurrentAdvice } from "./current-advice";
export { readCurrentProblems, type StoredProblem } from "./current-problems";
export { readHistory } from "./past/read-history";
export { readHolds } from "./past/read-holds";
export { readIncidents } from "./past/read-incidents";
export { readMoment } from "./past/read-moment";
export { AUDIT_SPOOL_FOLDER, AuditSpool, importAuditFile } from "./pending/audit-spool";
export { identifyDatabase, listFiles as listPendingFiles } from "./pending/files";
export { HistorySpool } from "./pending/history-spool";
export { ActionRecord } from "./store/action-record";
export { isDatabaseFailure, isTransient } from "./store/availability";
export { BackupError, createBackup, describeDatabase, restoreBackup } from "./store/backup";
export { FIRST_CLUSTER, storedClusterName } from "./store/cluster-name";
export { openDatabase, type StorePlace } from "./store/database";
export { HOLDS_BUCKET_MS, HoldTimes } from "./store/hold-times";
export { BUCKET_MS, type Measurement, Measurements } from "./store/measurements";
export { followActions } from "./store/new-actions";
export { Notes } from "./store/notes";
export { takeOverFile } from "./store/old-record";
export { RetentionClock } from "./store/retention-clock";
export { StoredRules } from "./store/rules";
export { type Session, Sessions } from "./store/sessions";
export { Store } from "./store/store";
export { trimStore } from "./store/trim";
export { trimHistory } from "./store/trim-history";
