import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { createRunnableDevEnvironment, type Plugin, type RunnableDevEnvironment, resolveConfig } from "vite";
import { generateLuaModules } from "@/lib/setup/generate-lua.mjs";

type Stage = typeof import("./stage");
type RealStage = typeof import("./real-stage");

/** One change of a file below `lib`. The old text must occur once. */
export type Edit = readonly [file: string, old: string, replacement: string];

const root = fileURLToPath(new URL("../../..", import.meta.url)).replace(/\/$/, "");

/**
 * The simulated stage over an engine with these edits in it, none for the engine as it is.
 *
 * @throws Error when the text of an edit no longer occurs exactly once: the mutant has outlived the code it was about
 */
export function loadStage(edits: readonly Edit[]): Promise<Stage> {
  return load("stage.ts", edits);
}

/** As `loadStage`, for real servers. */
export function loadRealStage(edits: readonly Edit[]): Promise<RealStage> {
  return load("real-stage.ts", edits);
}

const COLLECTOR = `${root}/test/tools/mutants/collected-tests.ts`;

/** The edits of the module that is being loaded, and those that were found in the source. */
let wanted: readonly Edit[] = [];
let made = new Set<Edit>();
/** Generated from the edited Lua; empty when no edit concerns Lua. */
let luaModules = new Map<string, string>();

const mutate: Plugin = {
  name: "mutate",
  enforce: "pre",
  transform(source, id) {
    const collected = id === COLLECTOR ? source : source.replace('from "vitest"', `from "${COLLECTOR}"`);
    return luaModules.get(id) ?? applyEdits(id, collected);
  },
};

function applyEdits(path: string, source: string): string {
  const own = wanted.filter(([file]) => path === pathOf(file));
  return own.reduce((text, edit) => {
    const [file, old, replacement] = edit;
    if (text.split(old).length !== 2) throw new Error(`not exactly once in ${file}: ${old}`);
    made.add(edit);
    return text.replace(old, () => replacement);
  }, source);
}

const pathOf = (file: string) => `${root}/lib/${file}`;

/** One for all mutants: most of the work is to compile the files that are the same in all of them. */
let compiler: Promise<RunnableDevEnvironment> | null = null;

async function startCompiler(): Promise<RunnableDevEnvironment> {
  const environments = {
    mutants: { consumer: "server", dev: { moduleRunnerTransform: true }, resolve: { external: true } },
  } as const;
  const options = {
    root,
    configFile: false,
    envFile: false,
    logLevel: "error",
    environments,
    oxc: { target: "node26" },
  } as const;
  const config = await resolveConfig({ ...options, resolve: { alias: { "@": root } }, plugins: [mutate] }, "serve");
  const environment = createRunnableDevEnvironment("mutants", config, { hot: false, runnerOptions: { hmr: false } });
  await environment.init();
  return environment;
}

/** They share a compiler, so one is loaded after the other. */
let loaded: Promise<unknown> = Promise.resolve();

function load<Module>(entry: string, edits: readonly Edit[]): Promise<Module> {
  const own = loaded.then(() => loadNow<Module>(entry, edits));
  loaded = own.catch(() => undefined);
  return own;
}

async function loadNow<Module>(entry: string, edits: readonly Edit[]): Promise<Module> {
  compiler ??= startCompiler();
  const { moduleGraph, runner } = await compiler;
  const invalidate = (paths: readonly string[]): void => {
    for (const path of paths) {
      for (const module of moduleGraph.getModulesByFile(path) ?? []) moduleGraph.invalidateModule(module);
    }
  };
  const previous = [...wanted.map(([file]) => pathOf(file)), ...luaModules.keys()];
  wanted = edits;
  made = new Set();
  invalidate(previous);
  luaModules = edits.some(([file]) => file.endsWith(".lua"))
    ? generateLuaModules((path) => applyEdits(path, readFileSync(path, "utf8")))
    : new Map();
  invalidate([...edits.map(([file]) => pathOf(file)), ...luaModules.keys()]);
  runner.clearCache();
  const module: Module = await runner.import(`${root}/test/tools/mutants/${entry}`);
  const missed = edits.find((edit) => !made.has(edit));
  if (missed !== undefined) throw new Error(`${missed[0]} was never loaded`);
  return module;
}
