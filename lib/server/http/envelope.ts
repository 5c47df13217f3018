import { randomUUID } from "node:crypto";
import { AppError, type ErrorCode } from "@/lib/contract";

export const REQUEST_ID_HEADER = "x-request-id";

/** After these codes the same request may succeed so many seconds later. */
const RETRY_AFTER_S: Partial<Record<ErrorCode, string>> = { too_many_requests: "1", starting: "1", stopping: "5" };

/** The id that lib/server/http/requests.ts has put into each request. */
export function requestIdOf(request: Request): string {
  return request.headers.get(REQUEST_ID_HEADER) ?? randomUUID();
}

/**
 * `{ "data": … }`, or `data` itself when it is a whole response (a stream). The request's id becomes a header.
 *
 * @param more headers of a JSON answer
 */
export function succeed(data: unknown, requestId: string, more?: Headers): Response {
  if (data instanceof Response) {
    data.headers.set(REQUEST_ID_HEADER, requestId);
    return data;
  }
  const response = Response.json({ data }, { headers: headersOf(requestId) });
  for (const [name, value] of more ?? []) response.headers.append(name, value);
  return response;
}

/** `{ "error": … }` with the status of its code. */
export function fail(error: AppError, requestId: string): Response {
  const { code, message, details, status } = error;
  const body = { error: { code, message, requestId, ...(details === undefined ? {} : { details }) } };
  const response = Response.json(body, { status, headers: headersOf(requestId) });
  const retryAfter = retryAfterIn(details) ?? RETRY_AFTER_S[code];
  if (retryAfter !== undefined) response.headers.set("retry-after", retryAfter);
  return response;
}

function retryAfterIn(details: unknown): string | undefined {
  const isThere = typeof details === "object" && details !== null && "retryAfterS" in details;
  return isThere ? String(details.retryAfterS) : undefined;
}

/** The error that a client may see. Any other than an AppError is a bug, and its text may contain secrets, so it is only logged. */
export function safeError(error: unknown): AppError {
  if (AppError.is(error)) return error;
  return new AppError("internal", "Internal error. Search the console's log for this request ID.", {
    cause: error,
  });
}

function headersOf(requestId: string): Record<string, string> {
  return { [REQUEST_ID_HEADER]: requestId, "cache-control": "no-store" };
}
