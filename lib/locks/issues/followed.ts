import type { AuditEntry, Followed, HoldRecord } from "@/lib/contract";
import { entriesByLock, isTakeAway, readTokens } from "../holds/operator-actions";

/** How long it is shown what followed an action, milliseconds. */
const SHOWN_MS = 60_000;
const ACTIONS_MAX = 20;
/** A client that acquired longer before the action was recorded did not need it: the action only removed leftover keys. */
const RECORD_LATE_MS = 5000;

interface Taken {
  readonly entry: AuditEntry & { readonly action: Followed["action"] };
  readonly locks: readonly { readonly resource: string; readonly fingerprints: readonly (string | null)[] }[];
  /** When each lock was next acquired; null = at an unknown time, or before the action. Kept here because old holds leave the memory. */
  readonly acquiredAt: Map<string, number | null>;
}

/** The last force-expires and revokes, and which clients have taken the locks since. */
export class FollowedActions {
  #actions: readonly Taken[] = [];

  note(entry: AuditEntry): void {
    if (!isTakeAway(entry)) return;
    const locks = entriesByLock(entry).flatMap(({ target, outcome, details }) => {
      const isDone = outcome === "expired" || outcome === "revoked" || outcome === "partial";
      return isDone ? [{ resource: target, fingerprints: readTokens(details) }] : [];
    });
    if (locks.length > 0)
      this.#actions = [{ entry, locks, acquiredAt: new Map() }, ...this.#actions].slice(0, ACTIONS_MAX);
  }

  /** Newest first. @param now epoch milliseconds, as in the holds */
  list(now: number, holdsOf: (resource: string) => readonly HoldRecord[]): Followed[] {
    this.#actions = this.#actions.filter(({ entry }) => now - entry.at < SHOWN_MS);
    return this.#actions.map(({ entry, locks, acquiredAt }) => {
      const { id, at, action, actor, reason } = entry;
      for (const { resource, fingerprints } of locks) {
        if (acquiredAt.has(resource)) continue;
        const holds = holdsOf(resource);
        const next = nextHolderAt(holds, fingerprints, at);
        const coversAction = holds.some(({ startedAt }) => startedAt <= at);
        if (next !== null) acquiredAt.set(resource, coversAction && next > at - RECORD_LATE_MS ? next : null);
      }
      const returned = locks.filter(({ resource, fingerprints: [token] }) => {
        const last = holdsOf(resource).at(-1);
        return last?.kind === "hold" && last.end === null && last.fingerprint === token && last.startedAt >= at;
      });
      const takenAt = [...acquiredAt.values()].filter((time) => time !== null);
      return {
        ...{ id, at, action, actor, reason, locks: locks.length, resource: locks[0]?.resource ?? entry.target },
        taken: acquiredAt.size,
        returned: returned.length || undefined,
        firstAfterMs:
          takenAt.length === 0 || takenAt.length < acquiredAt.size ? null : Math.max(0, Math.min(...takenAt) - at),
      };
    });
  }
}

/** When another client got the lock, epoch milliseconds; null when none has. @param old tokens from before, and of the console */
function nextHolderAt(holds: readonly HoldRecord[], old: readonly (string | null)[], actionAt: number): number | null {
  const isOld = ({ fingerprint }: HoldRecord): boolean => fingerprint !== null && old.includes(fingerprint);
  // A waiter can acquire before the action is recorded, and an old token can return with its nodes long after.
  const last = holds.findLastIndex((hold) => isOld(hold) && hold.kind !== "unseen" && hold.startedAt <= actionAt);
  const later = last === -1 ? holds.filter(({ startedAt }) => startedAt >= actionAt) : holds.slice(last + 1);
  return later.find((hold) => hold.kind === "hold" && hold.fingerprint !== null && !isOld(hold))?.startedAt ?? null;
}
