import { AsyncResource } from "node:async_hooks";
import * as z from "zod";
import {
  type ActionContext,
  type Caller,
  type Calls,
  type ClusterServices,
  type ConsoleContext,
  ENDPOINTS,
} from "@/lib/api/actions";
import {
  AppError,
  type Endpoint,
  hasRole,
  type Input,
  type InputProblem,
  mayChange,
  mayUse,
  neededRole,
  type Person,
  readableKey,
  refusedInput,
} from "@/lib/contract";
import { isDatabaseFailure } from "@/lib/database";
import { hashKeyName, maskSessionsFor } from "@/lib/locks";

type Context = ConsoleContext & { readonly cluster?: ClusterServices };

interface PermissionContext {
  readonly console: { readonly config: { readonly readOnly: boolean } };
  readonly cluster?: Pick<ClusterServices, "config">;
  readonly caller: Caller;
}

/** A request before validation. */
interface RawInput extends Pick<Input, "signal"> {
  readonly params: unknown;
  readonly query: unknown;
  /** Called only for a permitted request to an endpoint that takes a body. */
  readonly readBody: () => unknown;
  /** Replaces "path", "query" and "body" in error messages. */
  readonly source?: string;
}

const ANY_PARAMS = z.unknown();
const NO_QUERY = z.strictObject({});
/**
 * The async context in which endpoints run. In that of Next, each promise or timer that outlives its request, as in a
 * cache, would keep the request and its response in memory.
 */
const outsideRequest = new AsyncResource("endpoint");

/**
 * Checks permission, input and lock names, in this order, and runs the endpoint. HTTP, pages and commands all go through here.
 *
 * @throws AppError
 */
export async function runEndpoint<C extends Context>(
  endpoint: Endpoint<C>,
  raw: RawInput,
  context: C,
): Promise<unknown> {
  checkPermission(endpoint, context);
  context.cluster?.inventory.freshness.noteRequest();
  const input: Input = {
    params: parseInput(endpoint.params ?? ANY_PARAMS, raw.params, raw.source ?? "path"),
    query: parseInput(endpoint.query ?? NO_QUERY, raw.query, raw.source ?? "query"),
    body:
      endpoint.body && parseInput(endpoint.body, await raw.readBody(), raw.source ?? "body", endpoint.hasSecretBody),
    signal: raw.signal,
  };
  const names = endpoint.changes?.names(input, context) ?? [];
  checkNames(endpoint, names, context.caller);
  if (
    names.some((name) => typeof name === "string" && (context.cluster?.inventory.names.unmask(name) ?? name) !== name)
  )
    throw new AppError("invalid_request", "This name has a masked session ID. Open the lock, and use its real name.");
  const { person } = context.caller;
  const asked = endpoint.method === "GET" ? unmaskNames(input, context) : input;
  const about = [asked.params, asked.query];
  try {
    const answer = await outsideRequest.runInAsyncScope(() => endpoint.run(asked, context));
    return endpoint.isOfConsole === true ? answer : maskSessionsFor(person, answer, about);
  } catch (cause) {
    if (isDatabaseFailure(cause)) throw new AppError("record_unavailable", cause.message, { cause });
    if (!AppError.is(cause)) throw cause;
    const said = { message: cause.message, details: cause.details };
    const shown = maskSessionsFor(person, said, about);
    throw shown === said ? cause : new AppError(cause.code, shown.message, { details: shown.details });
  }
}

/** Lets a read name a session's lock as viewers and messages know it. */
function unmaskNames(input: Input, { cluster }: Context): Input {
  const unmask = <Part>(part: Part): Part => {
    const { resource } = Object(part) as { readonly resource?: unknown };
    if (cluster === undefined || typeof resource !== "string") return part;
    return { ...part, resource: cluster.inventory.names.unmask(resource) };
  };
  return { ...input, params: unmask(input.params), query: unmask(input.query) };
}

/** Runs an endpoint by name. @throws AppError */
export type Call = <Name extends keyof Calls>(
  name: Name,
  sent: Partial<Pick<Calls[Name], "params" | "query" | "body">> & { readonly signal?: AbortSignal },
) => Promise<Calls[Name]["answer"]>;

/** @param source what error messages call the input, such as "command" */
export function createLocalCall(context: ActionContext, source: string): Call {
  return async (name, { params, query = {}, body, signal = new AbortController().signal }) => {
    const raw = { params, query, readBody: () => body, signal, source };
    return runEndpoint(findEndpoint(name), raw, context) as ReturnType<Call>;
  };
}

export function findEndpoint(name: keyof Calls): Endpoint<ActionContext> {
  const endpoint = ENDPOINTS.find((each) => each.name === name);
  if (endpoint === undefined) throw new RangeError(`Unknown endpoint: ${name}.`);
  return endpoint;
}

/** Someone without credentials, where those are not required. May change no lock. */
export const ANONYMOUS: Person = { name: null, role: "viewer", patterns: [], clusters: null };

/** @param unnamed the name in the audit log where no login is configured */
export function createCaller(person: Person, unnamed = "operator (no login)"): Caller {
  const { name, role, isToken } = person;
  return { person, actor: name === null ? unnamed : `${name} (${role}${isToken === true ? ", token" : ""})` };
}

/**
 * Denies by default: a change that declares no role needs an admin, and one that declares no locks needs permission for all names.
 *
 * @throws AppError read_only, forbidden
 */
export function checkPermission(rule: Endpoint, { console, cluster, caller: { person } }: PermissionContext): void {
  const needed = neededRole(rule);
  if (needed === "anyone") return;
  if (rule.isOfConsole !== true) {
    if (cluster === undefined) throw new AppError("forbidden", "This request needs a cluster.");
    const { id } = cluster.config;
    if (!mayUse(person, id)) throw new AppError("forbidden", `You do not have permission to use cluster ${id}.`);
  }
  if (!hasRole(person, needed)) {
    throw new AppError("forbidden", `This requires the ${needed} role. Your role is ${person.role}.`);
  }
  if (needed === "viewer" || rule.readsPermittedNames === true) return;
  if ((cluster ?? console).config.readOnly) throw new AppError("read_only", "This cluster is read-only.");
  if (person.patterns !== null && rule.changes === undefined) {
    throw new AppError(
      "forbidden",
      `This action affects all locks, and your permissions are limited to ${person.patterns.join(", ")}.`,
    );
  }
}

/** An endpoint with `changes.each` skips forbidden locks, so one permitted lock is enough for it. @throws AppError forbidden */
export function checkNames({ changes }: Endpoint, names: readonly string[], { person }: Caller): void {
  const refused = names.filter((name) => !mayChange(person, name));
  if (refused.length === 0 || (changes?.each === true && refused.length < names.length)) return;
  const [name = ""] = refused;
  const refusal = "You do not have permission to change this lock";
  throw new AppError("forbidden", `${refusal}: ${readableKey(name)}`, {
    logMessage: `${refusal}: ${hashKeyName(name)}`,
  });
}

/** In place of a field, when the whole input is wrong. */
export const WHOLE = "(the whole)";
const SECRET_FIELD = /token|password|secret/i;

/**
 * @param place what is checked, in words: "body", "query", "path"
 * @returns `value` as `schema` makes it
 * @throws AppError invalid_request, its details naming field, value and rule
 */
function parseInput<Schema extends z.ZodType>(
  schema: Schema,
  value: unknown,
  place: string,
  isSecret = false,
): z.output<Schema> {
  const parsed = schema.safeParse(value, { error: describeMissing });
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.flatMap((issue) => problemsOf(issue, isSecret ? null : value));
  throw refusedInput(place, problems);
}

/** @returns undefined for a value that is present, which keeps Zod's message */
function describeMissing(issue: z.core.$ZodRawIssue): string | undefined {
  if (issue.input !== undefined) return undefined;
  return issue.code === "invalid_value" ? `required, one of ${issue.values.join(", ")}` : "required";
}

function problemsOf(issue: z.core.$ZodIssue, input: unknown): InputProblem[] {
  const path = issue.path.map(String);
  if (issue.code === "unrecognized_keys") {
    return issue.keys.map((key) => problem([...path, key], input, "unknown field"));
  }
  return [problem(path, input, issue.message)];
}

function problem(path: readonly string[], input: unknown, rule: string): InputProblem {
  const isSecret = path.some((step) => SECRET_FIELD.test(step));
  // The whole input is not repeated: another field of it may be a token.
  const value = path.length === 0 || isSecret ? null : valueAt(input, path);
  return { field: path.length === 0 ? WHOLE : path.join("."), value, rule };
}

function valueAt(input: unknown, path: readonly string[]): unknown {
  let value = input;
  for (const step of path) {
    if (typeof value !== "object" || value === null || !Object.hasOwn(value, step)) return undefined;
    value = (value as Record<string, unknown>)[step];
  }
  return value;
}
