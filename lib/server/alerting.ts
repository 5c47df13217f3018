import { join } from "node:path";
import { Alerts, type Facts, listAlertingIssues, measureStep, readClockOffset } from "@/lib/alerts";
import { type ClusterSummary, type DoubleHolder, type IsRetired, setBounded } from "@/lib/contract";
import type { Clocks } from "@/lib/engine/core";
import { identifyDatabase } from "@/lib/history";
import { maskSessions } from "@/lib/locks";
import type { ClusterRuntime } from "./cluster";
import type { ClusterConfig } from "./env";
import { createOutboundFetch } from "./outbound-fetch";
import { storePlaceOf } from "./record";
import { log } from "./telemetry/log";

/** Time for the inventory to apply rules that were loaded after the start. */
const RULES_SETTLE_MS = 30_000;

/** As many as `IncidentLog` lists in a burst. */
const INCIDENTS_MAX = 5000;

interface AlertingParts extends Clocks, Pick<ClusterRuntime, "store" | "rules" | "inventory" | "incidents"> {
  readonly cluster: ClusterRuntime["status"];
  readonly clusters: () => readonly ClusterSummary[];
  readonly isRetired: IsRetired;
}

/** Tells people of the problems of one cluster. */
export function alertsOf(config: ClusterConfig, parts: AlertingParts): Alerts {
  const { id, label, alerts, publicUrl, dataDir } = config;
  const { clock, wallClock } = parts;
  const linkTo = (page: string): string => {
    const url = new URL(publicUrl + page);
    // A removed cluster is no longer listed while it sends its last messages.
    if (parts.clusters().some((other) => other.id !== id)) url.searchParams.set("cluster", id);
    return url.href;
  };
  let rulesApplyAt = 0;
  const clockOffsets = new Map<string, number>();
  parts.incidents.onIncident(({ id }) =>
    setBounded(clockOffsets, id, clockOffsets.get(id) ?? readClockOffset(parts), INCIDENTS_MAX),
  );
  const listIncidents = (): DoubleHolder[] =>
    parts.incidents
      .list()
      .map((incident) =>
        shiftIncident(incident, measureStep(parts, clockOffsets.get(incident.id) ?? readClockOffset(parts))),
      );
  return new Alerts({
    clock,
    wallClock,
    store: parts.store,
    // A SQLite database is in the same folder, so a copy would fail with it.
    copy: parts.store.isFile
      ? undefined
      : {
          path: join(dataDir, `alerts-${config.recordId ?? id}.json`),
          database: identifyDatabase(storePlaceOf(config)),
        },
    webhooks: alerts,
    frame: { cluster: label, linkTo },
    mask: maskSessions,
    fetch: createOutboundFetch(config),
    onResendFailure: (webhook, reason) =>
      log("warn", "Cannot re-send firing alerts to Alertmanager.", { cluster: id, webhook, reason }),
    async facts(stored) {
      await parts.inventory.scheduler.waitForTurn("changes");
      if (!parts.rules.isLoaded) rulesApplyAt = clock.now() + RULES_SETTLE_MS;
      const areRulesMissing = clock.now() < rulesApplyAt;
      const facts = await factsOf(parts);
      const current = new Set(listAlertingIssues(facts).map(({ id }) => id));
      const ending = stored.filter(
        ({ id, issueId = id, goneAt }) => goneAt === null && !current.has(id) && !current.has(issueId),
      );
      const names = new Set(
        ending.flatMap(({ cause, locks }) => (cause === "two_holders" ? [] : locks.map(({ resource }) => resource))),
      );
      const reread = await parts.inventory.lookup.readLocks([...names]);
      // The list may have changed during the read, and the causes must agree with it.
      return {
        ...(names.size === 0 ? facts : await factsOf(parts)),
        reread,
        areRulesMissing,
        incidents: listIncidents(),
        isRetired: parts.isRetired,
      };
    },
    onFailure: (error) => log("warn", "The alerts could not be checked or stored.", { cluster: id }, error),
  });
}

/** The times that decide how long its alert fires, on the clock after a step. */
function shiftIncident(incident: DoubleHolder, stepMs: number): DoubleHolder {
  const { at, first, oldHolderActiveAt } = incident;
  return {
    ...incident,
    at: at + stepMs,
    first: { ...first, promisedUntil: first.promisedUntil && first.promisedUntil + stepMs },
    oldHolderActiveAt: oldHolderActiveAt && oldHolderActiveAt + stepMs,
  };
}

async function factsOf({ cluster, inventory, rules, wallClock }: AlertingParts): Promise<Omit<Facts, "incidents">> {
  const now = wallClock();
  const clusterNow = cluster();
  const issues = (await inventory.issues(clusterNow, false)).all();
  return {
    ...{ now, cluster: clusterNow, issues },
    // Other gaps can last for good, so an alert checks its own nodes and locks instead.
    areIssuesComplete: !inventory.progress.scan().gaps.includes("pending_locks"),
    lacksOnlyPossibleLocks: (node) => inventory.progress.lacksOnlyPossibleLocks(node),
    lockOf: (resource) => inventory.findListed([resource])[0],
    findConnection: (resource) => inventory.lookup.findConnection(resource),
    findHold: (resource, fingerprint) => inventory.lookup.findHold(resource, fingerprint),
    familyOf: inventory.familyOf,
    isRuledOut: (resource) => rules.match(resource)?.kind === "not_locks",
    findRunbook: (locks) => rules.findRunbook(locks),
  };
}
