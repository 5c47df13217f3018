// What `npm run package` adds to the program: licences and manuals. test/ci/package/package.test.ts installs the whole.

import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { publint } from "publint";
import { afterAll, expect, test } from "vitest";
import { bundle } from "@/lib/setup/bundle.mjs";
import { withLock } from "@/lib/setup/lock.mjs";
import { thirdPartyLicenses } from "@/lib/setup/package/licenses.mjs";
import { copyEngineManual, copyManuals } from "@/lib/setup/package/manuals.mjs";
import { makePackages } from "../../support/console/packages";
import { findBrokenLinks } from "../../support/markdown-links";

const base = mkdtempSync(join(tmpdir(), "redlock-console-package-"));
afterAll(() => rmSync(base, { recursive: true, force: true }));

function write(files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(base, path)), { recursive: true });
    writeFileSync(join(base, path), text);
  }
}

test("the licence of a package is there, however the package got into the console", async () => {
  write({
    "node_modules/copied/LICENSE": "Licence of copied",
    "node_modules/copied/NOTICE.txt": "Notice of copied",
    "node_modules/next/dist/compiled/@in/next/license.md": "Licence of @in/next",
    "node_modules/@in/bundle/LICENCE": "Licence of @in/bundle",
    "node_modules/in-page/COPYING": "Licence of in-page",
    "node_modules/@in/part/LICENSE": "Licence of @in/part",
    "node_modules/font/LICENSE": "Licence of font",
    "node_modules/no-file/package.json": JSON.stringify({ license: "MIT", author: { name: "Ann" } }),
    "node_modules/only-for-tests/LICENSE": "Licence of only-for-tests",
    "app/layout.tsx": 'import "font/index.css";\n',
    "app/page.css": "",
    "components/page.tsx": 'import { a } from "in-page/a";',
    "lib/server.ts": 'await import("no-file");',
    "node_modules/in-page/package.json": JSON.stringify({ dependencies: { "@in/part": "1" } }),
    "console/node_modules/copied/index.js": "",
    "console/node_modules/next/dist/compiled/@in/next/index.js": "",
    "node_modules/@in/bundle/index.js": "export const answer = () => 42;\n",
    "program.js": 'import { answer } from "./node_modules/@in/bundle/index.js";\nconsole.log(answer());\n',
    "console/.next/BUILD_ID": "",
  });
  await bundle(base, { main: "program.js" }, join(base, "console/commands"));
  const text = thirdPartyLicenses(base, join(base, "console"));
  for (const name of ["copied", "@in/next", "@in/bundle", "in-page", "@in/part", "font"]) {
    expect(text).toContain(`${name}\n\nLicence of ${name}\n`);
  }
  expect(text).toContain("Notice of copied");
  expect(text).toContain("no-file\n\nLicense: MIT, Ann\n");
  expect(text).not.toContain("only-for-tests");
});

test("the package has the licenses of the libraries that only the pages use", async () => {
  await makePackages();
  const words = readFileSync("dist/THIRD-PARTY-LICENSES", "utf8").split(/[\s,]+/);
  for (const name of ["swr", "lucide-react", "@radix-ui/react-dialog"]) expect(words).toContain(name);
});

test("publint has no remark on the engine's package", async () => {
  await makePackages();
  const pkgDir = resolve("dist/engine");
  const { messages } = await publint({ pkgDir, pack: "npm" });
  expect(messages).toEqual([]);
});

function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)));
}

test("links and anchors work in the repository", () => {
  const sources = [".github", "docs", "lib", "test"].flatMap((folder) =>
    filesIn(folder).map((path) => join(folder, path)),
  );
  expect(findBrokenLinks(".", ["README.md", "CHANGELOG.md", ...sources])).toEqual([]);
});

test("the index links to every page of the manual", () => {
  const index = readFileSync("docs/README.md", "utf8");
  expect(readdirSync("docs").filter((page) => !index.includes(`](${page})`))).toEqual(["README.md"]);
});

test("the console's package has the whole manual with working links, and the deployment files", () => {
  const target = join(base, "manuals");
  copyManuals(process.cwd(), target);
  expect(findBrokenLinks(target, filesIn(target))).toEqual([]);
  for (const folder of ["docs", "lib/server/deploy"]) {
    expect(readdirSync(join(target, folder))).toEqual(readdirSync(folder));
  }
});

test("the engine's package has only its own manual, with working links and imports", () => {
  const target = join(base, "engine");
  copyEngineManual(process.cwd(), target);
  const pages = filesIn(target);
  expect(findBrokenLinks(target, pages)).toEqual([]);
  expect(pages).toEqual(expect.arrayContaining(["README.md", "docs/engine-options.md", "docs/migration.md"]));
  expect(pages).not.toContain("docs/cli.md");
  const imports = pages.flatMap(
    (page) => readFileSync(join(target, page), "utf8").match(/(?<=from ")redlock-[\w-]+/g) ?? [],
  );
  expect(new Set(imports)).toEqual(new Set(["redlock-console-engine"]));
});

test("the link check reports missing files and anchors", () => {
  writeFileSync(
    join(base, "page.md"),
    "# A `call()`\n[a](#a-call) [b](page.md#comment) ![c](gone.png)\n```sh\n# comment\n```\n",
  );
  expect(findBrokenLinks(base, ["page.md"])).toEqual(["page.md: page.md#comment", "page.md: gone.png"]);
});

test("a package installed from a Git address has the same manuals in the same folders", async () => {
  const target = join(base, "manuals-of-git");
  copyManuals(process.cwd(), target);
  const words = ["pack", "--dry-run", "--json", "--ignore-scripts"];
  // Another test may be replacing dist/.
  const list = await withLock(process.cwd(), async () =>
    execFileSync("npm", words, { encoding: "utf8", maxBuffer: 100_000_000 }),
  );
  const packed = JSON.parse(list)[0].files.map(({ path }: { readonly path: string }) => path);
  expect(packed).toEqual(expect.arrayContaining(filesIn(target)));
});
