import { AppError, mayUse, type Scan } from "@/lib/api/contract";
import type { Runtime } from "./compose";
import { fail, REQUEST_ID_HEADER, requestIdOf, safeError, succeed } from "./envelope";
import { authenticate } from "./permission";
import { getRuntime, getRuntimes } from "./runtime";
import { logForbidden } from "./telemetry/access-log";
import { metricsOf } from "./telemetry/metrics";

/** How long a probe waits for a console that is starting, milliseconds. */
const STARTING_MS_MAX = 500;
const METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8";

/** The process is running. Sends nothing to Redis, and starts nothing. */
export async function liveness(request: Request): Promise<Response> {
  return succeed({ status: "alive" }, requestIdOf(request));
}

/** Clusters that have read every node once. They stay ready when a node comes back and is read again. */
const everRead = new WeakSet<Runtime>();

/**
 * Answers 200 once the first reading of a cluster has ended and while actions can be recorded, otherwise 503 with the reason. A lost quorum is
 * no failure, since the console must show it.
 */
export function readiness(request: Request): Promise<Response> {
  return whenStarted(request, async (runtimes, requestId) => {
    // Refused while the console stops, as every request.
    for (const { requests } of runtimes) requests.begin()();
    const unread = runtimes.map((runtime) => (everRead.has(runtime) ? [] : firstReadings(runtime.inventory.scan())));
    for (const [index, runtime] of runtimes.entries()) if (unread[index]?.length === 0) everRead.add(runtime);
    // One cluster with very many keys must not keep the others from being used.
    if (unread.every((nodes) => nodes.length > 0)) {
      throw new AppError(
        "starting",
        `The keys of these nodes are being read for the first time: ${unread.flat().join(", ")}.`,
      );
    }
    const recorder = runtimes.find(({ config }) => !config.readOnly);
    const problem = recorder === undefined ? null : await recorder.audit.problem();
    if (problem === null) return succeed({ status: "ready" }, requestId);
    throw new AppError("record_unavailable", `Actions are refused, since they cannot be recorded. ${problem}`);
  });
}

/** Nodes that were never read to the end, without those that have a known problem. */
function firstReadings({ nodes }: Scan): readonly string[] {
  return nodes
    .filter(({ ageMs, problem }) => ageMs === null && problem === undefined)
    .map(({ node, progress }) => (progress === null ? node : `${node} (${Math.floor(100 * progress)} %)`));
}

/** Figures of the permitted clusters for Prometheus, without a request to any node. */
export function metrics(request: Request): Promise<Response> {
  return whenStarted(request, async (runtimes, requestId) => {
    const person = runtimes[0]?.config.metricsOpen === true ? null : await authenticate(request);
    const permitted = runtimes.filter(({ config }) => person === null || mayUse(person, config.id));
    if (permitted.length === 0) {
      const error = new AppError("forbidden", "You may not use this cluster.");
      logForbidden(request, person, error);
      throw error;
    }
    const headers = { "content-type": METRICS_TYPE, "cache-control": "no-store", [REQUEST_ID_HEADER]: requestId };
    return new Response(metricsOf(permitted), { headers });
  });
}

/** A route outside of `/api/v1` that every viewer may read. */
export function behindLogin(answer: () => Response): (request: Request) => Promise<Response> {
  return (request) =>
    whenStarted(request, async () => {
      await authenticate(request);
      return answer();
    });
}

/** @param answer gets the cluster of `?cluster=`, or all */
async function whenStarted(
  request: Request,
  answer: (runtimes: readonly Runtime[], requestId: string) => Response | Promise<Response>,
): Promise<Response> {
  const requestId = requestIdOf(request);
  try {
    const id = new URL(request.url).searchParams.get("cluster") || null;
    const runtimes = await Promise.race([
      id === null ? readyRuntimes() : getRuntime(id).then((runtime) => [runtime]),
      new Promise<null>((resolve) => {
        setTimeout(() => resolve(null), STARTING_MS_MAX).unref();
      }),
    ]);
    if (runtimes === null) throw new AppError("starting", "The console is still starting.");
    return await answer(runtimes, requestId);
  } catch (error) {
    return fail(safeError(error), requestId);
  }
}

/** All clusters, once one of them is ready. */
async function readyRuntimes(): Promise<readonly Runtime[]> {
  const runtimes = await getRuntimes();
  await Promise.race(runtimes.map(({ ready }) => ready));
  return runtimes;
}
