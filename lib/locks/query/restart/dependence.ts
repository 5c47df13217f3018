// Whether one lock depends on a server: whether it would be lost if that server lost its data.

import type { LockRow } from "../../diagnose/rows/row";
import { isRenewedOnMinority } from "../../holds/verdict/claims";
import { earliestEnd, type KeyState, latestEnd, type NodeKeyState } from "../../observe/mirror/key-state";

/** The keys of one acquire or renewal expire within this time of each other. */
const EXPIRY_SPREAD_MS = 250;
/** Holders allow for a clock drift of this share of the TTL, so they do not rely on the last of it. */
const EXPIRY_SPREAD_SHARE = 0.01;

/** The nodes, as a restart of one server divides them. */
export interface RestartScope {
  /** The nodes whose keys go. There are several if one server has several addresses. */
  readonly restarted: readonly string[];
  /** The independent masters that remain. */
  readonly others: readonly string[];
  readonly quorum: number;
}

/** A key on the restarted server whose token has no quorum on the other nodes. */
export interface NeededKey {
  readonly key: KeyState;
  /** The nodes that have its token. */
  readonly nodes: string[];
  /** How many of the other nodes keep the token for about as long as the lock lasts. */
  readonly keysLeft: number;
}

/** Whether all nodes have one token with one expiry, as nearly every healthy Redlock has. */
export function isEvenOnAllNodes(keys: readonly (KeyState | null)[]): boolean {
  const [first] = keys;
  if (first?.fingerprint == null) return false;
  const { fingerprint } = first;
  const end = earliestEnd(first);
  return keys.every(
    (key) => key?.fingerprint === fingerprint && Math.abs(earliestEnd(key) - end) <= EXPIRY_SPREAD_MS / 2,
  );
}

/** The fingerprint of a read lock or a semaphore changes with each holder that comes or goes. */
export function hasSameHolder(before: KeyState, after: KeyState): boolean {
  const listHolders = ({ fingerprint, ownFingerprint, recognition }: KeyState): (string | null)[] => [
    ownFingerprint ?? fingerprint,
    ...(recognition?.sharers ?? []).map((sharer) => sharer.fingerprint),
  ];
  const earlier = listHolders(before);
  return listHolders(after).some((holder) => earlier.includes(holder));
}

/** @param now monotonic milliseconds */
export function findNeededKey(states: readonly NodeKeyState[], scope: RestartScope, now: number): NeededKey | null {
  const { restarted, others, quorum } = scope;
  const key = states.find((state) => restarted.includes(state.node) && state.key !== null)?.key;
  if (!key) return null;
  const same = states.flatMap(({ node, key: other, silent }) => {
    const isSame = other === key || (key.fingerprint !== null && other?.fingerprint === key.fingerprint);
    return other && isSame && (silent === null || other === key) ? { node, key: other } : [];
  });
  const ends = same.map((each) => earliestEnd(each.key)).sort((a, b) => b - a);
  const lockEnd = ends[quorum - 1] ?? ends.at(-1) ?? now;
  const spreadMs = Number.isFinite(lockEnd) ? Math.max(EXPIRY_SPREAD_MS, EXPIRY_SPREAD_SHARE * (lockEnd - now)) : 0;
  const lasting = same.filter((each) => others.includes(each.node) && latestEnd(each.key) >= lockEnd - spreadMs);
  return lasting.length >= quorum ? null : { key, nodes: same.map(({ node }) => node), keysLeft: lasting.length };
}

type Listed = Pick<LockRow, "verdict" | "fingerprint" | "votes" | "claims" | "isLikeData">;

/** Whether a client may rely on this key of a listed lock. It may unless the readings show otherwise. */
export function mayBeHeld(lock: Listed, { fingerprint, remainingMs }: KeyState, quorum: number): boolean {
  if (lock.isLikeData || lock.verdict === "free" || lock.verdict === "split") return false;
  const claim = lock.claims.find((each) => each.fingerprint === fingerprint);
  if (claim !== undefined && isRenewedOnMinority(claim)) return true;
  // Until it is renewed, the only key of a Redlock library looks left over, although its client may list only this node.
  if (lock.verdict === "leftover") return remainingMs !== null && (claim?.kind ?? "undetermined") === "undetermined";
  return fingerprint === lock.fingerprint || lock.votes < quorum;
}
