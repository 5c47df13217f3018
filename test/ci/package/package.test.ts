import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Cluster, LockDetail } from "@/lib/contract";
import { runProgram } from "@/lib/setup/children.mjs";
import {
  environment,
  INSTALL_MS_MAX,
  installed,
  NOWHERE,
  ROOT,
  run,
  START_MS_MAX,
  startConsole,
} from "../../support/console/installed";
import { makePackages } from "../../support/console/packages";
import { until } from "../../support/until";

const base = mkdtempSync(join(tmpdir(), "redlock-console-package-"));
let packages: { readonly console: string; readonly engine: string };

beforeAll(async () => {
  packages = await makePackages();
}, INSTALL_MS_MAX);

afterAll(() => rmSync(base, { recursive: true, force: true }));

describe("the console from its package", () => {
  let folder: string;
  let started: Awaited<ReturnType<typeof startConsole>>;
  beforeAll(async () => {
    folder = await installed(base, packages.console);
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
  const folder = await installed(base, packages.engine);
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
