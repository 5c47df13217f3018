import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { until } from "../until";
import { freePort } from "./redis-server";

/** A real forward proxy. */
export interface RunningProxy {
  readonly url: string;
  /** Includes the first line of each request. */
  log(): string;
  stop(): Promise<void>;
}

/** @param settings further lines of tinyproxy.conf */
export async function startTinyproxy(settings = ""): Promise<RunningProxy> {
  const program = requireProgram("tinyproxy");
  const folder = mkdtempSync(join(tmpdir(), "redlock-tinyproxy-"));
  const port = await freePort();
  const file = join(folder, "tinyproxy.conf");
  writeFileSync(file, `Port ${port}\nListen 127.0.0.1\nTimeout 60\nLogLevel Info\n${settings}\n`);
  const child = spawn(program, ["-d", "-c", file]);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (output += chunk));
  const hasExited = (): boolean => child.exitCode !== null || child.signalCode !== null;
  await until(() => {
    if (hasExited()) throw new Error(`tinyproxy exited:\n${output}`);
    return output.includes("Accepting connections");
  }, "tinyproxy to listen");
  return {
    url: `http://127.0.0.1:${port}`,
    log: () => output,
    async stop() {
      child.kill("SIGKILL");
      await until(hasExited, "tinyproxy to exit");
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
