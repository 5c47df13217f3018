// REDLOCK_BASE_PATH: the path below which a proxy offers the console.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SetupError } from "../../setup/sentences.mjs";

/**
 * @param {string | null} text
 * @param {string[]} errors gets a sentence when it is wrong
 * @returns {string} begins with a slash; "" for none
 */
export function readBasePath(text, errors) {
  const path = `/${(text ?? "").replace(/^\/+|\/+$/g, "")}`;
  if (path === "/") return "";
  if (/^(\/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)+$/.test(path)) return path;
  errors.push(`REDLOCK_BASE_PATH is "${text}": write a path of letters, digits and dashes, such as /locks-console.`);
  return "";
}

/**
 * Refuses a path that begins like one of the console's own, such as /locks: the same address would mean different pages with a proxy that removes the
 * path and with one that does not.
 *
 * @param {string} root the project's folder, built
 * @param {string} basePath
 * @throws {SetupError}
 */
export function refuseOwnPath(root, basePath) {
  if (basePath === "") return;
  const routes = JSON.parse(readFileSync(join(root, ".next/app-path-routes-manifest.json"), "utf8"));
  const first = basePath.split("/")[1];
  if (!Object.values(routes).some((route) => route.split("/")[1] === first)) return;
  throw new SetupError(
    `REDLOCK_BASE_PATH is ${basePath}, but the console has a page /${first}. Choose another, such as /locks-console.`,
  );
}

/**
 * The URL of a request without the path.
 *
 * @param {string} url as the client or a proxy sent it
 * @param {string} basePath begins with a slash; "" for none
 * @returns {string}
 */
export function removeBasePath(url, basePath) {
  if (basePath === "" || !/^(\/|\?|$)/.test(url.slice(basePath.length)) || !url.startsWith(basePath)) return url;
  const rest = url.slice(basePath.length);
  return rest.startsWith("/") ? rest : `/${rest}`;
}

/**
 * The opposite, for Next: it answers only below the path, and `/path/` with a redirect to `/path`, which some proxies redirect back.
 *
 * @param {string} url without the path
 * @param {string} basePath
 * @returns {string}
 */
export function addBasePath(url, basePath) {
  if (basePath === "" || !url.startsWith("/")) return url;
  return basePath + url.replace(/^\/(?=\?|$)/, "");
}
