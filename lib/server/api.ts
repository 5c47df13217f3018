import * as z from "zod";
import { ENDPOINTS } from "@/lib/api/actions";
import { AppError, type Endpoint, type Input, openApiDocument, type Person } from "@/lib/api/contract";
import { clusterOf } from "./cluster-of";
import type { Runtime } from "./compose";
import { fail, requestIdOf, safeError, succeed } from "./envelope";
import { STREAMS } from "./events/stream";
import { streamHead } from "./events/writer";
import { jsonBodyOf, paramsAt, parseInput, queryOf } from "./input";
import { actingAs, authenticate, checkNames, checkPermission } from "./permission";
import { SESSION_ENDPOINTS, type SessionContext } from "./session";
import { logForbidden } from "./telemetry/access-log";
import { log } from "./telemetry/log";

/** A route handler for Next. */
export type RouteHandler = (request: Request) => Promise<Response>;

/**
 * Requests that one endpoint handles for one cluster at the same time. Clients need far fewer; without a limit, requests that wait for a lock could
 * accumulate until the console fails.
 */
const PARALLEL_MAX = 1000;
const TOO_MANY = `This console is working on ${PARALLEL_MAX} such requests already. Nothing was done; try again.`;

const anything = z.unknown();
const nothing = z.strictObject({});

/** An endpoint at the path of a request, with the parameters in this path. */
interface Match {
  readonly endpoint: Endpoint<SessionContext>;
  readonly params: Readonly<Record<string, string>>;
}

/** The handler of all requests below `/api/v1`: finds endpoint and cluster, checks permission and input, and runs the endpoint. */
export function apiOf(endpoints: readonly Endpoint<SessionContext>[]): RouteHandler {
  return async (request) => {
    const requestId = requestIdOf(request);
    const { pathname } = new URL(request.url);
    const here = endpoints.flatMap((endpoint): Match[] => {
      const params = paramsAt(endpoint.path, pathname);
      return params === null ? [] : [{ endpoint, params }];
    });
    if (here.length === 0) return notFound(request);
    const method = request.method === "HEAD" ? "GET" : request.method;
    const matches = here.filter(({ endpoint }) => endpoint.method === method);
    const first = matches[0]?.endpoint;
    if (first === undefined) return refuseMethod(request, new Set(here.map(({ endpoint }) => endpoint.method)));

    let end = (): void => undefined;
    let person: Person | null = null;
    try {
      person = await authenticate(request, first);
      const runtime = await clusterOf(request, first, person);
      end = begin(runtime, first);
      checkPermission(first, person, request, runtime);
      const { endpoint, input } = await checkInput(matches, request);
      const reply = new Headers();
      const context: SessionContext = { ...runtime, ...actingAs(person, runtime), person, request, reply };
      const { names, each } = endpoint.changes ?? {};
      checkNames(names?.(input, context) ?? [], context, each);
      const isStreamHead = endpoint.answer === null && request.method === "HEAD";
      return succeed(isStreamHead ? streamHead() : await endpoint.run(input, context), requestId, reply);
    } catch (error) {
      if (AppError.is(error) && error.status === 403) logForbidden(request, person, error);
      return refuse(error, request, requestId);
    } finally {
      end();
    }
  };
}

/** Running requests by cluster and endpoint: those that wait for a cluster that hangs must not use up the limit of the others. */
const running = new WeakMap<Runtime, Map<Endpoint<SessionContext>, number>>();

/** @returns call it when the request has ended @throws AppError stopping, too_many_requests */
function begin(runtime: Runtime, endpoint: Endpoint<SessionContext>): () => void {
  const counts = running.get(runtime) ?? new Map<Endpoint<SessionContext>, number>();
  running.set(runtime, counts);
  const count = counts.get(endpoint) ?? 0;
  if (count >= PARALLEL_MAX) throw new AppError("too_many_requests", TOO_MANY);
  const end = runtime.requests.begin();
  counts.set(endpoint, count + 1);
  return () => {
    end();
    counts.set(endpoint, (counts.get(endpoint) ?? 1) - 1);
  };
}

/** Checks path, query and body, in this order. @throws AppError invalid_request */
async function checkInput(
  matches: readonly Match[],
  request: Request,
): Promise<{ readonly endpoint: Endpoint<SessionContext>; readonly input: Input }> {
  let json: unknown;
  for (const { endpoint, params } of matches) {
    const input = {
      params: parseInput(endpoint.params ?? anything, params, "path"),
      query: parseInput(endpoint.query ?? nothing, queryOf(request), "query"),
      headers: request.headers,
      signal: request.signal,
    };
    if (endpoint.body === undefined) return { endpoint, input: { ...input, body: undefined } };
    json ??= await jsonBodyOf(request, endpoint.bodyBytesMax);
    if (endpoint.isFor?.(json) === false) continue;
    return { endpoint, input: { ...input, body: parseInput(endpoint.body, json, "body") } };
  }
  throw new RangeError("No endpoint takes this body.");
}

function refuse(error: unknown, request: Request, requestId: string): Response {
  const shown = safeError(error);
  if (shown.status >= 500) {
    const { pathname } = new URL(request.url);
    const fields = { requestId, method: request.method, path: pathname, code: shown.code };
    log(shown.code === "internal" ? "error" : "warn", "A request failed.", fields, shown.cause);
  }
  return fail(shown, requestId);
}

/** Answers every path that does not exist. */
export const notFound: RouteHandler = async (request) =>
  fail(new AppError("not_found", "There is nothing at this path of the API."), requestIdOf(request));

function refuseMethod(request: Request, allowed: ReadonlySet<string>): Response {
  const message = `${request.method} is not possible here, ${[...allowed].join(" or ")} is.`;
  const response = fail(new AppError("method_not_allowed", message), requestIdOf(request));
  response.headers.set("allow", [...allowed].join(", "));
  return response;
}

/** Handlers for the other methods of a route that only has GET: Next alone would answer without an error body. */
export const onlyGet = Object.fromEntries(
  ["POST", "PUT", "PATCH", "DELETE"].map((method) => [
    method,
    async (request: Request) => refuseMethod(request, new Set(["GET"])),
  ]),
);

const ALL = [...ENDPOINTS, ...STREAMS, ...SESSION_ENDPOINTS];

/** Handles every request below `/api/v1`. */
export const api = apiOf(ALL);

/** The OpenAPI document of all of it. */
export const openApi = () => openApiDocument(ALL);
