import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../..", import.meta.url));

/** What the fault checker's command did. */
export interface FaultRun {
  readonly code: number | null;
  readonly output: string;
  readonly lastLine: string;
}

/** Runs `npm run fault` as a user would, without npm around it. */
export async function runFault(...args: readonly string[]): Promise<FaultRun> {
  const child = spawn(process.execPath, ["test/tools/fault/main.mjs", ...args], { cwd: root });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk: Buffer) => {
      output += chunk;
    });
  }
  const code = await new Promise<number | null>((resolve) => child.once("close", resolve));
  return { code, output, lastLine: output.trimEnd().split("\n").at(-1) ?? "" };
}
