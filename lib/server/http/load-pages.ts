// Next evaluates a page's modules at its first visit, which blocks the process for about a second. Its own preloading
// only reads some of the files. It has no public way to do the rest, so this file depends on the format of its build.

import { createRequire } from "node:module";
import { join } from "node:path";

/** A segment of a route, with the segments below it and a loader for each of its files, such as the layout. */
type LoaderTree = readonly [
  segment: string,
  children: Record<string, LoaderTree>,
  files: Record<string, readonly [load: () => unknown, path: string] | object>,
];

interface BuiltPage {
  readonly routeModule: { readonly userland: { readonly loaderTree: LoaderTree } };
  readonly __next_app__: { loadChunk(file: string): Promise<void>; require(id: number): unknown };
}

interface BuiltRoute {
  readonly routeModule: { ensureUserland(): Promise<void> };
}

/** Lists the client components of a page, which the server renders too. */
interface ClientManifest {
  readonly ssrModuleMapping: Record<string, { readonly "*": { readonly id: number; readonly chunks: string[] } }>;
}

/**
 * Evaluates the modules of every page and API route, without rendering anything.
 *
 * @param root the project's folder, built
 */
export async function loadPages(root: string): Promise<void> {
  const manifestFile = join(root, ".next/server/app-paths-manifest.json");
  const load = createRequire(manifestFile);
  for (const [name, file] of Object.entries<string>(load(manifestFile))) {
    const built: BuiltPage & BuiltRoute = await load(`./${file}`);
    if (name.endsWith("/route")) {
      await built.routeModule.ensureUserland();
      continue;
    }
    await loadServerComponents(built.routeModule.userland.loaderTree);
    // This file adds the page's manifest to a global variable.
    load(`./app${name}_client-reference-manifest.js`);
    await loadClientComponents(built, Reflect.get(globalThis, "__RSC_MANIFEST")[name]);
  }
}

async function loadServerComponents([, children, files]: LoaderTree): Promise<void> {
  for (const file of Object.values(files)) if (Array.isArray(file)) await file[0]();
  for (const child of Object.values(children)) await loadServerComponents(child);
}

async function loadClientComponents({ __next_app__: modules }: BuiltPage, manifest: ClientManifest): Promise<void> {
  for (const { "*": component } of Object.values(manifest.ssrModuleMapping)) {
    for (const chunk of component.chunks) await modules.loadChunk(chunk);
    await modules.require(component.id);
  }
}
