import { closeSync, constants, existsSync, fchownSync, fstatSync, lstatSync, openSync, readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { errorCode } from "./sqlite-file";

const { O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;
/** The file system has no owners, or does not let root change them. */
const UNSUPPORTED = ["EPERM", "EINVAL", "ENOTSUP", "ENOSYS"];

/**
 * Gives a file or folder that root has just created to the owner of the folder around it, so that a service can use
 * what a command leaves in its data folder. SQLite gives its -wal and -shm files the database's owner by itself.
 *
 * Call it before writing. That owner can put something else at the path, so nothing with contents is given away.
 */
export function inheritOwner(path: string): void {
  if (process.geteuid?.() !== 0) return;
  withOpen(dirname(path), O_DIRECTORY, (folder, folderPath) => {
    const { uid, gid } = fstatSync(folder);
    if (uid === 0 || lstatSync(path).isSymbolicLink()) return;
    withOpen(join(folderPath, basename(path)), O_NOFOLLOW | O_NONBLOCK, (entry, entryPath) => {
      const found = fstatSync(entry);
      const isNew = found.isDirectory()
        ? readdirSync(entryPath).length === 0
        : found.isFile() && found.size === 0 && found.nlink === 1;
      try {
        if (isNew && found.uid === 0) fchownSync(entry, uid, gid);
      } catch (error) {
        if (!UNSUPPORTED.includes(errorCode(error))) throw error;
      }
    });
  });
}

/** On Linux, `use` gets a path that keeps naming the open file, even if the original is replaced by a link. */
function withOpen(path: string, flags: number, use: (descriptor: number, path: string) => void): void {
  const descriptor = openSync(/* turbopackIgnore: true */ path, O_RDONLY | flags);
  try {
    const pinned = `/proc/self/fd/${descriptor}`;
    use(descriptor, existsSync(/* turbopackIgnore: true */ pinned) ? pinned : path);
  } finally {
    closeSync(descriptor);
  }
}
