import { existsSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname } from "node:path";

/** @returns {string} the console's folder in the user's cache */
export function cacheRoot() {
  const named = process.env.XDG_CACHE_HOME;
  return `${named?.startsWith("/") ? named : `${home()}/.cache`}/redlock-console`;
}

/** @param {string} path @returns {boolean} whether it belongs to this user alone, or would if it were created */
export function isOwnFolder(path) {
  if (!existsSync(path)) return isOwnFolder(dirname(path));
  const { uid, mode } = statSync(path);
  return uid === process.getuid?.() && (mode & 0o002) === 0;
}

export function home() {
  try {
    return homedir();
  } catch {
    return ""; // A container's user may have none.
  }
}
