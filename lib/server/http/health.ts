import { setTimeout as sleep } from "node:timers/promises";
import { AppError, mayUse, refusedField, type Scan } from "@/lib/contract";
import type { ClusterRuntime } from "../cluster";
import { getCluster, getConsole } from "../instance";
import { metricsOf } from "../telemetry/metrics";
import { authenticate } from "./authenticate";
import { fail, REQUEST_ID_HEADER, requestIdOf, safeError, succeed } from "./envelope";

/** How long a probe waits for a console that is starting, milliseconds. */
const STARTING_MS_MAX = 500;
const METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8";

/** The process is running. Sends nothing to Redis, and starts nothing. */
export async function liveness(request: Request): Promise<Response> {
  return succeed({ status: "alive" }, requestIdOf(request));
}

/** Clusters that have read every node once. They stay ready when a node comes back and is read again. */
const everRead = new WeakSet<ClusterRuntime>();

/**
 * Answers 200 once the first reading of a cluster has ended, otherwise 503 with the reason. A lost quorum or database is no failure: it affects all
 * consoles at once, and they must show it. With `?require=database`, the audit log must also be writable.
 */
export function readiness(request: Request): Promise<Response> {
  return whenStarted(request, async (clusters, requestId) => {
    // Refused while the console stops, as every request.
    (await getConsole()).requests.begin()();
    const unread = clusters.map((cluster) =>
      everRead.has(cluster) ? [] : firstReadings(cluster.inventory.progress.scan()),
    );
    for (const [index, cluster] of clusters.entries()) if (unread[index]?.length === 0) everRead.add(cluster);
    // One cluster with very many keys must not keep the others from being used.
    if (unread.every((nodes) => nodes.length > 0)) {
      throw new AppError("starting", `Initial scan in progress on: ${unread.flat().join(", ")}.`);
    }
    const required = new URL(request.url).searchParams.get("require");
    if (required === null) return succeed({ status: "ready" }, requestId);
    if (required !== "database") throw refusedField("query", "require", required, 'must be "database"');
    const recorder = clusters.find(({ config }) => !config.readOnly);
    const problem = recorder === undefined ? null : await recorder.audit.problem();
    if (problem === null) return succeed({ status: "ready" }, requestId);
    // Probes need no login, and the cause may name the database's host and role.
    const cause = await authenticate(request).then(
      () => problem,
      () => "See the console's log.",
    );
    throw new AppError("record_unavailable", `Actions are disabled while the audit log is unavailable. ${cause}`);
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
  return whenStarted(request, async (clusters, requestId) => {
    const {
      accessLog,
      config: { metricsOpen },
      readDrops,
    } = await getConsole();
    const person = metricsOpen ? null : await authenticate(request);
    const permitted = clusters.filter(({ config }) => person === null || mayUse(person, config.id));
    if (permitted.length === 0) {
      const error = new AppError("forbidden", "You do not have permission to use this cluster.");
      accessLog.logForbidden(request, person, error);
      throw error;
    }
    const headers = { "content-type": METRICS_TYPE, "cache-control": "no-store", [REQUEST_ID_HEADER]: requestId };
    return new Response(metricsOf(permitted, person ?? undefined, readDrops), { headers });
  });
}

/** A route outside of `/api/v1` that every viewer may read. */
export function behindLogin(answer: (basePath: string) => Response): (request: Request) => Promise<Response> {
  return (request) =>
    whenStarted(request, async () => {
      await authenticate(request);
      return answer((await getConsole()).config.basePath);
    });
}

/** @param answer gets the cluster of `?cluster=`, or all */
async function whenStarted(
  request: Request,
  answer: (clusters: readonly ClusterRuntime[], requestId: string) => Response | Promise<Response>,
): Promise<Response> {
  const requestId = requestIdOf(request);
  try {
    const id = new URL(request.url).searchParams.get("cluster") || null;
    const clusters = await Promise.race([
      id === null ? readyClusters() : getCluster(id).then((cluster) => [cluster]),
      sleep(STARTING_MS_MAX, null, { ref: false }),
    ]);
    if (clusters === null) throw new AppError("starting", "The console is still starting.");
    return await answer(clusters, requestId);
  } catch (error) {
    return fail(safeError(error), requestId);
  }
}

/** All clusters, once one of them is ready. */
async function readyClusters(): Promise<readonly ClusterRuntime[]> {
  const { clusters } = await getConsole();
  await Promise.race(clusters.map(({ ready }) => ready));
  return clusters;
}
