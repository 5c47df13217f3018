// @ts-check

import { chmodSync, existsSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { undoAtEnd } from "./children.mjs";

/** The folder of lib/embedded/port-notes.ts. */
const PORT_NOTES = `redlock-console-ports-${process.getuid?.() ?? -1}`;

/**
 * Creates the TMPDIR of a test run. The runners, the browser and killed servers leave files behind, so the whole folder
 * is removed afterward, also when a signal ends the run.
 *
 * @returns {{ path: string, remove: () => void }}
 */
export function createTemporaryFolder() {
  const path = mkdtempSync(join(tmpdir(), "redlock-"));
  // Under root, PostgreSQL runs as another user.
  chmodSync(path, 0o1777);
  // The tests must not take the port of a stopped node from a console that is running.
  if (existsSync(join(tmpdir(), PORT_NOTES))) symlinkSync(join(tmpdir(), PORT_NOTES), join(path, PORT_NOTES));
  return { path, remove: undoAtEnd(() => rmSync(path, { recursive: true, force: true, maxRetries: 5 })) };
}
