import { alignCells, formatDuration, readDuration, toUnicodeEscape } from "@/lib/contract";
import { type Output, UsageError } from "../command";

// What a terminal shows.

/** Control characters in a key's name would move the cursor, or colour the terminal. */
const CONTROL = /[\p{Cc}\p{Bidi_Control}]/gu;

/** A longer cell makes only its own row longer. */
const ALIGNED_LENGTH_MAX = 200;

/** Text from a server, with its control characters as `\xNN`. */
export function plain(text: string): string {
  return text.replace(CONTROL, (character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`);
}

/** JSON that is safe in a terminal too. `JSON.stringify` escapes only the control characters of ASCII. */
export function toJson(value: unknown): string {
  return JSON.stringify(value).replace(CONTROL, toUnicodeEscape);
}

/** Lines with aligned columns. */
export function table(rows: readonly (readonly string[])[]): readonly string[] {
  const shown = rows.map((row) => row.map(plain));
  // A long list has more rows than `Math.max` takes arguments.
  const widthOf = (column: number): number =>
    shown.reduce((most, row) => {
      const { length = 0 } = row[column] ?? "";
      return length > ALIGNED_LENGTH_MAX ? most : Math.max(most, length);
    }, 0);
  const widths = (shown[0] ?? []).map((_, column) => widthOf(column));
  return alignCells(shown, widths);
}

/** Prints nothing without rows. */
export function printTable(header: readonly string[], rows: readonly string[][], output: Output): void {
  if (rows.length > 0) for (const line of table([header, ...rows])) output.print(line);
}

/** A node's address, with its database unless that is 0. */
export function formatPlace({ address, database }: { readonly address: string; readonly database: number }): string {
  return database === 0 ? address : `${address}/${database}`;
}

/** @param ms null = no end known */
export function time(ms: number | null): string {
  return ms === null ? "unknown" : formatDuration(ms);
}

/** In UTC, to the second, in a form that `--from` accepts. */
export function formatMoment(epochMs: number): string {
  return `${new Date(epochMs).toISOString().slice(0, 19)}Z`;
}

/** @param given as `30s`, `500ms`, `2m` or a number of milliseconds @throws UsageError */
export function durationOf(option: string, given: string | boolean | undefined, fallbackMs: number): number {
  if (typeof given !== "string") return fallbackMs;
  const read = readDuration(given);
  if ("ms" in read) return read.ms;
  throw new UsageError(`--${option} "${plain(given)}": ${read.problem}.`);
}
