let shown: string | null | undefined;
/** The cluster in requests of a page whose address names none. */
let implied: string | null = null;

/**
 * The cluster in the address with which this page was loaded; null for a console without several. It never changes: another cluster is another
 * page load, so caches, streams and open dialogs always belong to this one.
 */
export function clusterOfPage(): string | null {
  // The server has no `location` when it renders a page.
  shown ??= new URLSearchParams(globalThis.location?.search).get("cluster");
  return shown;
}

/**
 * Makes further requests name the cluster `main`. A page without a cluster in its address was loaded while that was the
 * only one, and must keep showing it after someone saves a connection.
 */
export function nameMainCluster(): void {
  implied = "main";
}

/** @param path with or without a query and a hash @param cluster null leaves the path as it is */
export function withCluster(path: string, cluster: string | null): string {
  if (cluster === null) return path;
  const [, start = "", hash = ""] = /^([^#]*)(.*)$/s.exec(path) ?? [];
  return `${start}${start.includes("?") ? "&" : "?"}cluster=${encodeURIComponent(cluster)}${hash}`;
}

/** The address of a request or a stream, with the cluster that this page shows. @param path as `/api/v1/locks` */
export function addressOf(path: string): string {
  const namesCluster = /[?&]cluster=/.test(path);
  return belowProxy(withCluster(path, clusterOfPage() ?? (namesCluster ? null : implied)));
}

/**
 * The address of a page or of the API below the path of the proxy, if there is one. `next/link` and the router do this by themselves.
 *
 * @param path as `/locks`
 */
export function belowProxy(path: string): string {
  return `${process.env.REDLOCK_BASE_PATH ?? ""}${path}`;
}
