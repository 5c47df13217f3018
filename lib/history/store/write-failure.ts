import { statfs } from "node:fs/promises";
import { dirname } from "node:path";
import type { StorePlace } from "./database";
import { errorCode, isDamage } from "./sqlite-file";

/** Free space that an action needs, bytes: SQLite writes whole pages, and the outcome with the replies of all nodes must fit as well. */
const ROOM_BYTES_MIN = 256 * 1024;

/** SQLite's own codes for errors of the file system. */
const FILE_ERRORS: Readonly<Record<string, string>> = { SQLITE_FULL: "ENOSPC", SQLITE_READONLY: "EROFS" };

/** Why the store cannot be written, and what to do about it: a sentence for the operator. */
export class WriteFailure extends Error {
  override readonly name = "WriteFailure";

  private constructor(sentence: string, cause?: unknown) {
    super(sentence, { cause });
  }

  static of(place: StorePlace, cause: unknown): WriteFailure {
    const code = errorCode(cause);
    if (place.kind === "file" && isDamage(cause)) {
      return new WriteFailure(
        `${place.path} is damaged (${cause.message}). Stop the console, move that file and its -wal and -shm files to another folder, ` +
          'then run "redlock-console restore BACKUP" with the same data folder. Without a backup, see docs/backup.md.',
        cause,
      );
    }
    if (place.kind === "file") return new WriteFailure(sentenceOf(FILE_ERRORS[code] ?? code, place.path), cause);
    return new WriteFailure(
      `The database of REDLOCK_DATABASE_URL cannot be written (${code}). Check it; the console then goes on by itself.`,
      cause,
    );
  }

  static ofFullDisk(path: string): WriteFailure {
    return new WriteFailure(sentenceOf("ENOSPC", path));
  }
}

/** Whether a write failed because of a value, so that its other rows can still be written. */
export function isCausedByRow(error: unknown): boolean {
  const cause = error instanceof WriteFailure ? error.cause : error;
  // PostgreSQL's error classes: data exception, constraint violation, program limit exceeded.
  return cause instanceof TypeError || /^(22|23|54|SQLITE_CONSTRAINT|SQLITE_TOOBIG)/.test(errorCode(cause));
}

/** @returns null while there is room for an action */
export async function lackOfRoom(path: string): Promise<WriteFailure | null> {
  try {
    const { blocks, bfree, bavail, bsize } = await statfs(dirname(path));
    // Reserved blocks are only available to root. Some network file systems report no size.
    const free = blocks === 0 ? ROOM_BYTES_MIN : bsize * (process.getuid?.() === 0 ? bfree : bavail);
    return free < ROOM_BYTES_MIN ? WriteFailure.ofFullDisk(path) : null;
  } catch (cause) {
    return WriteFailure.of({ kind: "file", path }, cause);
  }
}

function sentenceOf(code: string, path: string): string {
  const folder = dirname(path);
  switch (code) {
    case "ENOSPC":
      return `The disk with ${folder} is full. Make room there; the console then goes on by itself.`;
    case "EDQUOT":
      return `The disk quota of the console's user is used up in ${folder}. Make room there; the console then goes on by itself.`;
    case "EFBIG":
      return `${path} has reached the largest size that is allowed. Move it away; the console then begins a new one.`;
    case "EROFS":
      return `The disk with ${folder} is read-only. Mount it for writing; the console then goes on by itself.`;
    case "ENOENT":
    case "ENOTDIR":
      return `The folder ${folder} is gone. Put it back, or mount its disk again; the console then goes on by itself.`;
    case "EACCES":
    case "EPERM":
      return `The user of the console may not write ${path}. Give it the right to; the console then goes on by itself.`;
    default:
      return `${path} cannot be written (${code}). Check the disk; the console tries again by itself.`;
  }
}
