import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { isOwnFolder } from "@/lib/setup/cache.mjs";

test("compiled code is kept only below a folder that no other user can write", () => {
  const home = mkdtempSync(join(tmpdir(), "redlock-home-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const cache = join(home, ".cache", "redlock-console");
  expect(isOwnFolder(cache)).toBe(true);
  const other = vi.spyOn(process, "getuid").mockReturnValue(54_321);
  expect(isOwnFolder(cache)).toBe(false);
  other.mockRestore();
  chmodSync(home, 0o777);
  expect(isOwnFolder(cache)).toBe(false);
});
