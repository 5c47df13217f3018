import * as z from "zod";
import { capitalize, type Endpoint, ERROR_STATUS, errorBodySchema, neededRole } from "@/lib/contract";
import { describeField, type JsonSchema, SchemaComponents } from "./schemas";

/** Version of the API, not of the console. */
const API_VERSION = "1.0.0";

const clusterIdSchema = z.string().optional().describe("Cluster ID. Required if the caller may use several clusters.");

/** The description of one method of one path. */
type Described = Pick<
  Endpoint,
  "method" | "role" | "summary" | "isOfConsole" | "errors" | "params" | "query" | "body" | "answer"
> & {
  readonly path: string;
  /** Content type of an answer that is not JSON. */
  readonly type?: string;
};

const statusSchema = z.strictObject({ status: z.string().describe("`alive` or `ready`.") }).meta({ title: "Health" });

const readinessQuerySchema = z.strictObject({
  require: z
    .enum(["database"])
    .optional()
    .describe("Also require a writable audit log, unless the console is read-only."),
});

/** Required parameters that were published as optional. Marking them would change the signatures of generated clients. */
const PUBLISHED_AS_OPTIONAL: readonly string[] = ["/api/v1/history/moment?at"];

/** For monitoring programs, outside `/api/v1`. */
const PROBES: Readonly<Record<string, Described>> = {
  checkLiveness: {
    method: "GET",
    path: "/healthz",
    role: "anyone",
    summary: "Liveness check",
    isOfConsole: true,
    answer: statusSchema,
  },
  checkReadiness: {
    method: "GET",
    path: "/readyz",
    role: "anyone",
    summary: "Readiness check: configuration valid and first scan complete",
    query: readinessQuerySchema,
    answer: statusSchema,
  },
  readMetrics: { method: "GET", path: "/metrics", summary: "Prometheus metrics", answer: null, type: "text/plain" },
};

const ERROR_STATUSES = [...new Set(Object.values(ERROR_STATUS))];

/** The endpoints of one tag, by operation ID. Generated clients name their functions after those, so they must stay. */
export interface EndpointGroup {
  readonly description: string;
  readonly endpoints: Readonly<Record<string, Endpoint>>;
}

interface Installation {
  /** Empty for none. */
  readonly basePath: string;
  readonly sessionCookie: string;
}

/** The OpenAPI 3.1 description of the HTTP API, from the schemas that check its input. @param groups by tag */
export function openApiDocument(
  groups: Readonly<Record<string, EndpointGroup>>,
  { basePath, sessionCookie }: Installation,
): object {
  const schemas = new SchemaComponents();
  const paths: Record<string, Record<string, object>> = {};
  const add = (tag: string, operationId: string, described: Described): void => {
    const operation = { operationId, tags: [tag], ...describeOperation(capitalize(operationId), described, schemas) };
    paths[described.path] = { ...paths[described.path], [described.method.toLowerCase()]: operation };
  };
  for (const [tag, { endpoints }] of Object.entries(groups))
    for (const [id, endpoint] of Object.entries(endpoints))
      add(tag, id, { ...endpoint, path: `/api/v1${endpoint.path}` });
  for (const [id, probe] of Object.entries(PROBES)) add("Monitoring", id, probe);
  return {
    openapi: "3.1.0",
    info: {
      title: "Redlock Console",
      version: API_VERSION,
      description:
        "Durations are in milliseconds, and remaining times are as of `readAt`. Numeric timestamps are Unix time in milliseconds. Status 200 does not mean that an action succeeded: check its `outcome`. A console without a login needs no credentials.",
      license: { name: "MIT", identifier: "MIT" },
    },
    servers: [{ url: basePath || "/", description: "The console that serves this document" }],
    security: [{ token: [] }, { session: [] }],
    tags: [
      ...Object.entries(groups).map(([name, { description }]) => ({ name, description })),
      { name: "Monitoring", description: "Probes and metrics." },
    ],
    paths,
    components: {
      schemas: schemas.list(),
      securitySchemes: {
        token: { type: "http", scheme: "bearer", description: "An API token." },
        session: { type: "apiKey", in: "cookie", name: sessionCookie, description: "The cookie of a login." },
      },
    },
  };
}

function describeOperation(name: string, described: Described, schemas: SchemaComponents): object {
  const {
    path,
    summary,
    isOfConsole = false,
    errors,
    params,
    query,
    body,
    answer,
    type = "text/event-stream",
  } = described;
  const role = neededRole(described);
  const fields = params && schemas.convert(params, "input").properties;
  const inPath = [...path.matchAll(/\{(\w+)\}/g)].map(([, name = ""]) => ({
    name,
    in: "path",
    required: true,
    description: (fields?.[name] as JsonSchema | undefined)?.description,
    schema: { type: "string" },
  }));
  const inQuery = Object.entries({ ...query?.shape, ...(isOfConsole ? {} : { cluster: clusterIdSchema }) }).map(
    ([name, schema]) => describeQueryParameter(path, name, schema as z.ZodType, schemas),
  );
  const error = json(schemas.convert(errorBodySchema.meta({ title: "Error" }), "output"));
  return {
    summary,
    ...(role === "anyone" ? { security: [] } : { description: `Needs at least the role \`${role}\`.` }),
    parameters: [...inPath, ...inQuery],
    requestBody: body && {
      required: !body.safeParse({}).success,
      content: json(schemas.convert(body, "input", `${name}Request`)),
    },
    responses: {
      200: {
        description: "The request was handled",
        content: answer === null ? { [type]: {} } : json(describeResponse(name, answer, schemas)),
      },
      ...Object.fromEntries(
        ERROR_STATUSES.map((status) => [status, { description: listErrorCodes(status), content: error }]),
      ),
    },
    "x-error-codes": errors,
  };
}

function describeQueryParameter(path: string, name: string, field: z.ZodType, schemas: SchemaComponents): object {
  const { description, ...schema } = describeField(name, schemas.convert(field, "input"));
  const parameter = { name, in: "query", required: !field.safeParse(undefined).success, description, schema };
  if (!PUBLISHED_AS_OPTIONAL.includes(`${path}?${name}`)) return parameter;
  return { ...parameter, required: false, description: `Required: a request without it returns 400. ${description}` };
}

function describeResponse(operation: string, answer: z.ZodType, schemas: SchemaComponents): object {
  const title = answer.meta()?.title;
  const data = answer.meta({ title: title ?? `${operation}Result`, description: "The result." });
  return schemas.convert(z.strictObject({ data }), "output", `${title ?? operation}Response`);
}

function listErrorCodes(status: number): string {
  const codes = Object.entries(ERROR_STATUS).flatMap(([code, each]) => (each === status ? [code] : []));
  return `Error: ${codes.join(", ")}`;
}

function json(schema: object): object {
  return { "application/json": { schema } };
}
