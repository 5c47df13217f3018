import type { Calls as ClusterCalls } from "@/lib/api/actions";
import { type Credentials, type ErrorBody, formatRequest, type LoginWays, type Me } from "@/lib/contract";
import { withLinkedSignal } from "@/lib/engine/core";
import { addressOf, nameMainCluster, withCluster } from "./address";
import { ApiError, knownCode } from "./api-error";
import { keys } from "./keys";
import { isSessionOver } from "./session-end";

/** Longer than any response takes: the server waits for a node at most as long as its timeout. */
const TIMEOUT_MS = 10_000;

interface SessionCall<Answer, Body = unknown> {
  readonly params: unknown;
  readonly query: never;
  readonly body: Body;
  readonly answer: Answer;
}

/** The session endpoints are defined in lib/server, which the browser cannot import. */
type Calls = ClusterCalls & {
  readonly "GET /me": SessionCall<Me>;
  readonly "GET /session": SessionCall<LoginWays>;
  readonly "POST /session": SessionCall<Me, Credentials>;
  readonly "DELETE /session": SessionCall<string | null>;
};

interface Options {
  /** Added to the usual timeout, for requests that wait, milliseconds. */
  readonly extraTimeoutMs?: number;
  /** Aborts the request. The server then stops waiting for the lock. */
  readonly signal?: AbortSignal;
  /** The request is completed even if the page closes. */
  readonly keepalive?: boolean;
  /** For the page that shows all clusters. Other pages address their own cluster. */
  readonly cluster?: string;
}

/** A part of a request. Required if the endpoint has a schema for it. */
type Part<Name extends string, Value> = unknown extends Value
  ? { readonly [Key in Name]?: undefined }
  : { readonly [Key in Name]: Value };

export type Sent<Name extends keyof Calls> = Part<"params", Calls[Name]["params"]> &
  Part<"body", Calls[Name]["body"]> & { readonly query?: Calls[Name]["query"] } & Options;

/**
 * Calls an endpoint of lib/api/actions; types follow from its definition there.
 *
 * @param name method and path, as `POST /locks/{id}/release`
 * @param sent `params` percent-encoded, as the `id` of every lock is
 * @throws only ApiError
 */
export function call<Name extends keyof Calls>(name: Name, sent: Sent<Name>): Promise<Calls[Name]["answer"]> {
  const {
    params,
    query,
    cluster = null,
    ...options
  } = sent as Options & { readonly params?: object; readonly query?: object };
  const { method, path } = formatRequest(name, params, query);
  return request(withCluster(path, cluster), { method, ...options }) as Promise<Calls[Name]["answer"]>;
}

/** The readiness probe, which is outside the API. @throws ApiError when the console is not ready */
export async function checkReadiness(): Promise<void> {
  await request("/readyz?require=database");
}

/**
 * One request.
 *
 * @param path below the origin, with `/api/v1`
 * @returns the `data` of the answer
 * @throws only ApiError
 */
async function request(
  path: string,
  {
    method = "GET",
    body,
    extraTimeoutMs = 0,
    signal,
    keepalive,
  }: Options & { readonly method?: string; readonly body?: unknown } = {},
): Promise<unknown> {
  const timeout = AbortSignal.timeout(TIMEOUT_MS + extraTimeoutMs);
  const { response, answer } = await withLinkedSignal(signal ? [signal, timeout] : [timeout], async (either) => {
    const response = await send(path, {
      method,
      cache: "no-store",
      keepalive,
      signal: either,
      ...(body === undefined ? {} : { body: JSON.stringify(body), headers: { "content-type": "application/json" } }),
    });
    return { response, answer: await parse(response, timeout) };
  });
  // A refused login says nothing about the session of the page.
  if (path !== keys.session && response.status === 401) isSessionOver.set(true);
  if (response.ok && "data" in answer) return answer.data;
  if ("error" in answer) throw fromBody(answer as ErrorBody);
  throw unreadable(response.status);
}

async function send(path: string, init: RequestInit): Promise<Response> {
  try {
    const address = addressOf(path);
    const response = await fetch(address, init);
    if (response.status !== 400 || !(await isClusterRefused(response))) return response;
    nameMainCluster();
    return addressOf(path) === address ? response : await fetch(addressOf(path), init);
  } catch (cause) {
    throw toTransportError(cause);
  }
}

/** Whether the console did nothing because of the request's `?cluster=`. */
async function isClusterRefused(response: Response): Promise<boolean> {
  const answer = await response
    .clone()
    .json()
    .catch(() => null);
  return answer?.error?.details?.[0]?.field === "cluster";
}

function toTransportError(cause: unknown): ApiError {
  return cause instanceof DOMException && cause.name === "TimeoutError"
    ? new ApiError("console_timeout", "The request timed out.", { cause })
    : new ApiError("console_unreachable", "The console cannot be reached.", { cause });
}

async function parse(response: Response, timeout: AbortSignal): Promise<object> {
  try {
    const answer: unknown = await response.json();
    if (typeof answer === "object" && answer !== null) return answer;
  } catch (cause) {
    throw timeout.aborted ? toTransportError(timeout.reason) : unreadable(response.status, cause);
  }
  throw unreadable(response.status);
}

function unreadable(status: number, cause?: unknown): ApiError {
  return new ApiError("unreadable_answer", `Unexpected response (status ${status}).`, { cause });
}

function fromBody({ error }: ErrorBody): ApiError {
  return new ApiError(knownCode(error.code), error.message, { requestId: error.requestId, details: error.details });
}
