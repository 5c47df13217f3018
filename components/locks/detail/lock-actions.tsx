import type { ReactNode } from "react";
import type { LockDetail } from "@/lib/contract";
import { change, type Timed, useHeldLocks } from "@/lib/web";
import { Button } from "../../ui/button";
import { useAct } from "../../ui/use-act";
import { AcquireButton } from "../acquire/acquire-dialog";
import { listQuickActions, type QuickAction } from "../quick-actions";
import { TraceButton } from "../trace/lock-trace";
import { useBlockedReason } from "../use-blocked-reason";

/** The actions that are possible in the lock's state. The tray has those for locks held by this tab. */
export function LockActions({ lock, children }: { readonly lock: Timed<LockDetail>; readonly children?: ReactNode }) {
  const { verdict, advice } = lock;
  const blocked = useBlockedReason(lock.resource);
  const isMine = useHeldLocks().some(({ id, fingerprint }) => {
    return id === lock.id && fingerprint === lock.holder?.fingerprint;
  });
  const releasing = useAct();
  // Without a token, the console releases the lock that it keeps alive, also one that another tab has acquired.
  const release = () =>
    releasing.act(() => change("POST /locks/{id}/release", { params: { id: lock.id }, body: {} }, lock.id));
  const hasToken = lock.nodes.some(({ reading }) => reading === "token");
  const canAcquire = verdict === "free" || verdict === "leftover" || verdict === "split";
  const renderAction = (kind: QuickAction["kind"]): ReactNode => {
    const action = listQuickActions(lock).find((each) => each.kind === kind);
    if (action === undefined) return null;
    const look = advice.action === kind.replace("-", "_") ? "primary" : "plain";
    return (
      <Button look={look} disabledReason={blocked ?? action.disabledReason} onClick={action.open}>
        {action.label}…
      </Button>
    );
  };
  return (
    <div className="flex flex-wrap items-center gap-2">
      {isMine && verdict !== "leftover" && (
        <span className="text-[13px] text-mute">Held by this tab: extend or release it below</span>
      )}
      {lock.ownedByConsole?.keepAlive === true && !isMine && (
        <Button disabledReason={blocked ?? (releasing.isBusy ? "in progress" : null)} onClick={release}>
          Release
        </Button>
      )}
      {releasing.problem !== null && <span role="alert">{releasing.problem}</span>}
      {canAcquire && <AcquireButton resource={lock.resource}>Acquire…</AcquireButton>}
      {renderAction("request-release")}
      {hasToken && !lock.revoked && renderAction("revoke")}
      {hasToken && renderAction("force-expire")}
      <TraceButton lock={lock} />
      {children}
    </div>
  );
}
