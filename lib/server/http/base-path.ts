// REDLOCK_BASE_PATH: the path below which a proxy offers the console.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { BootError } from "../env";

/**
 * Refuses a path that begins like one of the console's own, such as /locks: the same address would mean different pages with a proxy that removes the
 * path and with one that does not.
 *
 * @param root the project's folder, built
 * @throws BootError
 */
export function refuseOwnPath(root: string, basePath: string): void {
  if (basePath === "") return;
  const routes: Record<string, string> = JSON.parse(
    readFileSync(join(root, ".next/app-path-routes-manifest.json"), "utf8"),
  );
  const first = basePath.split("/")[1];
  if (!Object.values(routes).some((route) => route.split("/")[1] === first)) return;
  throw new BootError(
    `REDLOCK_BASE_PATH is ${basePath}, but the console has a page /${first}. Choose another, such as /locks-console.`,
  );
}

/**
 * The URL of a request without the path.
 *
 * @param url as the client or a proxy sent it
 * @param basePath begins with a slash; "" for none
 */
export function removeBasePath(url: string, basePath: string): string {
  if (basePath === "" || !/^(\/|\?|$)/.test(url.slice(basePath.length)) || !url.startsWith(basePath)) return url;
  const rest = url.slice(basePath.length);
  return rest.startsWith("/") ? rest : `/${rest}`;
}

/**
 * The opposite, for Next: it answers only below the path, and `/path/` with a redirect to `/path`, which some proxies redirect back.
 *
 * @param url without the path
 */
export function addBasePath(url: string, basePath: string): string {
  if (basePath === "" || !url.startsWith("/")) return url;
  return basePath + url.replace(/^\/(?=\?|$)/, "");
}
