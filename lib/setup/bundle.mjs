// Node cannot load this project's TypeScript, so separate programs are bundled first.

import { mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

/** Packages that load their own files. A bundle finds them in the `node_modules` of a folder above it. */
const EXTERNAL = ["next"];

/**
 * Bundles programs together with their packages.
 *
 * @param {string} root the project's folder, its packages installed
 * @param {Readonly<Record<string, string>>} programs source files below it, by the names of their bundles without `.mjs`
 * @param {string} outDir
 * @returns {Promise<void>}
 */
export async function bundle(root, programs, outDir) {
  const { build } = await import("vite");
  const input = Object.fromEntries(Object.entries(programs).map(([name, file]) => [name, join(root, file)]));
  await build({
    root,
    configFile: false,
    logLevel: "error",
    // Outside Next the package server-only would throw.
    resolve: { alias: { "@": root, "server-only": join(root, "node_modules", "server-only", "empty.js") } },
    ssr: { noExternal: true, external: EXTERNAL },
    build: {
      ssr: true,
      outDir,
      copyPublicDir: false,
      minify: false,
      target: "node26",
      // Without hashes in the names, an upgrade replaces the entries of Node's compile cache instead of adding to them.
      rollupOptions: { input, output: { entryFileNames: "[name].mjs", chunkFileNames: "assets/[name].js" } },
    },
  });
}

/**
 * Bundles the command line and the HTTP server to `main.mjs`.
 *
 * @param {string} root the project's folder, its packages installed
 * @param {string} outDir
 * @returns {Promise<void>}
 */
export function bundleCli(root, outDir) {
  return bundle(root, { main: "lib/cli/index.ts" }, outDir);
}

/**
 * Bundles the client of the Quorum Lab, a separate process, to the path where the lab expects it.
 *
 * @param {string} root the project's folder, its packages installed
 * @returns {Promise<string>} the file
 */
export function bundleLabClient(root) {
  return bundleClient(root, "lab-client", "lib/lab/client-main.ts");
}

/**
 * The same for the processes of the demonstration.
 *
 * @param {string} root
 * @returns {Promise<string>} the file
 */
export function bundleDemonstrationClient(root) {
  return bundleClient(root, "demonstration-client", "lib/lab/demonstration-main.ts");
}

/**
 * @param {string} root
 * @param {string} name
 * @param {string} source
 */
async function bundleClient(root, name, source) {
  const folder = join(root, ".next");
  mkdirSync(folder, { recursive: true });
  const outDir = mkdtempSync(join(folder, `${name}-`));
  try {
    await bundle(root, { client: source }, outDir);
    const file = join(folder, `${name}.mjs`);
    // Atomic, so that a console that starts a client now gets a complete file.
    renameSync(join(outDir, "client.mjs"), file);
    return file;
  } finally {
    rmSync(outDir, { recursive: true, force: true });
  }
}
