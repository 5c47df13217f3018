// Requests to webhooks, the identity provider and, from a command, a running console. Node's own `fetch` ignores HTTP_PROXY, HTTPS_PROXY and NO_PROXY.

import type { Dispatcher, RequestInit as ProxiedRequestInit } from "undici";

interface ProxySettings {
  readonly httpProxy: string | null;
  readonly httpsProxy: string | null;
  readonly noProxy: string | null;
}

/** Placeholders for invalid proxies, so that undici still selects the route of each request. They are never resolved or contacted. */
const INVALID_PROXIES = { HTTP_PROXY: "https://http-proxy.invalid", HTTPS_PROXY: "https://https-proxy.invalid" };

/** A `fetch` that uses the configured proxy. Without one, undici is not loaded. */
export function createOutboundFetch({
  httpProxy,
  httpsProxy,
  noProxy,
}: ProxySettings): (url: string, init?: RequestInit) => Promise<Response> {
  if (!httpProxy && !httpsProxy) return (url, init) => fetch(url, init);
  const proxies = {
    HTTP_PROXY: parseProxyUrl("HTTP_PROXY", httpProxy),
    HTTPS_PROXY: parseProxyUrl("HTTPS_PROXY", httpsProxy),
  };
  let dispatcher: Dispatcher | undefined;
  return async (url, init) => {
    const undici = await import("undici");
    const createPool = (target: string | URL, options: object): Dispatcher => {
      const [variable] = Object.entries(INVALID_PROXIES).find(([, origin]) => origin === new URL(target).origin) ?? [];
      if (variable === undefined) return new undici.Pool(target, options);
      const message = `${variable} must be a URL such as http://proxy.example.com:3128, with any credentials percent-encoded. SOCKS is not supported. Correct it, or add the host to NO_PROXY.`;
      return new undici.Pool(target, {
        connect: (_, done) => queueMicrotask(() => done(new ProxyError(message), null)),
      });
    };
    dispatcher ??= new undici.EnvHttpProxyAgent({
      httpProxy: proxies.HTTP_PROXY,
      httpsProxy: proxies.HTTPS_PROXY,
      noProxy: noProxy ?? "",
      // Many proxies allow CONNECT only to port 443. HTTPS is still tunneled.
      proxyTunnel: false,
      // The first opens tunnels, and the second all other connections.
      clientFactory: createPool,
      factory: createPool,
    });
    try {
      return (await undici.fetch(url, { ...(init as ProxiedRequestInit), dispatcher })) as unknown as Response;
    } catch (error) {
      throw findProxyRefusal(error) ?? error;
    }
  };
}

/** Its message has no URL or credentials, so it can be shown. */
class ProxyError extends Error {
  override readonly name = "ProxyError";
}

/** Checked on use: the variable may be meant for other programs, and must not stop a console that sends nothing. */
function parseProxyUrl(variable: keyof typeof INVALID_PROXIES, text: string | null): string {
  if (!text) return "";
  const url = (text.includes("://") ? text : `http://${text}`).replace(/%(?![\da-f]{2})/gi, "%25");
  return isProxyUrl(url) ? url : INVALID_PROXIES[variable];
}

function isProxyUrl(url: string): boolean {
  // `${NAME}` is a variable that the settings file could not expand.
  if (!/^https?:\/\/[^/?#]+\/?$/i.test(url) || /\$\{\w+\}/.test(url)) return false;
  try {
    // undici decodes the credentials, and throws unless they are UTF-8.
    decodeURIComponent(url);
    return /^[\w.:[\]-]+$/.test(new URL(url).host);
  } catch {
    return false;
  }
}

/** undici reports the proxy's status only in the message of a nested cause. */
function findProxyRefusal(error: unknown): ProxyError | null {
  if (error instanceof ProxyError) return error;
  if (!(error instanceof Error)) return null;
  const status = /^Proxy [\w ]+\((\d{3})\)/.exec(error.message)?.[1];
  if (status === undefined) return findProxyRefusal(error.cause);
  const advice = ["401", "407"].includes(status) ? " Check the credentials in HTTPS_PROXY or HTTP_PROXY." : "";
  return new ProxyError(`The proxy responded with HTTP status ${status}.${advice}`);
}
