// Rules that Biome cannot check. The imports that each module may use are in biome.json.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { ERROR_STATUS } from "@/lib/contract";

const root = fileURLToPath(new URL("../..", import.meta.url));
const files = ["app", "components", "docs", "lib"]
  .flatMap((folder) => readdirSync(join(root, folder), { recursive: true }).map((path) => `${folder}/${path}`))
  .filter((path) => /\.(tsx?|mjs|md)$/.test(path))
  .map((path) => ({ path, text: readFileSync(join(root, path), "utf8") }));

/** Matches in the code of the files whose paths begin with one of `places`, without comment lines. */
function search(places: readonly string[], pattern: RegExp): { path: string; match: string }[] {
  const sources = places.flatMap((place) => {
    const found = files.filter(({ path }) => path.startsWith(place) && !path.endsWith(".md"));
    if (found.length === 0) throw new Error(`${place} has no source files`);
    return found;
  });
  return sources.flatMap(({ path, text }) =>
    (text.replace(/^\s*(\/\/|\/?\*).*/gm, "").match(pattern) ?? []).map((match) => ({ path, match })),
  );
}

test("a rule for a missing folder fails", () => {
  expect(() => search(["lib/engine/", "lib/missing/"], /./g)).toThrow("lib/missing/ has no source files");
});

test("every path that the lint configuration names exists", () => {
  const { overrides } = JSON.parse(readFileSync(join(root, "biome.json"), "utf8"));
  const expand = (glob: string): string[] => {
    const [braces, choices] = /\{(.*?)\}/.exec(glob) ?? [];
    return braces && choices ? choices.split(",").flatMap((one) => expand(glob.replace(braces, one))) : [glob];
  };
  const globs: string[] = overrides.flatMap(({ includes }: { includes: string[] }) => includes.flatMap(expand));
  expect(globs.filter((glob) => !existsSync(join(root, glob.replace(/^!|[^/]*\*.*/g, ""))))).toEqual([]);
});

// Biome matches the text of an import without resolving it.
test("relative imports stay inside their module", () => {
  const moduleName = (path: string) => /^(lib\/masters\/layouts|lib\/[^/]+|[^/]+)/.exec(path)?.[0];
  const escaping = search(["app/", "components/", "lib/"], /(?<=(from |import |import\()")\.\.[^"]*/g).filter(
    ({ path, match }) => !posix.join(path, "..", match, "/").startsWith(`${moduleName(path)}/`),
  );
  expect(escaping).toEqual([]);
});

test("a part of lib/locks imports only the parts before it, and never index or inventory", () => {
  const parts = ["common", "observe", "recognize", "holds", "diagnose", "query", "loop"];
  const findPart = (path: string): number => parts.indexOf(path.split("/")[2] ?? "");
  const places = parts.map((part) => `lib/locks/${part}/`);
  const imports = search(places, /(?<=(from |import |import\()")\.[^"]*/g);
  const forbidden = imports.filter(({ path, match }) => {
    const imported = findPart(posix.join(path, "..", match));
    return imported === -1 || imported > findPart(path);
  });
  expect(imports.length).toBeGreaterThan(0);
  expect(forbidden).toEqual([]);
});

test("pure modules read no clock and no random numbers", () => {
  const pure = ["lib/engine/core/", "lib/masters/layouts/", "lib/contract/", "lib/locks/diagnose/incidents/"];
  expect(search(pure, /Date\.now|new Date\(\)|Math\.random|AbortSignal\.timeout/g)).toEqual([]);
});

test("the browser imports only types from the actions, and cannot bundle the server", () => {
  expect(search(["lib/web/"], /\b(import|export)\b(?! type )[^;]*"@\/lib\/api\/actions"/g)).toEqual([]);
  expect(search(["lib/server/index.ts"], /import "server-only"/g)).toHaveLength(1);
});

test("no comment disables the type checker", () => {
  expect(files.filter(({ text }) => /@ts-(nocheck|expect-error)/.test(text)).map(({ path }) => path)).toEqual([]);
});

test("the manual explains every error code", () => {
  const pages = files.filter(({ path }) => path.endsWith(".md"));
  const codes = Object.keys(ERROR_STATUS);
  expect(codes.filter((code) => !pages.some(({ text }) => text.includes(`\`${code}\``)))).toEqual([]);
});
