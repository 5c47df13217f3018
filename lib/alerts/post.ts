import type { Clocks } from "@/lib/engine/core";
import type { Webhook } from "./webhook";

const TIMEOUT_MS = 10_000;
const RETRY_AFTER_MIN_MS = 1000;
const RETRY_AFTER_MAX_MS = 30 * 60 * 1000;
/** Request Timeout, Too Early and Too Many Requests. */
const TEMPORARY_CLIENT_ERRORS = [408, 425, 429];

export interface PostOptions extends Clocks {
  readonly fetch: (url: string, init: RequestInit) => Promise<Response>;
}

/** `reason` contains nothing of the URL, the headers or the response body, which may echo them. */
export type Failure =
  | { readonly kind: "permanent" | "temporary"; readonly reason: string }
  | { readonly kind: "throttled"; readonly reason: string; readonly waitMs: number };

export interface Reply {
  /** Null when the request was accepted. */
  readonly failure: Failure | null;
  /** The receiver's clock, from its Date header; NaN when unknown. */
  readonly receivedAt: number;
}

/**
 * Sends one request. A redirect is not followed: only the operator may choose who gets the message and the headers.
 */
export async function post(
  { url, headers }: Webhook,
  body: object,
  { fetch, clock, wallClock }: PostOptions,
): Promise<Reply> {
  const timeout = new AbortController();
  const cancel = clock.schedule(TIMEOUT_MS, () => timeout.abort(new DOMException("Timed out", "TimeoutError")));
  try {
    const response = await fetch(url, {
      method: "POST",
      headers: { "content-type": "application/json", ...headers },
      body: JSON.stringify(body),
      redirect: "manual",
      signal: timeout.signal,
    });
    await response.body?.cancel();
    return {
      failure: response.ok ? null : classifyResponse(response, wallClock()),
      receivedAt: Date.parse(response.headers.get("date") ?? ""),
    };
  } catch (error) {
    return { failure: { kind: "temporary", reason: describeError(error) }, receivedAt: Number.NaN };
  } finally {
    cancel();
  }
}

function classifyResponse({ status, headers }: Response, now: number): Failure {
  const reason = `HTTP status ${status}${status < 400 ? " (redirects are not followed)" : ""}.`;
  if (status < 500 && !TEMPORARY_CLIENT_ERRORS.includes(status)) return { kind: "permanent", reason };
  const waitMs = parseRetryAfterMs(headers, now);
  if (Number.isNaN(waitMs)) return { kind: "temporary", reason };
  return { kind: "throttled", reason, waitMs: Math.min(Math.max(waitMs, RETRY_AFTER_MIN_MS), RETRY_AFTER_MAX_MS) };
}

/** NaN when the header is missing or invalid. A date is compared with the receiver's own clock. */
function parseRetryAfterMs(headers: Headers, now: number): number {
  const value = headers.get("retry-after")?.trim() ?? "";
  if (/^\d+(\.\d+)?$/.test(value)) return Number(value) * 1000;
  // Date.parse also accepts text such as "-1".
  if (!/\d:\d\d:\d\d/.test(value)) return Number.NaN;
  return Date.parse(value) - (Date.parse(headers.get("date") ?? "") || now);
}

/** `fetch` hides the reason in the cause. Its messages are not shown, since they can contain the URL. */
function describeError(error: unknown): string {
  if (!(error instanceof Error)) return "Webhook unreachable.";
  if (error.name === "TimeoutError") return `Timed out after ${TIMEOUT_MS / 1000}s.`;
  if (error.name === "ProxyError") return error.message;
  const { cause } = error;
  const code = cause instanceof Error && "code" in cause ? ` (${String(cause.code)})` : "";
  return `Webhook or proxy unreachable${code}.`;
}
