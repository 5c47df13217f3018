// What a browser may do with the console's pages.

import { randomBytes } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";

/**
 * Sets the Content-Security-Policy of an answer. Next takes the nonce for its inline scripts from the same header of the request, and app/layout.tsx that
 * for the theme from `x-nonce`.
 */
export function setContentPolicy(request: IncomingMessage, response: ServerResponse, { dev }: { dev: boolean }): void {
  const nonce = randomBytes(16).toString("base64url");
  const policy = Object.entries({
    "default-src": "'none'",
    // React evaluates code in development only, to show the server's stack traces.
    "script-src": `'self' 'nonce-${nonce}'${dev ? " 'unsafe-eval'" : ""}`,
    // Bars and charts have `style` attributes, and some libraries add style elements.
    "style-src": "'self' 'unsafe-inline'",
    "img-src": "'self'",
    "font-src": "'self'",
    "connect-src": "'self'",
    "form-action": "'self'",
    "base-uri": "'none'",
    "object-src": "'none'",
    // A page with buttons that delete locks must not be framed and clicked through by another site.
    "frame-ancestors": "'none'",
  })
    .map((directive) => directive.join(" "))
    .join("; ");
  request.headers["content-security-policy"] = policy;
  request.headers["x-nonce"] = nonce;
  response.setHeader("content-security-policy", policy);
}
