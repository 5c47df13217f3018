import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { build } from "vite";

const root = fileURLToPath(new URL("../../..", import.meta.url)).replace(/\/$/, "");
const PAGES = ["README.md", "docs/engine.md", "docs/recipes.md", "docs/restart-guard.md", "docs/migration.md"];

/** The programs of the engine's manual. */
export interface ManualPrograms {
  readonly names: readonly string[];
  /** Runs one of them. Programs that import `./redlock` share it. @returns its exports */
  load(name: string): Promise<Readonly<Record<string, unknown>>>;
  /** The URL of a compiled program, for a child process to import. */
  urlOf(name: string): string;
  remove(): void;
}

/**
 * Compiles the programs of the engine's manual as written: each block of TypeScript begins with the name of its file. Only the addresses of the masters are
 * replaced.
 *
 * @param urls of three masters
 */
export async function compileManual(urls: readonly string[]): Promise<ManualPrograms> {
  const manual = PAGES.map((page) => readFileSync(join(root, page), "utf8")).join("\n");
  const programs = [...manual.matchAll(/^```ts\n\/\/ ([\w.-]+)\.ts\n(.*?)^```$/gms)];
  const blocks = manual.match(/^```ts$/gm)?.length;
  if (programs.length !== blocks) throw new Error(`${blocks} blocks, of which ${programs.length} name their file`);
  // Below node_modules, where the compiled programs find their packages.
  const cache = join(root, "node_modules/.cache");
  mkdirSync(cache, { recursive: true });
  const folder = mkdtempSync(join(cache, "manual-"));
  const input: Record<string, string> = {};
  for (const [, name = "", text = ""] of programs) {
    input[name] = join(folder, `${name}.ts`);
    const own = text.replace(/redis:\/\/10\.0\.0\.([123]):6379/g, (_, number) => urls[number - 1] ?? "");
    writeFileSync(input[name], own);
  }
  const outDir = join(folder, "out");
  await build({
    root,
    configFile: false,
    logLevel: "error",
    resolve: {
      alias: [
        { find: /^redlock-console\/testing$/, replacement: `${root}/lib/engine/testing/package.ts` },
        { find: /^redlock-console\/compat$/, replacement: `${root}/lib/engine/compat/index.ts` },
        { find: /^redlock-console$/, replacement: `${root}/lib/engine/package.ts` },
        { find: /^@(?=\/)/, replacement: root },
      ],
    },
    build: { ssr: true, outDir, minify: false, target: "node26", rollupOptions: { input } },
  });
  const urlOf = (name: string): string => pathToFileURL(join(outDir, `${name}.js`)).href;
  return {
    urlOf,
    names: Object.keys(input),
    load: (name) => import(/* @vite-ignore */ urlOf(name)),
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}
