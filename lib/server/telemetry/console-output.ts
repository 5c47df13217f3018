import { format, stripVTControlCharacters } from "node:util";
import { log } from "./log";

const LEVELS = { debug: "debug", log: "info", info: "info", warn: "warn", error: "error" } as const;

/** Turns everything that is printed with `console`, by Next and Node.js too, into lines of the log. */
export function logConsoleOutput(): void {
  for (const [method, level] of Object.entries(LEVELS)) {
    const write = (...values: unknown[]): void => log(level, stripVTControlCharacters(format(...values)).trim());
    Object.assign(console, { [method]: write });
  }
}
