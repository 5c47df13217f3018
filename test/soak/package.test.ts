// The packages as their users install them: from files and from a Git address, each into an empty folder.

import { spawn } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Cluster, LockDetail } from "@/lib/contract";
import { runProgram } from "@/lib/setup/children.mjs";
import { npmEnvironment } from "@/lib/setup/dependencies.mjs";
import { makePackages } from "../support/console/packages";
import { until } from "../support/until";

const ROOT = process.cwd();
const INSTALL_MS_MAX = 300_000;
/** What a user waits for at most until five nodes vote. */
const START_MS_MAX = 20_000;
/** No server listens there. */
const NOWHERE = "http://127.0.0.1:9";
const OFFLINE = { npm_config_registry: NOWHERE, HTTP_PROXY: NOWHERE, HTTPS_PROXY: NOWHERE };
const environment = {
  ...Object.fromEntries(
    Object.entries(npmEnvironment(process.env)).filter(([name]) => !/^(REDLOCK_|HOST$|PORT$)/.test(name)),
  ),
  NODE_ENV: "test" as const,
};

const base = mkdtempSync(join(tmpdir(), "redlock-console-package-"));
let packages: { readonly console: string; readonly engine: string };

/** @returns what it printed */
async function run(cwd: string, command: string, ...args: string[]): Promise<string> {
  const { code, output } = await runProgram(command, args, { cwd, env: environment, limitMs: INSTALL_MS_MAX });
  expect(code, `${command} ${args.join(" ")}\n${output}`).toBe(0);
  return output;
}

async function installed(source: string): Promise<string> {
  const folder = mkdtempSync(join(base, "user-"));
  writeFileSync(join(folder, "package.json"), "{}");
  await run(folder, "npm", "install", source);
  return folder;
}

/** `npx redlock-console` without a network, until five nodes vote. */
async function startConsole(folder: string) {
  const words = ["redlock-console", "--port", "0", "--data-dir", "./data"];
  const child = spawn("npx", words, { cwd: folder, env: { ...environment, ...OFFLINE } });
  let printed = "";
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", (text) => (printed += text));
  const url = () => /http:\/\/127\.0\.0\.1:\d+/.exec(/^Redlock Console: .*/m.exec(printed)?.[0] ?? "")?.[0];
  const request = async <Data>(path: string, body?: unknown): Promise<Data> => {
    const response = await fetch(
      `${url()}/api/v1${path}`,
      body === undefined ? {} : { method: "POST", body: JSON.stringify(body) },
    );
    const answer = await response.json();
    expect(response.status, JSON.stringify(answer)).toBe(200);
    return answer.data;
  };
  const areAllVoting = async () => url() !== undefined && (await request<Cluster>("/cluster")).voting === 5;
  const stop = async () => {
    child.kill("SIGTERM");
    await until(
      () =>
        fetch(`${url()}/healthz`).then(
          () => false,
          () => true,
        ),
      "the console to end",
    );
  };
  try {
    await until(areAllVoting, "five nodes that vote", START_MS_MAX);
  } catch (error) {
    child.kill("SIGTERM");
    throw new Error(`The console did not start:\n${printed}`, { cause: error });
  }
  return { url: url() ?? "", request, stop };
}

beforeAll(async () => {
  packages = await makePackages(base, environment);
}, INSTALL_MS_MAX);

afterAll(() => rmSync(base, { recursive: true, force: true }));

describe("the console from its package", () => {
  let folder: string;
  let started: Awaited<ReturnType<typeof startConsole>>;
  beforeAll(async () => {
    folder = await installed(packages.console);
    started = await startConsole(folder);
  }, INSTALL_MS_MAX);

  test("needs ioredis, but neither Next nor React", async () => {
    const lines = await run(folder, "npm", "ls", "--all", "--parseable");
    expect(lines).toContain("node_modules/ioredis\n");
    expect(lines).not.toMatch(/node_modules\/(next|react)\n/);
  });

  test("has the licence of every package in it, and the files to run it as a service", () => {
    const root = join(folder, "node_modules/redlock-console");
    const licences = readFileSync(join(root, "THIRD-PARTY-LICENSES"), "utf8");
    const contained = readdirSync(join(root, "console/node_modules")).filter((name) => !name.startsWith("@"));
    expect(contained).toContain("next");
    for (const name of contained) expect(licences).toMatch(new RegExp(`(^|, )${name}(,|$)`, "m"));
    expect(existsSync(join(root, "lib/server/deploy/Containerfile"))).toBe(true);
  });

  test("has pages and their scripts", async () => {
    const page = await fetch(`${started.url}/locks`);
    const [script = ""] = /\/_next\/static\/[^"]+\.js/.exec(await page.text()) ?? [];
    expect([page.status, (await fetch(started.url + script)).status]).toEqual([200, 200]);
  });

  test("acquires a lock and deletes it", async () => {
    const { request } = started;
    await request("/locks", { resources: ["orders:42"], ttlMs: 60_000 });
    const held = await request<LockDetail>("/locks/orders:42");
    expect(held.verdict).toBe("held");
    await request("/locks/orders:42/force-expire", { fingerprint: held.holder?.fingerprint, reason: "test" });
    expect((await request<LockDetail>("/locks/orders:42")).verdict).toBe("free");
  });

  test("keeps its data below the folder where the command was typed", () => {
    expect(existsSync(join(folder, "data/console.db"))).toBe(true);
  });

  test("names another port when its own is taken", async () => {
    const port = new URL(started.url).port;
    const options = { cwd: folder, env: environment, limitMs: START_MS_MAX };
    const { code, output } = await runProgram("npx", ["redlock-console", "--port", port], options);
    expect([code, output]).toEqual([
      1,
      expect.stringMatching(`Port ${port} is already in use. .* npx redlock-console --port \\d+`),
    ]);
  });

  test("ends with npx, and so do its servers", async () => {
    const { nodes } = await started.request<Cluster>("/cluster");
    await started.stop();
    const isAlive = ({ process: server }: (typeof nodes)[number]) =>
      server?.pid != null && existsSync(`/proc/${server.pid}`);
    await until(() => !nodes.some(isAlive), "its servers to end");
  });

  test("has the command line and the engine", async () => {
    expect(await run(folder, "npx", "redlock-console", "help")).toContain("force-expire");
    const program = 'import("redlock-console").then(({ Redlock }) => console.log(typeof Redlock))';
    expect(await run(folder, process.execPath, "-e", program)).toBe("function\n");
  });
});

test("the engine alone works in strict TypeScript, as an ES module and as CommonJS, with the same classes", async () => {
  const folder = await installed(packages.engine);
  const program = `
    import Default, { ExecutionError, Redlock, ResourceLockedError, type RedlockSettings } from "redlock-console-engine";
    import * as testing from "redlock-console-engine/testing";
    import Compat, { type ExecutionResult } from "redlock-console-engine/compat";
    const compat = new Compat(["${NOWHERE.replace("http", "redis")}"]).setMaxListeners(1);
    export const result: ExecutionResult = { attempts: [] };
    await compat.quit();
    const settings: RedlockSettings = { retryCount: 0 };
    const redlock: Redlock = new Default(["${NOWHERE.replace("http", "redis")}"], settings);
    const error: unknown = await redlock.acquire(["a"], 1000).catch((reason: unknown) => reason);
    await redlock.quit();
    const required: typeof import("redlock-console-engine") = process.getBuiltinModule("node:module")
      .createRequire(import.meta.url)("redlock-console-engine");
    console.log(error instanceof required.ExecutionError, ExecutionError === required.ExecutionError,
      typeof ResourceLockedError, Object.keys(testing).length > 0);`;
  writeFileSync(join(folder, "program.mts"), program);
  writeFileSync(
    join(folder, "program.cts"),
    'import { Redlock } from "redlock-console-engine";\nconsole.log(typeof Redlock);',
  );
  const options = ["--strict", "--target", "es2022", "--module", "nodenext", "--types", "node"];
  const types = ["--typeRoots", join(ROOT, "node_modules/@types")];
  const compiler = join(ROOT, "node_modules/typescript/bin/tsc");
  await run(folder, process.execPath, compiler, ...options, ...types, "program.mts", "program.cts");
  expect(await run(folder, process.execPath, "program.mjs")).toBe("true true function true\n");
  expect(await run(folder, process.execPath, "program.cjs")).toBe("function\n");
});

test("a Git address gives the same console", async () => {
  const repository = join(base, "repository");
  const files = await run(ROOT, "git", "ls-files", "--cached", "--others", "--exclude-standard");
  for (const file of files.trim().split("\n")) cpSync(join(ROOT, file), join(repository, file));
  const git = (...args: string[]) =>
    run(repository, "git", "-c", "user.name=test", "-c", "user.email=test@localhost", ...args);
  await git("init", "--quiet");
  await git("add", "--all");
  await git("commit", "--quiet", "--message", "Everything");
  const { stop } = await startConsole(await installed(`git+file://${repository}`));
  await stop();
});
