import { format, stripVTControlCharacters } from "node:util";
import { isInImage } from "@/lib/config";
import { logAlways } from "./log";

const LEVELS = { debug: "debug", log: "info", info: "info", warn: "warn", error: "error" } as const;

/**
 * Turns everything that is printed with `console`, by Next and Node.js too, into lines of the log. Outside the image,
 * errors stay plain text, since a person reads why a start was refused. The log level hides none of it: scripts wait
 * for the line with the address.
 */
export function logConsoleOutput(): void {
  for (const [method, level] of Object.entries(LEVELS)) {
    if (level === "error" && !isInImage()) continue;
    const write = (...values: unknown[]): void => logAlways(level, stripVTControlCharacters(format(...values)).trim());
    Object.assign(console, { [method]: write });
  }
}
