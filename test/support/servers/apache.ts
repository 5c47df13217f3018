import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { until } from "../until";
import { freePort } from "./redis-server";

const MODULES = ["mpm_event", "authz_core", "proxy", "proxy_http"];

/** Apache as a reverse proxy for `target`. @param settings further lines of its configuration */
export async function startApache(target: string, settings: string): Promise<{ url: string; stop(): Promise<void> }> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-apache-"));
  const address = `127.0.0.1:${await freePort()}`;
  const lines = [
    ...MODULES.map((name) => `LoadModule ${name}_module "\${APACHE_MODULES}/mod_${name}.so"`),
    `Listen ${address}`,
    "ServerName localhost",
    "User nobody",
    "Group nogroup",
    "PidFile apache.pid",
    "ErrorLog |/bin/cat",
    "ProxyPreserveHost On",
    `ProxyPass / ${target}/`,
    settings,
  ];
  writeFileSync(join(folder, "apache.conf"), `${lines.join("\n")}\n`);
  // A download sets its own folder of modules. Apache signals its process group when it stops, so it needs its own.
  const child = spawn(requireProgram("apache"), ["-d", folder, "-f", "apache.conf", "-DFOREGROUND"], {
    env: { APACHE_MODULES: "/usr/lib/apache2/modules", ...process.env },
    detached: true,
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (output += chunk));
  const hasExited = (): boolean => child.exitCode !== null || child.signalCode !== null;
  await until(() => {
    if (hasExited()) throw new Error(`Apache exited:\n${output}`);
    return output.includes("resuming normal operations");
  }, "Apache to listen");
  return {
    url: `http://${address}`,
    async stop() {
      child.kill();
      await until(hasExited, "Apache to exit");
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
