import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { until } from "../until";
import { freePort } from "./redis-server";

/** The configuration in the manual, for the console at `url`. */
export function manualConfiguration(url: string): string {
  const manual = readFileSync("docs/deployment.md", "utf8");
  const [, text = ""] = /```nginx\n(.+?)```/s.exec(manual) ?? [];
  if (!text.includes("http://127.0.0.1:3000")) throw new Error("The manual has no configuration for nginx.");
  return text.replace("http://127.0.0.1:3000", url);
}

/** A real nginx. */
export interface RunningNginx {
  readonly url: string;
  stop(): Promise<void>;
}

/** @param server what stands in the block `server` */
export async function startNginx(server: string, upstreams = ""): Promise<RunningNginx> {
  const program = requireProgram("nginx");
  const folder = mkdtempSync(join(tmpdir(), "redlock-nginx-"));
  const port = await freePort();
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`);
  writeFileSync(
    join(folder, "nginx.conf"),
    `daemon off; pid nginx.pid; error_log error.log;
     events {}
     http { access_log off; ${temporary.join(" ")} ${upstreams} server { listen 127.0.0.1:${port}; ${server} } }`,
  );
  const child = spawn(program, ["-p", folder, "-e", "error.log", "-c", "nginx.conf"], { stdio: "ignore" });
  const url = `http://127.0.0.1:${port}`;
  const isUp = () =>
    fetch(`${url}/healthz`).then(
      () => true,
      () => false,
    );
  const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
  await until(() => {
    if (hasEnded()) throw new Error(`nginx ended:\n${readFileSync(join(folder, "error.log"), "utf8")}`);
    return isUp();
  }, "nginx to answer");
  return {
    url,
    async stop() {
      child.kill("SIGTERM");
      await until(hasEnded, "nginx to end");
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
