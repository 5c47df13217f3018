// A new Debian system with systemd, Redis and PostgreSQL, booted without a network.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect, type TestContext } from "vitest";
import { findOnPath, runProgram } from "@/lib/setup/children.mjs";
import { cacheFolder } from "@/lib/setup/programs/find.mjs";
import { skipOnThisMachine } from "../../support/skip";

export const CACHE = join(cacheFolder(), `deploy-${process.version}`);
/** The first run bootstraps Debian and builds two packages. */
export const TRIAL_MS_MAX = 1_800_000;
const CLEANUP_MS_MAX = 120_000;

/** Runs a script that must succeed. @returns what it printed */
export type Shell = (script: string) => Promise<string>;

export interface Debian {
  /** For the test's files. The system is in its `root`. */
  readonly folder: string;
  /** Of its systemd. */
  readonly pid: string;
  /** As root, in `/root`. */
  readonly inside: Shell;
}

function createShell(...prefix: string[]): Shell {
  return async (script) => {
    const { code, output } = await runProgram("env", [...prefix, "bash", "-ec", script], { limitMs: TRIAL_MS_MAX });
    expect(code, `${script}\n${output}`).toBe(0);
    return output.trim();
  };
}

export const onHost = createShell();

/** @param parts what else the test needs in `CACHE`; see prepare.sh */
export async function bootDebian(context: TestContext, ...parts: ("slim" | "released")[]): Promise<Debian> {
  if (process.getuid?.() !== 0 || findOnPath(["apt-get"]) === null)
    skipOnThisMachine(context, "booting a Debian system needs root and apt");
  const node = resolve(process.execPath, "../..");
  if (process.config.variables.node_shared_openssl || !existsSync(join(node, "lib/node_modules/npm")))
    skipOnThisMachine(context, "only an official build of Node.js can be copied into another system");
  await onHost(`bash test/soak/deploy/prepare.sh "${CACHE}" "${node}" server ${parts.join(" ")}`);
  const folder = mkdtempSync(join(tmpdir(), "redlock-deploy-"));
  context.onTestFinished(async () => void (await onHost(`rm -rf --one-file-system ${folder}`)), CLEANUP_MS_MAX);
  await onHost(`cp -a "${CACHE}/server" ${folder}/root`);
  const options = "--private-network --register=no --keep-unit --link-journal=no --resolv-conf=off --console=passive";
  const child = spawn("systemd-nspawn", ["-qbD", `${folder}/root`, ...options.split(" ")], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  const closed = once(child, "close");
  context.onTestFinished(async () => {
    child.kill("SIGTERM");
    await closed;
  }, CLEANUP_MS_MAX);
  const findInit = (): Promise<string> => onHost(`pgrep -x -P ${child.pid} systemd`);
  await expect.poll(findInit).toMatch(/^\d+$/);
  const pid = await findInit();
  const enter = `nsenter -a -t ${pid} env -i -C /root HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin`;
  const inside = createShell(...enter.split(" "));
  await expect.poll(() => inside("redis-cli ping && pg_isready"), { interval: 500 }).toContain("accepting");
  return { folder, pid, inside };
}

/** Lets npm install a package in that root file system without a network. */
export async function cacheDependencies(root: string, archive: string): Promise<void> {
  await onHost(`npm install --no-audit --cache ${root}/root/.npm --prefix ${root}/tmp/fill "${archive}"
    rm -r ${root}/tmp/fill`);
}
