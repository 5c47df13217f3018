import { type FileHandle, open } from "node:fs/promises";
import * as z from "zod";
import { addEntries, readValue, type Store, writeValue } from "@/lib/database";
import { parseAuditLines, sumUnreadableLines, unreadableSchema } from "./parse-audit-lines";

/** Bytes that are read and written together. */
const CHUNK_BYTES = 1024 * 1024;
const LINE_END = 0x0a;

/** How many bytes of the file have been imported, and which of their lines could not be parsed. */
const progressSchema = z.object({ bytes: z.number(), unreadable: unreadableSchema.nullable() });
type Progress = z.infer<typeof progressSchema>;

const NAME = "old record";
const NOTHING: Progress = { bytes: 0, unreadable: null };

/**
 * Imports the `audit.jsonl` of earlier versions into the database. It continues where the last import ended, because an
 * earlier version may have appended entries since. The file is not changed.
 *
 * @throws WriteFailure
 */
export async function importLegacyAuditFile(store: Store, path: string): Promise<void> {
  const file = await open(path, "r").catch(() => null);
  if (file === null) return; // There is none, or it is not readable for this user.
  try {
    let progress = await progressOf(store);
    const { size } = await file.stat();
    if (size < progress.bytes) progress = NOTHING; // Another file. Known entries are not added twice.
    while (progress.bytes < size) progress = await importChunk(store, file, progress);
  } finally {
    await file.close();
  }
}

/** The lines of the imported file that could not be parsed; null when there are none. */
export async function readUnreadableLines(store: Store): Promise<Progress["unreadable"]> {
  return (await progressOf(store)).unreadable;
}

async function importChunk(store: Store, file: FileHandle, { bytes: from, unreadable }: Progress): Promise<Progress> {
  const lines = await wholeLines(file, from);
  const found = parseAuditLines(lines, from);
  const progress = { bytes: from + lines.length, unreadable: sumUnreadableLines(unreadable, found.unreadable) };

  await store.write(async (transaction) => {
    await addEntries(transaction, found.entries, store.owner);
    await writeValue(transaction, { name: NAME, value: JSON.stringify(progress) });
  });
  return progress;
}

/** The lines from a position on, about `CHUNK_BYTES` of them; at least one, however long. The last line of a file may have no end. */
async function wholeLines(file: FileHandle, from: number): Promise<Buffer> {
  for (let length = CHUNK_BYTES; ; length *= 2) {
    const { bytesRead, buffer } = await file.read(Buffer.alloc(length), 0, length, from);
    const end = buffer.lastIndexOf(LINE_END, bytesRead - 1) + 1;
    if (bytesRead < length) return buffer.subarray(0, bytesRead);
    if (end > 0) return buffer.subarray(0, end);
  }
}

async function progressOf({ database }: Store): Promise<Progress> {
  const value = await readValue(database, NAME);
  return value === null ? NOTHING : progressSchema.parse(JSON.parse(value));
}
