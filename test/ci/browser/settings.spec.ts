import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { expect, test } from "@playwright/test";
import type { Cluster } from "@/lib/contract";
import { copyProject } from "../../support/console/project-copy";
import { freePort, startRedisServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

/** Without what the shell that runs the tests says about the console. */
const environment = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(REDLOCK_|HOST$|PORT$)/.test(name))),
  NODE_ENV: "production" as const,
};

test("`.env` means the same to npm run config and npm start", async () => {
  const { servers, stop } = await startRedisServers(3);
  const port = await freePort();
  const nodes = servers.map(({ url }, index) => `${url}#${"abc"[index]}`);
  const project = copyProject({
    ".env": `REDLOCK_NODES=${nodes.join(",")}\nPORT=${port}\nREDLOCK_DATA_DIR=./data-of-test\n`,
  });
  const options = { cwd: project.folder, env: environment };
  const main = "lib/setup/main.mjs";
  try {
    const shown = execFileSync(process.execPath, [main, "config"], { ...options, encoding: "utf8" });
    expect(shown).toContain(`REDLOCK_NODES=${nodes.join(" ")}\n`);
    expect(shown).toContain(`PORT=${port}\n`);
    const child = spawn(process.execPath, [main, "start"], { ...options, stdio: "ignore" });
    const exited = once(child, "exit");
    let cluster: Cluster | null = null;
    try {
      await until(
        async () => {
          const response = await fetch(`http://127.0.0.1:${port}/api/v1/cluster`).catch(() => null);
          cluster = response?.ok ? ((await response.json()) as { data: Cluster }).data : null;
          return cluster !== null;
        },
        "the console to answer",
        60_000,
      );
    } finally {
      child.kill("SIGTERM");
      await exited;
    }
    expect(cluster).toMatchObject({ n: 3, quorum: 2, nodes: [{ id: "a" }, { id: "b" }, { id: "c" }] });
  } finally {
    await stop();
    project.remove();
  }
});
