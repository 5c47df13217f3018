import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { findTestFile } from "@/lib/setup/test-file.mjs";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const OWN = "test/unit/setup/test-file.test.ts";

test.each([
  [OWN, ROOT],
  [`./${OWN}`, ROOT],
  [join(ROOT, OWN), ROOT],
  ["setup/test-file.test.ts", join(ROOT, "test/unit")],
  [OWN, join(ROOT, "lib")],
])("a test file is found by an absolute path, or from the user's or the project's folder: %#", (given, cwd) => {
  expect(findTestFile(ROOT, given, cwd)).toEqual({ path: OWN, folder: "unit", usesBrowser: false });
});

test("a spec file uses a browser", () => {
  const file = findTestFile(ROOT, "test/soak/browser/night.spec.ts", ROOT);
  expect(file).toMatchObject({ folder: "soak", usesBrowser: true });
});

test.each(["test/unit/missing.test.ts", "test/unit", "test/support/until.ts", "--update"])(
  "%s is refused, instead of running no test or all of them",
  (given) => {
    expect(() => findTestFile(ROOT, given, ROOT)).toThrow(`${given} is not a test file. Example: npm test -- `);
  },
);
