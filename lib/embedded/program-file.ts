import { join } from "node:path";

const home = globalThis as typeof globalThis & { __redlockPrograms?: string };

/**
 * A file of the console that is started or compiled at run time. It is not imported, so that it stays a file of its own after bundling.
 *
 * @param path below the folder with `lib` and `.next`, which is the current one in a checkout. The installed command sets another.
 */
export function programFile(path: string): string {
  return join(/* turbopackIgnore: true */ home.__redlockPrograms ?? process.cwd(), path);
}
