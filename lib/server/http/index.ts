export { logConsoleOutput } from "../telemetry/console-output";
export { type Host, serve } from "./serve";
