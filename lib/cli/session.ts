import { join } from "node:path";
import * as z from "zod";
import { type Calls, ENDPOINTS } from "@/lib/api/actions";
import { AppError, type Endpoint, mayUse, type Person } from "@/lib/api/contract";
import { embeddedNodesIn } from "@/lib/embedded";
import {
  actingAs,
  BootError,
  checkNames,
  checkPermission,
  compose,
  parseInput,
  type Runtime,
  readEnv,
} from "@/lib/server";
import { type Arguments, type Command, UsageError } from "./command";
import { personOf, userName } from "./person";

/** A request to an endpoint without its HTTP. */
type Sent<Name extends keyof Calls> = Partial<Pick<Calls[Name], "params" | "query" | "body">> & {
  readonly signal?: AbortSignal;
};

/** The console's parts without its pages, for one person. */
export interface Session extends Runtime {
  /** Runs an endpoint as the HTTP API does, with the same checks of permission and input. @throws AppError */
  call<Name extends keyof Calls>(name: Name, sent: Sent<Name>): Promise<Calls[Name]["answer"]>;
  /** Checks whether the person may use an endpoint, and change these locks. @throws AppError */
  check(name: keyof Calls, locks: readonly string[]): void;
}

const endpoints = new Map<string, Endpoint<Runtime>>(ENDPOINTS.map((endpoint) => [endpoint.name, endpoint]));

const NO_TOKEN = "The console has a login. Say who you are with REDLOCK_TOKEN: one of the tokens in REDLOCK_TOKENS.";
const NO_MASTERS =
  "No masters are set, and no console with nodes of its own is running here. Name them with --nodes or REDLOCK_NODES, for example: " +
  "--nodes redis://10.0.0.1:6379#eu,redis://10.0.0.2:6379#us,redis://10.0.0.3:6379#ap";

/**
 * Connects to the masters of the settings, or of the chosen cluster; without any, to those of a console that runs on this machine with the same data folder.
 *
 * @throws BootError with a sentence for the user
 * @throws UsageError for a missing or unknown cluster
 */
export async function openSession(
  { readsAll, isRead }: Pick<Command, "readsAll" | "isRead">,
  given: Pick<Arguments, "values" | "output">,
): Promise<Session> {
  const { config } = readEnv();
  const person = personOf(config);
  const options = { actor: userName(), readsAll: readsAll === true, measures: false };
  const permitted = (config.clusters ?? []).filter(({ id }) => person === null || mayUse(person, id));
  const runtime =
    config.clusters === null
      ? await compose({ ...config, nodes: config.nodes ?? (await nodesOfConsole(config.dataDir)) }, options)
      : await compose(config, { ...options, only: chosenOf(permitted, given, isRead === true) });
  return sessionOf({ ...runtime, ...(person === null ? {} : actingAs(person, runtime)) }, person);
}

/** @param person null: it may only read */
export function sessionOf(runtime: Runtime, person: Person | null): Session {
  const permitted = (name: string): Endpoint<Runtime> => {
    const endpoint = endpoints.get(name);
    if (endpoint === undefined) throw new RangeError(`There is no endpoint ${name}.`);
    if (person !== null) checkPermission(endpoint, person, null, runtime);
    else if (endpoint.method !== "GET") throw new AppError("unauthenticated", NO_TOKEN);
    return endpoint;
  };
  return {
    ...runtime,
    check(name, locks) {
      permitted(name);
      checkNames(locks, runtime);
    },
    async call(name, { params, query = {}, body, signal = new AbortController().signal }) {
      const endpoint = permitted(name);
      const read = (schema: z.ZodType = z.unknown(), value: unknown) => parseInput(schema, value, "command");
      const parts = { params: read(endpoint.params, params), body: read(endpoint.body, body) };
      const input = {
        ...parts,
        query: { ...parseInput(endpoint.query ?? z.object({}), query, "command") },
        headers: new Headers(),
        signal,
      };
      checkNames(endpoint.changes?.names(input, runtime) ?? [], runtime);
      return endpoint.run(input, runtime) as ReturnType<Session["call"]>;
    },
  };
}

/**
 * The id of the cluster that the command is about. Where there are several, only a read may leave it out.
 *
 * @param clusters those that the person may use
 */
function chosenOf(
  clusters: readonly { readonly id: string }[],
  { values, output }: Pick<Arguments, "values" | "output">,
  isRead: boolean,
): string {
  const ids = clusters.map(({ id }) => id);
  const [first, ...others] = ids;
  if (values.cluster === undefined && others.length > 0) {
    if (!isRead) throw new UsageError(`Name the cluster with --cluster. There are: ${ids.join(", ")}.`);
    output.note(`Cluster ${first}. Others with --cluster: ${others.join(", ")}.`);
  }
  const chosen = ids.find((id) => id === (values.cluster ?? first));
  if (chosen !== undefined) return chosen;
  if (first === undefined) throw new BootError("The owner of REDLOCK_TOKEN may use none of the clusters here.");
  throw new UsageError(`There is no such cluster. There are: ${ids.join(", ")}.`);
}

async function nodesOfConsole(dataDir: string): Promise<readonly string[]> {
  const [nodes, ...others] = await embeddedNodesIn(join(dataDir, "cluster"));
  if (nodes === undefined) throw new BootError(NO_MASTERS);
  if (others.length === 0) return nodes;
  throw new BootError("Several consoles with nodes of their own are running here. Name the nodes with --nodes.");
}
