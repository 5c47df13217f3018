import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { onTestFinished } from "vitest";
import { readSnippet } from "../manual-snippet";
import type { CommandLine } from "./command-line";

interface Run {
  readonly words?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** In place of `ssh`. */
  restart?(node: string): Promise<void>;
  /** Gets each line that the script prints. */
  onLine?(line: string): void;
}

/** Runs the script of docs/maintenance.md that has this text. @returns its exit code */
export async function runMaintenanceScript(commands: CommandLine, text: string, run: Run) {
  const bin = join(commands.folder, "bin");
  mkdirSync(bin, { recursive: true });
  const programs = {
    npx: `shift 2; exec "${process.execPath}" "${commands.program}" "$@"`,
    ssh: 'echo "ssh $1"; read -r done',
  };
  for (const [name, body] of Object.entries(programs))
    writeFileSync(join(bin, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  const child = spawn("sh", ["-c", readSnippet("maintenance", text), "script", ...(run.words ?? [])], {
    cwd: commands.folder,
    env: { ...commands.settings(run.env), PATH: `${bin}:${process.env.PATH}` },
    detached: true,
  });
  onTestFinished(() => void (child.exitCode === null && process.kill(-(child.pid as number), "SIGKILL")));
  const closed = once(child, "close");
  createInterface(child.stderr).on("line", (line) => run.onLine?.(line));
  for await (const line of createInterface(child.stdout)) {
    run.onLine?.(line);
    if (!line.startsWith("ssh redis-")) continue;
    await run.restart?.(line.slice("ssh redis-".length));
    child.stdin.write("\n");
  }
  return (await closed)[0];
}
