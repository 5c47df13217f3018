import { join } from "node:path";
import type { ActionContext, Calls, ClusterServices } from "@/lib/api/actions";
import {
  ANONYMOUS,
  checkNames,
  checkPermission,
  createCaller,
  createLocalCall,
  findEndpoint,
  type LocalCall,
} from "@/lib/api/run-endpoint";
import { readSettings } from "@/lib/config";
import { AppError, type Endpoint, mayUse, needsShellToken, type Person, SHELL_TOKEN_COMMAND } from "@/lib/contract";
import { embeddedNodesIn } from "@/lib/embedded";
import { BootError, clusterConfigsOf, openSingleCluster, type Runtime } from "@/lib/server";
import { type Arguments, type Command, UsageError } from "./command";
import { describeOtherClusters, nameCluster } from "./other-clusters";
import { personOf, userName } from "./person";
import { plain } from "./text";

/** The console's parts without its pages, for one person. */
export interface Session extends Pick<ClusterServices, "engine" | "inventory" | "store"> {
  readonly context: ActionContext;
  readonly cluster: ClusterServices["status"];
  /** What to call the cluster, if it is only the first of several because --cluster was left out. */
  readonly defaultCluster: string | null;
  shutdown(): Promise<void>;
  /** Runs an endpoint as the HTTP API does, with the same checks of permission and input. @throws AppError */
  readonly call: LocalCall;
  /** Checks whether the person may use an endpoint, and change these locks. @throws AppError */
  check(name: keyof Calls, locks: readonly string[]): void;
}

const NO_TOKEN = "Authentication required. Set REDLOCK_TOKEN to one of the tokens in REDLOCK_TOKENS.";
const NO_TOKENS_CONFIGURED =
  "Authentication required. The CLI needs an API token, and REDLOCK_TOKENS has none for an operator. Create one for this shell only, then repeat the command: " +
  SHELL_TOKEN_COMMAND;
const NO_MASTERS =
  "No nodes are configured, and no embedded cluster is running here. Set --nodes or REDLOCK_NODES, for example: " +
  "--nodes redis://10.0.0.1:6379#eu,redis://10.0.0.2:6379#us,redis://10.0.0.3:6379#ap";

/**
 * Connects to the masters of the settings, or of the chosen cluster; without any, to those of a console that runs on this machine with the same data folder.
 *
 * @throws BootError with a sentence for the user
 * @throws UsageError for a missing or unknown cluster
 */
export async function openSession(
  { readsAll, isRead, takes }: Pick<Command, "readsAll" | "isRead" | "takes">,
  given: Pick<Arguments, "words" | "values" | "output">,
  commandName: string,
): Promise<Session> {
  const { config } = readSettings();
  const person = personOf(config);
  const caller = createCaller(person ?? ANONYMOUS, userName());
  const onlyReads = isRead === true || isRead?.(given.words) === true;
  const options = {
    isDatabaseOptional: onlyReads || given.values.emergency === true,
    readsAll: readsAll === true,
    measures: false,
    clientName: `redlock-console ${commandName}`,
  };
  const all = clusterConfigsOf(config);
  const permitted = all.filter(({ id }) => person === null || mayUse(person, id));
  const hasChoice = config.clusters !== null || all.length > 1;
  const only = hasChoice ? chosenOf(permitted, given.values, onlyReads) : undefined;
  const [first, second] = permitted;
  const defaultCluster = given.values.cluster === undefined && first && second ? nameCluster(first) : null;
  if (defaultCluster !== null) {
    // Part of the answer, since standard error is often not read.
    const write = given.values.json === true ? given.output.note : given.output.print;
    for (const line of describeOtherClusters(permitted, { ...given, name: commandName, takes })) write(line);
  }
  const isEmbedded = all.some(({ id, nodes }) => nodes === null && id === (only ?? id));
  const embeddedNodes = isEmbedded ? await nodesOfConsole(config.dataDir) : undefined;
  const runtime = await openSingleCluster(config, caller, { ...options, only, embeddedNodes });
  const { rules, store } = runtime.cluster;
  if (!rules.isLoaded) {
    given.output.note(`Warning: rules and recorded holds are not loaded. ${plain(store.failure?.message ?? "")}`);
  }
  return sessionOf(runtime, person, defaultCluster);
}

/** @param person null: it may only read */
export function sessionOf(context: Runtime, person: Person | null, defaultCluster: string | null = null): Session {
  const { console, cluster } = context;
  const call = createLocalCall(context, "command");
  const checkToken = ({ method }: Endpoint): void => {
    if (person !== null || method === "GET") return;
    throw new AppError("unauthenticated", needsShellToken(console.config) ? NO_TOKENS_CONFIGURED : NO_TOKEN);
  };
  return {
    context,
    engine: cluster.engine,
    inventory: cluster.inventory,
    store: cluster.store,
    cluster: cluster.status,
    defaultCluster,
    shutdown: console.shutdown,
    check(name, locks) {
      const endpoint = findEndpoint(name);
      checkToken(endpoint);
      checkPermission(endpoint, context);
      checkNames(endpoint, locks, context.caller);
    },
    async call(name, sent) {
      checkToken(findEndpoint(name));
      return call(name, sent);
    },
  };
}

/**
 * The id of the cluster that the command is about. Where there are several, only a read may leave it out.
 *
 * @param clusters those that the person may use
 */
function chosenOf(clusters: readonly { readonly id: string }[], values: Arguments["values"], isRead: boolean): string {
  const ids = clusters.map(({ id }) => id);
  const [first, ...others] = ids;
  if (values.cluster === undefined && others.length > 0 && !isRead)
    throw new UsageError(`Select a cluster with --cluster. Available: ${ids.join(", ")}.`);
  const chosen = ids.find((id) => id === (values.cluster ?? first));
  if (chosen !== undefined) return chosen;
  if (first === undefined) throw new BootError("REDLOCK_TOKEN has no permission for any configured cluster.");
  throw new UsageError(`Unknown cluster. Available: ${ids.join(", ")}.`);
}

async function nodesOfConsole(dataDir: string): Promise<readonly string[]> {
  const [nodes, ...others] = await embeddedNodesIn(join(dataDir, "cluster"));
  if (nodes === undefined) throw new BootError(NO_MASTERS);
  if (others.length === 0) return nodes;
  throw new BootError("Several embedded clusters are running here. Select the nodes with --nodes.");
}
