import { once } from "node:events";
import { join, resolve } from "node:path";
import {
  ANONYMOUS,
  checkNames,
  checkPermission,
  createCaller,
  createLocalCall,
  findEndpoint,
} from "@/lib/api/run-endpoint";
import { listDatabases, readSettings, withDatabase } from "@/lib/config";
import { AppError, type Endpoint, mayUse, needsShellToken, type Person, SHELL_TOKEN_COMMAND } from "@/lib/contract";
import { describeDatabase } from "@/lib/database";
import { embeddedNodesIn } from "@/lib/embedded";
import { findHoldsNamed, readHoldsOf } from "@/lib/history";
import { BootError, clusterConfigsOf, openSingleCluster, type Runtime, storePlaceOf } from "@/lib/server";
import type { Arguments, Command } from "../command";
import { formatPlace, plain } from "../output/text";
import { containsText } from "../resource";
import type { LockListener, Search, Session } from "../session";
import { noteNewDatabase } from "./new-database";
import { formatCommandForNodes, formatNextCommand } from "./next-command";
import { isOnlyRead, isRead, selectCluster } from "./other-clusters";
import { personOf, userName } from "./person";

/** The console's parts without its pages, for one person. */
interface DirectSession extends Session {
  readonly direct: Runtime;
}

const TIMELINE_HOLDS_MAX = 25;
const CHECK_INTERVAL_MS = 1000;

const NO_TOKEN = "Authentication required. Set REDLOCK_TOKEN to one of the tokens in REDLOCK_TOKENS.";
const NO_TOKENS_CONFIGURED =
  "Authentication required. The CLI needs an API token, and REDLOCK_TOKENS has none for an operator. Create one for this shell only, then repeat the command: " +
  SHELL_TOKEN_COMMAND;
const NO_MASTERS =
  "No nodes are configured, and no embedded cluster is running here. Set --nodes or REDLOCK_NODES, for example: " +
  "--nodes redis://10.0.0.1:6379#eu,redis://10.0.0.2:6379#us,redis://10.0.0.3:6379#ap\n" +
  "To ask a running console instead, use --url. To use its settings, pass --env-file.";

/**
 * Connects to the masters of the settings, or of the chosen cluster; without any, to those of a console that runs on this machine with the same data folder.
 *
 * @throws BootError with a sentence for the user
 * @throws UsageError for a missing or unknown cluster
 */
export async function openDirectSession(
  command: Pick<Command, "readsAll" | "defersPast" | "isRead" | "actionOption">,
  given: Pick<Arguments, "words" | "values" | "output">,
  commandName: string,
): Promise<DirectSession> {
  const { config } = readSettings();
  const person = personOf(config);
  const caller = { ...createCaller(person ?? ANONYMOUS, userName()), isDirect: true } as const;
  const options = {
    isDatabaseOptional: isRead(command, given.words) || given.values.emergency === true,
    createsNoFile: isOnlyRead(command, given),
    readsAll: command.readsAll === true,
    defersPast: command.defersPast === true,
    measures: false,
    clientName: `redlock-console ${commandName}`,
  };
  const all = clusterConfigsOf(config);
  const permitted = all.filter(({ id }) => person === null || mayUse(person, id));
  const hasChoice = config.clusters !== null || all.length > 1;
  const only = hasChoice ? selectCluster(permitted, given.values) : undefined;
  const isEmbedded = all.some(({ id, nodes }) => nodes === null && id === (only ?? id));
  const embeddedNodes = isEmbedded ? await nodesOfConsole(config.dataDir) : undefined;
  const runtime = await openSingleCluster(config, caller, { ...options, only, embeddedNodes });
  const { audit, rules, store } = runtime.cluster;
  if (store.isNew) noteNewDatabase(storePlaceOf(config), given.output);
  if (given.values.emergency === true) {
    const database = describeDatabase(storePlaceOf(config));
    const works = store.isAvailable && (await audit.problem()) === null;
    const place = works
      ? `The ${database} works, so the audit entries go there.`
      : `The audit entries will wait in ${resolve(config.dataDir)} for the ${database}.`;
    given.output.note(plain(`${place} If the console has other settings, its audit log will lack this action.`));
  }
  if (!rules.isLoaded) {
    given.output.note(`Warning: rules and recorded holds are not loaded. ${plain(store.failure?.message ?? "")}`);
  }
  return {
    ...sessionOf(runtime, person),
    async openDatabase(redisDatabase, urls) {
      // A cluster that reads this database has its rules, key patterns and audit log.
      const moved = (runtime.cluster.config.nodes ?? []).map((url) => withDatabase(url, redisDatabase));
      const owner = permitted.find(({ nodes }) => nodes && listDatabases(nodes).join() === listDatabases(moved).join());
      if (owner) return sessionOf(await openSingleCluster(config, caller, { ...options, only: owner.id }), person);
      const other = await openSingleCluster(config, caller, { ...options, only, embeddedNodes, redisDatabase });
      return { ...sessionOf(other, person), formatCommand: (words) => formatCommandForNodes(words, urls) };
    },
  };
}

/** @param person null: it may only read */
export function sessionOf(context: Runtime, person: Person | null): DirectSession {
  const { console, cluster } = context;
  const { inventory, rules, store } = cluster;
  const call = createLocalCall(context, "command");
  const clusterId = console.config.nodes === null ? cluster.config.id : null;
  const checkToken = ({ method }: Endpoint): void => {
    if (person !== null || method === "GET") return;
    throw new AppError("unauthenticated", needsShellToken(console.config) ? NO_TOKENS_CONFIGURED : NO_TOKEN);
  };
  return {
    direct: context,
    rights: context.caller.person,
    target: cluster.masters.map(formatPlace).join(", ") + (clusterId === null ? "" : ` (cluster ${clusterId})`),
    async check(name, locks) {
      const endpoint = findEndpoint(name);
      checkToken(endpoint);
      checkPermission(endpoint, context);
      checkNames(endpoint, locks, context.caller);
    },
    async call(name, sent) {
      checkToken(findEndpoint(name));
      return call(name, sent);
    },
    readCluster: async () => cluster.status(),
    async readLock(resource) {
      await cluster.loadPast?.([resource]);
      const range = { from: 0, to: Date.now(), limit: TIMELINE_HOLDS_MAX };
      const holds = store.isAvailable ? readHoldsOf(store, resource, range).catch(() => []) : undefined;
      const lock = await inventory.lookup.detail(
        resource,
        undefined,
        holds,
        context.caller.person,
        context.caller.person,
      );
      return { ...lock, pendingAlert: await cluster.alerts.applySilences(lock.pendingAlert, [resource]) };
    },
    async readLocks(resources) {
      await cluster.loadPast?.(resources);
      const locks = await inventory.lookup.readLocks(resources);
      return [...locks.values()].map((lock) => ({ ...lock, rule: rules.match(lock.resource) }));
    },
    async findRecordedNames(text, range) {
      const maySee = inventory.names.createKeyFilter(context.caller.person);
      const fits = (name: string): boolean => containsText(name, text) && maySee(name);
      const { holds, gaps } = await findHoldsNamed(store, text, fits, range);
      return { names: [...new Set(holds.map(({ resource }) => resource))], notes: gaps };
    },
    follow: (search, listener, signal) => follow(context, search, listener, signal),
    formatCommand: (words, other) => formatNextCommand(words, { url: null, cluster: other ?? clusterId }),
  };
}

async function follow(
  { cluster: { inventory, status }, caller }: Runtime,
  search: Search,
  listener: LockListener,
  signal: AbortSignal,
): Promise<void> {
  const all = { sort: "resource", offset: 0, limit: Number.MAX_SAFE_INTEGER, watch: [] };
  const feed = inventory.follow({ ...all, ...search, reader: caller.person });
  listener.onStart(feed.first().locks.length);
  listener.onCluster(status());
  const reportChanges = (): void => {
    const changes = feed.next();
    if (changes !== null) listener.onLocks(changes);
  };
  const unsubscribe = inventory.subscribe(reportChanges);
  // No key changes when a lock grows old enough to match, or when a node without locks fails.
  const timer = setInterval(() => {
    reportChanges();
    listener.onCluster(status());
  }, CHECK_INTERVAL_MS);
  if (!signal.aborted) await once(signal, "abort");
  clearInterval(timer);
  unsubscribe();
}

async function nodesOfConsole(dataDir: string): Promise<readonly string[]> {
  const [nodes, ...others] = await embeddedNodesIn(join(dataDir, "cluster"));
  if (nodes === undefined) throw new BootError(NO_MASTERS);
  if (others.length === 0) return nodes;
  throw new BootError("Several embedded clusters are running here. Select the nodes with --nodes.");
}
