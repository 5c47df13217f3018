import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { ensureDependencies, installSentence, isInstalled, npmEnvironment } from "@/lib/setup/dependencies.mjs";

describe("whether the locked packages are there", () => {
  let root: string;

  const readCommands = () => readFileSync(join(root, "commands"), "utf8").trim().split("\n");

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "redlock-console-install-"));
    writeFileSync(join(root, "package-lock.json"), "{}");
    // It notes its command, and fails while the file `offline` exists.
    const npm = `const fs = require("fs");
      fs.appendFileSync("commands", process.argv.slice(2, 4).join(" ") + "\\n");
      fs.mkdirSync("node_modules", { recursive: true });
      process.exitCode = Number(fs.existsSync("offline"));`;
    writeFileSync(join(root, "npm-cli.js"), npm);
    vi.stubEnv("npm_execpath", join(root, "npm-cli.js"));
  });

  afterEach(() => {
    vi.unstubAllEnvs();
    rmSync(root, { recursive: true });
  });

  it("installs once for each lockfile, and adds the packages of the tests to the product's", async () => {
    for (const scope of ["product", "product", "all", "all", "product"])
      await ensureDependencies(root, scope as "product" | "all");
    writeFileSync(join(root, "package-lock.json"), "{ }");
    await ensureDependencies(root, "all");
    expect(readCommands()).toEqual(["ci --workspaces=false", "install --no-save", "ci --include=dev"]);
  });

  it("keeps the product's packages if those of the tests cannot be added", async () => {
    await ensureDependencies(root, "product");
    writeFileSync(join(root, "offline"), "");
    await expect(ensureDependencies(root, "all")).rejects.toThrow("could not be installed");
    expect([isInstalled(root, "product"), isInstalled(root, "all")]).toEqual([true, false]);
  });

  it("leaves the packages of another project behind a link alone", async () => {
    const others = join(root, "of-another-project/next");
    mkdirSync(others, { recursive: true });
    symlinkSync(join(root, "of-another-project"), join(root, "node_modules"));
    await expect(ensureDependencies(root, "all")).rejects.toThrow("Remove the link and retry");
    expect(existsSync(others)).toBe(true);
  });
});

describe("the environment of npm ci", () => {
  it("drops what the npm around us has set, and keeps how to reach the registry", () => {
    const kept = {
      PATH: "/bin",
      npm_config_registry: "https://mirror",
      npm_config_https_proxy: "http://proxy",
      npm_config_offline: "true",
    };
    const dropped = { npm_config_omit: "dev", npm_config_dry_run: "true", npm_lifecycle_event: "start" };
    expect(npmEnvironment({ ...kept, ...dropped })).toEqual(kept);
  });
});

describe("what is said when npm ci failed", () => {
  const log = "npm error A complete log of this run can be found in: /home/ada/.npm/_logs/1-debug-0.log";

  it.each([
    [
      "no network",
      "npm error code ENOTFOUND\nnpm error network getaddrinfo ENOTFOUND registry.example",
      /cannot be reached/,
    ],
    ["no permission", "npm error code EACCES\nnpm error EACCES: permission denied, mkdir", /no write permission/],
    ["a full disk", "npm error code ENOSPC\nnpm error nospc ENOSPC: no space left", /disk is full/],
    ["anything else", "npm error code EUSAGE\nnpm error the lock file does not match", /does not match/],
  ])("names the cause and the next step: %s", (_, output, expected) => {
    const sentence = installSentence(`${output}\n${log}`);
    expect(sentence).toMatch(expected);
    expect(sentence).toContain("retry");
    expect(sentence).toContain("npm log: /home/ada/.npm/_logs/1-debug-0.log");
  });

  it.each(["npm error", "npm ERR!"])("shows the cause that precedes the names of npm's reports: %s", (prefix) => {
    const lines = [
      "code ERESOLVE",
      'peer ioredis@"^5" from @types/ioredis-mock@8.2.8',
      "",
      "For a full report see:",
      "/home/ada/.npm/_logs/1-eresolve-report.txt",
      "A complete log of this run can be found in:",
      "    /home/ada/.npm/_logs/1-debug-0.log",
    ];
    const sentence = installSentence(lines.map((line) => `${prefix} ${line}`).join("\n"));
    expect(sentence).toContain(`${lines[0]}\n${lines[1]}\n`);
    expect(sentence.match(/1-debug-0\.log/g)).toHaveLength(1);
  });
});
