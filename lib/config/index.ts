export { consoleUrl, isLoopback } from "./address";
export { type Config, readEnvironment } from "./config";
export { listSettings, maskedLines, settingsLines } from "./listing";
export { FLAGS, nearest } from "./names";
export { getCliProgram, getInvocation, readSettings, setFlags, setLauncherDefaults } from "./sources";
export { readTraceSettings } from "./trace-settings";
