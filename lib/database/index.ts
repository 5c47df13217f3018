// lib/database: the console's SQLite or PostgreSQL database: connections, tables, migrations and backups, with the small tables that need no module of their own.

export { addEntries, entryOf } from "./actions-table";
export { addRows } from "./add-rows";
export { isDatabaseFailure, isTransient } from "./availability";
export { BackupError, createBackup, describeDatabase, restoreBackup } from "./backup";
export { FIRST_CLUSTER, storedClusterName, UNNAMED_NODES } from "./cluster-name";
export { IN_MEMORY, OWNER_ONLY, openDatabase, type StorePlace } from "./database";
export { addDeletions, type Deletion, joinDeletions, lockDeletions, omitPattern, readDeletions } from "./deletions";
export { EMBEDDED_CLUSTER, separateEmbeddedRows } from "./embedded-rows";
export { inheritOwner } from "./inherit-owner";
export { readLastConsole } from "./last-console";
export { Notes } from "./notes";
export { StoredRules } from "./rules";
export { type Session, Sessions } from "./sessions";
export { errorCode, isAbsent } from "./sqlite-file";
export { Store, type StoreOwner } from "./store";
export type { Tables } from "./tables";
export { lockValue, readValue, writeValue } from "./values";
export { isCausedByRow } from "./write-failure";
