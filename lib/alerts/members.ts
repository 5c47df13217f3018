// The holds and overlaps of one alert, numbered in the order in which they joined it. A channel that knows the number
// of the last one that it was told of can be told of the later ones.

import type { Finding } from "./facts";
import type { Member, StoredAlert } from "./state";

/** Of an alert with more holds than this, only their number is followed. */
const FOLLOWED_MAX = 12;
/** Including those that have left. */
const MEMBERS_MAX = 40;

type Hold = Pick<Member, "resource" | "fingerprint" | "isProven">;

/** `Finding.holds`. A silenced lock is left out, so it joins when its silence ends. */
export function describeHolds(holds: readonly Hold[], isCovered: (name: string) => boolean): Finding["holds"] {
  const loud = holds.filter(({ resource }) => !isCovered(resource));
  const followed = loud.length <= FOLLOWED_MAX ? loud : loud.filter(({ isProven }) => isProven).slice(-FOLLOWED_MAX);
  return {
    followed: followed.map(({ resource, fingerprint, isProven }) => ({ resource, fingerprint, isProven })),
    count: loud.length,
  };
}

/**
 * The alert's members after an evaluation.
 *
 * @param holds undefined if the problem is not seen now
 * @param hasEnded whether a hold is known to be over; its lock can then join again with the same value
 */
export function updateMembers(
  { members, holdCount, allResources }: StoredAlert,
  holds: Finding["holds"],
  hasEnded: (hold: Hold) => boolean,
  now: number,
): Pick<StoredAlert, "members" | "holdCount"> {
  if (members === undefined && holds === undefined) return {};
  const followed = holds?.followed ?? [];
  const kept = (members ?? []).map((member): Member => {
    const isPresent = !member.hasEnded && followed.some((hold) => isSame(hold, member));
    if (isPresent) return { ...member, since: member.since ?? now };
    return { ...member, since: null, hasEnded: member.hasEnded || hasEnded(member) || undefined };
  });
  const added = followed.filter((hold) => !kept.some((member) => member.since !== null && isSame(hold, member)));
  const last = countJoined({ members });
  // The number 0 is no news: for the first holds, and those that were only counted.
  const isNew = ({ resource, isProven }: Hold): boolean => {
    // An earlier version's alert has no members, but the names of its locks.
    if (members === undefined) return allResources?.includes(resource) === false;
    return holdCount === undefined || isProven === true;
  };
  const joined = added.map((hold, index) => ({ ...hold, since: now, number: isNew(hold) ? last + index + 1 : 0 }));
  const all = [...kept, ...joined];
  const dropped = all.filter(({ since }) => since === null).slice(0, Math.max(0, all.length - MEMBERS_MAX));
  const isCounted = holds !== undefined && holds.count > FOLLOWED_MAX;
  return {
    members: all.filter((member) => !dropped.includes(member)),
    holdCount: isCounted ? holds.count : undefined,
  };
}

/** A first message does not name the members that have left, so each joins anew if it returns. */
export function closeAbsent({ members }: StoredAlert): Pick<StoredAlert, "members"> {
  return { members: members?.map((member) => (member.since === null ? { ...member, hasEnded: true } : member)) };
}

/** The number of the latest member. */
export function countJoined({ members = [] }: Pick<StoredAlert, "members">): number {
  return Math.max(0, ...members.map(({ number }) => number));
}

/** The members that a channel has not been told of, including those that have left since. */
export function listUntold({ members = [], told }: StoredAlert, channel: string): Member[] {
  return members.filter(({ number }) => number > (told[channel]?.joined ?? 0));
}

function isSame(a: Hold, b: Hold): boolean {
  return a.resource === b.resource && a.fingerprint === b.fingerprint && a.isProven === b.isProven;
}
