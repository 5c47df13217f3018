import * as z from "zod";
import { type AuditEntry, type Followed, type HoldRecord, STILL_BLOCKED_KINDS } from "@/lib/contract";
import { entriesByLock, isTakeAway, readTokens } from "../holds/operator-actions";

/** How long it is shown what followed an action, milliseconds. */
const SHOWN_MS = 60_000;
/** An action that may have left clients blocked is shown until one of them acquires or they time out, but at most this long. */
const BLOCKED_MS_MAX = 3_600_000;
const ACTIONS_MAX = 20;
/** A client that acquired longer before the action was recorded did not need it: the action only removed leftover keys. */
const RECORD_LATE_MS = 5000;

const stillBlockedSchema = z.object({
  stillBlocked: z.object({ kinds: z.array(z.enum(STILL_BLOCKED_KINDS)), forMs: z.number().nullable() }),
});

interface TakenLock {
  readonly resource: string;
  readonly fingerprints: readonly (string | null)[];
  readonly stillBlocked: z.infer<typeof stillBlockedSchema>["stillBlocked"] | undefined;
}

interface Taken {
  readonly entry: AuditEntry & { readonly action: Followed["action"] };
  readonly locks: readonly TakenLock[];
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
      const stillBlocked = stillBlockedSchema.safeParse(details).data?.stillBlocked;
      return isDone ? [{ resource: target, fingerprints: readTokens(details), stillBlocked }] : [];
    });
    if (locks.length === 0 || this.#actions.some((action) => action.entry.id === entry.id)) return;
    this.#actions = [{ entry, locks, acquiredAt: new Map() }, ...this.#actions]
      .sort((a, b) => b.entry.at - a.entry.at)
      .slice(0, ACTIONS_MAX);
  }

  /** Whether the waiters that a force-expire failed to wake may still be asleep. Parameters as in `list`. */
  hasSleepers(resource: string, now: number, holdsOf: (resource: string) => readonly HoldRecord[]): boolean {
    if (!this.#actions.some(({ locks }) => locks.some((lock) => lock.stillBlocked && lock.resource === resource)))
      return false;
    this.list(now, holdsOf);
    return this.#actions.some((taken) => {
      const locks = taken.locks.filter((lock) => lock.resource === resource);
      return findStillBlocked({ ...taken, locks }, now)?.includes("waiters_not_woken");
    });
  }

  /** Newest first. @param now epoch milliseconds, as in the holds */
  list(now: number, holdsOf: (resource: string) => readonly HoldRecord[]): Followed[] {
    this.#actions = this.#actions.filter(
      (taken) => now - taken.entry.at < SHOWN_MS || findStillBlocked(taken, now) !== undefined,
    );
    return this.#actions.map((taken) => {
      const { entry, locks, acquiredAt } = taken;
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
        stillBlocked: findStillBlocked(taken, now),
        firstAfterMs:
          takenAt.length === 0 || takenAt.length < acquiredAt.size ? null : Math.max(0, Math.min(...takenAt) - at),
      };
    });
  }
}

function findStillBlocked({ entry, locks, acquiredAt }: Taken, now: number): Followed["stillBlocked"] {
  const kinds = locks.flatMap(({ resource, stillBlocked }) => {
    if (stillBlocked === undefined || acquiredAt.has(resource)) return [];
    return now - entry.at < Math.min(stillBlocked.forMs ?? BLOCKED_MS_MAX, BLOCKED_MS_MAX) ? stillBlocked.kinds : [];
  });
  return kinds.length === 0 ? undefined : [...new Set(kinds)];
}

/** When another client got the lock, epoch milliseconds; null when none has. @param old tokens from before, and of the console */
function nextHolderAt(holds: readonly HoldRecord[], old: readonly (string | null)[], actionAt: number): number | null {
  const isOld = ({ fingerprint }: HoldRecord): boolean => fingerprint !== null && old.includes(fingerprint);
  // A waiter can acquire before the action is recorded, and an old token can return with its nodes long after.
  const last = holds.findLastIndex((hold) => isOld(hold) && hold.kind !== "unseen" && hold.startedAt <= actionAt);
  const later = last === -1 ? holds.filter(({ startedAt }) => startedAt >= actionAt) : holds.slice(last + 1);
  return later.find((hold) => hold.kind === "hold" && hold.fingerprint !== null && !isOld(hold))?.startedAt ?? null;
}
