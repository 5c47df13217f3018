import { createHash } from "node:crypto";
import { accessSync, constants, existsSync, lstatSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { findOnPath, runProgram } from "./children.mjs";
import { SetupError, withProgress } from "./sentences.mjs";

/** @typedef {"product" | "all"} Scope the packages of the root package.json, or also those of test/package.json */

/** Has the scope and the lockfile's hash of the last complete install. */
const STAMP = "node_modules/.installed";
/** npm's settings for the connection to the registry. The others in the environment belong to the npm that started this process. */
const NPM_SETTINGS_KEPT =
  /^npm_config_(registry|proxy|http_proxy|https_proxy|noproxy|no_proxy|cafile|ca|strict_ssl|cache|offline|prefer_offline|userconfig|globalconfig|_.*|.*:.*)$/i;
const INSTALL_OPTIONS = [
  ...["--include=dev", "--include=optional", "--no-audit", "--no-fund", "--loglevel=error"],
  // By default npm waits many minutes for a dead connection.
  ...["--fetch-retries=2", "--fetch-retry-mintimeout=1000", "--fetch-retry-maxtimeout=5000", "--fetch-timeout=60000"],
];
/** npm names the cause first. After `EUSAGE` it prints its whole help. */
const ERROR_LINES_MAX = 30;
const NETWORK_CODES =
  /\b(ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|ETIMEDOUT|ERR_SOCKET_TIMEOUT|ENETUNREACH|EHOSTUNREACH|EPROTO)\b/;

/**
 * Installs packages in the versions of package-lock.json, unless they are there already.
 *
 * @param {string} root the project's folder
 * @param {Scope} scope
 * @returns {Promise<void>}
 * @throws {SetupError} no network, no permission, no space, no npm
 */
export async function ensureDependencies(root, scope) {
  if (isInstalled(root, scope)) return;
  requireOwnFolder(join(root, "node_modules"));
  requireWritable(root);
  // Unlike `npm ci`, this keeps the installed packages, which a running console may be using.
  if (isInstalled(root, "product"))
    await install(root, "Adding the packages for checks and tests", ["install", "--no-save", "--package-lock"]);
  else
    await install(
      root,
      "Installing dependencies from package-lock.json",
      scope === "all" ? ["ci"] : ["ci", "--workspaces=false"],
    );
  writeFileSync(join(root, STAMP), toStamp(root, scope));
}

/** @param {string} root @param {Scope} scope @returns {boolean} */
export function isInstalled(root, scope) {
  const file = join(root, STAMP);
  return existsSync(file) && [toStamp(root, scope), toStamp(root, "all")].includes(readFileSync(file, "utf8"));
}

/** @param {string} root @param {Scope} scope @returns {string} */
function toStamp(root, scope) {
  const lockfile = readFileSync(join(root, "package-lock.json"));
  // npm leaves out the optional packages that are for another platform.
  return `${scope} ${process.platform} ${process.arch} ${createHash("sha256").update(lockfile).digest("hex")}`;
}

/** @param {string} root @param {string} title of the progress lines @param {readonly string[]} command of npm */
function install(root, title, command) {
  return withProgress(title, async () => {
    const { code, output } = await runNpm(root, [...command, ...INSTALL_OPTIONS]);
    if (code !== 0) throw new SetupError(installSentence(output));
  });
}

/** `npm ci` empties node_modules first. Behind a link that would be the folder of another project. */
function requireOwnFolder(folder) {
  if (!lstatSync(folder, { throwIfNoEntry: false })?.isSymbolicLink() || !existsSync(folder)) return;
  throw new SetupError(
    `${folder} is a link to ${realpathSync(folder)}, which does not match this project's dependencies. ` +
      "Remove the link and retry to install them here.",
  );
}

function requireWritable(root) {
  for (const folder of [root, join(root, "node_modules")]) {
    if (!existsSync(folder)) continue;
    try {
      accessSync(folder, constants.W_OK);
    } catch (error) {
      throw new SetupError(
        `Cannot write to ${folder} (${error.code}) to install dependencies. ` +
          "Take ownership of the directory (for example `sudo chown -R $(id -un) .`), or copy the project to a writable one.",
      );
    }
  }
}

/**
 * @param {string} root the project's folder
 * @param {readonly string[]} args
 * @returns {ReturnType<typeof runProgram>}
 */
export function runNpm(root, args) {
  const options = { cwd: root, env: npmEnvironment(process.env) };
  const script = process.env.npm_execpath ?? "";
  if (script.endsWith("npm-cli.js") && existsSync(script))
    return runProgram(process.execPath, [script, ...args], options);
  const npm = findOnPath(["npm"], `${process.env.PATH ?? ""}:${dirname(process.execPath)}`);
  if (npm === null) {
    throw new SetupError("npm is not on the PATH. Install it with Node (https://nodejs.org), then retry.");
  }
  return runProgram(npm, args, options);
}

/**
 * The environment for another npm, without the variables that the current npm has set for its scripts.
 *
 * @param {Record<string, string | undefined>} env
 * @returns {Record<string, string | undefined>}
 */
export function npmEnvironment(env) {
  const isOfOuterNpm = (name) => /^npm_/i.test(name) && !NPM_SETTINGS_KEPT.test(name);
  return Object.fromEntries(Object.entries(env).filter(([name]) => !isOfOuterNpm(name)));
}

/**
 * The message for a failed install.
 *
 * @param {string} output of npm
 * @returns {string}
 */
export function installSentence(output) {
  const lines = output
    .split("\n")
    .map((line) => line.replace(/^npm (error|ERR!) ?/, ""))
    .filter((line) => line.trim() !== "" && !/A complete log of this run|^\s*\S+\.log\s*$/.test(line));
  const log = /(\S+\.log)\s*$/m.exec(output)?.[1];
  const tail = ["npm output:", ...lines.slice(0, ERROR_LINES_MAX), ...(log ? [`npm log: ${log}`] : [])].join("\n");
  const network = NETWORK_CODES.exec(output)?.[1];
  if (network !== undefined) {
    return (
      `Dependencies could not be downloaded: the npm registry cannot be reached (${network}). Check the network and, behind ` +
      `a proxy, HTTPS_PROXY or \`npm config get registry\`, then retry.\n${tail}`
    );
  }
  if (/\b(EACCES|EPERM|EROFS)\b/.test(output)) {
    return `npm has no write permission. Take ownership of this directory and the npm cache (\`npm config get cache\`), then retry.\n${tail}`;
  }
  if (/\bENOSPC\b/.test(output))
    return `The disk is full: dependencies need up to 1.3 GB. Free disk space, then retry.\n${tail}`;
  return `Dependencies could not be installed. Fix the npm error below, then retry.\n${tail}`;
}
