import {
  assessAvailability,
  type Cause,
  describeClient,
  formatAdvice,
  isStuck,
  type LockState,
  readableKey,
} from "@/lib/api/contract";
import { type Facts, isKnown, type Rule } from "./facts";
import { describeScope } from "./silences";
import type { Mute, Problem, StoredAlert } from "./state";

/** Longest part of a lock's name in a message. */
const NAME_MAX = 100;
const HOLDERS_MAX = 4;

const WORDS = {
  stuck: {
    title: (names: string, count: number) => (count === 1 ? `Stuck lock: ${names}` : `${count} stuck locks: ${names}`),
  },
  no_expiry: {
    title: (names: string, count: number) =>
      count === 1 ? `Lock with no TTL: ${names}` : `${count} locks with no TTL: ${names}`,
  },
} as const;

type AlertLock = StoredAlert["locks"][number];
type Kind = keyof typeof WORDS;

/** Deadlocks and absent clients are `stuck` alerts, so that filters, silences and metrics for stuck locks cover them. */
const CAUSE_KINDS: Readonly<Record<Kind, readonly Cause["kind"][]>> = {
  stuck: ["deadlock", "client", "stuck"],
  no_expiry: ["no_expiry"],
};

/** Locks that are stuck, or that have no TTL. */
export function lockRule(kind: Kind): Rule {
  return {
    find: (facts, { mutes }) =>
      facts.causes
        .filter((cause) => CAUSE_KINDS[kind].includes(cause.kind))
        .map((cause) => problemOf(kind, cause, facts, mutes)),
    isOver: (alert, facts, { seenHere }) =>
      facts.areCausesWhole &&
      (!facts.areRulesMissing || seenHere.has(alert.id)) &&
      alert.locks.every((lock) => isOver(lock, alert, facts, seenHere.has(alert.id))),
  };
}

function formatTitle(kind: Kind, cause: Cause): string {
  const names = shownName(cause.names ?? "");
  if (cause.kind === "deadlock") return `Possible deadlock: ${names}`;
  const title = WORDS[kind].title(names, cause.locks);
  return cause.kind === "client" && cause.client
    ? `${title} (${shownName(cause.client.name)} is ${cause.client.status})`
    : title;
}

function describeHolders({ client, holder, items }: Cause, { lockOf }: Facts): string[] {
  if (client) return [`Held by ${describeClient(client)}.`];
  if (holder !== null) return [`Held by ${shownName(holder)}.`];
  return items.slice(0, HOLDERS_MAX).flatMap(({ resource }) => {
    const own = lockOf(resource)?.holder?.client;
    return own ? [`${shownName(resource)} is held by ${describeClient(own)}.`] : [];
  });
}

function problemOf(kind: Kind, cause: Cause, facts: Facts, silences: readonly Mute[]): Problem {
  const { id, locks, items, advice } = cause;
  const states = items.map((item) => ({ ...item, state: facts.lockOf(item.resource) }));
  const signs = states[0]?.state?.evidence.map(({ text }) => text) ?? [];
  const [first] = items;
  return {
    id,
    cause: kind,
    nextStep: advice === null ? "Open the issue in the console." : formatAdvice(advice),
    until: null,
    title: formatTitle(kind, cause),
    text: [...describeHolders(cause, facts), ...signs].join(" "),
    page: locks === 1 && first !== undefined ? `/locks/${first.id}` : `/?cause=${id}`,
    nodes: [],
    scope: describeScope(
      items.map(({ resource }) => resource),
      locks,
      silences,
      () => facts.listResources?.(id) ?? [],
    ),
    locks: states.map(({ resource, fingerprint, state }) => ({
      ...{ resource, fingerprint },
      nodes: state === undefined ? [] : nodesWith(state, kind, fingerprint),
      confirmedBy: state?.confirmedBy ?? undefined,
    })),
  };
}

/**
 * Whether a lock that is not among the causes has no problem any more. It has one as long as enough nodes may still have its key: one node for a key
 * without an expiry, and for a lock that was on fewer than a majority; else a majority.
 */
function isOver(lock: AlertLock, { id, cause, told }: StoredAlert, facts: Facts, isSeenHere: boolean): boolean {
  const { resource, fingerprint, nodes } = lock;
  const { cluster, lockOf, lacksOnlyPossibleLocks } = facts;
  if (facts.isRuledOut?.(resource)) return true;
  const state = lockOf(resource);
  const still = state === undefined ? [] : nodesWith(state, cause as Kind, fingerprint);
  const unlisted = findRemainingKeys(lock, cause as Kind, facts).filter((node) => !still.includes(node));
  const silent = nodes.filter(
    (node) => unlisted.includes(node) || !isKnown(cluster, node, lacksOnlyPossibleLocks?.(node)),
  );
  const { quorum, canLose } = assessAvailability(cluster);
  const needed = cause === "stuck" && nodes.length >= quorum ? quorum : 1;
  if (new Set([...silent, ...still]).size < needed) return true;
  if (cause === "stuck" && state !== undefined) {
    // The lock moved to another issue, or its holder's status was lost: "resolved" would be a false all-clear.
    const wasSent = Object.values(told).some(({ since }) => since !== null);
    if (wasSent && isStuck(state) && !id.startsWith("deadlock-")) return false;
    if (/^(client|deadlock)-/.test(id) && state.holder?.client?.status !== "responsive") return false;
  }
  // The holder may be renewing the lock again. A process that has just started does not know how often that is usual.
  return (isSeenHere || isWithdrawn(lock, state)) && silent.length === 0 && canLose >= 0;
}

/** Rules and key patterns are removed on purpose. Other evidence is only forgotten, as in a restart. */
function isWithdrawn({ confirmedBy }: AlertLock, state: LockState | undefined): boolean {
  return state?.certainty === "possible" && [undefined, "rule", "configuration"].includes(confirmedBy);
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

/** The name of a lock or holder for a message: on one line, and not too long. */
export function shownName(name: string): string {
  const shown = readableKey(name);
  return shown.length <= NAME_MAX ? shown : `${shown.slice(0, NAME_MAX)}…`;
}
