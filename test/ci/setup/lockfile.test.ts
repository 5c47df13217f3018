import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { runProgram } from "@/lib/setup/children.mjs";
import { environment, INSTALL_MS_MAX, ROOT } from "../../support/console/installed";

const RESOLVE = ["ci", "--dry-run", "--ignore-scripts", "--no-audit", "--prefer-offline"];

test("npm accepts the lockfile", async () => {
  const cwd = mkdtempSync(join(tmpdir(), "redlock-lockfile-"));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  for (const file of ["package.json", "package-lock.json", "test/package.json"])
    cpSync(join(ROOT, file), join(cwd, file));
  const { code, output } = await runProgram("npm", RESOLVE, { cwd, env: environment, limitMs: INSTALL_MS_MAX });
  expect(code, output).toBe(0);
});
