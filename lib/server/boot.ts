// Opens the console of this process. Pages and routes use instance.ts instead: if they imported this file, Next would
// compile and load the whole console two more times.

import { readSettings } from "@/lib/config";
import { countOf, mayUse } from "@/lib/contract";
import type { ClusterRuntime } from "./cluster";
import { type ConsoleRuntime, openConsole } from "./console";
import { BootError, isBuilding, ONLY_CLUSTER } from "./env";
import { getOwnServer } from "./http/console-handle";
import { home } from "./instance";
import { explainLoopback } from "./loopback-note";
import { log } from "./telemetry/log";

/**
 * The console of this process, opened at the first call. Its masters may not be connected yet.
 *
 * @throws BootError when the console cannot start
 */
export function openInstance(): Promise<ConsoleRuntime> {
  if (home.__redlockInstance !== undefined) return home.__redlockInstance;
  const opening = start();
  home.__redlockInstance = opening;
  // A cluster that hangs must not delay the others.
  const ready = opening.then(({ clusters }) => Promise.race(clusters.map((cluster) => cluster.ready)));
  // Without this, a failure before anything awaits it would be an unhandled rejection.
  ready.catch(() => undefined);
  home.__redlockConsole = {
    ready,
    async shutdown() {
      const started = await opening.catch(() => null);
      await started?.shutdown();
    },
    logForeignHost(host, address) {
      const fields = { name: null, address, status: 403, code: "cross_origin", host };
      opening.then(({ accessLog }) => accessLog.log("forbidden", fields)).catch(() => undefined);
    },
    listClusters: async () => (await opening).clusters.map(({ config }) => config.id),
    async clustersFor({ cookie = "", authorization }) {
      const { access, clusters } = await opening;
      const headers = new Headers({ cookie, ...(authorization && { authorization }) });
      const person = await access.authenticate(headers);
      return person && clusters.map(({ config }) => config.id).filter((id) => mayUse(person, id));
    },
  };
  return opening;
}

const OTHER_SERVER =
  "Redlock Console does not run under `next dev` or `next start`, which would skip its login rule, Host check and content security policy. " +
  "Run `npm run dev` or `npm start` in a checkout, or `npx --no-install redlock-console` where it is installed.";

/** Starts the console before the first request. Never throws: the launcher gets a failure from `ready`. */
export async function boot(): Promise<void> {
  if (isBuilding()) return;
  if (getOwnServer() === undefined) {
    console.error(OTHER_SERVER);
    process.exit(1);
  }
  try {
    const { clusters } = await openInstance();
    await Promise.race(clusters.map(logWhenReady));
  } catch (error) {
    if (error instanceof BootError) log("error", error.message);
    else log("error", "The console could not start.", {}, error);
  }
}

async function logWhenReady({ ready, status, config }: ClusterRuntime): Promise<void> {
  await ready;
  const { n, up, nodes } = status();
  const fields = config.clusters === null && config.id === ONLY_CLUSTER ? {} : { cluster: config.id };
  log("info", `${up} of ${countOf(n, "node")} up.`, fields);
  const notes = nodes.flatMap((node) => explainLoopback(node.address, node) ?? []);
  for (const note of new Set(notes)) log("warn", note, fields);
}

async function start(): Promise<ConsoleRuntime> {
  const { config, errors } = readSettings();
  if (errors.length > 0) throw new BootError(errors.join("\n"));
  // Loading blocks the process. Once the console watches the nodes, that would leave a gap in its history.
  await getOwnServer()
    ?.loadPages()
    .catch((error) => log("warn", "The pages could not be loaded in advance.", {}, error));
  const console = await openConsole(config, { checksNodes: true });
  if (home.__redlockConsole !== undefined) home.__redlockConsole.scheduler = console.scheduler;
  // Not in commands: they may use the same data folder with another database.
  console.access.resumeLogouts(console.requests.ended);
  void console.access.watchSettings(console.requests.ended);
  return console;
}
