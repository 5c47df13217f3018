import { AppError, mayUse } from "@/lib/api/contract";
import { composeAll, type Runtime } from "./compose";
import { BootError, isBuilding, readEnv } from "./env";
import { logAccess } from "./telemetry/access-log";
import { log } from "./telemetry/log";

interface LoginHeaders {
  readonly cookie?: string;
  readonly authorization?: string;
}

/** For the launcher, which runs Next in this process. */
interface ConsoleHandle {
  /** Resolves when the console can answer; rejects with a BootError when it cannot start. */
  readonly ready: Promise<void>;
  shutdown(): Promise<void>;
  /** Ids of the clusters that the sender of these headers may use; null without a login. */
  clustersFor(headers: LoginHeaders): Promise<readonly string[] | null>;
  /** Logs a request that the launcher answered with 403 because of its host name. */
  logForeignHost(host: string, address: string): void;
}

// On globalThis: in a production build a page, a route and instrumentation.ts each have their own copy of this module, and with a variable
// each would start its own cluster.
const home = globalThis as typeof globalThis & {
  __redlockRuntimes?: Promise<readonly Runtime[]>;
  __redlockConsole?: ConsoleHandle;
};

/**
 * The runtimes of this process, one for each cluster, made at the first call. Their masters may not be connected yet.
 *
 * @throws BootError when the console cannot start
 */
export function getRuntimes(): Promise<readonly Runtime[]> {
  if (home.__redlockRuntimes !== undefined) return home.__redlockRuntimes;
  if (isBuilding()) return Promise.reject(new Error("Nothing is started while Next builds; make this page dynamic."));
  const runtimes = start();
  home.__redlockRuntimes = runtimes;
  // A cluster that hangs must not delay the others.
  const ready = runtimes.then((all) => Promise.race(all.map((runtime) => runtime.ready)));
  // Without this, a failure before anything awaits it would be an unhandled rejection.
  ready.catch(() => undefined);
  home.__redlockConsole = {
    ready,
    async shutdown() {
      const started = await runtimes.catch(() => []);
      await started[0]?.shutdown();
    },
    logForeignHost(host, address) {
      logAccess("forbidden", { name: null, address, status: 403, code: "cross_origin", host });
    },
    async clustersFor({ cookie = "", authorization }) {
      const all = await runtimes;
      const headers = new Headers({ cookie, ...(authorization && { authorization }) });
      const person = (await all[0]?.access.authenticate(headers)) ?? null;
      return person && all.map(({ config }) => config.id).filter((id) => mayUse(person, id));
    },
  };
  return runtimes;
}

/**
 * The runtime of one cluster, once it is ready.
 *
 * @param id the first one when left out
 * @throws AppError not_found
 * @throws BootError when the console cannot start
 */
export async function getRuntime(id?: string): Promise<Runtime> {
  const runtimes = await getRuntimes();
  const runtime = id === undefined ? runtimes[0] : runtimes.find(({ config }) => config.id === id);
  if (runtime === undefined) {
    const ids = runtimes.map(({ config }) => config.id).join(", ");
    throw new AppError("not_found", `There is no cluster with this id. There are: ${ids}.`);
  }
  await runtime.ready;
  return runtime;
}

/** Starts the console before the first request. Never throws: the launcher gets a failure from `ready`. */
export async function boot(): Promise<void> {
  if (isBuilding()) return;
  try {
    const runtimes = await getRuntimes();
    await Promise.race(runtimes.map(logWhenReady));
  } catch (error) {
    if (error instanceof BootError) log("error", error.message);
    else log("error", "The console could not start.", {}, error);
  }
}

async function logWhenReady({ ready, cluster, config }: Runtime): Promise<void> {
  await ready;
  const { n, up } = cluster();
  log("info", `${up} of ${n} nodes answer.`, config.clusters === null ? {} : { cluster: config.id });
}

async function start(): Promise<readonly Runtime[]> {
  const { config, errors } = readEnv();
  if (errors.length > 0) throw new BootError(errors.join("\n"));
  const runtimes = await composeAll(config);
  const [first] = runtimes;
  // Not in commands: they may use the same data folder with another database.
  first?.access.resumeLogouts(first.shutdownSignal);
  return runtimes;
}
