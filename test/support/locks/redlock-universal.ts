// Every version of redlock-universal declares Node 22, so in package-lock.json it would fail `npm ci --engine-strict` on Node 20.
// The first test that needs it installs it into the user's cache folder instead.

import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import type { Redis } from "ioredis";
import { runNpm } from "@/lib/setup/dependencies.mjs";

const NAME = "redlock-universal";
const PINNED = {
  version: "0.8.5",
  integrity: "sha512-LObLVwgX6sZFEDFmFqg1d3ru/ZPg5FdetmPIsImxzZsfnh/Gg1VXuRRo/B1REZzSa9xBefVu7FbKVOeO9igFDQ==",
};

interface RedlockUniversal {
  readonly IoredisAdapter: new (client: Redis) => object;
  createLock(options: object): { acquire(): Promise<unknown> };
  createRedlock(options: object): { acquire(): Promise<unknown> };
}

export async function loadRedlockUniversal(): Promise<RedlockUniversal> {
  const cache = process.env.XDG_CACHE_HOME || join(homedir(), ".cache");
  const folder = join(cache, "redlock-console-tests", `${NAME}-${PINNED.version}`);
  if (!existsSync(folder)) await install(folder);
  return createRequire(join(folder, "package.json"))(NAME);
}

/** The folder appears complete or not at all. */
async function install(folder: string): Promise<void> {
  mkdirSync(dirname(folder), { recursive: true });
  const staging = mkdtempSync(`${folder}-`);
  try {
    const manifest = { dependencies: { [NAME]: PINNED.version } };
    const lock = { lockfileVersion: 3, packages: { "": manifest, [`node_modules/${NAME}`]: PINNED } };
    writeFileSync(join(staging, "package.json"), JSON.stringify(manifest));
    writeFileSync(join(staging, "package-lock.json"), JSON.stringify(lock));
    const flags = [
      "--no-engine-strict",
      "--ignore-scripts",
      "--no-audit",
      "--fetch-retries=1",
      "--fetch-timeout=30000",
    ];
    const { code, output } = await runNpm(staging, ["ci", ...flags]);
    if (code !== 0) throw new Error(`Cannot install ${NAME} into ${folder}:\n${output}`);
    renameSync(staging, folder);
  } catch (error) {
    // A concurrent test run may have installed it first.
    if (!existsSync(folder)) throw error;
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
}
