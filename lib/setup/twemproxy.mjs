import { findOnPath } from "./children.mjs";
import { canInstallWithApt, installWithApt } from "./system-packages.mjs";

/**
 * Installs twemproxy for the soak tests where apt is available. Elsewhere its test is skipped.
 *
 * @returns {Promise<void>}
 */
export async function ensureTwemproxy() {
  if (findTwemproxy() === null && canInstallWithApt()) await installWithApt("twemproxy", [["nutcracker"]]);
}

/** @returns {string | null} absolute path */
export function findTwemproxy() {
  return findOnPath(["nutcracker"], `${process.env.PATH}:/usr/sbin`);
}
