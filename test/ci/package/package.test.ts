import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Cluster, LockDetail } from "@/lib/contract";
import { runProgram } from "@/lib/setup/children.mjs";
import { POD_SETTINGS, runProbes, startDeployed } from "../../support/console/deployed";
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
import { readSnippet } from "../../support/manual-snippet";
import { startRedisServers } from "../../support/servers/redis-server";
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

  describe("with a container's settings", () => {
    const password = "a password for this test";
    const command = (): string => join(folder, "node_modules/.bin/redlock-console");
    const hashPassword = (): string =>
      execFileSync(command(), ["password"], { input: password, encoding: "utf8" }).trim();
    const createVolume = (): string => mkdtempSync(join(base, "volume-"));

    /** As a browser does through a forwarded port. */
    async function logInAndAcquire(url: string): Promise<string> {
      const post = (path: string, body: object, cookie = "") =>
        fetch(`${url}/api/v1${path}`, { method: "POST", body: JSON.stringify(body), headers: { origin: url, cookie } });
      const lock = { resources: ["orders:42"], ttlMs: 60_000, waitMs: 20_000 };
      expect((await post("/locks", lock)).status).toBe(401);
      const [cookie = ""] = (await post("/session", { name: "admin", password })).headers.getSetCookie();
      expect(cookie).not.toMatch(/; Secure/i);
      expect(await (await post("/locks", lock, cookie)).json()).toMatchObject({ data: { outcome: "acquired" } });
      return cookie;
    }

    test("passes the Kubernetes probes, also without Redis, and keeps its records through a kill", async ({
      onTestFinished,
    }) => {
      const { servers, stop } = await startRedisServers(2);
      onTestFinished(stop);
      const volume = createVolume();
      mkdirSync(join(volume, "lost+found"), { mode: 0 });
      const settings = {
        ...POD_SETTINGS,
        REDLOCK_NODES: servers.map(({ url }) => url).join(),
        REDLOCK_USERS: JSON.stringify([{ name: "admin", role: "admin", password: hashPassword() }]),
      };
      const first = await startDeployed(command(), volume, settings);
      await expect.poll(() => runProbes(first.url)).toEqual([200, 200, 200]);
      const cookie = await logInAndAcquire(first.url);
      servers[0]?.pause();
      await servers[1]?.kill();
      expect(await runProbes(first.url)).toEqual([200, 200, 200]);
      first.child.kill("SIGKILL");
      await first.closed;

      const second = await startDeployed(command(), volume, settings);
      await expect.poll(() => runProbes(second.url)).toEqual([200, 200, 200]);
      expect(await (await fetch(`${second.url}/api/v1/audit`, { headers: { cookie } })).text()).toContain("orders:42");
      second.child.kill("SIGTERM");
      expect(await second.closed).toEqual([0, null]);
    });

    test.for([
      ["with a warning", { REDLOCK_NODE: "a" }, "warn", "REDLOCK_NODE"],
      ["at the level error", { REDLOCK_LOG_LEVEL: "error", REDLOCK_NODE: "a" }, "warn", "REDLOCK_NODE"],
      ["with a generated admin", {}, "warn", "no login"],
      ["that is refused", { REDLOCK_DATABASE_URL: "postgres://127.0.0.1/console" }, "error", "no login"],
    ] as const)("logs only JSON at a start %s", async ([, settings, level, text], { onTestFinished }) => {
      const { servers, stop } = await startRedisServers(1);
      onTestFinished(stop);
      const nodes = { REDLOCK_NODES: String(servers[0]?.url) };
      const { output } = await startDeployed(command(), createVolume(), { ...nodes, ...settings });
      const lines = output.trim().split("\n");
      expect(lines.map((line) => JSON.parse(line))).toContainEqual(
        expect.objectContaining({ level, message: expect.stringContaining(text) }),
      );
    });

    test("has a login with the manual's `docker run` line", async ({ onTestFinished }) => {
      const { servers, stop } = await startRedisServers(1);
      onTestFinished(stop);
      const script = (
        readSnippet("deployment", "cat > ~/redlock-console.env") + readSnippet("deployment", "docker run")
      ).replace("HASH", hashPassword());
      const env = { ...environment, HOME: base };
      const docker = 'docker() { while [ "$1" != --env-file ]; do shift; done; cat "$2"; }';
      const lines = execFileSync("sh", ["-ec", `${docker}\n${script}`], { env, encoding: "utf8" });
      const pairs = lines.replace(/redis:\/\/.+/, String(servers[0]?.url)).matchAll(/^(\w+)=(.*)$/gm);
      const settings = Object.fromEntries(Array.from(pairs, (pair) => pair.slice(1)));
      await logInAndAcquire((await startDeployed(command(), createVolume(), settings)).url);
    });
  });

  test("keeps its data below the folder where the command was typed", () => {
    expect(existsSync(join(folder, "data/console.db"))).toBe(true);
  });

  test("names another port when its own is taken", async () => {
    const port = new URL(started.url).port;
    const options = { cwd: folder, env: environment, limitMs: START_MS_MAX };
    const { code, output } = await runProgram("npx", ["--no-install", "redlock-console", "--port", port], options);
    expect([code, output]).toEqual([
      1,
      expect.stringMatching(`Port ${port} is already in use. .* npx --no-install redlock-console --port \\d+`),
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
    expect(await run(folder, "npx", "--no-install", "redlock-console", "help")).toContain("force-expire");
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
