import { type DoubleHolder, groupedBy, isExpectedOverlap, matchSilencedLocks, resourceIdOf } from "@/lib/contract";
import type { Rule } from "./facts";
import { shownName } from "./lock-rules";
import { describeScope } from "./silences";
import type { Mute, Problem } from "./state";

/** A second holder is a problem at least for this time, milliseconds: it is reported up to a minute after it began. */
const LASTS_MS = 90_000;
/** A first holder without an expiry may rely on the lock for ever. The message about the end then comes after this time, milliseconds. */
const ENDLESS_MS = 24 * 60 * 60 * 1000;
const NAMED_MAX = 5;

/** A second client held a lock before the time of the first one was over. Those with the same reason are one problem: one restart can cause hundreds. */
export const twoHolders: Rule = {
  find({ incidents, now }, { mutes }) {
    const current = incidents.filter((incident) => !isExpectedOverlap(incident) && endOf(incident) > now);
    const groups = groupedBy(current, ({ cause }) => cause.kind);
    return [...groups].map(([kind, group]) => problemOf(kind, group, mutes));
  },
  isOver: ({ until }, { now }) => until === null || until <= now,
};

/** Until when both may rely on the lock. */
function endOf({ at, first, oldHolderActiveAt = at }: DoubleHolder): number {
  return Math.max(oldHolderActiveAt + LASTS_MS, first.promisedUntil ?? at + ENDLESS_MS);
}

function problemOf(kind: string, incidents: [DoubleHolder, ...DoubleHolder[]], silences: readonly Mute[]): Problem {
  const [first] = incidents;
  const names = [...new Set(incidents.map(({ lock }) => lock.resource))];
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  const shown = `${names.slice(0, NAMED_MAX).map(shownName).join(", ")}${more}`;
  return {
    ...{ id: `two_holders-${kind}`, cause: "two_holders", nodes: [], locks: [] },
    title: `Two clients held ${names.length === 1 ? "a lock" : `each of ${names.length} locks`} at the same time: ${shown}`,
    text: incidents.every(({ cause }) => cause.text === first.cause.text) ? first.cause.text : listCauses(incidents),
    nextStep: first.cause.nextStep,
    page: names.length === 1 ? `/locks/${resourceIdOf(first.lock.resource)}` : "/history",
    scope: describeScope(names, matchSilencedLocks(silences)),
    until: Math.max(...incidents.map(endOf)),
  };
}

/** Each lock with its own cause, so that no operator or node is blamed for the others. */
function listCauses(incidents: readonly DoubleHolder[]): string {
  const named = incidents.slice(0, NAMED_MAX).map(({ lock, cause }) => `${shownName(lock.resource)}: ${cause.text}`);
  const more = incidents.length - named.length;
  return [...named, ...(more > 0 ? [`See History for ${more} more.`] : [])].join(" ");
}
