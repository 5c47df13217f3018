import { findOnPath } from "../children.mjs";

/**
 * How a user runs the installed console. The container image has no npx. Without `--no-install`, npx in another folder
 * would download and run whatever package has that name.
 *
 * @param {string} [path] the value of PATH
 * @param {string} [script] the file that this process was started with
 * @returns {string} the first words of a shell command
 */
export function findCliProgram(path = process.env.PATH, script = process.argv[1]) {
  if (findOnPath(["npx", "npx.cmd"], path) !== null) return "npx --no-install redlock-console";
  if (findOnPath(["redlock-console"], path) !== null) return "redlock-console";
  return /^[\w@+./-]+$/.test(script) ? script : `'${script.replaceAll("'", "'\\''")}'`;
}
