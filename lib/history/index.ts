// lib/history: the audit log and the recorded history of nodes, locks and holds. README.md lists the folders and terms.

export type { AuditLog, Spooling } from "./audit/audit-log";
export { DatabaseAuditLog } from "./audit/database-audit-log";
export { importLegacyAuditFile } from "./audit/legacy-audit-file";
export { followActions } from "./audit/outcome-poller";
export { type Figures, findDurationBucket, listDurations, selectVisibleFigures } from "./holds/figures";
export { findHoldsBy, findHoldsNamed } from "./holds/find-holds";
export { listPatterns, listPatternsOf, readHoldsOf, readRecentHolds } from "./holds/hold-rows";
export { LearnedSync, readLearned } from "./holds/learned";
export { addPossibleHolders, PossibleHolderWriter } from "./holds/possible-holders";
export { findGaps, readHolds } from "./holds/read-holds";
export { readSaturation } from "./holds/read-saturation";
export { readStats } from "./holds/read-stats";
export { HoldRecorder } from "./holds/recorder";
export { readIncidentsOf } from "./past/lock-incidents";
export { readHistory } from "./past/read-history";
export { readIncidents } from "./past/read-incidents";
export { readMoment } from "./past/read-moment";
export { readReruns } from "./past/reruns";
export { readServerEvents } from "./past/server-events";
export { AUDIT_SPOOL_FOLDER, AuditSpool, importAuditFile } from "./pending/audit-spool";
export { identifyDatabase, listFiles as listPendingFiles, writeDurably } from "./pending/files";
export { HistorySpool } from "./pending/history-spool";
export { BUCKET_MS, type Measurement, MeasurementRecorder, PROBLEM_LOCKS_MAX } from "./recording/measurements";
export { RetentionClock } from "./recording/retention-clock";
export { findLargeAuditLog, trimStore } from "./recording/trim";
export { trimHistory } from "./recording/trim-history";
