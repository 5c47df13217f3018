// A fresh checkout.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { runProgram } from "@/lib/setup/children.mjs";
import { environment, INSTALL_MS_MAX, ROOT, run } from "../../support/console/installed";
import { until } from "../../support/until";

const FIRST_START_MS_MAX = 20 * 60_000;

const base = mkdtempSync(join(tmpdir(), "redlock-first-start-"));
afterAll(() => rmSync(base, { recursive: true, force: true }));

test("npm start serves five voting nodes without the packages of the tests, which a later script adds", {
  timeout: FIRST_START_MS_MAX + 60_000,
}, async () => {
  const cwd = join(base, "my projects/redlock");
  mkdirSync(cwd, { recursive: true });
  await run(ROOT, "git", "archive", `--output=${join(base, "head.tar")}`, "HEAD");
  await run(cwd, "tar", "-xf", join(base, "head.tar"));

  const env = { ...environment, PORT: "0" };
  const child = spawn("npm", ["start"], { cwd, env });
  const closed = once(child, "close");
  onTestFinished(async () => {
    child.kill("SIGTERM");
    await closed;
  });
  let printed = "";
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", (text) => (printed += text));
  const findUrl = () => /^Redlock Console: .*?(http:\/\/127\.0\.0\.1:\d+)/m.exec(printed)?.[1];
  await until(() => findUrl() !== undefined || child.exitCode !== null, "the first start", FIRST_START_MS_MAX);

  expect(child.exitCode, printed).toBeNull();
  expect((await fetch(`${findUrl()}/locks`)).status).toBe(200);
  await expect.poll(async () => (await (await fetch(`${findUrl()}/api/v1/cluster`)).json()).data.voting).toBe(5);
  for (const path of ["node_modules/vitest", "node_modules/@biomejs/biome", ".next/standalone"])
    expect(existsSync(join(cwd, path)), path).toBe(false);

  const lockfile = readFileSync(join(cwd, "package-lock.json"), "utf8");
  const marker = join(cwd, "node_modules/next/not-installed-again");
  writeFileSync(marker, "");
  const words = ["test", "--", "test/unit/setup/reports.test.ts"];
  const { code, output } = await runProgram("npm", words, { cwd, env, limitMs: INSTALL_MS_MAX });
  expect(code, output).toBe(0);
  expect(existsSync(marker)).toBe(true);
  expect(readFileSync(join(cwd, "package-lock.json"), "utf8")).toBe(lockfile);
  expect((await fetch(`${findUrl()}/nodes`)).status).toBe(200);
});
