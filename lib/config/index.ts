export { listUnknownClusters } from "./access";
export { consoleUrl } from "./address";
export { ONLY_CLUSTER } from "./clusters";
export { type Config, explainMissingLogin, readEnvironment } from "./config";
export { describeConnection, hideLogin, listDatabases, readConnectionForm, withDatabase } from "./connection-form";
export { listSettings, maskedLines, settingsLines } from "./listing";
export { FLAGS, nearest } from "./names";
export {
  CONNECTIONS_FILE,
  listHosts,
  readSavedConnections,
  removeUnusedTlsFiles,
  type SavedConnection,
  writeTlsFiles,
} from "./saved-connections";
export {
  getCliProgram,
  getInvocation,
  getThreadPoolSize,
  isInImage,
  listIgnoredLines,
  listOverriddenTargets,
  listTargetFlags,
  readFileConfig,
  readSettings,
  type Settings,
  setFlags,
  setLauncherDefaults,
} from "./sources";
export { readTraceSettings } from "./trace-settings";
