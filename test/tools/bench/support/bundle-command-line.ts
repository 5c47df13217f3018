import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

/**
 * Packs the command line as `npm run package` does, beside the benchmark's own bundle, with which it is removed.
 *
 * @returns the path of its launcher
 */
export async function bundleCommandLine(): Promise<string> {
  const root = process.cwd();
  const folder = fileURLToPath(new URL("command", import.meta.url));
  // Imported at run time, since the bundler does not work as a part of a bundle.
  const { makeCommandLine }: typeof import("@/lib/setup/package/make.mjs") = await import(
    pathToFileURL(join(root, "lib/setup/package/make.mjs")).href
  );
  await makeCommandLine(root, folder, "0.0.0");
  return join(folder, "lib/setup/launcher/main.cjs");
}
