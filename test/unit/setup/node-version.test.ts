import { createRequire } from "node:module";
import { expect, it } from "vitest";
import { unsupportedNodeSentence } from "@/lib/setup/node-version.mjs";
import { consoleManifest, engineManifest } from "@/lib/setup/package/manifest.mjs";
import project from "@/package.json";
import lockfile from "@/package-lock.json";

const require = createRequire(import.meta.url);
const semver: Record<"satisfies" | "subset", (version: string, range: string) => boolean> = require("semver");

const RANGE = project.engines.node;
const VERSIONS = ["9.0.0", "20.19.0", "24.30.1", "25.9.0", "26.0.0", "27.1.0", "100.0.0"];

it("accepts the versions that npm accepts", () => {
  const accepted = VERSIONS.filter((version) => unsupportedNodeSentence(version) === null);
  expect(accepted).toEqual(VERSIONS.filter((version) => semver.satisfies(version, RANGE)));
});

it("a refusal names the supported versions and the next step", () => {
  expect(unsupportedNodeSentence("24.11.0")).toMatch(/needs Node 26 or newer; this is Node 24\.11\.0\. Upgrade /);
});

it("every locked package runs on every version that a checkout accepts", () => {
  // No supported platform installs the fallbacks for WebAssembly, or binaries for Windows.
  const isForOtherPlatform = (path: string) => /wasm|win32/.test(path);
  const narrower = Object.entries<object & { engines?: { node?: string } }>(lockfile.packages)
    .filter(([path, { engines }]) => !isForOtherPlatform(path) && !semver.subset(RANGE, engines?.node ?? "*"))
    .map(([path, { engines }]) => `${path} needs ${engines?.node}`);
  expect(narrower).toEqual([]);
});

it("the built packages need the same versions", () => {
  for (const manifest of [consoleManifest(project), engineManifest(project)])
    expect(manifest.engines).toEqual({ node: ">=26" });
});
