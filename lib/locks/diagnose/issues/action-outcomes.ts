// What followed the latest force-expires and revokes, according to the holds. Times are monotonic milliseconds.

import type { Followed, HoldRecord, StillBlockedKind } from "@/lib/contract";
import { isUnfinished } from "../../holds/removals/old-keys";
import type { TokenRemoval } from "../../holds/removals/operator-actions";
import { type HoldState, toRecord } from "../../holds/state";
import type { ViewContext } from "../../observe/context";
import type { NodeKeyState } from "../../observe/mirror/key-state";

const SHOWN_MS = 60_000;
/** An action that may have left clients blocked is shown until one of them acquires or they time out, but at most this long. */
const BLOCKED_MS_MAX = 3_600_000;
const ACTIONS_MAX = 20;
/**
 * How long after a waiter's acquire an action may be recorded. A client that acquired earlier than that did not need
 * the action, which then only removed leftover keys.
 */
const RECORD_LATE_MS = 5000;

/** What followed an action on one lock. */
export interface ActionOutcome {
  readonly resource: string;
  readonly tokenRemoval: TokenRemoval;
  /** When another client got the lock; null if none has. */
  readonly acquiredAt: number | null;
  /** It is held with the removed value again. */
  readonly hasReturned: boolean;
  readonly isUnfinished: boolean;
  /** Why clients may still be blocked, such as dead waiters in the lock's queue; empty once one has acquired. */
  readonly stillBlocked: readonly StillBlockedKind[];
}

/** @param holds of one lock, oldest first */
export function listActionOutcomes(
  holds: readonly HoldState[],
  states: readonly NodeKeyState[] | undefined,
  context: ViewContext,
): ActionOutcome[] {
  const { now } = context;
  const isOpen = (removal: TokenRemoval): boolean =>
    removal.outcome === "partial" && isUnfinished(removal, holds, states, context);
  const isShown = (removal: TokenRemoval): boolean =>
    (now - removal.at < BLOCKED_MS_MAX && ["expired", "revoked", "partial"].includes(removal.outcome)) ||
    isOpen(removal);
  return holds.flatMap(({ tokenRemovals, record: { resource } }) =>
    tokenRemovals.filter(isShown).map((tokenRemoval) => {
      const { at, fingerprint, stillBlocked } = tokenRemoval;
      const records = holds.map(toRecord);
      const acquiredAt = findNextAcquire(records, tokenRemoval);
      const last = records.at(-1);
      const hasReturned =
        last?.kind === "hold" && last.end === null && last.fingerprint === fingerprint && last.startedAt >= at;
      const isBlocked =
        stillBlocked &&
        acquiredAt === null &&
        now - at < Math.min(stillBlocked.forMs ?? BLOCKED_MS_MAX, BLOCKED_MS_MAX);
      return {
        resource,
        tokenRemoval,
        acquiredAt,
        hasReturned,
        isUnfinished: isOpen(tokenRemoval),
        stillBlocked: isBlocked ? stillBlocked.kinds : [],
      };
    }),
  );
}

/** One entry for each action, newest first. */
export function summarizeActions(
  outcomes: readonly ActionOutcome[],
  now: number,
  toEpoch: (at: number) => number,
): Followed[] {
  const actions = [...Map.groupBy(outcomes, ({ tokenRemoval }) => tokenRemoval.id).values()].flatMap(
    (locks): Followed[] => {
      const [{ resource, tokenRemoval }] = locks;
      const { id, at, actor, reason } = tokenRemoval;
      const stillBlocked = [...new Set(locks.flatMap((lock) => lock.stillBlocked))];
      const unfinished = locks.filter((lock) => lock.isUnfinished).length;
      if (now - at >= SHOWN_MS && stillBlocked.length + unfinished === 0) return [];
      const takenAt = locks.flatMap(({ acquiredAt }) => acquiredAt ?? []);
      const firstAfterMs = Math.round(Math.min(...takenAt) - at);
      return [
        {
          ...{ id, at: toEpoch(at), actor, reason, locks: locks.length, resource, taken: takenAt.length },
          action: tokenRemoval.action === "revoke" ? "lock.revoked" : "lock.force_expired",
          unfinished: unfinished || undefined,
          oldKeysOnly: locks.every((lock) => lock.tokenRemoval.oldKeysOnly) || undefined,
          returned: locks.filter(({ hasReturned }) => hasReturned).length || undefined,
          stillBlocked: stillBlocked.length === 0 ? undefined : stillBlocked,
          firstAfterMs: takenAt.length > 0 && firstAfterMs > -RECORD_LATE_MS ? Math.max(0, firstAfterMs) : null,
        },
      ];
    },
  );
  return actions.sort((a, b) => b.at - a.at).slice(0, ACTIONS_MAX);
}

/**
 * When the first hold with another token began; null if none has. The marker that a revoke wrote (`replacement`) counts
 * as the old token. A hold of the kind `unseen` is known only from an action.
 */
function findNextAcquire(holds: readonly HoldRecord[], { at, fingerprint, replacement }: TokenRemoval): number | null {
  const isOld = (hold: HoldRecord): boolean =>
    hold.fingerprint !== null && [fingerprint, replacement].includes(hold.fingerprint);
  // A waiter can acquire before the action is recorded, and an old token can return with its nodes long after.
  const last = holds.findLastIndex((hold) => isOld(hold) && hold.kind !== "unseen" && hold.startedAt <= at);
  const later = last === -1 ? holds.filter(({ startedAt }) => startedAt >= at) : holds.slice(last + 1);
  return later.find((hold) => hold.kind === "hold" && hold.fingerprint !== null && !isOld(hold))?.startedAt ?? null;
}
