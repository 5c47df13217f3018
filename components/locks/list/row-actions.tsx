import { memo, type ReactNode } from "react";
import { type LockState, readableKey } from "@/lib/contract";
import { useHeldLocks } from "@/lib/web";
import { findOwnHold, ReleaseButton } from "../acquire/release-button";
import { ActionMenu } from "../action-menu";
import { ActionButton, ADVISED_ACTIONS, listQuickActions, type QuickAction } from "../quick-actions";
import { useBlockedReason } from "../use-blocked-reason";
import { isPossibleLock } from "../verdicts";

/** A touch screen has no hover and a phone no room, so they use the menu. */
const ON_HOVER = "pointer-coarse:hidden max-md:hidden [[data-row]:not(:hover,:focus-within)_&]:opacity-0";
const COMPACT = "px-1.5! text-[12px]!";

/** A possible lock may be other data, so its row invites no action. One's own lock needs no advice but Release. */
function chooseButton(lock: LockState, isOwn: boolean): QuickAction["kind"] | null {
  if (isPossibleLock(lock) || (lock.verdict === "free" && lock.holder === null)) return null;
  // The advice begins with stopping the holder, so its last resort stays in the menu.
  if (lock.advisedAction === "revoke" && !isOwn) return null;
  return (isOwn ? undefined : ADVISED_ACTIONS[lock.advisedAction ?? "none"]) ?? "force-expire";
}

/** The advised action or Force-expire, Release for an own lock, and a menu with all actions. */
export const RowActions = memo(function RowActions({ lock }: { readonly lock: LockState }): ReactNode {
  const blocked = useBlockedReason(lock.resource);
  const own = findOwnHold(lock, useHeldLocks());
  const name = readableKey(lock.resource);
  const actions = listQuickActions(lock).map((action) => ({
    ...action,
    disabledReason: blocked ?? action.disabledReason,
  }));
  const buttons = actions.filter(({ kind }) => kind === chooseButton(lock, own !== undefined));
  return (
    <span className="flex shrink-0 items-center justify-end gap-1">
      <span className="flex gap-1 py-0.5">
        {own !== undefined && (
          <ReleaseButton held={own} size="small" className={COMPACT} aria-label={`Release ${name}`} />
        )}
        {buttons.map((action) => (
          <ActionButton
            key={action.kind}
            action={action}
            size="small"
            className={`${COMPACT} ${ON_HOVER}`}
            aria-label={`${action.label} ${name}`}
          />
        ))}
      </span>
      <ActionMenu label={`More actions for ${name}`} actions={actions} />
    </span>
  );
});
