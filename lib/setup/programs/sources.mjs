// @ts-check
// Unpacks packages into a folder, with the package manager's own sources and signature checks. Nothing is installed.

import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findOnPath, runProgram } from "../children.mjs";
import { lastLines, SetupError } from "../sentences.mjs";

/**
 * @typedef {object} Source
 * @property {string} name
 * @property {(root: string, scratch: string) => Promise<void>} unpack creates `root`. The downloads of one start share `scratch`
 */

const STEP_TIMEOUT_MS = 15 * 60_000;
const OUTPUT_LINES = 4;

/** For root, the system's hooks would change its caches. Only a file can clear a list. */
const APT_CONFIG = `#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
#clear APT::Update::Post-Invoke-Stats;
#clear APT::Install;
#clear AptCli::Hooks;
#clear DPkg;
Debug::NoLocking "true";
Acquire::Languages "none";
Acquire::Retries "1";
Acquire::http::Timeout "30";
Dir::Cache::pkgcache "pkgcache.bin";
Dir::Cache::srcpkgcache "";
`;

/**
 * @param {import("./table.mjs").Program} program
 * @returns {Source | null} the best that this machine has
 */
export function sourceOf({ apt, conda }) {
  if (apt && findOnPath(["apt-get"]) && findOnPath(["dpkg-deb"]))
    return { name: "apt", unpack: (root, scratch) => unpackWithApt(apt, root, scratch) };
  // Often only a shell function, whose set-up exports these variables.
  const client = findOnPath(["micromamba", "mamba", "conda"]) || process.env.MAMBA_EXE || process.env.CONDA_EXE;
  if (!conda || !client) return null;
  return {
    name: "conda-forge",
    async unpack(root, scratch) {
      const args = ["create", "-y", "-q", "-p", root, "--override-channels", "-c", "conda-forge", conda];
      const problem = await attempt(client, args, { CONDA_PKGS_DIRS: join(scratch, "conda") });
      if (problem !== null) throw new SetupError(problem);
    },
  };
}

/**
 * apt reads the system's list of installed packages, so it downloads only the dependencies that are missing.
 *
 * @param {readonly (readonly string[])[]} alternatives
 * @param {string} root
 * @param {string} scratch
 */
async function unpackWithApt(alternatives, root, scratch) {
  const [lists, archives, config] = [join(scratch, "lists"), join(scratch, "archives"), join(scratch, "apt.conf")];
  const places = {
    "State::lists": lists,
    "State::extended_states": join(scratch, "extended_states"),
    Cache: scratch,
    "Cache::archives": archives,
    Log: scratch,
  };
  const options = [
    "-qq",
    "-c",
    config,
    ...Object.entries(places).flatMap(([key, path]) => ["-o", `Dir::${key}=${path}`]),
  ];
  const problems = [];
  if (!existsSync(lists)) {
    mkdirSync(join(lists, "partial"), { recursive: true });
    writeFileSync(config, APT_CONFIG);
    console.error("  Reading the package lists");
    // One unreachable source does not matter if another has the packages.
    problems.push(await attempt("apt-get", [...options, "-o", "APT::Update::Error-Mode=any", "update"]));
  }
  for (const packages of alternatives) {
    rmSync(archives, { recursive: true, force: true });
    mkdirSync(join(archives, "partial"), { recursive: true });
    const install = [...options, "install", "--download-only", "--reinstall", "--no-install-recommends", ...packages];
    const problem = await attempt("apt-get", install);
    const files = readdirSync(archives).filter((file) => file.endsWith(".deb"));
    problems.push(problem);
    if (problem !== null || files.length === 0) continue;
    console.error(`  Unpacking ${files.length} ${files.length === 1 ? "package" : "packages"}`);
    for (const file of files) {
      const failure = await attempt("dpkg-deb", ["-x", join(archives, file), root]);
      if (failure !== null) throw new SetupError(failure);
    }
    return;
  }
  throw new SetupError(problems.find((problem) => problem !== null) ?? "No source of apt has its packages.");
}

/**
 * @param {string} command
 * @param {readonly string[]} args
 * @param {Readonly<Record<string, string>>} [variables]
 * @returns {Promise<string | null>} why it failed; null if it did not
 */
async function attempt(command, args, variables) {
  const env = { ...process.env, LC_ALL: "C", ...variables };
  const deadline = performance.now() + STEP_TIMEOUT_MS;
  const { code, output } = await runProgram(command, args, { env, limitMs: STEP_TIMEOUT_MS });
  if (code === 0) return null;
  if (performance.now() >= deadline) return `${command} did not finish within ${STEP_TIMEOUT_MS / 60_000} minutes.`;
  return lastLines(output, OUTPUT_LINES) || `${command} exited with code ${code}.`;
}
