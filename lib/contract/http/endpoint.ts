import type * as z from "zod";
import { toPathSegment } from "../logic/names/resource-id";
import type { Role } from "../schemas/access/person";
import type { ErrorCode } from "./errors";

type Method = "GET" | "POST" | "DELETE";
type Path = `/${string}`;

/** Method and path below `/api/v1`, as in `POST /locks/{id}/release`; `{id}` stands for one segment of the path. */
type EndpointName = `${Method} ${Path}`;

/** One request after its checks. */
export interface Input<Params = unknown, Query = Record<string, unknown>, Body = unknown> {
  readonly params: Params;
  readonly query: Query;
  readonly body: Body;
  /** Aborts when the client closes its connection. */
  readonly signal: AbortSignal;
}

/** `data` of an answer; a stream is a whole response. */
type DataOf<Answer> = Answer extends z.ZodType ? z.output<Answer> : Response;

interface Definition<Params extends z.ZodType, Query extends z.ZodType, Body extends z.ZodType, Answer, Context> {
  readonly summary: string;
  /** It is about the whole console, so it needs no `?cluster=`. */
  readonly isOfConsole?: true;
  /** Who may use it. Left out: every viewer may read, and only an admin may change something. `anyone`: also without a login. */
  readonly role?: Role | "anyone";
  /**
   * The locks that it changes. Without it, a change is refused to people who may only act on some names. With `each`, it leaves out those that the
   * person may not change.
   */
  readonly changes?: {
    readonly each?: true;
    names(input: Input<z.output<Params>, z.output<Query>, z.output<Body>>, context: Context): readonly string[];
  };
  /** It changes nothing and returns only names within the caller's patterns, so its role is enough, also on a read-only console. */
  readonly readsPermittedNames?: true;
  /** Error codes in addition to those of every request. */
  readonly errors?: readonly ErrorCode[];
  /** For the placeholders in the path. */
  readonly params?: Params;
  /** Without it, a request with a query is refused. */
  readonly query?: Query;
  /** Without it, the body is not read. */
  readonly body?: Body;
  /** Any field of the body may hold a secret, so an error repeats no value. */
  readonly hasSecretBody?: true;
  /** Longest body, where that is more than usual. */
  readonly bodyBytesMax?: number;
  /** False for a body that is meant for the next endpoint in the list whose path fits. */
  readonly isFor?: (body: unknown) => boolean;
  /** Schema of `data`; null for server-sent events. */
  readonly answer: Answer;
  /** Rejects with an `AppError` to refuse the request. */
  run(input: Input<z.output<Params>, z.output<Query>, z.output<Body>>, context: Context): Promise<DataOf<Answer>>;
}

interface Named<Name> {
  readonly name: Name;
  readonly method: Method;
  readonly path: Path;
}

/** One method of one path: the server, the OpenAPI document and the browser's calls all follow from it. */
export interface Endpoint<Context = never>
  extends Definition<z.ZodType, z.ZodObject, z.ZodType, z.ZodType | null, Context>,
    Named<EndpointName> {}

/** Defines an endpoint. The types of `run` follow from the schemas. */
export function endpoint<
  const Name extends EndpointName,
  Answer extends z.ZodType | null,
  Context,
  Params extends z.ZodType = z.ZodUnknown,
  Query extends z.ZodObject = z.ZodObject<Record<never, never>>,
  Body extends z.ZodType = z.ZodUnknown,
>(
  name: Name,
  definition: Definition<Params, Query, Body, Answer, Context>,
): Definition<Params, Query, Body, Answer, Context> & Named<Name> {
  const [method, path] = name.split(" ") as [Method, Path];
  return { name, method, path, ...definition };
}

/** The path parameters that can contain any character. */
const NAME_PARAMS = ["id", "node"];

/** The HTTP request for an endpoint. @param params percent-encoded, as the `id` of every lock is */
export function formatRequest(name: string, params: object = {}, query: object = {}): { method: string; path: string } {
  const [method = "", template = ""] = name.split(" ");
  const path = Object.entries(params).reduce(
    (url, [key, value]) => url.replace(`{${key}}`, () => (NAME_PARAMS.includes(key) ? toPathSegment(value) : value)),
    template,
  );
  const search = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== undefined)).toString();
  return { method, path: `/api/v1${path}${search === "" ? "" : `?${search}`}` };
}

/** The role that a request needs. */
export function neededRole({ method, role }: Pick<Endpoint, "method" | "role">): Role | "anyone" {
  return role ?? (method === "GET" ? "viewer" : "admin");
}

/** The types of each endpoint's request and answer, by its name. */
export type CallsOf<Endpoints extends { readonly name: EndpointName }> = {
  readonly [Each in Endpoints as Each["name"]]: Each extends Definition<
    infer Params,
    infer Query,
    infer Body,
    infer Answer,
    infer _
  >
    ? {
        readonly params: z.input<Params>;
        readonly query: z.input<Query>;
        readonly body: z.input<Body>;
        readonly answer: DataOf<Answer>;
      }
    : never;
};
