// Parses `audit.jsonl`, the file in which earlier versions kept the audit log as one JSON entry per line.

import * as z from "zod";
import { type AuditEntry, auditEntrySchema } from "@/lib/contract";

const LINE_END = 0x0a;
/** Characters that are shown of a line that cannot be parsed. */
const SHOWN_MAX = 60;

const time = z.union([z.number(), z.string().transform((text) => Number(text) || Date.parse(text))]);

/** An entry of another version, or one that was edited: required fields, and defaults for the others. */
const foreignEntrySchema = z.object({
  id: z.string().catch(""),
  correlationId: z.string().catch(""),
  at: time.refine((at) => at >= 0).transform((at) => Math.round(isInSeconds(at) ? 1000 * at : at)),
  // An unknown phase counts as an intent, since nothing shows that the action finished.
  phase: auditEntrySchema.shape.phase.catch("intent"),
  actor: z.string().catch("unknown"),
  action: z.string().min(1),
  target: z.string().catch(""),
  reason: z.string().nullable().catch(null),
  outcome: z.string().nullable().catch(null),
  details: z.unknown().default({}),
});

/** Other programs write times in seconds. As milliseconds, such a number would be in the years 1970 to 1973. */
function isInSeconds(at: number): boolean {
  return at > 10 ** 9 && at < 10 ** 11;
}

/** The lines that cannot be parsed: their number, and the byte offset and leading characters of the first one. */
export const unreadableSchema = z.object({ lines: z.number(), firstByte: z.number(), begins: z.string() });
export type UnreadableLines = z.infer<typeof unreadableSchema>;

/**
 * Parses a part of the file into its entries, oldest first.
 *
 * @param bytes whole lines
 * @param offset where they begin in the file
 */
export function parseAuditLines(
  bytes: Buffer,
  offset: number,
): { readonly entries: readonly AuditEntry[]; readonly unreadable: UnreadableLines | null } {
  const entries: AuditEntry[] = [];
  let unreadable: UnreadableLines | null = null;
  for (let from = 0, to = 0; from < bytes.length; from = to + 1) {
    to = bytes.indexOf(LINE_END, from);
    if (to === -1) to = bytes.length;
    // Editors add a byte-order mark or carriage returns, or save as UTF-16; a disk that lost power leaves zeros.
    const line = bytes
      .toString("utf8", from, to)
      .replaceAll("\0", "")
      .replace(/^\uFFFD+/, "")
      .trim();
    if (line === "") continue;
    const entry = entryOf(line, offset + from);
    if (entry !== null) entries.push(entry);
    else
      unreadable = sumUnreadableLines(unreadable, {
        lines: 1,
        firstByte: offset + from,
        begins: line.slice(0, SHOWN_MAX),
      });
  }
  return { entries, unreadable };
}

/** Adds up two counts of unreadable lines. The earlier count supplies the first line. */
export function sumUnreadableLines(
  before: UnreadableLines | null,
  more: UnreadableLines | null,
): UnreadableLines | null {
  if (before === null || more === null) return before ?? more;
  return { ...before, lines: before.lines + more.lines };
}

/** @returns null for a line that is not an entry */
function entryOf(line: string, atByte: number): AuditEntry | null {
  let parsed: unknown;
  try {
    parsed = JSON.parse(line);
  } catch {
    return null; // Incomplete, or not written by the console.
  }
  const own = auditEntrySchema.safeParse(parsed);
  if (own.success && !isInSeconds(own.data.at)) return own.data;
  const foreign = foreignEntrySchema.safeParse(parsed);
  if (!foreign.success) return null;
  const id = foreign.data.id || `byte ${atByte}`;
  return { ...foreign.data, id, correlationId: foreign.data.correlationId || id };
}
