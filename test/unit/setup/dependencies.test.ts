import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { ensureDependencies, installSentence, npmEnvironment } from "@/lib/setup/dependencies.mjs";
import { isInstalled } from "@/lib/setup/locked-packages.mjs";

describe("whether the locked packages are there", () => {
  let root: string;

  function install(packages: Record<string, string>) {
    for (const [path, version] of Object.entries(packages)) {
      mkdirSync(join(root, path), { recursive: true });
      writeFileSync(join(root, path, "package.json"), "{}");
      packages[path] = version;
    }
    const entries = Object.entries(packages).map(([path, version]) => [path, { version }]);
    writeFileSync(
      join(root, "node_modules/.package-lock.json"),
      JSON.stringify({ packages: Object.fromEntries(entries) }),
    );
  }

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "redlock-console-install-"));
    const binary = { version: "1.0.0", optional: true, os: [process.platform], cpu: [process.arch] };
    const packages = {
      "": { version: "0.1.0" },
      "node_modules/next": { version: "16.0.0" },
      "node_modules/vitest": { version: "4.0.0", dev: true },
      "node_modules/swc-of-another-platform": { version: "1.0.0", optional: true },
      "node_modules/bundler": { version: "1.0.0", optional: true, optionalDependencies: { gnu: "1", musl: "1" } },
      "node_modules/gnu": binary,
      "node_modules/musl": binary,
    };
    writeFileSync(join(root, "package-lock.json"), JSON.stringify({ packages }));
  });

  afterEach(() => rmSync(root, { recursive: true }));

  it("is so when every package has its version, those for other platforms aside", () => {
    install({ "node_modules/next": "16.0.0", "node_modules/vitest": "4.0.0" });
    expect(isInstalled(root, "all")).toBe(true);
  });

  it("needs the product's indirect dependencies for the product, but not the packages of the tests", () => {
    const version = "1.0.0";
    const packages = {
      "": { devDependencies: { next: version } },
      test: { devDependencies: { playwright: version, postcss: version } },
      "node_modules/tests": { link: true },
      "node_modules/next": {
        version,
        dependencies: { postcss: version },
        peerDependencies: { react: version, playwright: version },
        peerDependenciesMeta: { playwright: { optional: true } },
      },
      "node_modules/next/node_modules/postcss": { version },
      "node_modules/react": { version },
      "node_modules/postcss": { version },
      "node_modules/playwright": { version },
    };
    writeFileSync(join(root, "package-lock.json"), JSON.stringify({ packages }));
    const product = ["node_modules/next", "node_modules/next/node_modules/postcss", "node_modules/react"];
    for (const omitted of [...product, null]) {
      install(Object.fromEntries(product.filter((path) => path !== omitted).map((path) => [path, version])));
      expect(isInstalled(root, "product")).toBe(omitted === null);
    }
    expect(isInstalled(root, "all")).toBe(false);
  });

  it("needs one of a package's binaries for this platform, which an older Node.js may have skipped", () => {
    const packages = { "node_modules/next": "16.0.0", "node_modules/vitest": "4.0.0", "node_modules/bundler": "1.0.0" };
    install(packages);
    expect(isInstalled(root, "all")).toBe(false);
    install({ ...packages, "node_modules/musl": "1.0.0" });
    expect(isInstalled(root, "all")).toBe(true);
  });

  it.each([
    ["nothing is installed", () => undefined],
    ["a version differs", () => install({ "node_modules/next": "15.0.0", "node_modules/vitest": "4.0.0" })],
    ["the development packages were left out", () => install({ "node_modules/next": "16.0.0" })],
    [
      "a package's folder was removed",
      () => {
        install({ "node_modules/next": "16.0.0", "node_modules/vitest": "4.0.0" });
        rmSync(join(root, "node_modules/next"), { recursive: true });
      },
    ],
  ])("is not so when %s", (_, prepare) => {
    prepare();
    expect(isInstalled(root, "all")).toBe(false);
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
