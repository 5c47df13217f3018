import { type Cause, formatAdvice, type LockState, readableKey } from "@/lib/api/contract";
import { type Facts, isKnown, type Rule } from "./facts";
import type { Problem, StoredAlert } from "./state";

/** Longest part of a lock's name in a message. */
const NAME_MAX = 100;

const WORDS = {
  stuck: {
    title: (names: string, count: number) => (count === 1 ? `Stuck lock: ${names}` : `${count} stuck locks: ${names}`),
  },
  no_expiry: {
    title: (names: string, count: number) =>
      count === 1 ? `A lock never expires: ${names}` : `${count} locks never expire: ${names}`,
  },
} as const;

type Kind = keyof typeof WORDS;

/** Locks that are stuck, or that have no TTL. */
export function lockRule(kind: Kind): Rule {
  return {
    find: (facts) => facts.causes.filter((cause) => cause.kind === kind).map((cause) => problemOf(kind, cause, facts)),
    isOver: (alert, facts, { seenHere }) =>
      facts.areCausesWhole && alert.locks.every((lock) => isOver(lock, alert, facts, seenHere.has(alert.id))),
  };
}

function problemOf(kind: Kind, { id, names, locks, holder, items, advice }: Cause, facts: Facts): Problem {
  const states = items.map((item) => ({ ...item, state: facts.lockOf(item.resource) }));
  const signs = states[0]?.state?.evidence.map(({ text }) => text) ?? [];
  const [first] = items;
  return {
    id,
    cause: kind,
    nextStep: advice === null ? "Open the issue in the console." : formatAdvice(advice),
    until: null,
    title: WORDS[kind].title(shownName(names ?? ""), locks),
    text: [...(holder === null ? [] : [`Held by ${shownName(holder)}.`]), ...signs].join(" "),
    page: locks === 1 && first !== undefined ? `/locks/${first.id}` : `/?cause=${id}`,
    nodes: [],
    locks: states.map(({ resource, fingerprint, state }) => ({
      ...{ resource, fingerprint },
      nodes: state === undefined ? [] : nodesWith(state, kind, fingerprint),
    })),
  };
}

/**
 * Whether a lock that is not among the causes has no problem any more. It has one as long as enough nodes may still have its key: one node for a key
 * without an expiry, and for a lock that was on fewer than a majority; else a majority.
 */
function isOver(
  { resource, fingerprint, nodes }: StoredAlert["locks"][number],
  { cause }: StoredAlert,
  { cluster, lockOf }: Facts,
  isSeenHere: boolean,
): boolean {
  const silent = nodes.filter((node) => !isKnown(cluster, node));
  const state = lockOf(resource);
  const still = state === undefined ? [] : nodesWith(state, cause as Kind, fingerprint);
  const needed = cause === "stuck" && nodes.length >= cluster.quorum ? cluster.quorum : 1;
  if (new Set([...silent, ...still]).size < needed) return true;
  // The holder may be renewing the lock again. A process that has just started does not know how often that is usual.
  return isSeenHere && silent.length === 0 && cluster.canLose >= 0;
}

function nodesWith({ nodes }: LockState, kind: Kind, fingerprint: string | null): string[] {
  const isThere = ({ reading }: LockState["nodes"][number]) => reading === "token" || reading === "foreign";
  const isMeant = (node: LockState["nodes"][number]) =>
    kind === "no_expiry" ? node.remainingMs === null : node.fingerprint === fingerprint;
  return nodes.filter((node) => isThere(node) && isMeant(node)).map(({ node }) => node);
}

/** The name of a lock or holder for a message: on one line, and not too long. */
export function shownName(name: string): string {
  const shown = readableKey(name);
  return shown.length <= NAME_MAX ? shown : `${shown.slice(0, NAME_MAX)}…`;
}
