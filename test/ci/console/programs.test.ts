// The real apt, with a repository that the test serves. Its "Redis" is a script that prints its version.

import { execFileSync, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { findOnPath } from "@/lib/setup/children.mjs";
import { skipOnThisMachine } from "../../support/skip";
import { until } from "../../support/until";

const GET_REDIS = ["lib/setup/main.mjs", "programs", "redis"];
const SERVER = "#!/bin/sh\necho test-version\n";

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

function start(args = GET_REDIS) {
  const places = { PATH: `${home}/bin`, XDG_CACHE_HOME: `${home}/ann's cache`, APT_CONFIG: `${home}/apt.conf` };
  const child = spawn(process.execPath, args, { env: { NODE_ENV: "test", HOME: home, ...places } });
  const printed = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const) child[name].on("data", (text) => (printed[name] += text));
  return { child, done: once(child, "close").then(([code]) => ({ code, ...printed })) };
}

async function expectRedis(): Promise<string> {
  const { code, stdout, stderr } = await start().done;
  expect(code, stderr).toBe(0);
  expect(execFileSync(stdout.trim(), { encoding: "utf8" })).toBe("test-version\n");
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

test("without apt, conda provides the program", async () => {
  allow("mkdir", "cp");
  write("redis-server", SERVER);
  write("bin/conda", '#!/bin/sh\nuntil [ "$1" = -p ]; do shift; done\nmkdir -p "$2/bin" && cp ~/redis-server "$2/bin"');
  expect(await expectRedis()).toContain("ann's cache");
});

test("outside a terminal, Homebrew's command is named but not run", async () => {
  write("bin/brew", "#!/bin/sh\necho ran");
  expect(await start().done).toEqual({ code: 1, stdout: "", stderr: expect.stringContaining("brew install redis") });
});

describe("on a system with apt", () => {
  const files = new Map<string, Buffer | string>();
  let state: "up" | "down" | "stalled";
  let downloads: string[];
  const repository = createServer((request, response) => {
    const name = basename(request.url ?? "");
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
