import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { expect, test } from "vitest";
import manifest from "@/package.json";

const require = createRequire(import.meta.url);
const semver: {
  minVersion(range: string): object;
  satisfies(version: object, range: string): boolean;
} = require("semver");

test("every locked package supports the oldest supported Node, as npm ci --engine-strict requires", () => {
  const lock: { packages: Record<string, { engines?: { node?: string } }> } = JSON.parse(
    readFileSync(new URL("../../package-lock.json", import.meta.url), "utf8"),
  );
  const oldest = semver.minVersion(manifest.engines.node);
  const unsupported = Object.entries(lock.packages)
    .filter(([, { engines }]) => !semver.satisfies(oldest, engines?.node ?? "*"))
    .map(([path, { engines }]) => `${path} needs Node ${engines?.node}`);
  expect(unsupported).toEqual([]);
});
