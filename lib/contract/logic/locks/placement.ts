import type { LockState } from "../../schemas/locks/answers";
import { formatLockStatus } from "./lock-status";

/** What an assumed `held` of these locks rests on, as the end of a sentence. */
export function describeAssumedHeld(locks: readonly LockState[]): string {
  const mayHaveQuorum = ({ nodes, votes }: LockState): boolean =>
    votes + nodes.filter(({ reading }) => reading === "unknown").length > nodes.length / 2;
  if (locks.every(({ owners }) => owners !== undefined))
    return `the keys may belong to several holders. ${locks.length === 1 ? describeOwners(locks[0]?.owners) : SHARED_THREAD}`;
  return locks.some(mayHaveQuorum)
    ? "the key was found on too few nodes for a quorum, but not every node could be read. Treat it as held."
    : "the key is on too few nodes for a quorum. If its client needs one, nobody holds the lock.";
}

const SHARED_THREAD =
  "Their owners share only a thread number, and their keys were written or renewed more than a second apart.";

/** Lists the owners of a token that may be several holders. */
export function describeOwners(owners: LockState["owners"] = []): string {
  const places = [...Map.groupBy(owners, ({ label }) => label)].map(
    ([label, own]) => `${label} on ${own.map(({ node }) => node).join(", ")}`,
  );
  return `${SHARED_THREAD.slice(0, -1)}: ${places.join("; ")}.`;
}

/** Whether `held` rests on the assumption that the client locks on one of several servers, or that several owners are one holder. */
export function isAssumedHeld({ verdict, certainty, margin, holder, layout, nodes, owners }: LockState): boolean {
  if (owners !== undefined) return true;
  if (certainty === "possible" || verdict !== "held" || margin !== null) return false;
  if ((layout?.locksOn ?? "either") !== "either") return false;
  const counted = nodes.filter(({ notCounted }) => notCounted === undefined);
  if (2 * counted.filter(({ reading }) => reading === "unknown").length >= counted.length) return true;
  return counted.some(
    ({ reading, fingerprint }) => reading === "free" || (reading === "token" && fingerprint !== holder?.fingerprint),
  );
}

/** As `formatLockStatus`, and says if the verdict is assumed: "held (assumed)" or "stuck (assumed held)". */
export function formatAssumedStatus(lock: LockState): string {
  if (!isAssumedHeld(lock)) return formatLockStatus(lock);
  return `${formatLockStatus(lock)} (${lock.status === "held" ? "assumed" : "assumed held"})`;
}
