import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";

/** The PIDs of a process's children. */
export function listChildren(pid: number): number[] {
  const file = `/proc/${pid}/task/${pid}/children`;
  const list = existsSync(file) ? readFileSync(file) : execFileSync("pgrep", ["-P", String(pid)]);
  return (String(list).match(/\d+/g) ?? []).map(Number);
}
