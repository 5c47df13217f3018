// Handles requests before Next gets them.

import { randomUUID } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { isIP } from "node:net";
import { type Config, explainMissingLogin } from "@/lib/config";
import { isLoopback } from "@/lib/contract";
import { getConsoleHandle } from "./console-handle";

const REQUEST_ID_HEADER = "x-request-id";
/** Long enough for every tracing system, and without characters that could forge a line of the log. */
const REQUEST_ID = /^[A-Za-z0-9._-]{1,128}$/;
/** The possible methods of a route. Next answers others with an empty page, or TRACE with an internal error. */
const METHODS = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];
/** A restart of the console takes some seconds. */
const RETRY_AFTER_S = 5;
/** These only report that the console is running, so a probe may use any host name. */
const PROBES = /^\/(healthz|readyz)(\?|$)/;
const FORWARDING_HEADER = /^(forwarded$|x-forwarded-|x-real-ip$)/;
/** Everything that is no page of the console, or can be seen without a login. */
const NO_PAGE = /^\/(_|(api|login|healthz|readyz|metrics|icon\.svg)([/?]|$))/;

/**
 * Sets the id of the request, and of its answer, including answers that Next makes itself, such as redirects. A valid id from the client is
 * kept.
 */
export function setRequestId(request: IncomingMessage, response: ServerResponse): void {
  const given = String(request.headers[REQUEST_ID_HEADER] ?? "");
  const id = REQUEST_ID.test(given) ? given : randomUUID();
  request.headers[REQUEST_ID_HEADER] = id;
  response.setHeader(REQUEST_ID_HEADER, id);
}

/**
 * Writes into a header which page is requested: a page of Next cannot read its own address.
 *
 * @param request without the path of a proxy
 * @returns path and query, without the parameter that the router of Next adds
 */
export function notePage(request: IncomingMessage): string {
  const page = (request.url ?? "/").replace(/([?&])_rsc=[^&]*&?/, "$1").replace(/[?&]$/, "");
  request.headers["x-page"] = page;
  return page;
}

/** Whether a request for a page needs a login first. The page itself checks this again, and the API checks each request. */
export async function mustLogIn({ method = "", headers }: IncomingMessage, page: string): Promise<boolean> {
  if (!["GET", "HEAD"].includes(method) || NO_PAGE.test(page)) return false;
  return (await getConsoleHandle()?.clustersFor(headers)) === null;
}

/** @param page to open after the login */
export function leadToLogin(response: ServerResponse, basePath: string, page: string): void {
  const location = `${basePath}/login?next=${encodeURIComponent(page)}`;
  response.writeHead(307, { location, "cache-control": "no-store" }).end();
}

/**
 * Answers requests that Next would answer with an internal error (500): with unknown methods, and with paths that are invalid or cannot be decoded.
 *
 * @returns whether it was answered
 */
export function refuseMalformed(request: IncomingMessage, response: ServerResponse): boolean {
  if (!METHODS.includes(request.method ?? "")) {
    const message = `Method ${request.method} is not allowed.`;
    response.setHeader("allow", METHODS.join(", "));
    refuse(request, response, 405, { code: "method_not_allowed", message });
    return true;
  }
  if (request.url === "*") {
    // `OPTIONS *` is about the whole server, not about a path.
    response.writeHead(204, { allow: METHODS.join(", ") }).end();
    return true;
  }
  try {
    decodeURIComponent(new URL(request.url ?? "/", "http://localhost").pathname);
    return false;
  } catch {
    const rule = "must be percent-encoded UTF-8: encode a percent sign as %25, and a binary key as ~ and its base64url";
    const details = [{ field: "(the whole)", value: null, rule }];
    refuse(request, response, 400, { code: "invalid_request", message: `Invalid path. It ${rule}.`, details });
    return true;
  }
}

/**
 * Refuses requests with a foreign host name while only this machine can reach the console, against DNS rebinding: if evil.example now points to
 * 127.0.0.1, the browser treats its page as the same origin as the console, so it could read and release every lock. IP addresses are safe.
 * A container listens on every address even if its port is published to loopback only. Without a login, it gets this check by listing its names.
 *
 * @returns whether it was answered
 */
export function refuseForeignName(
  request: IncomingMessage,
  response: ServerResponse,
  { host, allowedHosts, allowInsecure }: { host: string; allowedHosts: readonly string[]; allowInsecure?: boolean },
): boolean {
  const name = (request.headers.host ?? "").replace(/:\d*$/, "").toLowerCase();
  const isOurs =
    name === "" || isLoopback(name) || isIP(name.replace(/^\[|\]$/g, "")) !== 0 || allowedHosts.includes(name);
  const isChecked = isLoopback(host) || (allowInsecure && allowedHosts.length > 0);
  if (isOurs || !isChecked || PROBES.test(request.url ?? "/")) return false;
  const message =
    `This console does not accept the host name ${name}: ` +
    `use http://127.0.0.1:${request.socket.localPort}, or add your reverse proxy's host name to REDLOCK_ALLOWED_HOSTS. Add only a name of your own.`;
  getConsoleHandle()?.logForeignHost(name, request.socket.remoteAddress ?? "unknown");
  refuse(request, response, 403, { code: "cross_origin", message });
  return true;
}

/**
 * Refuses requests that came through a proxy while there is no login, since each sender would be an admin.
 *
 * @returns whether it was answered
 */
export function refuseForwarded(request: IncomingMessage, response: ServerResponse, config: Config): boolean {
  if (config.hasLogin || config.hasGeneratedAdmin || config.allowInsecure) return false;
  const header = Object.keys(request.headers).find((name) => FORWARDING_HEADER.test(name));
  if (header === undefined || PROBES.test(request.url ?? "/")) return false;
  const message = explainMissingLogin(`A proxy has added ${header} to this request`);
  refuse(request, response, 403, { code: "cross_origin", message });
  return true;
}

/** Refuses a request while the console stops, and closes its connection, so that no further request is sent on it. */
export function refuseStopping(request: IncomingMessage, response: ServerResponse): void {
  const message = "The console is shutting down. Nothing was done; try again after it restarts.";
  response.setHeader("connection", "close");
  response.setHeader("retry-after", RETRY_AFTER_S);
  if (!request.headers.accept?.includes("text/html")) refuse(request, response, 503, { code: "stopping", message });
  else
    response.writeHead(503, { "content-type": "text/plain; charset=utf-8", "cache-control": "no-store" }).end(message);
}

function refuse(
  request: IncomingMessage,
  response: ServerResponse,
  status: number,
  error: { code: string; message: string; details?: readonly object[] },
): void {
  const requestId = request.headers[REQUEST_ID_HEADER];
  response.writeHead(status, { "content-type": "application/json", "cache-control": "no-store" });
  response.end(JSON.stringify({ error: { ...error, requestId } }));
}
