import * as z from "zod";
import { errorBodySchema } from "../schemas/locks/answers";
import type { Endpoint } from "./endpoint";
import { ERROR_STATUS } from "./errors";

/** Version of the API, not of the console. */
const API_VERSION = "1.0.0";

const clusterIdSchema = z.string().optional().describe("Cluster ID, if the console has several.");

/** The description of one method of one path. */
type Described = Pick<Endpoint, "summary" | "isOfConsole" | "errors" | "query" | "body" | "answer"> & {
  /** Content type of an answer that is not JSON. */
  readonly type?: string;
};

const statusSchema = z.strictObject({ status: z.string() });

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
  "/healthz": { summary: "Liveness check", isOfConsole: true, answer: statusSchema },
  "/readyz": {
    summary: "Readiness check: configuration valid and first scan complete",
    query: readinessQuerySchema,
    answer: statusSchema,
  },
  "/metrics": { summary: "Prometheus metrics", answer: null, type: "text/plain" },
};

/** The OpenAPI 3.1 description of the HTTP API, from the schemas that check its input. */
export function openApiDocument(endpoints: readonly Endpoint[]): object {
  const paths: Record<string, Record<string, object>> = {};
  for (const endpoint of endpoints) {
    const path = `/api/v1${endpoint.path}`;
    paths[path] = { ...paths[path], [endpoint.method.toLowerCase()]: operationOf(path, endpoint) };
  }
  for (const [path, probe] of Object.entries(PROBES)) paths[path] = { get: operationOf(path, probe) };
  return {
    openapi: "3.1.0",
    info: {
      title: "Redlock Console",
      version: API_VERSION,
      description:
        "Durations are in milliseconds, and remaining times are as of `readAt`. Numeric timestamps are Unix time in milliseconds.",
    },
    paths,
    components: { schemas: { Error: schemaOf(errorBodySchema, "output") } },
  };
}

function operationOf(path: string, described: Described): object {
  const { summary, isOfConsole = false, errors, query, body, answer, type = "text/event-stream" } = described;
  const inPath = [...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => ({
    name,
    in: "path",
    required: true,
    schema: { type: "string" },
  }));
  const inQuery = Object.entries({ ...query?.shape, ...(isOfConsole ? {} : { cluster: clusterIdSchema }) }).map(
    ([name, schema]) => describeQueryParameter(path, name, schema as z.ZodType),
  );
  const statuses = [...new Set(Object.values(ERROR_STATUS))];
  return {
    summary,
    parameters: [...inPath, ...inQuery],
    ...(body === undefined
      ? {}
      : { requestBody: { required: !body.safeParse({}).success, content: json(schemaOf(body, "input")) } }),
    responses: {
      200: { description: "Success", content: answer === null ? { [type]: {} } : json(dataOf(answer)) },
      ...Object.fromEntries(statuses.map((status) => [status, describeError(status)])),
    },
    ...(errors === undefined ? {} : { "x-error-codes": errors }),
  };
}

function describeQueryParameter(path: string, name: string, schema: z.ZodType): object {
  const parameter = {
    name,
    in: "query",
    required: !schema.safeParse(undefined).success,
    schema: schemaOf(schema, "input"),
  };
  if (!PUBLISHED_AS_OPTIONAL.includes(`${path}?${name}`)) return parameter;
  return { ...parameter, required: false, description: "Required: a request without it returns 400." };
}

function describeError(status: number): object {
  const codes = Object.entries(ERROR_STATUS).flatMap(([code, each]) => (each === status ? [code] : []));
  return { description: `Error: ${codes.join(", ")}`, content: json({ $ref: "#/components/schemas/Error" }) };
}

function dataOf(answer: z.ZodType): object {
  return { type: "object", required: ["data"], properties: { data: schemaOf(answer, "output") } };
}

function schemaOf(schema: z.ZodType, io: "input" | "output"): object {
  // A transform has no schema of its own; its input is described instead.
  const { $schema: _, ...rest } = z.toJSONSchema(schema, { io, unrepresentable: "any" });
  return rest;
}

function json(schema: object): object {
  return { "application/json": { schema } };
}
