import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

/** Bundles the command line beside the benchmark's own bundle, with which it is removed. @returns its path */
export async function bundleCommandLine(): Promise<string> {
  const root = process.cwd();
  const folder = fileURLToPath(new URL("command", import.meta.url));
  // Imported at run time, since the bundler does not work as a part of a bundle.
  const { bundle }: typeof import("@/lib/setup/bundle.mjs") = await import(
    pathToFileURL(join(root, "lib/setup/bundle.mjs")).href
  );
  await bundle(root, { command: "test/support/console/command-main.ts" }, folder);
  return join(folder, "command.mjs");
}
