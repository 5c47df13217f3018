import { createRequire } from "node:module";
import { describe, expect, it } from "vitest";
import { CHECKOUT_RANGE, PACKAGE_RANGE, unsupportedNodeSentence } from "@/lib/setup/node-version.mjs";
import { consoleManifest, engineManifest } from "@/lib/setup/package/manifest.mjs";
import project from "@/package.json";
import lockfile from "@/package-lock.json";

const require = createRequire(import.meta.url);
const semver: Record<"satisfies" | "subset", (version: string, range: string) => boolean> = require("semver");

const VERSIONS = [9, 18, 20, 21, 22, 23, 24, 26, 100].flatMap((major) =>
  [0, 11, 12, 18, 19, 20].map((minor) => `${major}.${minor}.0`),
);

describe.each([CHECKOUT_RANGE, PACKAGE_RANGE])("the range %s", (range) => {
  it("accepts the versions that npm accepts", () => {
    const accepted = VERSIONS.filter((version) => unsupportedNodeSentence(version, range) === null);
    expect(accepted).toEqual(VERSIONS.filter((version) => semver.satisfies(version, range)));
  });
});

it("a refusal names the supported versions and the next step", () => {
  expect(unsupportedNodeSentence("22.11.0", CHECKOUT_RANGE)).toMatch(
    /needs Node 20\.19 or a later 20\.x, or 22\.12 or a later 22\.x, or 24\.0 or newer; this is Node 22\.11\.0\. Upgrade /,
  );
});

it("every locked package runs on every version that a checkout accepts", () => {
  expect(project.engines.node).toBe(CHECKOUT_RANGE);
  // No supported platform installs the fallbacks for WebAssembly, or binaries for Windows.
  const isForOtherPlatform = (path: string) => /wasm|win32/.test(path);
  const narrower = Object.entries<object & { engines?: { node?: string } }>(lockfile.packages)
    .filter(([path, { engines }]) => !isForOtherPlatform(path) && !semver.subset(CHECKOUT_RANGE, engines?.node ?? "*"))
    .map(([path, { engines }]) => `${path} needs ${engines?.node}`);
  expect(narrower).toEqual([]);
});

it("the built packages run on every version from 20.19, since they need no build tools", () => {
  for (const manifest of [consoleManifest(project), engineManifest(project)])
    expect(manifest.engines).toEqual({ node: ">=20.19" });
});
