import {
  type Cluster,
  type ClusterNode,
  type DoubleHolder,
  formatSteps,
  getLockPath,
  isExpectedOverlap,
  isOtherPrimary,
  isPossibleOverlap,
  matchSilencedLocks,
  resourceIdOf,
} from "@/lib/contract";
import {
  describeLock,
  type Facts,
  type Finding,
  type IssueFacts,
  isAnswering,
  listAlertingIssues,
  type Rule,
} from "./facts";
import { listNames, NAMED_MAX, shownName } from "./lock-rules";
import { describeHolds } from "./members";
import { describeScope } from "./silences";
import type { Problem, Silence } from "./state";

/** A second holder is a problem at least for this time, milliseconds: it is reported up to a minute after it began. */
const LASTS_MS = 90_000;
/** A first holder without an expiry may rely on the lock for ever. The message about the end then comes after this time, milliseconds. */
const ENDLESS_MS = 24 * 60 * 60 * 1000;
const HOLDERS_MAX = 20;
const TWO_PRIMARIES = "two_holders-primaries-";

/** A second client held a lock before the time of the first one was over. Those with the same reason are one problem: one restart can cause hundreds. */
export const twoHolders: Rule = {
  find(facts, { mutes: silences }) {
    const { incidents, now, isRetired } = facts;
    const current = incidents.filter(
      (incident) =>
        !isExpectedOverlap(incident) &&
        incident.overlapMs !== 0 &&
        // Renewals on a minority are only a warning.
        (incident.cause.kind !== "different_masters" || incident.second.client !== undefined) &&
        // So is a TTL that its own holder shortened: no node lost a key, and it may be a cooldown.
        (incident.cause.kind !== "shortened" || incident.nodes.length > 0) &&
        endOf(incident) > now &&
        !isRetired?.(incident.first.client),
    );
    const claimed = listClaimed(facts, current);
    const problems = [...Map.groupBy(current, ({ cause }) => cause.kind)].map(([kind, group]) => {
      const joined = claimed.filter(({ incident }) => incident?.cause.kind === kind).map(({ resource }) => resource);
      return problemOf(kind, group, joined, silences);
    });
    const apart = claimed.filter(({ incident }) => incident === undefined);
    return [...problems, ...describeRisk(apart, silences), ...listTwoPrimaries(facts.cluster)];
  },
  isOver({ id, nodes, until, holders }, { now, isRetired, cluster }) {
    if (id.startsWith(TWO_PRIMARIES))
      return cluster.nodes.every((node) => !nodes.includes(node.id) || hasOnePrimary(node));
    return until === null || until <= now || holders?.every((holder) => isRetired?.(holder)) === true;
  },
};

function listTwoPrimaries({ nodes }: Cluster): Problem[] {
  return nodes.flatMap(({ id, servers = [] }) => {
    const finding = servers.flatMap(({ findings }) => findings).find(({ kind }) => kind === "two_primaries");
    if (finding?.severity === undefined) return [];
    return {
      id: `${TWO_PRIMARIES}${id}`,
      cause: "two_holders",
      nodes: [id],
      locks: [],
      title: `Risk of two holders: ${id} has two primaries`,
      text: `${finding.headline}. ${finding.effect}`,
      nextStep: finding.nextStep,
      page: "/nodes",
      until: null,
    };
  });
}

/** A console that has just started needs some time to call two primaries an issue, and one without the primary sees none. */
function hasOnePrimary(node: ClusterNode): boolean {
  return isAnswering(node) && !node.servers?.some(({ servers }) => servers.some(isOtherPrimary));
}

interface Claimed {
  readonly issue: IssueFacts;
  readonly resource: string;
  /** Of another lock that was lost in the same event. */
  readonly incident: DoubleHolder | undefined;
}

/** The lost locks that their holders still report, unless a second holder has made them incidents. */
function listClaimed(facts: Facts, incidents: readonly DoubleHolder[]): Claimed[] {
  const taken = new Map(incidents.map((incident) => [incident.lock.resource, incident]));
  return listAlertingIssues(facts)
    .filter(({ kind }) => kind === "lost")
    .flatMap((issue) => {
      const all = facts.issues.find(({ id }) => id === issue.id)?.locks ?? issue.locks;
      const incident =
        taken.size === 0 ? undefined : taken.get(all.find(({ resource }) => taken.has(resource))?.resource ?? "");
      return issue.locks.flatMap(({ resource }) => (taken.has(resource) ? [] : { issue, resource, incident }));
    });
}

function describeRisk(claimed: readonly Claimed[], silences: readonly Silence[]): Finding[] {
  const [first] = claimed;
  if (first === undefined) return [];
  const names = claimed.map(({ resource }) => resource);
  const { issue, resource } = first;
  const { advice } = issue.describe(1);
  return [
    {
      ...{ id: "two_holders-lost", cause: "two_holders", nodes: [], locks: [] },
      title: `Risk of two holders: ${listNames(names)} ${names.length === 1 ? "was" : "were"} lost`,
      text: describeLock(issue, resource),
      nextStep: advice ? formatSteps(advice) : "Open the issue in the console.",
      page: names.length === 1 ? getLockPath(resourceIdOf(resource)) : `/?cause=${issue.id}`,
      scope: describeScope(claimed, matchSilencedLocks(silences)),
      holds: describeHolds(names.map(toLostHold), matchSilencedLocks(silences)),
      until: null,
    },
  ];
}

function toLostHold(resource: string): { resource: string; fingerprint: null } {
  return { resource, fingerprint: null };
}

/** Until when both may rely on the lock. */
function endOf({ at, first, oldHolderActiveAt = at }: DoubleHolder): number {
  return Math.max(oldHolderActiveAt + LASTS_MS, first.releasedAt ?? first.promisedUntil ?? at + ENDLESS_MS);
}

/** @param claimed see `listClaimed` */
function problemOf(
  kind: string,
  incidents: [DoubleHolder, ...DoubleHolder[]],
  claimed: readonly string[],
  silences: readonly Silence[],
): Finding {
  const overlaps = incidents.map((each) => ({
    resource: each.lock.resource,
    fingerprint: each.id,
    isProven: !isPossibleOverlap(each),
  }));
  const proven = incidents.filter((incident) => !isPossibleOverlap(incident));
  const first = proven[0] ?? incidents[0];
  const names = listResources(incidents);
  const isAlike = (other: DoubleHolder): boolean =>
    other.cause.text === first.cause.text && isPossibleOverlap(other) === isPossibleOverlap(first);
  return {
    ...{ id: `two_holders-${kind}`, cause: "two_holders", nodes: [], locks: [] },
    title: formatTitle(names, listResources(proven)),
    text:
      (incidents.every(isAlike) ? first.cause.text : listCauses(incidents)) +
      (claimed.length === 0 ? "" : ` Also lost, and still reported by a holder: ${listNames(claimed)}.`),
    nextStep: first.cause.nextStep,
    page: names.length === 1 ? getLockPath(resourceIdOf(first.lock.resource)) : "/history",
    scope: describeScope(
      [...names, ...claimed].map((resource) => ({ resource })),
      matchSilencedLocks(silences),
    ),
    holds: describeHolds([...overlaps, ...claimed.map(toLostHold)], matchSilencedLocks(silences)),
    holders: listFirstHolders(incidents),
    until: Math.max(...incidents.map(endOf)),
  };
}

function listResources(incidents: readonly DoubleHolder[]): string[] {
  return [...new Set(incidents.map(({ lock }) => lock.resource))];
}

function formatTitle(all: readonly string[], proven: readonly string[]): string {
  const state = (verb: string, names: readonly string[]): string =>
    `Two clients ${verb} ${names.length === 1 ? "a lock" : `each of ${names.length} locks`} at the same time: ${listNames(names)}`;
  if (proven.length === 0) return state("may have held", all);
  const possible = all.filter((name) => !proven.includes(name));
  return state("held", proven) + (possible.length === 0 ? "" : `; possibly also ${listNames(possible)}`);
}

function listFirstHolders(incidents: readonly DoubleHolder[]): Problem["holders"] {
  const clients = [...new Map(incidents.map(({ first: { client } }) => [client?.id, client])).values()];
  const holders = clients.flatMap((client) => (client ? { name: client.name, pid: client.pid } : []));
  return holders.length === clients.length && holders.length <= HOLDERS_MAX ? holders : undefined;
}

/** Each lock with its own cause, so that no operator or node is blamed for the others. */
function listCauses(incidents: readonly DoubleHolder[]): string {
  const distinct = [
    ...new Map(incidents.map((each) => [`${isPossibleOverlap(each)} ${each.lock.resource}`, each])).values(),
  ];
  const named = distinct
    .sort((a, b) => Number(isPossibleOverlap(a)) - Number(isPossibleOverlap(b)))
    .slice(0, NAMED_MAX)
    .map(
      (each) =>
        `${shownName(each.lock.resource)}${isPossibleOverlap(each) ? " (possible overlap)" : ""}: ${each.cause.text}`,
    );
  const more = incidents.length - named.length;
  return [...named, ...(more > 0 ? [`See History for ${more} more.`] : [])].join(" ");
}
