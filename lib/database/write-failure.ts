import { statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { isTransient } from "./availability";
import type { StorePlace } from "./database";
import { diagnosePostgres, SetupError } from "./postgres-errors";
import { errorCode, isDamage } from "./sqlite-file";

/** Free space that an action needs, bytes: SQLite writes whole pages, and the outcome with the replies of all nodes must fit as well. */
const ROOM_BYTES_MIN = 256 * 1024;

/** SQLite's own codes for errors of the file system. */
const FILE_ERRORS: Readonly<Record<string, string>> = { SQLITE_FULL: "ENOSPC", SQLITE_READONLY: "EROFS" };

/** After these errors, no other file can be written beside the database either. */
const FOLDER_ERRORS = ["ENOSPC", "EDQUOT", "EROFS", "EEXIST", "ENOENT", "ENOTDIR"];

/** Why the store cannot be read or written, and what to do about it: a sentence for the operator. */
export class WriteFailure extends Error {
  override readonly name = "WriteFailure";
  /** The whole folder of the SQLite file is affected, as on a full disk. */
  readonly isOfFolder: boolean;

  private constructor(sentence: string, cause?: unknown, isOfFolder = false) {
    super(sentence, { cause });
    this.isOfFolder = isOfFolder;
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
    if (place.kind === "file" && cause instanceof SetupError)
      return new WriteFailure(`${place.path} cannot be opened: ${cause.message}.`, cause);
    if (place.kind === "file") return WriteFailure.#ofFile(FILE_ERRORS[code] ?? code, place.path, cause);
    const { text } = diagnosePostgres(cause);
    const check = code === "25006" ? "Check that the URL points to a writable primary" : "Check the database";
    const advice = isTransient(cause) ? ` ${check}; a running console retries automatically.` : "";
    return new WriteFailure(`A request to the database at REDLOCK_DATABASE_URL failed: ${text}.${advice}`, cause);
  }

  static ofOverload(path: string): WriteFailure {
    return new WriteFailure(`Too many reads are waiting for ${path}. Try again, and check the disk if this continues.`);
  }

  static ofFullDisk(path: string): WriteFailure {
    return WriteFailure.#ofFile("ENOSPC", path);
  }

  static ofClosed(): WriteFailure {
    return new WriteFailure("The database has been closed.");
  }

  static #ofFile(code: string, path: string, cause?: unknown): WriteFailure {
    return new WriteFailure(sentenceOf(code, path), cause, FOLDER_ERRORS.includes(code));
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
      return `The disk containing ${folder} is full. Free disk space; the console retries automatically.`;
    case "EDQUOT":
      return `Disk quota exceeded in ${folder}. Free disk space; the console retries automatically.`;
    case "EFBIG":
      return `${path} has reached the file size limit. Raise the limit (ulimit -f), or stop the console and move its whole data folder to another file system.`;
    case "EROFS":
      return `The disk containing ${folder} is read-only. Remount it read-write; the console retries automatically.`;
    case "EEXIST":
      return `${folder} is not a folder. Set REDLOCK_DATA_DIR to a writable folder.`;
    case "ENOENT":
    case "ENOTDIR":
      return `The folder ${folder} is missing. Restore it or remount its disk; the console retries automatically.`;
    case "EACCES":
    case "EPERM":
      return `Permission denied for ${path}. Grant the user with the ID ${process.geteuid?.()} write access to it and its folder; the console retries automatically.`;
    default:
      return `${path} cannot be accessed (${code}). Check the disk; the console retries automatically.`;
  }
}
