import { WHOLE } from "@/lib/api/run-endpoint";
import { AppError, refusedField } from "@/lib/contract";

/** Longest body, unless an endpoint takes longer ones, bytes. */
const BODY_BYTES_MAX = 64 * 1024;

/**
 * The query as an object, without `cluster`, which `selectCluster` reads. An empty value counts as not given, since forms send it. A name that is given twice is refused as ambiguous.
 */
export function queryOf(request: Request): Record<string, string | undefined> {
  const query: Record<string, string | undefined> = {};
  for (const [name, value] of new URL(request.url).searchParams) {
    if (Object.hasOwn(query, name)) throw refusedField("query", name, value, "given twice");
    query[name] = value === "" ? undefined : value;
  }
  delete query.cluster;
  return query;
}

/**
 * The body as JSON, regardless of its content type, since `curl -d` always sends that of a form. An empty body counts as `{}`.
 *
 * @throws AppError invalid_request when it is too long, not UTF-8 or not JSON
 */
export async function jsonBodyOf(request: Request, bytesMax = BODY_BYTES_MAX): Promise<unknown> {
  const bytes = await boundedBytes(request, bytesMax);
  if (bytes.length === 0) return {};
  try {
    return JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
  } catch (cause) {
    throw bodyRefused("must be one JSON object in UTF-8", cause);
  }
}

const API = "/api/v1";

/**
 * The parameters in the path of a request, still percent-encoded: to decode `a%252Fb` twice would name another lock.
 *
 * @param path of an endpoint, as `/locks/{id}`
 * @param pathname of the request
 * @returns null when the request has another path
 */
export function paramsAt(path: string, pathname: string): Record<string, string> | null {
  const parts = path.split("/");
  const segments = pathname.slice(pathname.indexOf(API) + API.length).split("/");
  const fits = parts.every((part, index) => part.startsWith("{") || part === segments[index]);
  if (!fits || parts.length !== segments.length) return null;
  const named = parts.flatMap((part, index) => (part.startsWith("{") ? [[part.slice(1, -1), segments[index]]] : []));
  return Object.fromEntries(named);
}

async function boundedBytes(request: Request, bytesMax: number): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  const reader = request.body?.getReader();
  while (reader !== undefined) {
    const { done, value } = await reader.read().catch((cause) => {
      // The client closed its connection, which must not be logged as a failure of the console.
      throw bodyRefused("must not be truncated", cause);
    });
    if (done) break;
    length += value.length;
    if (length > bytesMax) {
      // The rest is discarded, as Node does with any unread body. Left unread, it would block the connection's next request.
      reader.releaseLock();
      request.body?.pipeTo(new WritableStream()).catch(() => undefined);
      throw bodyRefused(`must have at most ${bytesMax} bytes`);
    }
    chunks.push(value);
  }
  return Buffer.concat(chunks);
}

function bodyRefused(rule: string, cause?: unknown): AppError {
  const details = [{ field: WHOLE, value: null, rule }];
  return new AppError("invalid_request", `Invalid body. It ${rule}.`, { details, cause });
}
