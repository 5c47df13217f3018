// Rules about names, comments and the top level that the linter does not have.

import { at, isCode, isNode, nodesOf, parse, type Rule, type SourceText } from "./tidy-source";

/** Compiled on the user's machine by the compiler that is there, so a user must be able to read it first. */
const C_LINES_MAX = 90;
const FORBIDDEN_FOLDERS = ["utils", "helpers", "types", "hooks", "services", "constants"];
const TOP_LEVEL = [
  ...["app", "components", "lib", "test", "public", "docs"],
  ...["README.md", "LICENSE", "package.json", "package-lock.json"],
  ...["tsconfig.json", "next.config.js", "biome.json", "instrumentation.ts"],
];

/** C files above their limit. The linter knows only the other languages. */
export const longC: Rule = (files) =>
  files
    .filter(({ path, text }) => path.endsWith(".c") && text.trimEnd().split("\n").length > C_LINES_MAX)
    .map(({ path }) => `${path}:${C_LINES_MAX + 1} is past the limit of ${C_LINES_MAX} lines`);

/** Comments that switch off the type checker. The linter reports only `@ts-ignore`. */
export const silencedTypes: Rule = (files) =>
  files.filter(isCode).flatMap((file) =>
    parse(file)
      .comments.filter(({ value }) => /@ts-(nocheck|expect-error)\b/.test(value))
      .map(({ start }) => `${at(file, start)} silences the type checker`),
  );

/** Catch clauses without code or comment. The linter's rule would also forbid `() => {}`. */
export const emptyCatches: Rule = (files) =>
  files.filter(isCode).flatMap((file) => {
    const { program, comments } = parse(file);
    return [...nodesOf(program)]
      .filter(({ node }) => node.type === "CatchClause" && isNode(node.body))
      .filter(({ node }) => isNode(node.body) && Array.isArray(node.body.body) && node.body.body.length === 0)
      .filter(({ node }) => !comments.some(({ start }) => start > node.start && start < node.end))
      .map(({ node }) => `${at(file, node.start)} an empty catch needs a comment that says why`);
  });

/** Folders whose name does not say what is in them. */
export const folderNames: Rule = (files) =>
  files
    .filter(({ path }) => path.split("/").some((part) => FORBIDDEN_FOLDERS.includes(part)))
    .map(({ path }) => `${path}:1 is in a folder with a general name; move it to the module that uses it`);

/** Entries at the top of the project that do not belong there. The caller leaves out what Git ignores. */
export function topLevel(entries: readonly string[]): string[] {
  return entries
    .filter((entry) => !entry.startsWith(".") && !TOP_LEVEL.includes(entry))
    .map((entry) => `${entry}:1 does not belong at the top level`);
}

/** Error codes that no document explains. */
export function undocumentedCodes(codes: readonly string[], documents: readonly SourceText[]): string[] {
  return codes
    .filter((code) => !documents.some(({ text }) => text.includes(`\`${code}\``)))
    .map((code) => `README.md:1 does not explain the error code \`${code}\``);
}
