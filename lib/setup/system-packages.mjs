// Installs programs that are not npm packages, redis-server and Chromium. Only with apt as root; otherwise the user gets the command.

import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { findOnPath, runProgram, undoAtEnd } from "./children.mjs";
import { lastLines, withProgress } from "./sentences.mjs";

/** Debian runs this program to decide whether a package's service may be started. */
const SERVICE_POLICY = "/usr/sbin/policy-rc.d";
const OUR_POLICY =
  "#!/bin/sh\n# Written by Redlock Console for the time of one apt-get install; safe to delete.\nexit 101\n";
const APT_OPTIONS = ["-y", "-q", "-o", "DPkg::Lock::Timeout=120", "-o", "Acquire::Retries=2"];
/** @type {Readonly<Record<string, string>>} Units that are not named after their package. */
const UNITS = { "nginx-light": "nginx" };

/** @returns {boolean} */
export function isRoot() {
  return process.getuid?.() === 0;
}

/**
 * Which package manager this machine has, from /etc/os-release.
 *
 * @param {{ platform?: string, osRelease?: string }} [machine] this one by default
 * @returns {"apt" | "dnf" | "apk" | "brew"}
 */
export function packageManagerOf({ platform = process.platform, osRelease = readOsRelease() } = {}) {
  if (platform === "darwin") return "brew";
  const words = [...osRelease.matchAll(/^(?:ID|ID_LIKE)=["']?([^"'\n]*)/gm)].flatMap((match) => match[1].split(" "));
  if (words.includes("alpine")) return "apk";
  if (["fedora", "rhel", "centos"].some((word) => words.includes(word))) return "dnf";
  return "apt";
}

/** @returns {boolean} whether this is Debian itself, where `chromium` is a package and not a snap */
export function isDebian(osRelease = readOsRelease()) {
  return /^ID=["']?debian["']?$/m.test(osRelease);
}

function readOsRelease() {
  try {
    return readFileSync("/etc/os-release", "utf8");
  } catch {
    return ""; // Not on Linux, or a distribution without this file.
  }
}

/**
 * The commands that install a program, that for this machine first.
 *
 * @param {Record<"apt" | "dnf" | "apk" | "brew", string>} commands without sudo
 * @param {{ manager?: "apt" | "dnf" | "apk" | "brew", root?: boolean }} [machine]
 * @returns {string} several lines
 */
export function installCommands(commands, { manager = packageManagerOf(), root = isRoot() } = {}) {
  const line = (name) => (name === "brew" || root ? commands[name] : `sudo ${commands[name]}`);
  const others = Object.keys(commands).filter((name) => name !== manager);
  return [`  ${line(manager)}`, "elsewhere:", ...others.map((name) => `  ${line(name)}`)].join("\n");
}

/** @returns {boolean} whether `installWithApt` may be called */
export function canInstallWithApt() {
  return isRoot() && findOnPath(["apt-get"]) !== null;
}

/**
 * Installs the first of `packages` that is available, without starting its service.
 *
 * @param {string} what for the progress line
 * @param {readonly (readonly string[])[]} packages alternatives, best first; each is installed whole
 * @returns {Promise<string | null>} null when one was installed, otherwise the end of apt's output
 */
export function installWithApt(what, packages) {
  return withProgress(`Installing ${what} with apt-get`, async () => {
    const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
    const apt = (args) => runProgram("apt-get", [...APT_OPTIONS, ...args], { env });
    // A new container has no package lists. If the update fails, existing lists may still be sufficient.
    const update = await apt(["update"]);
    // It may exit with 0 although it fetched nothing. Its warnings are then more useful than "no such package".
    const warnings = update.output.split("\n").filter((line) => /^[EW]: /.test(line));
    let words = warnings.slice(0, 2).join("\n");
    const allowServices = forbidServices();
    try {
      for (const names of packages) {
        const { code, output } = await apt(["install", "--no-install-recommends", ...names]);
        if (code === 0) {
          await disableService(names[0]);
          return null;
        }
        if (warnings.length === 0) words = lastLines(output, 2);
      }
      return words;
    } finally {
      allowServices();
    }
  });
}

/** Prevents that Debian starts a server on port 6379. An existing policy is not changed. */
function forbidServices() {
  const isOurs = existsSync(SERVICE_POLICY) && readFileSync(SERVICE_POLICY, "utf8") === OUR_POLICY;
  if (existsSync(SERVICE_POLICY) && !isOurs) return () => undefined;
  writeFileSync(SERVICE_POLICY, OUR_POLICY, { mode: 0o755 });
  return undoAtEnd(() => rmSync(SERVICE_POLICY, { force: true }));
}

/**
 * The package also enables its service for every boot, but only the program is needed.
 *
 * @param {string} name of the package
 * @param {{ hasSystemd?: boolean, run?: typeof runProgram }} [machine] this one by default
 * @returns {Promise<void>}
 */
export async function disableService(name, { hasSystemd = existsSync("/run/systemd/system"), run = runProgram } = {}) {
  if (hasSystemd) await run("systemctl", ["disable", "--now", UNITS[name] ?? name]);
}
