// With several clusters the address of each page names its cluster. Before Next, since Next could redirect only after it has sent a part of a page.

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Config } from "@/lib/config";
import { getConsoleHandle } from "./console-handle";

/** The page about all clusters. */
const OVERVIEW = "/clusters";
const NO_PAGES = /^\/(api|_next|login|metrics|healthz|readyz)(\/|$)/;

/**
 * Redirects a browser that opens a page without a cluster: the first page leads to all clusters, others to the same page for the first one that
 * the person may use.
 *
 * @param page path and query without REDLOCK_BASE_PATH
 * @returns whether it was answered
 */
export async function redirectToCluster(
  request: IncomingMessage,
  response: ServerResponse,
  page: string,
  { clusters, basePath }: Config,
): Promise<boolean> {
  const { pathname, searchParams } = new URL(page, "http://localhost");
  const isPage = request.headers.accept?.includes("text/html") && !NO_PAGES.test(pathname) && pathname !== OVERVIEW;
  if (!isPage || request.method !== "GET") return false;
  const asked = searchParams.get("cluster");
  const ids = (await getConsoleHandle()?.listClusters()) ?? [];
  if ((clusters === null && ids.length <= 1) || ids.includes(asked ?? "")) return false;
  const permitted = (await getConsoleHandle()?.clustersFor(request.headers)) ?? [];
  searchParams.set("cluster", permitted[0] ?? ids[0] ?? "");
  const location = pathname === "/" || asked ? OVERVIEW : `${pathname}?${searchParams}`;
  response.writeHead(307, { location: basePath + location, "cache-control": "no-store" }).end();
  return true;
}
