// The steps of the container file and the unit of systemd, without a container: the packed console, installed by root, runs as another user who
// can write nothing but the data.

import { type ChildProcess, spawn } from "node:child_process";
import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { findOnPath, runProgram } from "@/lib/setup/children.mjs";
import { environmentIn, instructionsIn } from "../../support/console/containerfile";
import { makePackages } from "../../support/console/packages";
import { freePort, startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { skipOnThisMachine } from "../../support/skip";
import { until } from "../../support/until";

const INSTALL_MS_MAX = 300_000;
const file = readFileSync("lib/server/deploy/Containerfile", "utf8");
const container = instructionsIn(file);
const user = Number(container.USER?.[0]);
const folder = mkdtempSync(join(tmpdir(), "redlock-deploy-"));
const [app, data] = [join(folder, "app"), join(folder, "data")];
const isPossible = userInfo().uid === 0 && findOnPath(["unshare"]) !== null && findOnPath(["wget"]) !== null;
/** The same command with the folders of this test. */
const here = (command: string) => command.replaceAll("/app", app).replaceAll("/data", data);

let servers: TestServers;

async function run(command: string): Promise<string> {
  const { code, output } = await runProgram("sh", ["-c", command], { limitMs: INSTALL_MS_MAX });
  expect(code, `${command}\n${output}`).toBe(0);
  return output;
}

beforeAll(async () => {
  if (!isPossible) return;
  const packed = await makePackages();
  const [, install = ""] = /^RUN (npm install .+)$/m.exec(file) ?? [];
  await run(here(install).replace("/tmp/console.tgz", packed.console));
  mkdirSync(data);
  chownSync(data, user, user);
  chmodSync(folder, 0o755);
  servers = await startRedisServers(3);
}, INSTALL_MS_MAX);

afterAll(async () => {
  await servers?.stop();
  rmSync(folder, { recursive: true, force: true });
});

function start(port: number): { readonly child: ChildProcess; readonly output: () => string } {
  const env = {
    NODE_ENV: "production" as const,
    PATH: process.env.PATH,
    ...environmentIn(container),
    ...{ HOST: "127.0.0.1", PORT: String(port), REDLOCK_DATA_DIR: data, REDLOCK_BASE_PATH: "/locks-console" },
    REDLOCK_NODES: servers.servers.map(({ url }) => url).join(" "),
  };
  // The root file system becomes read-only for this process alone.
  const script = `mount --bind "$1" "$1" && mount -o remount,bind,ro / && cd "$1" && exec setpriv --reuid ${user} --regid ${user} --clear-groups "$2"`;
  const program = here(JSON.parse(container.ENTRYPOINT?.join(" ") ?? "[]")[0]);
  const child = spawn("unshare", ["--mount", "sh", "-c", script, "sh", data, program], {
    env,
  });
  let printed = "";
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", (text) => (printed += text));
  return { child, output: () => printed };
}

beforeEach((context) => {
  if (!isPossible) skipOnThisMachine(context, "imitating a container needs root, unshare and wget");
});

test("runs with a read-only root, is healthy, has pages and a record, and ends on SIGTERM", async () => {
  const port = await freePort();
  const { child, output } = start(port);
  const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
  try {
    await until(() => hasEnded() || output().includes("Redlock Console: "), "the console to start");
    expect(hasEnded(), output()).toBe(false);
    const check = container.HEALTHCHECK?.slice(1).join(" ") ?? "false";
    await run(`export PORT=${port} http_proxy=http://127.0.0.1:${await freePort()} no_proxy=; ${check}`);
    const url = `http://127.0.0.1:${port}/locks-console`;
    const page = await (await fetch(`${url}/locks`)).text();
    const [script = "none"] = /\/locks-console\/_next\/static\/[^"]+\.js/.exec(page) ?? [];
    expect((await fetch(new URL(script, url))).status).toBe(200);
    const body = JSON.stringify({ resources: ["orders:42"], ttlMs: 1000 });
    expect((await fetch(`${url}/api/v1/locks`, { method: "POST", body })).status).toBe(200);
    expect(readdirSync(data)).toContain("console.db");
  } finally {
    child.kill("SIGTERM");
  }
  await until(hasEnded, "the console to end");
  expect([child.exitCode, output()]).toEqual([0, expect.not.stringMatching(/EROFS|EACCES/)]);
});

test("the unit is valid for systemd", async (context) => {
  if (findOnPath(["systemd-analyze"]) === null) skipOnThisMachine(context, "it has no systemd");
  const unit = join(folder, "redlock-console.service");
  const text = readFileSync("lib/server/deploy/redlock-console.service", "utf8");
  writeFileSync(unit, text.replaceAll("/opt/redlock-console", app));
  expect(await run(`systemd-analyze verify ${unit} 2>&1`)).toBe("");
});
