import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { freeBasePath } from "./build-path.mjs";
import { bundleDemonstrationClient, bundleLabClient } from "./bundle.mjs";
import { runProgram } from "./children.mjs";
import { lastLines, SetupError, withProgress } from "./sentences.mjs";

/** The sources of a build. Other files may change without a new build. */
export const SOURCES = [
  "app",
  "components",
  "lib",
  "public",
  "instrumentation.ts",
  "next.config.js",
  "package-lock.json",
  "package.json",
  "tsconfig.json",
];
const BUILD_ID = ".next/BUILD_ID";
const STAMP = ".next/setup-sources-sha256";
const OUTPUT_LINES = 40;

/**
 * A `local` build takes less time. A `release` build is minified, and has the files from which the package is made.
 *
 * @typedef {"local" | "release"} BuildKind
 */

/**
 * Builds the pages, unless the existing build was made from the same sources. A release build serves as a local one.
 *
 * @param {string} root the project's folder
 * @param {{ kind?: BuildKind, force?: boolean, build?: typeof runBuild }} [options]
 * @returns {Promise<void>}
 * @throws {SetupError} the build failed
 */
export async function ensureBuild(root, { kind = "local", force = false, build = runBuild } = {}) {
  const sources = fingerprintOf(root);
  if (!force && (isBuilt(root, `${sources} ${kind}`) || isBuilt(root, `${sources} release`))) return;
  discard(root);
  await withProgress("Building the pages", async () => {
    const { code, output } = await build(root, kind);
    if (code === 0) return;
    // Next writes BUILD_ID before the last steps, so it also exists after a failed build.
    discard(root);
    throw new SetupError(buildSentence(output));
  });
  // The hash from before the build, so that an edit during it leads to a new build at the next start.
  writeFileSync(join(root, STAMP), `${sources} ${kind}\n`);
}

/**
 * A hash of the names and contents of the sources. File times would miss a removed file, and change with every `git checkout`.
 *
 * @param {string} root
 * @param {readonly string[]} [sources] files and folders below it
 * @returns {string}
 */
export function fingerprintOf(root, sources = SOURCES) {
  const hash = createHash("sha256");
  for (const source of sources) {
    for (const path of filesOf(root, source)) {
      const content = readFileSync(join(root, path));
      hash.update(`${path}\n${content.length}\n`).update(content);
    }
  }
  return hash.digest("hex");
}

/** All files at or below `path`, in an order that does not depend on the disk. */
function filesOf(root, path) {
  const stats = statSync(join(root, path), { throwIfNoEntry: false });
  if (stats === undefined || basename(path).startsWith(".")) return []; // Temporary files of editors.
  if (stats.isFile()) return [path];
  const names = readdirSync(join(root, path)).sort();
  return names.flatMap((name) => filesOf(root, `${path}/${name}`));
}

/** @returns {boolean} whether the build in `root` is complete and has this stamp */
function isBuilt(root, stamp) {
  try {
    return existsSync(join(root, BUILD_ID)) && readFileSync(join(root, STAMP), "utf8").trim() === stamp;
  } catch {
    return false; // No stamp: built by another program, or incompletely.
  }
}

function discard(root) {
  try {
    for (const file of [STAMP, BUILD_ID]) rmSync(join(root, file), { force: true });
  } catch (error) {
    throw new SetupError(
      `Cannot write to ${join(root, ".next")} (${error.code}), where the pages are built. ` +
        "Take ownership of the directory (for example `sudo chown -R $(id -un) .`), then retry.",
    );
  }
}

/** @param {string} root @param {BuildKind} kind @returns {Promise<{ code: number, output: string }>} */
async function runBuild(root, kind) {
  const built = await runNextBuild(root, kind);
  if (built.code !== 0) return built;
  freeBasePath(root);
  // After the build, which clears the folder.
  await Promise.all([bundleLabClient(root), bundleDemonstrationClient(root)]);
  return built;
}

function runNextBuild(root, kind) {
  // next.config.js reads CONSOLE_BUILD_KIND.
  const env = { ...process.env, NODE_ENV: "production", NEXT_TELEMETRY_DISABLED: "1", CONSOLE_BUILD_KIND: kind };
  return runProgram(process.execPath, [join(root, "node_modules/next/dist/bin/next"), "build"], { cwd: root, env });
}

function buildSentence(output) {
  if (/\b(EACCES|EPERM|EROFS)\b/.test(output)) {
    return `The pages could not be built: permission denied.\n${lastLines(output, 3)}`;
  }
  return `The pages could not be built (\`next build\` failed). Output:\n${lastLines(output, OUTPUT_LINES)}`;
}
