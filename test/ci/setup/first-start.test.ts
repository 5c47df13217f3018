// A fresh checkout, with Node.js as people install it: each release with the npm that it ships.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { runProgram } from "@/lib/setup/children.mjs";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { environment, INSTALL_MS_MAX, installed, ROOT, run } from "../../support/console/installed";
import { until } from "../../support/until";

const FIRST_START_MS_MAX = 20 * 60_000;
const RESOLVE = ["ci", "--dry-run", "--ignore-scripts", "--no-audit", "--prefer-offline"];

const base = mkdtempSync(join(tmpdir(), "redlock-first-start-"));
afterAll(() => rmSync(base, { recursive: true, force: true }));

/** An environment in which `node` and `npm` are those of one release. */
function environmentOf(version: "20.19" | "22" | "24" | "26") {
  const node = execFileSync(requireProgram(`node-${version}`), ["-p", "process.execPath"], { encoding: "utf8" });
  return { ...environment, PATH: `${dirname(node.trim())}${delimiter}${process.env.PATH}` };
}

async function resolveLockfile(npm: string, env: NodeJS.ProcessEnv) {
  const cwd = mkdtempSync(join(base, "lockfile-"));
  for (const file of ["package.json", "package-lock.json", "test/package.json"])
    cpSync(join(ROOT, file), join(cwd, file));
  return runProgram(npm, RESOLVE, { cwd, env, limitMs: INSTALL_MS_MAX });
}

test.each(["20.19", "22", "24", "26"] as const)("the npm of Node.js %s accepts the lockfile", async (version) => {
  const { code, output } = await resolveLockfile("npm", environmentOf(version));
  expect(code, output).toBe(0);
});

test("npm 9.2, which Debian ships, accepts the lockfile", async () => {
  const npm = join(await installed(base, "npm@9.2.0"), "node_modules/.bin/npm");
  const { code, output } = await resolveLockfile(npm, environment);
  expect(code, output).toBe(0);
});

test("npm start serves five voting nodes without the packages of the tests, which a later script adds", {
  timeout: FIRST_START_MS_MAX + 60_000,
}, async () => {
  const cwd = join(base, "my projects/redlock");
  mkdirSync(cwd, { recursive: true });
  await run(ROOT, "git", "archive", `--output=${join(base, "head.tar")}`, "HEAD");
  await run(cwd, "tar", "-xf", join(base, "head.tar"));

  const env = { ...environmentOf("22"), PORT: "0" };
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
  // An interrupted install has left a package with only its manifest.
  cpSync(join(ROOT, "node_modules/vitest/package.json"), join(cwd, "node_modules/vitest/package.json"));
  const words = ["test", "--", "test/unit/setup/reports.test.ts"];
  const { code, output } = await runProgram("npm", words, { cwd, env, limitMs: INSTALL_MS_MAX });
  expect(code, output).toBe(0);
  expect(existsSync(marker)).toBe(true);
  expect(readFileSync(join(cwd, "package-lock.json"), "utf8")).toBe(lockfile);
  expect((await fetch(`${findUrl()}/nodes`)).status).toBe(200);
});
