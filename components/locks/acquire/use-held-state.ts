import { noteUnextendable } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import {
  ageOf,
  type HeldLock,
  type LockPage,
  presetCounts,
  useConnection,
  useLockPage,
  useOwnTicking,
  useWatchedLock,
} from "@/lib/web";

export type HeldState =
  | {
      readonly kind: "held";
      readonly remainingMs: number | null;
      readonly takenAt: number | null;
      readonly lacksQuorum?: true;
    }
  | { readonly kind: "checking" }
  | { readonly kind: "unknown"; readonly why: string }
  | { readonly kind: "ended"; readonly why: string };

interface Known {
  readonly page: LockPage | undefined;
  /** Why the page is out of date; null if it is not. */
  readonly staleBecause: string | null;
}

/** Time until a lock that was just acquired is in the list, milliseconds. */
const SIGHTING_MS = 3000;

/** State of a held lock: from its own validity until the nodes have been read again, then from the nodes. */
export function useHeldState(held: HeldLock): HeldState {
  useWatchedLock(held.id);
  const [state = { kind: "checking" }] = useHeldStates([held]);
  return state;
}

/** The same for several locks. The caller must watch them with `useWatchedLock`. */
export function useHeldStates(locks: readonly HeldLock[]): readonly HeldState[] {
  const page = useLockPage();
  const { staleBecause } = useConnection();
  const nowMs = useOwnTicking((now) => Math.floor(now / 500) * 500);
  return locks.map((held) => heldStateOf(held, { page, staleBecause }, nowMs));
}

/** @param nowMs monotonic milliseconds */
export function heldStateOf(held: HeldLock, { page, staleBecause }: Known, nowMs: number): HeldState {
  // If the console has ended, it has released the lock. If only the connection broke, it still extends it.
  if (staleBecause !== null && held.keepAlive) return { kind: "unknown", why: staleBecause };
  const seen = page?.known.get(held.id);
  if (seen !== undefined && (held.validFrom === null || (seen.takenAt ?? 0) > held.validFrom)) {
    const { nodes, revoked, heldForAtLeastMs: remainingMs } = seen;
    const votes = nodes.filter(({ fingerprint }) => fingerprint === held.fingerprint).length;
    const silent = nodes.filter(({ reading }) => reading === "unknown").map(({ node }) => node);
    const quorum = quorumOf(nodes.length);
    if (revoked || (votes === 0 && silent.length < quorum)) {
      return { kind: "ended", why: "your token was removed or replaced" };
    }
    if (votes + silent.length < quorum)
      return {
        kind: "ended",
        why: nodes.length === 1 ? "the key is gone" : "quorum lost",
      };
    if (votes < quorum) {
      const validMs = seen.holder?.fingerprint === held.fingerprint ? noteUnextendable(seen)?.remainingMs : null;
      if (validMs && ageOf(seen, nowMs) < validMs)
        return { kind: "held", remainingMs: validMs, takenAt: seen.takenAt, lacksQuorum: true };
      const own = ownStateOf(held, nowMs, `no response from ${silent.join(", ")}`);
      return own.kind === "held" ? { ...own, lacksQuorum: true } : own;
    }
    if (remainingMs === null || ageOf(seen, nowMs) < remainingMs) {
      return { kind: "held", remainingMs, takenAt: seen.takenAt };
    }
    return held.keepAlive ? { kind: "checking" } : { kind: "ended", why: "validity expired" };
  }
  const isFollowed = page?.watched.includes(held.id) || (page && page.rows.length >= presetCounts(page).all);
  const hadTime = held.validFrom === null || nowMs - held.validFrom > SIGHTING_MS;
  if (isFollowed && seen === undefined && hadTime && staleBecause === null) {
    return { kind: "ended", why: "the key is gone" };
  }
  return ownStateOf(held, nowMs, staleBecause);
}

/** The state from the lock's own validity. @param why the nodes' state is not known; null = it is being read */
function ownStateOf({ validityMs, validFrom, keepAlive }: HeldLock, nowMs: number, why: string | null): HeldState {
  if (validFrom !== null && nowMs - validFrom < validityMs) {
    return { kind: "held", remainingMs: validityMs, takenAt: validFrom };
  }
  if (validFrom !== null && !keepAlive) return { kind: "ended", why: "validity expired" };
  return why === null ? { kind: "checking" } : { kind: "unknown", why };
}
