import { SESSION_COOKIE } from "@/lib/access";
import { type Calls, ENDPOINT_GROUPS, ENDPOINTS } from "@/lib/api/actions";
import { checkPermission, createCaller, runEndpoint } from "@/lib/api/run-endpoint";
import { AppError, type Endpoint, mayUse, type Person, refusedField } from "@/lib/contract";
import type { ClusterRuntime } from "../cluster";
import type { ConsoleRuntime } from "../console";
import { STREAMS } from "../events/stream";
import { streamHead } from "../events/writer";
import { getCluster, getConsole } from "../instance";
import { log } from "../telemetry/log";
import { authenticate, isFromOtherSite } from "./authenticate";
import { fail, requestIdOf, safeError, succeed } from "./envelope";
import { jsonBodyOf, paramsAt, queryOf } from "./input";
import { formatLoggedPath } from "./logged-path";
import { openApiDocument } from "./openapi/document";
import { type HttpContext, SESSION_ENDPOINTS, type SessionContext } from "./session";

/** A route handler for Next. */
export type RouteHandler = (request: Request) => Promise<Response>;

type Method = "GET" | "HEAD" | "POST" | "PUT" | "PATCH" | "DELETE";

/**
 * Requests that one endpoint handles for one cluster at the same time. Clients need far fewer; without a limit, requests that wait for a lock could
 * accumulate until the console fails.
 */
const PARALLEL_MAX = 1000;
const TOO_MANY = `Too many concurrent requests (limit: ${PARALLEL_MAX}). Nothing was done; try again.`;

/** An endpoint at the path of a request, with the parameters in this path. */
interface Match {
  readonly endpoint: Endpoint<SessionContext>;
  readonly params: Readonly<Record<string, string>>;
}

/** The handler of all requests below `/api/v1`: finds endpoint and cluster, checks permission and input, and runs the endpoint. */
export function apiOf(endpoints: readonly Endpoint<HttpContext>[]): RouteHandler {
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
      const console = await getConsole();
      const cluster = first.isOfConsole === true ? undefined : await selectCluster(request, person);
      end = begin(console, cluster ?? console, first);
      if (method !== "GET" && isFromOtherSite(request)) {
        throw new AppError("cross_origin", "Cross-site request rejected.");
      }
      const context = {
        console,
        ...(cluster && { cluster }),
        caller: createCaller(person),
        request,
        reply: new Headers(),
      };
      // Choosing among the matches may read the body, which a forbidden request must not cause.
      checkPermission(first, context);
      return succeed(await runMatch(matches, context), requestId, context.reply);
    } catch (error) {
      if (AppError.is(error) && error.status === 403)
        (await getConsole()).accessLog.logForbidden(request, person, error);
      return refuse(error, request, requestId);
    } finally {
      end();
    }
  };
}

/** Running requests by cluster and endpoint: those that wait for a cluster that hangs must not use up the limit of the others. */
const running = new WeakMap<object, Map<Endpoint<SessionContext>, number>>();

/** @returns call it when the request has ended @throws AppError stopping, too_many_requests */
function begin(
  { requests }: ConsoleRuntime,
  scope: ClusterRuntime | ConsoleRuntime,
  endpoint: Endpoint<SessionContext>,
): () => void {
  const counts = running.getOrInsertComputed(scope, () => new Map());
  const count = counts.get(endpoint) ?? 0;
  if (count >= PARALLEL_MAX) throw new AppError("too_many_requests", TOO_MANY);
  const end = requests.begin();
  counts.set(endpoint, count + 1);
  return () => {
    end();
    counts.set(endpoint, (counts.get(endpoint) ?? 1) - 1);
  };
}

/**
 * The cluster that a request is about, from `?cluster=ID`. It may be left out if the person may use only one.
 *
 * @throws AppError not_found for an unknown id; invalid_request without an id when the person may use several clusters
 */
async function selectCluster(request: Request, person: Person): Promise<ClusterRuntime> {
  const { clusters } = await getConsole();
  const given = new URL(request.url).searchParams.getAll("cluster");
  const [id, second] = given.filter((each) => each !== "");
  if (second !== undefined) throw refusedField("query", "cluster", second, "given twice");
  if (id !== undefined) return getCluster(id);
  const permitted = clusters.map(({ config }) => config.id).filter((each) => mayUse(person, each));
  if (permitted.length > 1)
    throw refusedField("query", "cluster", null, `required when there are several clusters: ${permitted.join(", ")}`);
  return getCluster(permitted[0]);
}

/** Runs the first endpoint that takes the body. */
async function runMatch(matches: readonly Match[], context: SessionContext): Promise<unknown> {
  const { request } = context;
  let body: Promise<unknown> | undefined;
  for (const { endpoint, params } of matches) {
    const readBody = (): Promise<unknown> => {
      body ??= jsonBodyOf(request, endpoint.bodyBytesMax);
      return body;
    };
    if (endpoint.isFor?.(await readBody()) === false) continue;
    const raw = { params, query: queryOf(request), readBody, signal: request.signal };
    const isStreamHead = endpoint.answer === null && request.method === "HEAD";
    return runEndpoint(isStreamHead ? { ...endpoint, run: async () => streamHead() } : endpoint, raw, context);
  }
  throw new RangeError("No endpoint accepts this body.");
}

function refuse(error: unknown, request: Request, requestId: string): Response {
  const shown = safeError(error);
  if (shown.status >= 500) {
    const fields = { requestId, method: request.method, path: formatLoggedPath(request), code: shown.code };
    log(shown.code === "internal" ? "error" : "warn", "A request failed.", fields, shown.cause);
  }
  return fail(shown, requestId);
}

/** Answers every path that does not exist. */
export const notFound: RouteHandler = async (request) =>
  fail(new AppError("not_found", "API endpoint not found."), requestIdOf(request));

function refuseMethod(request: Request, allowed: ReadonlySet<string>): Response {
  const message = `Method ${request.method} is not allowed. Use ${[...allowed].join(" or ")}.`;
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

const ALL = [...ENDPOINTS, ...Object.values(STREAMS), ...Object.values(SESSION_ENDPOINTS)];

/** Handles every request below `/api/v1`. */
export const api = apiOf(ALL);

/** The handlers of a route file for these endpoints. Other methods get an error body, which Next alone would not send. */
export function routeOf(...names: readonly (keyof Calls)[]): Record<Method, RouteHandler> {
  const handler = apiOf(ENDPOINTS.filter(({ name }) => names.includes(name)));
  return { GET: handler, HEAD: handler, POST: handler, PUT: handler, PATCH: handler, DELETE: handler };
}

/** The OpenAPI document of all of it. */
export function openApi(basePath: string = ""): object {
  const groups = {
    ...ENDPOINT_GROUPS,
    Events: { description: "Server-sent events.", endpoints: STREAMS },
    Session: { description: "Logins and permissions.", endpoints: SESSION_ENDPOINTS },
  };
  return openApiDocument(groups, { basePath, sessionCookie: SESSION_COOKIE });
}
