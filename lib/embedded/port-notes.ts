import { mkdirSync, readlinkSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startOf } from "./process-start.mjs";

/**
 * One symbolic link per port. Its target is the id and start time of the process that reserves it. A link is created with its target in one step, so
 * it is never incomplete.
 */
const FOLDER = join(tmpdir(), `redlock-console-ports-${process.getuid?.() ?? -1}`);

/**
 * Reserves a port for this process, also while nothing listens on it: another console, or a test of the same user, could take the port of a stopped
 * node. A reservation by a process that is gone does not count.
 *
 * @returns false when another running process has reserved it
 */
export function reservePort(port: number): boolean {
  if (note(port)) return true;
  const owner = ownerOf(port);
  if (owner !== null && isRunning(owner)) return false;
  rmSync(noteOf(port), { force: true });
  return note(port);
}

/** Removes the reservation of this process. */
export function releasePort(port: number): void {
  if (ownerOf(port) === thisProcess()) rmSync(noteOf(port), { force: true });
}

function noteOf(port: number): string {
  return join(FOLDER, String(port));
}

function note(port: number): boolean {
  try {
    mkdirSync(FOLDER, { recursive: true });
    symlinkSync(thisProcess(), noteOf(port));
    return true;
  } catch (error) {
    // Where no links can be created there are no reservations. `takePort` still checks whether the port is free.
    return !(error instanceof Error && "code" in error && error.code === "EEXIST");
  }
}

function thisProcess(): string {
  return `${process.pid} ${startOf(process.pid)}`;
}

function ownerOf(port: number): string | null {
  try {
    return readlinkSync(noteOf(port));
  } catch {
    return null; // Not reserved.
  }
}

function isRunning(owner: string): boolean {
  const [pid = "", ...start] = owner.split(" ");
  return startOf(Number(pid)) === start.join(" ");
}
