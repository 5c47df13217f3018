// The installed command, started as a program. test/ci/package/package.test.ts starts a whole console.

import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { ensureCliBundle } from "@/lib/setup/cli-bundle.mjs";

const folder = mkdtempSync(join(tmpdir(), "redlock-console-launcher-"));
const installed = join(folder, "console");
const MAIN = join(installed, "lib/setup/launcher/main.cjs");
for (const path of ["lib/setup", "package.json"]) cpSync(path, join(installed, path), { recursive: true });
symlinkSync(dirname(await ensureCliBundle(process.cwd(), "all")), join(installed, "commands"));
afterAll(() => rmSync(folder, { recursive: true }));

/** In a folder of the user, on a machine without any server program. */
function launch(...words: string[]) {
  const env = { PATH: folder, HOME: folder, NODE_ENV: "test" } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, ...words], {
    cwd: folder,
    env,
    encoding: "utf8",
  });
  return { status, stdout, stderr: stderr.trim() };
}

test("prints the version of the package", () => {
  const { version } = JSON.parse(readFileSync("package.json", "utf8"));
  expect(launch("--version")).toEqual({ status: 0, stdout: `${version}\n`, stderr: "" });
});

test("refuses a misspelled option and names the nearest", () => {
  expect(launch("--prot", "4000")).toMatchObject({ status: 1, stderr: expect.stringMatching(/Did you mean --port/) });
});

test("says how to get a redis-server where none can be downloaded", () => {
  const { status, stdout, stderr } = launch();
  expect({ status, stdout }).toEqual({ status: 1, stdout: "" });
  expect(stderr).toMatch(/^Redis is missing.*\n.*brew install redis/);
  // The PATH has no npx.
  expect(stderr).toContain(`${MAIN} --nodes redis://`);
});

test("reads `.env` of the current folder, but options take precedence", () => {
  writeFileSync(join(folder, ".env"), "REDLOCK_GUARD=sometimes\nPORT=another program's\n");
  onTestFinished(() => rmSync(join(folder, ".env")));
  expect(launch().stderr).toBe('REDLOCK_GUARD is "sometimes": it must be one of auto, full, connection, off.');
  expect(launch("--guard", "off").stderr).toMatch(/^Redis is missing/);
});
