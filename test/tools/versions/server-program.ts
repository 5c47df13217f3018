import { execFile } from "node:child_process";
import { resolve } from "node:path";
import { promisify } from "node:util";
import type { ServerVersion } from "./operators-page";

/**
 * What a server program is.
 *
 * @throws Error when it cannot be run, or is no Redis or Valkey server
 */
export async function versionOf(program: string): Promise<ServerVersion> {
  const { stdout } = await promisify(execFile)(program, ["--version"], { timeout: 10_000 });
  const [, name, version = ""] = /^(Redis|Valkey) server v=(\d+\.\d+\.\d+)/.exec(stdout) ?? [];
  if (name !== "Redis" && name !== "Valkey") {
    throw new Error(`it is no Redis or Valkey server: it says "${stdout.trim().slice(0, 80)}"`);
  }
  return { name, version };
}

/** A program as it was named on the command line: npm runs its scripts in another folder than the one they were called in. */
export function programAt(path: string, calledIn: string): string {
  return path.includes("/") ? resolve(calledIn, path) : path;
}
