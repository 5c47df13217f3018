// Finds the holds that overlapped, and the deletions of other holders' keys. Findings, timeline and table all use these.

import type { LockFinding } from "@/lib/contract";
import type { JoinedHold, JudgedRound } from "./outcomes";
import { listDone, mayBeMixed } from "./rounds";
import { compareSenders, findFirst } from "./senders";
import { CLOCK_ERROR_MS } from "./timeline";

/** A hold is compared with this many earlier ones that may still last. */
const LASTING_MAX = 20;

export interface Overlap {
  readonly first: JoinedHold;
  readonly second: JoinedHold;
  /** What let the second in. With `separate`, the first still had its keys, on other nodes. */
  readonly cause: "shared_token" | "overwritten" | "deleted" | "expired" | "lost" | "separate";
  /** Otherwise a healthy program can send the same commands. */
  readonly isProven: boolean;
}

export interface Deletion {
  readonly round: JudgedRound;
  readonly hold: JoinedHold;
  readonly level: LockFinding["level"];
  /** `late`: the deleter's own TTL had run out. `refused`: it had just been refused. */
  readonly variant: "late" | "refused" | "other";
}

/** A hold lasts until its release, or else until its TTL has passed. */
export function findEnd({ isReleased, usedAt, validUntil }: JoinedHold): number {
  return isReleased ? usedAt : Math.max(usedAt, validUntil);
}

/** Whether a command shows that its client still counted on its hold. */
export function isProof(use: JudgedRound | undefined): boolean {
  return use !== undefined && use.doubt !== "unproven";
}

export function findUseAfter({ uses }: JoinedHold, time: number): JudgedRound | undefined {
  return uses.find(({ at }) => at > time);
}

/** @param holds oldest first */
export function findOverlaps(holds: readonly JoinedHold[], errorMs: number): Overlap[] {
  let lasting: JoinedHold[] = [];
  return holds.flatMap((second) => {
    if (second.outcome === "unknown") return [];
    const from = Math.max(second.from, second.keys[0]?.from ?? 0) + Math.min(errorMs, CLOCK_ERROR_MS);
    const earlier = lasting.filter((first) => from < findEnd(first)).slice(-LASTING_MAX);
    lasting = [...earlier, second];
    const overlaps = earlier.flatMap((first) => judgeOverlap(first, second, from) ?? []);
    return second.sender?.doubt === "unproven" ? overlaps.map((each) => ({ ...each, isProven: false })) : overlaps;
  });
}

function judgeOverlap(first: JoinedHold, second: JoinedHold, from: number): Overlap | null {
  const use = findUseAfter(first, from);
  const isUsed = isProof(use);
  const ifUsed = (cause: Overlap["cause"], isProven = isUsed): Overlap | null =>
    use === undefined ? null : { first, second, cause, isProven };
  const expiredAt = first.lapse?.at ?? first.validUntil;
  const sharesKey = second.keys.some((key) => first.keys.includes(key));
  if (sharesKey && second.isBlind) return ifUsed("overwritten");
  // The holders of a semaphore or a read lock share one key too, but not its value. A random token may have been passed
  // on, but then only one of them releases it.
  if (sharesKey && (first.value === undefined || first.value !== second.value)) return null;
  if (sharesKey) return ifUsed("shared_token", isUsed && (!first.isUnique || (first.isReleased && second.isReleased)));
  const { lostTo } = first;
  // A release would have reached its other keys too.
  const isDeletion = lostTo !== undefined && !findFirst(lostTo).isBlind;
  const isPartlyLost = isDeletion && !use && !first.sender && first.keys.some(({ until }) => until > from);
  if (lostTo && lostTo.at <= Math.min(from, expiredAt) && findFirst(lostTo).name !== "removal" && !isPartlyLost) {
    const isByCoHolder = lostTo.kind === "release" && lostTo.victims?.includes(first) !== true;
    if (isByCoHolder) return null;
    return findFirst(lostTo).isBlind
      ? ifUsed("overwritten")
      : ifUsed("deleted", isUsed && !mayBeOwnKeys(lostTo, first));
  }
  // A write that seems to renew the hold too late may have begun another.
  if (expiredAt <= from) return ifUsed("expired", isUsed && (first.validUntil <= from || isProof(first.lapse?.use)));
  const nodes = new Set([...first.keys, ...second.keys].map(({ node }) => node));
  if (first.token === second.token && use === undefined) return null;
  // The join lacks the commands without a token in other databases, so such a deletion may have been its release.
  if (
    use === undefined &&
    lostTo === undefined &&
    first.keys.some(({ isDeleted, until }) => isDeleted && until <= from)
  )
    return null;
  if (listLostNodes({ first, second }).length > 0)
    return nodes.size > 1
      ? { first, second, cause: "lost", isProven: isUsed || (first.isUnique && !(use ?? lostTo)) }
      : ifUsed("lost");
  // Two applications may use one name, each on its own servers.
  const hasCommonNode = [...(first.sender?.commands.keys() ?? [])].some((node) => second.sender?.commands.has(node));
  return { first, second, cause: "separate", isProven: isUsed && hasCommonNode };
}

/** The nodes on which the first hold's key had gone when the second began. */
export function listLostNodes({ first, second }: Pick<Overlap, "first" | "second">): string[] {
  const lost = first.keys.filter(({ until }) => until <= second.from + CLOCK_ERROR_MS);
  return [...new Set(lost.map(({ node }) => node))].sort();
}

/** A pool or a worker also releases what another connection has acquired, but then the holder sends nothing more. */
export function findDeletions(rounds: readonly JudgedRound[], holds: readonly JoinedHold[]): Deletion[] {
  const suspects = new Set(holds.map(({ suspect }) => suspect));
  return rounds.flatMap((round): Deletion | [] => {
    const isSuspect = suspects.has(round) && listDone(round).length > 0;
    const findProof = ({ uses }: JoinedHold) => uses.find((each) => each.at > round.at && isProof(each));
    const hold = round.victims?.find(findProof) ?? round.victims?.[0] ?? (isSuspect ? round.hold : undefined);
    if (hold === undefined || findFirst(round).isBlind) return [];
    if (round.victims?.[0] === undefined) return { round, hold, level: "guess", variant: "late" };
    const use = findProof(hold) ?? findUseAfter(hold, round.at);
    const isLate = round.hold?.lapse !== undefined && isProof(round);
    const variant = isLate || isSuspect ? "late" : round.kind === "clean_up" ? "refused" : "other";
    const isOther = hold.sender === undefined || compareSenders(round, hold.sender) === "other";
    if (mayBeOwnKeys(round, hold)) return { round, hold, level: "guess", variant };
    if (isProof(use) || (isLate && isOther))
      return { round, hold, level: hold.outcome === "unknown" ? "fault" : "harm", variant };
    if (variant === "refused" && isOther && hold.sender !== undefined) return { round, hold, level: "fault", variant };
    return use !== undefined || variant !== "other" ? { round, hold, level: "guess", variant } : [];
  });
}

/** Whether the keys that seem to be another hold's may be the deleter's. */
function mayBeOwnKeys(round: JudgedRound, { from, isUnique, keys, uses, sender }: JoinedHold): boolean {
  // Keys from before the trace can have several holders if they have a constant value, and any if a plain DEL followed.
  if (!Number.isFinite(from) && (!isUnique || (sender && findFirst(sender).isTokenless))) return true;
  if (sender?.doubt === "unproven") return true;
  // Without a random token or a name, the nodes' commands were joined by their time alone.
  const isUnnamed = findFirst(round).connectionName === null && compareSenders(round, sender ?? round) !== "other";
  if (!isUnique && isUnnamed && keys.length > 1) return true;
  // The commands of two unnamed processes can be joined into one round. The holder's then lacks those nodes.
  const rest = uses.find(({ at }) => at > round.at);
  const hit = listDone(round).filter(({ key }) => keys.some((each) => each === key));
  if (rest && compareSenders(round, rest) !== "other" && !hit.some(({ node }) => rest.commands.has(node))) return true;
  const isOnOwnConnection = listDone(round).some(
    ({ node, address }) => sender?.commands.get(node)?.address === address,
  );
  if (
    isOnOwnConnection &&
    (round.doubt === "unnamed" || mayBeMixed(round) || compareSenders(round, sender ?? round) === "unnamed")
  )
    return true;
  return uses.some((use) => use.at < round.at && !isProof(use) && compareSenders(round, use) !== "other");
}
