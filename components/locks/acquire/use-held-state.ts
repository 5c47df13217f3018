import { noteUnextendable, type OwnLockEnd } from "@/lib/contract";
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
      /** Only while the console is meant to extend it. */
      readonly extension?: "confirmed" | "overdue";
    }
  | { readonly kind: "checking" }
  | { readonly kind: "releasing" }
  | { readonly kind: "unknown"; readonly why: string }
  /** A kept-alive lock has no known validity, and neither an extension nor the loss is confirmed. */
  | { readonly kind: "presumed_lost"; readonly why: string }
  /** The nodes no longer have its token, and the reason is being read. */
  | { readonly kind: "gone" }
  | ({ readonly kind: "lost" } & Pick<OwnLockEnd, "why" | "votes">)
  | { readonly kind: "ended"; readonly why: string };

interface Known {
  readonly page: LockPage | undefined;
  /** Why the page is out of date; null if it is not. */
  readonly staleBecause: string | null;
}

/** Time until a lock that was just acquired is in the list, milliseconds. */
const FIRST_READING_MS = 3000;
/** The validity is counted from the arrival of a response, so a key may expire this much earlier. */
const RESPONSE_MS = 1000;
/** The console extends a lock while at least a third of its TTL is left. */
const OVERDUE_SHARE = 1 / 4;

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

/** @param nowMs monotonic milliseconds @param wallMs epoch milliseconds */
export function heldStateOf(held: HeldLock, known: Known, nowMs: number, wallMs: number = Date.now()): HeldState {
  const { end, keepAlive, wantedUntil = 0 } = held;
  const isWanted = !held.isReleasing && wallMs < wantedUntil - RESPONSE_MS;
  const state = observe(held, known, nowMs, isWanted);
  const isOnQuorum = state.kind === "held" && !state.lacksQuorum && state.takenAt !== held.validFrom;
  if (end !== undefined && (end.isFinal || !isOnQuorum))
    return end.kind === "lost" ? { kind: "lost", why: end.why, votes: end.votes } : { kind: "ended", why: end.why };
  if (held.isReleasing && state.kind !== "ended") return { kind: "releasing" };
  if (!keepAlive || state.kind === "gone" || state.kind === "ended") return state;
  if (state.kind !== "held") {
    const why = known.staleBecause ?? (state.kind === "unknown" ? state.why : null);
    return why === null ? state : { kind: isWanted ? "presumed_lost" : "unknown", why };
  }
  // If the console has ended, it has released the lock. If only the connection broke, it still extends it.
  if (known.staleBecause !== null) return { kind: "unknown", why: known.staleBecause };
  if (!isWanted || state.lacksQuorum) return state;
  const leftMs = (state.remainingMs ?? Number.POSITIVE_INFINITY) - ageOf(state, nowMs);
  return { ...state, extension: leftMs < OVERDUE_SHARE * held.ttlMs ? "overdue" : "confirmed" };
}

/** What the nodes and the clock show. @param isWanted the lock is not meant to have ended yet */
function observe(held: HeldLock, { page, staleBecause }: Known, nowMs: number, isWanted: boolean): HeldState {
  const gone = (why: string): HeldState => (isWanted ? { kind: "gone" } : { kind: "ended", why });
  const seen = page?.known.get(held.id);
  if (seen !== undefined && (held.validFrom === null || (seen.takenAt ?? 0) > held.validFrom)) {
    const { nodes, revoked, heldForAtLeastMs: remainingMs } = seen;
    const votes = nodes.filter(({ fingerprint }) => fingerprint === held.fingerprint).length;
    const silent = nodes.filter(({ reading }) => reading === "unknown").map(({ node }) => node);
    const quorum = quorumOf(nodes.length);
    if (revoked || (votes === 0 && silent.length < quorum)) {
      return gone("your token was removed or replaced");
    }
    if (votes + silent.length < quorum) return gone(nodes.length === 1 ? "the key is gone" : "quorum lost");
    if (votes < quorum) {
      const validMs = seen.holder?.fingerprint === held.fingerprint ? noteUnextendable(seen)?.remainingMs : null;
      if (validMs && ageOf(seen, nowMs) < validMs)
        return { kind: "held", remainingMs: validMs, takenAt: seen.takenAt, lacksQuorum: true };
      const own = ownStateOf(held, nowMs, `cannot read ${silent.join(", ")}`);
      return own.kind === "held" ? { ...own, lacksQuorum: true } : own;
    }
    if (remainingMs === null || ageOf(seen, nowMs) < remainingMs) {
      return { kind: "held", remainingMs, takenAt: seen.takenAt };
    }
    return held.keepAlive ? { kind: "checking" } : { kind: "ended", why: "validity expired" };
  }
  const isFollowed = page?.watched.includes(held.id) || (page && page.rows.length >= presetCounts(page).all);
  const hadTime = held.validFrom === null || nowMs - held.validFrom > FIRST_READING_MS;
  if (isFollowed && seen === undefined && hadTime && staleBecause === null) {
    return gone("the key is gone");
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
