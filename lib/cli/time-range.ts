import { readDuration, readMoment } from "@/lib/contract";
import { type CommandOptions, UsageError, type Values } from "./command";
import { plain } from "./text";

/** @param fallback what an omitted `--from` means, for the help */
export function rangeOptions(fallback: string): CommandOptions {
  return {
    from: {
      type: "string",
      takes: "WHEN",
      help: `such as 2026-01-31T03:00Z, or 24h for that long ago (default: ${fallback})`,
    },
    to: { type: "string", takes: "WHEN", help: "end of the range, in the same forms (default: now)" },
  };
}

/** `--from` and `--to` as Unix time in milliseconds. @throws UsageError */
export function readRange(values: Values): { readonly from?: number; readonly to?: number } {
  const now = Date.now();
  const read = (option: string): number | undefined => {
    const given = values[option];
    if (typeof given !== "string") return undefined;
    const moment = readMoment(given);
    if ("at" in moment) return moment.at;
    const ago = readDuration(given);
    if ("ms" in ago) return Math.max(0, Math.round(now - ago.ms));
    throw new UsageError(`--${option} "${plain(given)}": ${moment.problem}, or a duration such as 24h.`);
  };
  const [from, to] = [read("from"), read("to")];
  if (from !== undefined && from > (to ?? now)) throw new UsageError("--from must be before --to, and in the past.");
  return { from, to };
}

/** In UTC, to the second, in a form that `--from` accepts. */
export function formatMoment(epochMs: number): string {
  return `${new Date(epochMs).toISOString().slice(0, 19)}Z`;
}
