import type { ReactNode } from "react";
import { type LockDetail, matchSilencedLocks } from "@/lib/contract";
import { change, type Timed, useAlerts, useHeldLocks } from "@/lib/web";
import { SilenceDialog } from "../../alerts/silence-dialog";
import { NumberLockOffer } from "../../rules/mark-number-lock";
import { Badge } from "../../ui/badge";
import { Button } from "../../ui/button";
import { openOverlay } from "../../ui/overlay";
import { useAct } from "../../ui/use-act";
import { AcquireButton } from "../acquire/acquire-dialog";
import { ExtendButton, findOwnHold, ReleaseButton } from "../acquire/release-button";
import { ActionMenu } from "../action-menu";
import { UndoButton } from "../actions/undo";
import { ActionButton, listQuickActions } from "../quick-actions";
import { useBlockedReason } from "../use-blocked-reason";
import { TraceButton } from "./unknown-holder";

/** The manual controls. Force-expire is in the menu for data and for a free lock. */
export function LockActions({ lock }: { readonly lock: Timed<LockDetail> }): ReactNode {
  const { id, resource, verdict, undo } = lock;
  const blocked = useBlockedReason(lock.resource);
  const own = findOwnHold(lock, useHeldLocks());
  const releasing = useAct();
  // Without a token, the console releases the lock that it keeps alive, also one that another tab has acquired.
  const release = () =>
    releasing.act(() => change("POST /locks/{id}/release", { params: { id: lock.id }, body: {} }, lock.id));
  const canAcquire = verdict === "free" || verdict === "leftover" || verdict === "split";
  const actions = listQuickActions(lock).map((action) => ({
    ...action,
    disabledReason: blocked ?? action.disabledReason,
  }));
  const isInMenu = lock.looksLikeData || (verdict === "free" && lock.holder === null);
  const buttons = actions.filter(({ kind }) => kind === "force-expire" && !isInMenu);

  const isSilenced = matchSilencedLocks(useAlerts().data?.mutes ?? [])(lock.resource);
  const silence = {
    label: "Silence",
    disabledReason: blocked,
    open: () => openOverlay(<SilenceDialog resources={[lock.resource]} family={lock.family} />),
  };
  return (
    <>
      <div className="flex min-h-9 flex-wrap items-center gap-2 max-sm:gap-x-1">
        {own !== undefined && !own.isReleasing && <ExtendButton held={own} />}
        {own !== undefined && <ReleaseButton held={own} look="primary" />}
        {lock.ownedByConsole?.keepAlive === true && own === undefined && (
          <Button disabledReason={blocked ?? (releasing.isBusy ? "in progress" : null)} onClick={release}>
            Release
          </Button>
        )}
        {releasing.problem !== null && <span role="alert">{releasing.problem}</span>}
        {undo && <UndoButton items={[{ id, resource, undoId: undo.undoId }]} />}
        <TraceButton lock={lock} />
        {canAcquire && <AcquireButton resource={lock.resource}>Acquire…</AcquireButton>}
        {buttons.map((action) => (
          <ActionButton key={action.kind} action={action} />
        ))}
        <ActionMenu label="More actions" actions={[...actions.filter((each) => !buttons.includes(each)), silence]} />
        {isSilenced && <Badge>Silenced</Badge>}
      </div>
      {lock.mayMarkAsLock && <NumberLockOffer lock={lock} />}
    </>
  );
}
