import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

/** A program that downloads the package that it is told to run, followed by a package's name or an option. */
const FETCHING = /\b(?:npx|npm exec|pnpm dlx|yarn dlx|bunx) (?!--no-install\b)(?:-|redlock|openapi|playwright)/;
/** The manual has no prose about npx outside of backticks, so there any following word is a package. */
const FETCHING_IN_MANUAL = /\bnpx (?!--no-install\b)/;

function listFiles(folder: string, ending: RegExp): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" });
  return names.filter((name) => ending.test(name)).map((name) => `${folder}/${name}`);
}

function findLines(files: readonly string[], pattern: RegExp): string[] {
  expect(files.length).toBeGreaterThan(0);
  return files.flatMap((file) =>
    readFileSync(file, "utf8")
      .split("\n")
      .flatMap((line, index) => (pattern.test(line) ? `${file}:${index + 1}` : [])),
  );
}

test("no command in the manual can download and run a package", () => {
  const pages = ["README.md", ...listFiles("docs", /\.md$/)];
  expect([...findLines(pages, FETCHING), ...findLines(pages, FETCHING_IN_MANUAL)]).toEqual([]);
});

test("no command that the product prints can download and run a package", () => {
  const files = ["app", "components", "lib"].flatMap((folder) => listFiles(folder, /\.(tsx?|mjs|yaml|service)$/));
  expect(findLines(files, FETCHING)).toEqual([]);
});
