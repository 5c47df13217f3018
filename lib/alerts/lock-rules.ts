import {
  assessAvailability,
  describeClient,
  formatSteps,
  getLockPath,
  hostOf,
  ISSUES_OF_ALERT,
  type Issue,
  type LockState,
  lockIdsOf,
  maskIds,
  matchSilencedLocks,
  readableKey,
  summarizeConnection,
  tallyConnections,
} from "@/lib/contract";
import { admitIssues } from "./admission";
import { continueAlerts } from "./continuation";
import {
  type Before,
  describeLock,
  type Facts,
  type Finding,
  type IssueFacts,
  isAnswering,
  isKnown,
  listAlertingIssues,
  type Rule,
} from "./facts";
import { describeHolds } from "./members";
import { describeScope } from "./silences";
import type { Problem, StoredAlert } from "./state";

/** Longest part of a lock's name in a message. */
const NAME_MAX = 100;
const HOLDERS_MAX = 4;
export const NAMED_MAX = 5;
/** Locks that an alert stores, to read them by name before it resolves. */
const FOLLOWED_MAX = 12;
const PATTERNS_MAX = 10;

const WORDS = {
  stuck: {
    subject: "stuck locks",
    title: (names: string, count: number) => (count === 1 ? `Stuck lock: ${names}` : `${count} stuck locks: ${names}`),
  },
  no_expiry: {
    subject: "locks that have no TTL",
    title: (names: string, count: number) =>
      count === 1 ? `Lock with no TTL: ${names}` : `${count} locks with no TTL: ${names}`,
  },
} as const;

type AlertLock = StoredAlert["locks"][number];
type Kind = keyof typeof WORDS;

/** Locks that are stuck, or that have no TTL. */
export function lockRule(kind: Kind): Rule {
  return {
    find: (facts, before) => findProblems(kind, facts, before),
    isOver(alert, facts, { seenHere }) {
      // Its lock is free all along.
      if (alert.issueKind === "no_leader") return facts.areIssuesComplete && !facts.areRulesMissing;
      const hasOtherLocks = (alert.scope?.count ?? 0) > alert.locks.length;
      const isFree = alert.locks.every((lock) => isReadAsFree(lock, kind, facts));
      if (isFree && !hasOtherLocks) return true;
      const mayNeedRules = !isFree || alert.locks.some(({ confirmedBy }) => confirmedBy === "rule");
      return (
        facts.areIssuesComplete &&
        (!facts.areRulesMissing || !mayNeedRules || seenHere.has(alert.id)) &&
        alert.nodes.every((node) => isKnown(facts.cluster, node, facts.lacksOnlyPossibleLocks?.(node))) &&
        alert.locks.every((lock) => isOver(lock, alert, facts, seenHere.has(alert.id)))
      );
    },
  };
}

function findProblems(kind: Kind, facts: Facts, before: Before): Finding[] {
  const isCovered = matchSilencedLocks(before.mutes);
  const overflowId = `${kind}-overflow`;
  const issues = listAlertingIssues(facts).filter((issue) => ISSUES_OF_ALERT[kind].includes(issue.kind));
  const ofKind = { ...before, alerts: before.alerts.filter(({ cause }) => cause === kind) };
  const { own, overflow, hasGrown } = admitIssues(continueAlerts(issues, ofKind), ofKind, { overflowId, isCovered });
  const problems = own.map((issue) => problemOf(kind, issue, facts, isCovered));
  if (overflow.length === 0) return problems;
  const locks = overflow.flatMap((issue) => issue.locks);
  const items = overflow.slice(0, FOLLOWED_MAX).flatMap((issue) => describeCritical(issue, 1).items);
  const rest: Finding = {
    ...describeStorm(
      kind,
      overflow.length,
      locks.map(({ resource }) => ({
        resource,
        family: facts.familyOf?.(resource),
        connection: findConnection(resource, facts),
      })),
    ),
    ...followLocks(kind, items, locks.length, facts),
    id: overflowId,
    scope: describeScope(locks, isCovered),
    until: null,
    overflow: { issues: overflow.map(({ id }) => id), hasGrown },
  };
  return [...problems, rest];
}

/** The words for many issues in one message. Rare families come first, so that a storm does not bury them. */
export function describeStorm(
  cause: Kind,
  issues: number,
  locks: readonly Pick<AlertLock, "resource" | "family" | "connection">[],
): Pick<Problem, "cause" | "title" | "text" | "nextStep" | "page"> {
  const groups = Map.groupBy(locks, ({ resource, family }) => family ?? maskIds(resource));
  const named = [...groups]
    .sort(([, a], [, b]) => a.length - b.length)
    .slice(0, PATTERNS_MAX)
    .map(([pattern, group]) => shownName(group.length === 1 ? group[0].resource : pattern));
  return {
    cause,
    title: `${issues} ${issues === 1 ? "issue" : "issues"} with ${WORDS[cause].subject}`,
    text: [
      `Affected: ${named.join(", ")}${groups.size > named.length ? " and others" : ""}.`,
      ...tallyConnections(locks.map(({ connection }) => connection)),
    ].join(" "),
    nextStep: "Look for a common cause, such as a deployment or a failed host. The Overview has advice for each issue.",
    page: "/",
  };
}

/** The issue without its locks that are only warnings. */
function describeCritical(issue: IssueFacts, itemsMax: number): Issue {
  const described = issue.describe(itemsMax);
  const { locks } = issue;
  if (locks.length === described.locks) return described;
  // The advice is about the issue's first item.
  const example = locks.find(({ resource }) => resource === described.items[0]?.resource);
  const items = [...new Set([example ?? [], locks.slice(0, itemsMax)].flat())]
    .slice(0, itemsMax)
    .map(({ resource, fingerprint }) => ({ ...lockIdsOf(resource), resource, fingerprint }));
  const only = locks.length === 1 ? locks[0]?.resource : undefined;
  return { ...described, locks: locks.length, names: only ?? described.names, items };
}

function formatTitle(kind: Kind, described: Issue): string {
  const names = shownName(described.names ?? "");
  if (described.kind === "deadlock") return `Possible deadlock: ${names}`;
  if (described.kind === "crash_loop") return `Crash loop: holders of ${names} keep dying`;
  if (described.kind === "no_leader") return `No leader: ${names}`;
  if (described.kind === "stuck" && described.blocking) return `Clients are blocked: ${names}`;
  const title = WORDS[kind].title(names, described.locks);
  return described.kind === "client" && described.client
    ? `${title} (${shownName(described.client.name)} is ${described.client.status})`
    : title;
}

function describeHolders({ kind, client, holder, items }: Issue, { lockOf }: Facts): string[] {
  // Its current holder may be a healthy one.
  if (kind === "crash_loop") return [];
  if (client) return [`Held by ${describeClient(client)}.`];
  // A neighboring key may have the name of a worker whose token has only an ID.
  if (holder !== null) return [`Held by ${shownName(lockOf(items[0]?.resource ?? "")?.holder?.shortLabel ?? holder)}.`];
  return items.slice(0, HOLDERS_MAX).flatMap(({ resource }) => {
    const own = lockOf(resource)?.holder?.client;
    return own ? [`${shownName(resource)} is held by ${describeClient(own)}.`] : [];
  });
}

function describeConnections({ connection }: Issue, issue: IssueFacts, facts: Facts): string[] {
  if (connection !== undefined) return [summarizeConnection(connection)];
  if (issue.lacksConnections) return [];
  return tallyConnections(issue.locks.map(({ resource }) => findConnection(resource, facts)));
}

function findConnection(resource: string, facts: Facts): AlertLock["connection"] {
  const connection = facts.findConnection?.(resource);
  return connection?.address ? { status: connection.status, host: hostOf(connection.address) } : undefined;
}

/** An alert's text for webhooks and operators. */
export function appendHosts(text: string, locks: readonly AlertLock[]): string {
  const hosts = [...new Set(locks.flatMap(({ connection }) => connection?.host ?? []))];
  if (hosts.length === 0) return text;
  // An alert stores only its first locks.
  const label = locks.length === 1 ? "Holder's host:" : "Holders' hosts include";
  return `${text} ${label} ${hosts.slice(0, HOLDERS_MAX).join(", ")}.`;
}

function problemOf(kind: Kind, issue: IssueFacts, facts: Facts, isCovered: (name: string) => boolean): Finding {
  const described = describeCritical(issue, FOLLOWED_MAX);
  const { id, locks, items, advice } = described;
  const [first] = items;
  const diagnosis = first === undefined ? "" : describeLock(issue, first.resource);
  const lead = first !== undefined && locks > 1 ? `${shownName(first.resource)}: ${diagnosis}` : diagnosis;
  const hasOneHolder =
    first !== undefined && !issue.lacksConnections && (locks === 1 || described.connection !== undefined);
  const operatorAdvice = hasOneHolder ? issue.adviseOperator?.(first.resource) : undefined;
  return {
    id: issue.id,
    issueId: issue.issueId,
    cause: kind,
    issueKind: described.kind,
    nextStep: advice === null ? "Open the issue in the console." : formatSteps(advice),
    operatorStep: operatorAdvice && formatSteps(operatorAdvice),
    until: null,
    title: formatTitle(kind, described),
    text: [lead, ...describeHolders(described, facts), ...describeConnections(described, issue, facts)]
      .join(" ")
      .trim(),
    page: locks === 1 && first !== undefined ? getLockPath(first.id) : `/?cause=${id}`,
    scope: describeScope(issue.locks, isCovered),
    // An evaluation must not visit every lock of a large issue.
    holds:
      issue.locks.length > FOLLOWED_MAX
        ? { followed: [], count: issue.locks.length }
        : describeHolds(issue.locks, isCovered),
    ...followLocks(kind, items, locks, facts),
  };
}

/** What must be checked before the alert resolves. A key without a TTL that is not among `items` may be on any node that responds now. */
function followLocks(kind: Kind, items: Issue["items"], count: number, facts: Facts): Pick<Problem, "nodes" | "locks"> {
  const nodes = kind === "no_expiry" && count > items.length ? facts.cluster.nodes.filter(isAnswering) : [];
  return {
    nodes: nodes.map(({ id }) => id),
    locks: items.map(({ resource, fingerprint }) => {
      const state = facts.lockOf(resource);
      return {
        resource,
        fingerprint,
        nodes: state === undefined ? [] : nodesWith(state, kind, fingerprint),
        family: facts.familyOf?.(resource),
        confirmedBy: state?.confirmedBy ?? undefined,
        connection: state?.holder?.fingerprint === fingerprint ? findConnection(resource, facts) : undefined,
      };
    }),
  };
}

/** Every node was asked for the key by name, so neither missing rules nor an incomplete scan can hide it. */
function isReadAsFree({ resource, fingerprint }: AlertLock, kind: Kind, { reread }: Facts): boolean {
  const state = reread?.get(resource);
  if (state === undefined || state.nodes.some(({ reading }) => reading === "unknown")) return false;
  return nodesWith(state, kind, fingerprint).length === 0;
}

/**
 * Whether a lock that is not among the issues has no problem any more. It has one as long as enough nodes may still have its key: one node for a key
 * without an expiry, and for a lock that was on fewer than a majority; else a majority.
 */
function isOver(lock: AlertLock, { issueKind, cause, told }: StoredAlert, facts: Facts, isSeenHere: boolean): boolean {
  const { resource, fingerprint, nodes } = lock;
  const { cluster, lockOf, lacksOnlyPossibleLocks } = facts;
  if (facts.isRuledOut?.(resource)) return true;
  const state = lockOf(resource);
  const still = state === undefined ? [] : nodesWith(state, cause as Kind, fingerprint);
  const unlisted = findRemainingKeys(lock, cause as Kind, facts).filter((node) => !still.includes(node));
  const ids = cluster.nodes.map(({ id }) => id);
  // A node that was renamed may be any of the present ones.
  const candidates = nodes.every((node) => ids.includes(node)) ? nodes : ids;
  const silent = candidates.filter(
    (node) => unlisted.includes(node) || !isKnown(cluster, node, lacksOnlyPossibleLocks?.(node)),
  );
  const { quorum, canLose } = assessAvailability(cluster);
  const needed = cause === "stuck" && nodes.length >= quorum ? quorum : 1;
  if (new Set([...silent, ...still]).size < needed) return true;
  if (cause === "stuck" && state !== undefined) {
    // The lock moved to another issue or became a warning, or its holder's status was lost: "resolved" would be a false all-clear.
    const wasSent = Object.values(told).some(({ since }) => since !== null);
    if (wasSent && state.status === "stuck" && issueKind !== "deadlock") return false;
    const isAboutHolder = issueKind === "client" || issueKind === "deadlock";
    if (isAboutHolder && state.holder?.client?.status !== "responsive") return false;
  }
  // The holder may be renewing the lock again. A process that has just started does not know how often that is usual.
  return (isSeenHere || isWithdrawn(lock, state)) && silent.length === 0 && canLose >= 0;
}

/** Rules and key patterns are removed on purpose. Other evidence is only forgotten, as in a restart. */
function isWithdrawn({ confirmedBy }: AlertLock, state: LockState | undefined): boolean {
  const cannotAlert = state?.certainty === "possible" || state?.confirmedBy === "cycles";
  return cannotAlert && [undefined, "rule", "configuration"].includes(confirmedBy);
}

/** The nodes that may still have the key, whatever the list shows. */
function findRemainingKeys(lock: AlertLock, kind: Kind, { reread, cluster }: Facts): readonly string[] {
  if (reread === undefined) return [];
  const state = reread.get(lock.resource);
  if (state === undefined) return lock.nodes;
  const unknown = state.nodes.filter(({ reading }) => reading === "unknown").map(({ node }) => node);
  // A pattern that matches nothing may be a typing error.
  if (isWithdrawn(lock, state) && cluster.nodes.every(({ mirror }) => mirror.problem !== "pattern")) return unknown;
  const isNowData =
    state.certainty === "possible" &&
    lock.fingerprint !== null &&
    state.nodes.every(({ fingerprint }) => fingerprint !== lock.fingerprint);
  return isNowData ? unknown : [...unknown, ...nodesWith(state, kind, lock.fingerprint)];
}

function nodesWith({ nodes }: LockState, kind: Kind, fingerprint: string | null): string[] {
  const isThere = ({ reading }: LockState["nodes"][number]) => reading === "token" || reading === "foreign";
  const isMeant = (node: LockState["nodes"][number]) =>
    kind === "no_expiry" ? node.remainingMs === null : node.fingerprint === fingerprint;
  return nodes.filter((node) => isThere(node) && isMeant(node)).map(({ node }) => node);
}

/** The first few names, and the number of the others. */
export function listNames(names: readonly string[]): string {
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  return `${names.slice(0, NAMED_MAX).map(shownName).join(", ")}${more}`;
}

/** The name of a lock or holder for a message: on one line, and not too long. */
export function shownName(name: string): string {
  const shown = readableKey(name);
  return shown.length <= NAME_MAX ? shown : `${shown.slice(0, NAME_MAX)}…`;
}
