import { twoHolders } from "@/lib/alerts/holder-rule";
import type { Problem } from "@/lib/alerts/state";
import {
  type DoubleHolder,
  type HoldRecord,
  isPossibleOverlap,
  type Issue as ListedIssue,
  type LockDetail,
  type LockState,
} from "@/lib/contract";
import type { Inventory } from "@/lib/locks";
import { clusterOf } from "@/lib/server/cluster-view";
import type { Simulation } from "./simulation";

export type Severity = "warning" | "critical";
type Waiting = { readonly count: number; readonly longestMs: number } | null;

export type Lock = LockState & { readonly status?: string; readonly waiting?: Waiting };
export type Detail = LockDetail & Lock & { readonly actions?: Partial<Record<string, { readonly allowed: boolean }>> };
export type Issue = ListedIssue & { readonly severity?: Severity; readonly since?: number; readonly waiting?: Waiting };

/** What the pages show at one moment. */
export interface Pages {
  readonly locks: readonly Lock[];
  readonly details: readonly Detail[];
  readonly issues: readonly Issue[];
  /** The names that `is:stuck` and `is:problem` find. */
  readonly stuck: readonly string[];
  readonly problems: readonly string[];
}

export function isAboutNodes({ kind }: Issue): boolean {
  return kind === "nodes" || kind === "no_quorum";
}

/** The issues as alerting reads them. This is not a request, so an idle console stays idle. */
export async function readIssues(simulation: Simulation, inventory: Inventory): Promise<readonly Issue[]> {
  const causes = await simulation.clock.until(inventory.issues(readCluster(simulation, inventory), false));
  return causes.list().causes;
}

export async function readFollowed(simulation: Simulation, inventory: Inventory) {
  return (await simulation.clock.until(inventory.issues(readCluster(simulation, inventory), false))).list().followed;
}

/** Without the warnings about the traffic around the story, which has slow jobs and shares the nodes' faults. Critical issues all count. */
export function listStoryIssues(issues: readonly Issue[], { isBackground }: Simulation): Issue[] {
  return issues.flatMap((issue) => {
    const locks = issue.locks - issue.items.filter(({ resource }) => isBackground(resource)).length;
    return locks === 0 && issue.severity === "warning" && !isAboutNodes(issue) ? [] : { ...issue, locks };
  });
}

export function listStoryIncidents({ incidents, isBackground }: Simulation): DoubleHolder[] {
  return incidents.list().filter(({ lock }) => !isBackground(lock.resource));
}

export async function readHolderAlerts(simulation: Simulation, inventory: Inventory): Promise<readonly Problem[]> {
  const cluster = readCluster(simulation, inventory);
  const issues = (await simulation.clock.until(inventory.issues(cluster, false))).all();
  const [now, incidents] = [simulation.wallClock(), listStoryIncidents(simulation)];
  const facts = { now, cluster, issues, incidents, areIssuesComplete: true, lockOf: () => undefined };
  return twoHolders.find(facts, { alerts: [], mutes: [], maintenance: [], seenHere: new Set() });
}

/** Oldest first. */
export async function readHolds({ clock }: Simulation, inventory: Inventory, resource: string): Promise<HoldRecord[]> {
  return (await clock.until(inventory.lookup.listHolds(resource))).holds.filter(({ kind }) => kind === "hold");
}

/** As in `held`, `expired`, `lost by flush` and `released or eviction`. */
export function describeEnd({ end, lostBy, mayBeLostBy }: HoldRecord): string {
  return `${end ?? "held"}${lostBy ? ` by ${lostBy}` : ""}${mayBeLostBy ? ` or ${mayBeLostBy}` : ""}`;
}

/** As in `flushed 5s` and `possible forced endless`. */
export function describeIncident(incident: DoubleHolder): string {
  const length = incident.overlapMs === null ? "endless" : `${Math.round(incident.overlapMs / 1000)}s`;
  return `${isPossibleOverlap(incident) ? "possible " : ""}${incident.cause.kind} ${length}`;
}

/** @param names locks whose detail is read even if they are not listed */
export function readPages(simulation: Simulation, inventory: Inventory, names: readonly string[]): Promise<Pages> {
  const list = async (q: string) => (await inventory.list({ q, sort: "resource", limit: 1000 })).locks;
  const search = async (q: string) => (await list(q)).map(({ resource }) => resource);
  const read = async (): Promise<Pages> => {
    // Requests that arrive together share one reading, so they are about the same moment.
    const [locks, stuck, problems, causes] = await Promise.all([
      list(""),
      search("is:stuck"),
      search("is:problem"),
      inventory.issues(readCluster(simulation, inventory)),
    ]);
    const issues = causes.list().causes;
    const resources = new Set([...names, ...locks.map(({ resource }) => resource)]);
    const details = await Promise.all([...resources].map((resource) => inventory.lookup.detail(resource)));
    return { locks, details, issues, stuck, problems };
  };
  return simulation.clock.until(read());
}

export function readCluster({ masters }: Simulation, inventory: Inventory) {
  type Parts = Parameters<typeof clusterOf>[0];
  const config = { readOnly: false, environment: null } as Parts["config"];
  const guard = { mode: "off", quarantineMs: 0 } as Parts["guard"];
  return clusterOf(
    { config, guard, masters, embedded: null, demonstration: null, scan: inventory.progress.scan() },
    Date.now(),
  );
}
