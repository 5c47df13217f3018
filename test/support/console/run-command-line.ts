import { main } from "@/lib/cli";

/** Runs a command as in a checkout whose pages are not built. */
export function runCommandLine(args: readonly string[]): Promise<number> {
  const prepare = () => Promise.reject(new Error("This program only runs commands."));
  return main(args, { root: process.cwd(), installed: false, dev: false, prepare });
}
