import { homedir } from "node:os";

/** @returns {string} the console's folder in the user's cache */
export function cacheRoot() {
  const named = process.env.XDG_CACHE_HOME;
  return `${named?.startsWith("/") ? named : `${home()}/.cache`}/redlock-console`;
}

export function home() {
  try {
    return homedir();
  } catch {
    return ""; // A container's user may have none.
  }
}
