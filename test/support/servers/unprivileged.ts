import { execFileSync, spawnSync } from "node:child_process";
import { chownSync, mkdtempSync, realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { cacheFolder, requireProgram } from "@/lib/setup/programs/find.mjs";

const NOBODY = 65_534;

/**
 * Prepares a server that refuses to run as root.
 *
 * @returns the folder of its commands, and spawn options with a new private folder
 */
export function prepareUnprivileged(name: "postgres" | "pgbouncer") {
  const program = requireProgram(name);
  const bin = dirname(realpathSync(program));
  const cwd = mkdtempSync(join(tmpdir(), `redlock-${name}-`));
  const options = { cwd, stdio: "ignore", env: { ...process.env, LC_ALL: "C" } } as const;
  if (process.getuid?.() !== 0) return { bin, options };
  chownSync(cwd, NOBODY, NOBODY);
  return {
    bin: program.startsWith(cacheFolder()) ? copyDownload(bin, cwd) : bin,
    options: { ...options, uid: NOBODY, gid: NOBODY },
  };
}

/** Other users cannot enter root's cache folder. Hard links are quicker, but work only within a file system. */
function copyDownload(bin: string, folder: string): string {
  const paths = [`${dirname(bin)}/.`, join(folder, "program")];
  if (spawnSync("cp", ["-al", ...paths]).status !== 0) execFileSync("cp", ["-a", ...paths]);
  return join(folder, "program/bin");
}
