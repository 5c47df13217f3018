// Which module may import which, and through which file.

import { posix } from "node:path";
import { at, isCode, parse, type Rule, type SourceText } from "./tidy-source";

/** A module may import only what its row lists, and a row lists only rows above it. */
export const IMPORT_TABLE: Readonly<Record<string, readonly string[]>> = {
  "lib/engine/core": [],
  "lib/engine/testing": ["lib/engine/core"],
  "lib/masters/layouts": ["lib/engine/core"],
  "lib/api/contract": ["lib/engine/core", "lib/masters/layouts"],
  "lib/engine/redis": ["lib/engine/core", "lib/masters/layouts"],
  "lib/engine/package": ["lib/engine/core", "lib/engine/redis"],
  "lib/redlock": ["lib/engine/core", "lib/engine/testing"],
  "lib/redis": ["lib/engine/redis"],
  "lib/embedded": ["lib/engine/core", "lib/engine/redis"],
  "lib/history": ["lib/engine/core", "lib/api/contract"],
  "lib/alerts": ["lib/api/contract", "lib/history"],
  "lib/access": ["lib/api/contract", "lib/history"],
  "lib/setup": ["lib/masters/layouts", "lib/alerts", "lib/access"],
  "lib/locks": ["lib/engine/core", "lib/masters/layouts", "lib/api/contract", "lib/engine/redis", "lib/history"],
  "lib/lab": ["lib/engine/core", "lib/engine/testing", "lib/api/contract", "lib/engine/redis", "lib/embedded"],
  "lib/api/actions": [
    "lib/engine/core",
    "lib/masters/layouts",
    "lib/api/contract",
    "lib/engine/redis",
    "lib/embedded",
    "lib/history",
    "lib/alerts",
    "lib/locks",
    "lib/lab",
  ],
  "lib/web": ["lib/engine/core", "lib/api/contract", "lib/api/actions"],
  "lib/server": [
    "lib/engine/core",
    "lib/masters/layouts",
    "lib/api/contract",
    "lib/engine/redis",
    "lib/embedded",
    "lib/history",
    "lib/access",
    "lib/alerts",
    "lib/locks",
    "lib/api/actions",
    "lib/lab",
  ],
  "lib/cli": [
    "lib/engine/core",
    "lib/api/contract",
    "lib/embedded",
    "lib/history",
    "lib/access",
    "lib/api/actions",
    "lib/server",
  ],
  components: ["lib/engine/core", "lib/api/contract", "lib/web"],
  "app/api": ["lib/api/contract", "lib/server"],
  app: ["lib/api/contract", "lib/web", "lib/server", "components"],
  instrumentation: ["lib/server"],
};

/** Of these modules only types: the browser must not load what runs on the server, and `lib/setup` runs before packages are installed. */
const TYPES_ONLY: Readonly<Record<string, readonly string[]>> = {
  "lib/web": ["lib/api/actions"],
  "lib/setup": ["lib/masters/layouts", "lib/alerts", "lib/access"],
};

/** The launcher and the server must read the environment alike, and hide the same passwords: files with two readers, by the second one. */
const SHARED_FILES: Readonly<Record<string, string>> = {
  "lib/server/env.ts": "lib/config/settings.mjs",
  "lib/access/password.ts": "lib/setup/password.mjs",
  "lib/api/contract/duration.ts": "lib/config/duration.mjs",
  "lib/engine/redis/connection/node-url.ts": "lib/config/node-url.mjs",
  "lib/engine/redis/connection/file-connector.ts": "lib/config/node-files.mjs",
  "lib/engine/redis/connection/password-file.ts": "lib/config/node-files.mjs",
};

/** Folders and files a package may be imported in. Test code may use everything. */
const PACKAGE_HOMES: readonly { readonly name: RegExp; readonly homes: readonly string[] }[] = [
  { name: /^ioredis(\/|$)/, homes: ["lib/engine/redis/"] },
  { name: /^swr(\/|$)/, homes: ["lib/web/"] },
  { name: /^(node:)?child_process$/, homes: ["lib/embedded/", "lib/setup/", "lib/cli/"] },
  {
    name: /^next(\/|$)/,
    homes: ["app/", "components/", "lib/server/", "lib/setup/", "instrumentation.ts", "next.config.js"],
  },
  { name: /^@opentelemetry\//, homes: ["lib/server/telemetry/spans.ts"] },
  // Others would forget the cluster that the page shows.
  { name: /^next\/link$/, homes: ["components/ui/link.tsx"] },
  { name: /^openid-client(\/|$)/, homes: ["lib/access/"] },
  { name: /^(kysely|libsql|pg|better-sqlite3)(\/|$)/, homes: ["lib/history/"] },
];

/** The row of the table that a file belongs to; null for others, such as tests. */
export function moduleOf(path: string): string | null {
  if (path === "instrumentation.ts") return "instrumentation";
  if (path === "lib/engine/package.ts") return "lib/engine/package";
  if (path.startsWith("app/api/") || /^app\/.*\broute\.ts$/.test(path)) return "app/api";
  if (path.startsWith("app/")) return "app";
  if (path.startsWith("components/")) return "components";
  return /^lib\/(engine\/)?[^/]+(?=\/)/.exec(path)?.[0] ?? null;
}

/** What a specifier names inside the project, as a path from its root; null for packages. */
function targetOf(importer: string, specifier: string): string | null {
  if (specifier.startsWith("@/")) return specifier.slice(2);
  return specifier.startsWith(".") ? posix.join(posix.dirname(importer), specifier) : null;
}

function* projectImports(files: readonly SourceText[]) {
  for (const file of files.filter(isCode)) {
    const from = moduleOf(file.path);
    if (from === null) continue;
    for (const { specifier, start, isType } of parse(file).imports) {
      const target = targetOf(file.path, specifier);
      if (target === null) continue;
      const isShared = SHARED_FILES[file.path] === target;
      // With the slash `lib/engine/redis` belongs to its module too.
      if (!isShared)
        yield { file, from, to: moduleOf(`${target}/`), specifier, isType, target, where: at(file, start) };
    }
  }
}

/** Imports that the table does not list. */
export const importTable: Rule = (files) => {
  const problems: string[] = [];
  for (const { from, to, specifier, isType, where } of projectImports(files)) {
    const row = IMPORT_TABLE[from];
    if (row === undefined) problems.push(`${where} ${from} has no row in the import table`);
    else if (to === null) problems.push(`${where} imports "${specifier}", which is no module`);
    else if (to !== from && !row.includes(to)) problems.push(`${where} ${from} may not import ${to}`);
    else if (!isType && TYPES_ONLY[from]?.includes(to))
      problems.push(`${where} ${from} may import only types of ${to}`);
  }
  return problems;
};

/** Imports of another module past its index.ts, and of the own index.ts. */
export const indexImports: Rule = (files) => {
  const problems: string[] = [];
  for (const { from, to, specifier, target, where } of projectImports(files)) {
    const isInside = to === from;
    if (isInside && from.startsWith("lib/") && (target === from || target === `${from}/index`)) {
      problems.push(`${where} imports its own index.ts; import the file itself, as "./file"`);
    } else if (isInside && from.startsWith("lib/") && specifier.startsWith("@/")) {
      problems.push(`${where} imports a file of its own module as "${specifier}"; write "./file"`);
    } else if (!isInside && to?.startsWith("lib/") && specifier !== `@/${to}`) {
      problems.push(`${where} imports "${specifier}"; import "@/${to}"`);
    }
  }
  return problems;
};

/** Modules whose index.ts is missing or does not begin with what the module is for. `lib/setup` has main.mjs instead, the package is one file. */
export const indexComments: Rule = (files) => {
  const modules = new Set(files.filter(isCode).map((file) => moduleOf(file.path)));
  for (const name of modules) if (!name?.startsWith("lib/")) modules.delete(name);
  for (const name of ["lib/setup", "lib/engine/package"]) modules.delete(name);
  return [...modules].flatMap((name) => {
    const door = files.find((file) => file.path === `${name}/index.ts`);
    if (door === undefined) return [`${name}/index.ts:1 is missing: every module has one`];
    return /^(\/\/|\/\*)/.test(door.text) ? [] : [`${door.path}:1 must begin with a comment: what the module is for`];
  });
};

/** Packages that are imported outside their modules. */
export const packageHomes: Rule = (files) =>
  files
    .filter((file) => isCode(file) && !file.path.startsWith("test/"))
    .flatMap((file) =>
      parse(file).imports.flatMap(({ specifier, start }) =>
        PACKAGE_HOMES.filter(
          ({ name, homes }) => name.test(specifier) && !homes.some((home) => file.path.startsWith(home)),
        ).map(({ homes }) => `${at(file, start)} imports ${specifier}; only ${homes[0]} may`),
      ),
    );

/** `lib/server` must never reach a browser: it holds the connections and reads the secrets. */
export const serverOnly: Rule = (files) =>
  files
    .filter((file) => file.path === "lib/server/index.ts")
    .filter((file) => !parse(file).imports.some(({ specifier }) => specifier === "server-only"))
    .map((file) => `${file.path}:1 must import "server-only"`);
