import * as z from "zod";
import { errorBodySchema } from "@/lib/contract";
import { api } from "@/lib/server";

const ORIGIN = "http://127.0.0.1:3000";

/** One request to the API, without a server. */
export interface ApiCall {
  readonly method?: string;
  /** Sent as JSON, or as it is when it is a string. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
}

/** @param path below `/api/v1/`, with its query */
export function callApi(path: string, { method = "GET", body, headers = {}, signal }: ApiCall = {}): Promise<Response> {
  const text = body === undefined || typeof body === "string" ? body : JSON.stringify(body);
  const init = { method, headers: { host: "127.0.0.1:3000", ...headers }, body: text, signal };
  return api(new Request(`${ORIGIN}/api/v1/${path}`, init));
}

/** The data of a successful answer, checked strictly. */
export async function dataOf<Schema extends z.ZodType>(
  response: Response | Promise<Response>,
  schema: Schema,
): Promise<z.output<Schema>> {
  const answer = await response;
  const body: unknown = await answer.json();
  if (answer.status !== 200) throw new Error(`status ${answer.status}: ${JSON.stringify(body)}`);
  const { data } = z.strictObject({ data: z.unknown() }).parse(body);
  return schema.parse(data);
}

/** The error of a failed answer, with its status. */
export async function errorOf(response: Response | Promise<Response>) {
  const answer = await response;
  const { error } = errorBodySchema.parse(await answer.json());
  if (answer.headers.get("x-request-id") !== error.requestId) throw new Error("request id of header and body differ");
  return { status: answer.status, ...error };
}
