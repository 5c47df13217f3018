// The real apt, with a repository that the test serves. Its "Redis" is a script that prints its version.

import { execFileSync, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { findOnPath } from "@/lib/setup/children.mjs";
import { skipOnThisMachine } from "../../support/skip";
import { until } from "../../support/until";

const GET_REDIS = ["lib/setup/main.mjs", "programs", "redis"];
const printing = (text: string) => `#!/bin/sh\necho ${text}\n`;
const SERVER = printing("v=6.0.16");

let home: string;
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "redlock-programs-"));
  mkdirSync(join(home, "bin"));
});
afterEach(() => rmSync(home, { recursive: true, force: true }));

function write(path: string, text: string): string {
  const file = join(home, path);
  mkdirSync(dirname(file), { recursive: true, mode: 0o755 });
  writeFileSync(file, text, { mode: 0o755 });
  return file;
}

function allow(...commands: string[]): void {
  for (const name of commands) symlinkSync(findOnPath([name]) ?? name, join(home, "bin", name));
}

function installConda(server: string): void {
  allow("mkdir", "cp");
  write("conda/redis-server", server);
  write("bin/conda", '#!/bin/sh\nuntil [ "$1" = -p ]; do shift; done\nmkdir -p "$2/bin" && cp ~/conda/* "$2/bin"');
}

function start(args = GET_REDIS, variables: Readonly<Record<string, string>> = {}) {
  const places = { PATH: `${home}/bin`, XDG_CACHE_HOME: `${home}/ann's cache`, APT_CONFIG: `${home}/apt.conf` };
  const child = spawn(process.execPath, args, { env: { NODE_ENV: "test", HOME: home, ...places, ...variables } });
  const printed = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const) child[name].on("data", (text) => (printed[name] += text));
  return { child, done: once(child, "close").then(([code]) => ({ code, ...printed })) };
}

async function expectRedis(): Promise<string> {
  const { code, stdout, stderr } = await start().done;
  expect(code, stderr).toBe(0);
  expect(execFileSync(stdout.trim(), { encoding: "utf8" })).toBe("v=6.0.16\n");
  return stdout.trim();
}

test("a console with its own nodes needs no server", async () => {
  const script = `import("./lib/setup/programs/ensure.mjs").then((m) => m.ensureEmbeddedServer({ nodes: ["a"], clusters: null }))`;
  expect(await start(["-e", script]).done).toEqual({ code: 0, stdout: "", stderr: "" });
});

test("an unusable cache folder is reported with the variable that moves it", async () => {
  write("ann's cache", "");
  expect(await start().done).toMatchObject({ code: 1, stderr: expect.stringContaining("Set XDG_CACHE_HOME") });
});

test.each([
  ["dnf", "dnf install valkey valkey-compat-redis"],
  ["pacman", "pacman -S valkey"],
  ["apk", "apk add redis"],
])("a system with %s is told its own command", async (installer, command) => {
  write(`bin/${installer}`, printing("ran"));
  expect(await start().done).toEqual({ code: 1, stdout: "", stderr: expect.stringContaining(`${command}\n`) });
});

test("outside a terminal, Homebrew's command is named but not run", async () => {
  write("bin/brew", "#!/bin/sh\necho ran");
  expect(await start().done).toEqual({ code: 1, stdout: "", stderr: expect.stringContaining("brew install redis") });
});

describe("in a checkout whose tools are scripts", () => {
  /** Runs code in the copy of lib/setup, which does not see the browsers of this machine. */
  function run(code: string, variables = {}) {
    const script = `import { runTests } from "./check.mjs";
      import { ensurePrograms } from "./programs/ensure.mjs";
      import { requireProgram } from "./programs/find.mjs";
      import { PROGRAMS } from "./programs/table.mjs";
      PROGRAMS.chromium.folders = PROGRAMS.chromium.folders.filter((folder) => folder.startsWith("~"));
      ${code}`;
    return start([write("lib/setup/trial.mjs", script)], variables).done;
  }
  const getBrowser = async () =>
    (await run('await ensurePrograms(["chromium"]); console.log(requireProgram("chromium"));')).stdout.trim();

  beforeEach(() => cpSync("lib/setup", join(home, "lib/setup"), { recursive: true }));

  test.each(["bin/microsoft-edge", "Applications/Google Chrome.app/Contents/MacOS/Google Chrome"])(
    "%s is preferred to a snap, its stub and an old browser",
    async (path) => {
      write("bin/chromium", printing("Chromium 140.0.1 snap"));
      write("bin/chromium-browser", "#!/bin/sh\nexit 1");
      write("bin/google-chrome", printing("Google Chrome 99.0.1"));
      const browser = write(path, printing("140.0.1"));
      expect(await getBrowser()).toBe(browser);
    },
  );

  test.each([
    "chrome-linux64/chrome",
    "chrome-mac-arm64/Google Chrome for Testing.app/Contents/MacOS/Google Chrome for Testing",
  ])("without a system package, Playwright provides %s", async (path) => {
    for (const name of ["apt-get", "dpkg-deb"]) write(`bin/${name}`, "#!/bin/sh\nexit 100");
    write(`download/chromium-1/${path}`, printing("150.0.1"));
    write(
      "node_modules/@playwright/test/cli.js",
      'require("fs").cpSync(process.env.HOME + "/download", process.env.PLAYWRIGHT_BROWSERS_PATH, { recursive: true })',
    );
    expect(execFileSync(await getBrowser(), { encoding: "utf8" })).toBe("150.0.1\n");
  });

  test.each([
    {
      CI: "",
      code: 0,
      outcome: "skipped",
      ending: ["", "1 skipped: no browser", "2 skipped: no Redis 7 or later", "7 passed, 0 failed, 3 skipped"],
    },
    {
      CI: "1",
      code: 1,
      outcome: "failed",
      ending: [
        "failed: test/e2e/a.spec.ts › no browser",
        "failed: test/integration/api/b.test.ts › no Redis 7 or later",
        "failed: test/isolated/c.test.ts › no Redis 7 or later",
        "7 passed, 3 failed",
      ],
    },
  ])(
    "without a browser and Redis 7, other tests run and the rest are $outcome (CI=$CI)",
    async ({ CI, code, ending }) => {
      write("bin/redis-server", SERVER);
      for (const file of ["e2e/a.spec.ts", "integration/api/b.test.ts", "isolated/c.test.ts"])
        write(`test/${file}`, "");
      for (const tool of ["@biomejs/biome/bin/biome", "next/dist/bin/next", "typescript/bin/tsc"])
        write(`node_modules/${tool}`, "");
      write(
        "node_modules/vitest/vitest.mjs",
        `import { writeFileSync } from "node:fs";
      writeFileSync(process.env.TMPDIR + "/left-behind", "");
      writeFileSync(process.argv.at(-1).split("=")[1], '{ "numPassedTests": 5, "testResults": [] }');`,
      );
      const TMPDIR = mkdtempSync(join(home, "tmp-"));
      const result = await run("process.exitCode = await runTests(process.env.HOME);", { CI, TMPDIR });
      expect(readdirSync(TMPDIR)).toEqual([]);
      expect(result.code, result.stderr).toBe(code);
      expect(result.stdout.trim().split("\n").slice(-4)).toEqual(ending);
    },
  );
});

describe("on a system with apt", () => {
  const files = new Map<string, Buffer | string>();
  let state: "up" | "down" | "stalled";
  let downloads: string[];
  let wasProxy: boolean;
  const repository = createServer((request, response) => {
    const name = basename(request.url ?? "");
    wasProxy = request.url?.startsWith("http:") ?? false;
    if (name.endsWith(".deb")) downloads.push(name);
    if (state === "stalled" && name.endsWith(".deb")) return;
    if (state === "down" || !files.has(name)) response.statusCode = 404;
    response.end(files.get(name));
  });
  const control = (name: string) =>
    `Package: ${name}\nVersion: 1\nArchitecture: all\nMaintainer: test\nDescription: test\n`;

  function publish(name: string, depends = ""): string {
    write(`${name}/DEBIAN/control`, control(name) + depends);
    write(`${name}/usr/bin/${name}`, SERVER);
    execFileSync("dpkg-deb", ["-Znone", "--root-owner-group", "--build", join(home, name)]);
    const bytes = readFileSync(join(home, `${name}.deb`));
    files.set(`${name}.deb`, bytes);
    const hash = createHash("sha256").update(bytes).digest("hex");
    return `${control(name)}${depends}Filename: ${name}.deb\nSize: ${bytes.length}\nSHA256: ${hash}\n\n`;
  }

  beforeAll(async () => {
    await once(repository.listen(0, "127.0.0.1"), "listening");
  });
  afterAll(() => void repository.close());
  afterEach(() => repository.closeAllConnections());
  beforeEach((context) => {
    if (findOnPath(["apt-get"]) === null) skipOnThisMachine(context, "apt is not installed");
    state = "up";
    downloads = [];
    allow("apt-get", "dpkg-deb", "tar");
    const others = ["redis-tools", "present", "absent"].map((name) => publish(name));
    files.set("Packages", publish("redis-server", "Depends: present, absent\n") + others.join(""));
    write("etc/sources.list", `deb [trusted=yes] http://127.0.0.1:${(repository.address() as AddressInfo).port}/ ./\n`);
    write("etc/apt.conf.d/hook", `APT::Update::Post-Invoke { "echo > ${home}/changed"; };\n`);
    write("status", `${control("present")}Status: install ok installed\n`);
    write("apt.conf", `Dir::Etc "${home}/etc";\nDir::State::status "${home}/status";\n`);
  });

  test("two starts download what is missing once, run no hook of the system, and later work offline", async () => {
    const [first, second] = await Promise.all([expectRedis(), expectRedis()]);
    expect(downloads.sort()).toEqual(["absent.deb", "redis-server.deb", "redis-tools.deb"]);
    expect(existsSync(join(home, "changed"))).toBe(false);
    state = "down";
    expect([second, await expectRedis()]).toEqual([first, first]);
  });

  test("a working server on the PATH is preferred to a download", async () => {
    write("bin/redis-server", "#!/bin/sh\nexit 1");
    expect(await expectRedis()).toContain("ann's cache");
    const own = write("bin/valkey-server", SERVER);
    expect(await expectRedis()).toBe(own);
  });

  test("conda provides the program when apt fails", async () => {
    state = "down";
    installConda(SERVER);
    expect(await expectRedis()).toContain("ann's cache");
  });

  test("Redis 6.0 serves the console, while the tests get a newer one from the next source", async () => {
    const own = write("bin/redis-server", SERVER);
    installConda(printing("v=10.0.0"));
    expect(await start([...GET_REDIS, "redis-7"]).done).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(own),
    });
    const script = `import("./test/support/environment.mjs").then((m) => {
      m.isolateFromSettings();
      child_process.execFileSync("redis-server", { stdio: "inherit" });
    })`;
    expect((await start(["-e", script]).done).stdout).toBe("v=10.0.0\n");
  });

  test.each([
    ["", true],
    ["127.0.0.1", false],
  ])("apt follows HTTP_PROXY with NO_PROXY=%s", async (NO_PROXY, expected) => {
    const HTTP_PROXY = `http://127.0.0.1:${(repository.address() as AddressInfo).port}`;
    const { code } = await start(GET_REDIS, { HTTP_PROXY, NO_PROXY }).done;
    expect([code, wasProxy]).toEqual([0, expected]);
  });

  test("apt asks HTTPS_PROXY for a tunnel", async () => {
    const address = `127.0.0.1:${(repository.address() as AddressInfo).port}`;
    write("etc/sources.list", `deb [trusted=yes] https://${address}/ ./\n`);
    write("etc/apt.conf.d/retries", 'Acquire::Retries::Delay "false";\n');
    const tunnels: unknown[] = [];
    repository.once("connect", (request, socket) => {
      tunnels.push(request.url);
      socket.destroy();
    });
    await start(GET_REDIS, { HTTPS_PROXY: `http://${address}` }).done;
    expect(tunnels).toEqual([address]);
  });

  test("a failed download names the cure, and the next start recovers", async () => {
    state = "down";
    const stderr = expect.stringMatching(/Failed to fetch.*Check the network.*run the command again/s);
    expect(await start().done).toMatchObject({ code: 1, stderr });
    state = "up";
    await expectRedis();
  });

  test.each(["SIGINT", "SIGKILL"] as const)("the next start recovers from %s during a download", async (signal) => {
    state = "stalled";
    const { child, done } = start();
    await until(() => downloads.length > 0, "the download to begin");
    child.kill(signal);
    expect((await done).stderr.includes("Run the command again")).toBe(signal === "SIGINT");
    state = "up";
    await expectRedis();
  });

  test("a download that no longer runs is replaced", async () => {
    writeFileSync(await expectRedis(), "#!/bin/sh\nexit 127");
    await expectRedis();
  });
});
