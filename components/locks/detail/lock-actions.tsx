import { type ReactNode, useState } from "react";
import type { LockDetail } from "@/lib/contract";
import type { TakeAwayVerb } from "@/lib/web";
import { releaseKeptLock, type Timed, useHeldLocks } from "@/lib/web";
import { Button } from "../../ui/button";
import { useAct } from "../../ui/use-act";
import { AcquireButton } from "../acquire/acquire-dialog";
import { ActionDialog } from "../actions/action-dialog";
import { toActionItems } from "../actions/targets";
import { RequestReleaseButton } from "../request-release";
import { TraceButton } from "../trace";
import { useBlockedReason } from "../use-blocked-reason";

/** The actions that are possible in the lock's state. The tray has those for locks held by this tab. */
export function LockActions({ lock, children }: { readonly lock: Timed<LockDetail>; readonly children?: ReactNode }) {
  const [verb, setVerb] = useState<TakeAwayVerb | null>(null);
  const { verdict, advice, actions } = lock;
  const blocked = useBlockedReason(lock.resource);
  const isMine = useHeldLocks().some(({ id, fingerprint }) => {
    return id === lock.id && fingerprint === lock.holder?.fingerprint;
  });
  const releasing = useAct();
  const release = () => releasing.act(async () => void (await releaseKeptLock(lock.id)));
  const hasToken = lock.nodes.some(({ reading }) => reading === "token");
  const canAcquire = verdict === "free" || verdict === "leftover" || verdict === "split";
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
      <RequestReleaseButton lock={lock} />
      {hasToken && !lock.revoked && (
        <Button
          look={advice.action === "revoke" ? "primary" : "plain"}
          disabledReason={blocked ?? actions.revoke.reason}
          onClick={() => setVerb("revoke")}
        >
          Revoke…
        </Button>
      )}
      {hasToken && (
        <Button
          look={advice.action === "force_expire" ? "primary" : "plain"}
          disabledReason={blocked ?? actions.force_expire.reason}
          onClick={() => setVerb("force-expire")}
        >
          Force-expire…
        </Button>
      )}
      <TraceButton lock={lock} />
      {children}
      {verb !== null && <ActionDialog verb={verb} items={toActionItems(lock)} onClose={() => setVerb(null)} />}
    </div>
  );
}
