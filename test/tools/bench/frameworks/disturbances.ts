// What happens to healthy applications: pools grow and shrink, a holder reconnects, and a deployment puts one process behind HAProxy.

import { type Bench, listProcesses, type Trial, waitFor, watchDuring } from "./bench";
import type { Processes } from "./processes";
import type { Defer } from "./rig";

/** Shares of the healthy time. */
const SURGE_AT = 0.15;
const RECONNECT_AT = 0.3;
const DEPLOY_AT = 0.5;
const LEAVE_PROXY_AT = 0.8;
const RECONNECT_AFTER_MS = 1000;

export async function runHealthy(bench: Bench, minutes: number, defer: Defer): Promise<void> {
  const startedAt = Date.now();
  const waitUntil = (share: number): Promise<unknown> =>
    waitFor(bench, Number.POSITIVE_INFINITY, () => Date.now() >= startedAt + 60_000 * minutes * share);
  const disturb = async (processes: Processes): Promise<void> => {
    // Only the applications that list their requests survive a reconnect, and finish their jobs after SIGTERM.
    const trials = bench.trials.filter(({ application, requests }) => application.processes === processes && requests);
    if (trials.length === 0) return;
    await waitUntil(SURGE_AT);
    trials.find(({ application }) => application.supports("surge"))?.application.request("surge");
    await waitUntil(RECONNECT_AT);
    const slow = trials.find(({ application }) => application.supports("slow") && !application.supports("overrun"));
    if (slow !== undefined) await reconnectHolder(bench, slow);
    await waitUntil(DEPLOY_AT);
    await processes.deploy(defer);
    await waitUntil(LEAVE_PROXY_AT);
    await processes.leaveProxy();
  };
  await watchDuring(bench, Promise.all([waitUntil(1), ...listProcesses(bench).map(disturb)]));
}

/** Closes all connections of a process, early in a slow job. */
async function reconnectHolder(bench: Bench, { application }: Trial): Promise<void> {
  application.request("slow");
  const job = await waitFor(bench, 1, () =>
    application.read().find(({ event, at }) => event === "slow" && Date.now() >= at + RECONNECT_AFTER_MS),
  );
  application.withdraw("slow");
  if (job === null) return;
  const kills = bench.servers.flatMap(({ client }, index) =>
    (bench.recorders[index]?.connections ?? [])
      .filter(({ pid, closedAt }) => pid === job.pid && closedAt === null)
      .map(({ address }) => client.client("KILL", "ADDR", address)),
  );
  await Promise.all(kills);
  await waitFor(bench, 1, () =>
    application.read().some(({ event, pid, at }) => event === "end" && pid === job.pid && at > job.at),
  );
}
