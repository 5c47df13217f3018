import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { until } from "../until";
import { freePort } from "./redis-server";
import { isListening } from "./twemproxy";

type Defer = (stop: () => void) => void;

/** A TCP proxy that closes idle connections. @returns its port, once it listens */
export function startHaproxy(serverPort: number, idleMs: number, defer: Defer): Promise<number> {
  return launch(["mode tcp", `server redis 127.0.0.1:${serverPort} check`], idleMs, defer);
}

/** An HTTP load balancer without sticky sessions or forwarding headers. @returns its port, once it listens */
export function startHaproxyBalancer(ports: readonly number[], defer: Defer): Promise<number> {
  const servers = ports.map((port) => `server console${port} 127.0.0.1:${port}`);
  return launch(["mode http", "balance roundrobin", ...servers], 120_000, defer);
}

async function launch(settings: readonly string[], idleMs: number, defer: Defer): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-haproxy-"));
  const file = join(folder, "haproxy.cfg");
  const port = await freePort();
  writeFileSync(
    file,
    `global
  maxconn 100
listen proxy
  bind 127.0.0.1:${port}
  timeout connect 5s
  timeout client ${idleMs}
  timeout server ${idleMs}
  ${settings.join("\n  ")}
`,
  );
  const child = spawn(requireProgram("haproxy"), ["-db", "-f", file], { stdio: "ignore" });
  defer(() => {
    child.kill("SIGKILL");
    rmSync(folder, { recursive: true, force: true });
  });
  await until(() => isListening(port), "HAProxy");
  return port;
}
