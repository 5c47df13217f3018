/** Who sent a request, behind all trusted proxies. */
export interface Client {
  /** IP address. */
  readonly address: string;
  readonly protocol: "http" | "https";
  /** Host name and port in the client's address bar. */
  readonly host: string;
}

/** Reads what `identifyClient` in lib/server/http/proxies.ts has written. Headers of others are gone by then. */
export function clientOf({ headers, url }: Request): Client {
  return {
    address: headers.get("x-forwarded-for") ?? "127.0.0.1",
    protocol: headers.get("x-forwarded-proto") === "https" ? "https" : "http",
    host: headers.get("host") ?? new URL(url).host,
  };
}

/**
 * Where the browser sends a cookie.
 *
 * @param path of the requests that need it; all requests when left out
 */
export function cookiePlace(request: Request, { basePath }: { readonly basePath: string }, path = "") {
  return { path: basePath + path || "/", isSecure: clientOf(request).protocol === "https" };
}
