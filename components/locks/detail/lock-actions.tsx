import { useState } from "react";
import type { LockDetail } from "@/lib/api/contract";
import type { TakeAwayVerb } from "@/lib/web";
import { releaseKeptLock, type Timed, useHeldLocks } from "@/lib/web";
import { Button } from "../../ui/button";
import { useAct } from "../../ui/use-act";
import { AcquireButton } from "../acquire/acquire-dialog";
import { RequestReleaseButton } from "../request-release";
import { whyNotRevocable } from "../take-away/take-away";
import { TakeAwayDialog } from "../take-away/take-away-dialog";
import { TraceButton } from "../trace";
import { useBlockedReason } from "../use-blocked-reason";

/** The actions that are possible in the lock's state. The tray has those for locks held by this tab. */
export function LockActions({ lock }: { readonly lock: Timed<LockDetail> }) {
  const [verb, setVerb] = useState<TakeAwayVerb | null>(null);
  const { verdict, advice } = lock;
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
        <span className="text-[13px] text-mute">Yours: extend or release it below</span>
      )}
      {lock.ownedByConsole?.keepAlive === true && !isMine && (
        <Button disabledReason={blocked ?? (releasing.isBusy ? "the nodes are being asked" : null)} onClick={release}>
          Release
        </Button>
      )}
      {releasing.problem !== null && <span role="alert">{releasing.problem}</span>}
      {canAcquire && (
        <AcquireButton look={verdict === "free" ? "primary" : "plain"} resource={lock.resource}>
          Acquire…
        </AcquireButton>
      )}
      <TraceButton lock={lock} />
      <RequestReleaseButton lock={lock} />
      {hasToken && !lock.revoked && (
        <Button
          look={advice.action === "revoke" ? "primary" : "plain"}
          disabledReason={blocked ?? whyNotRevocable(lock)}
          onClick={() => setVerb("revoke")}
        >
          Revoke…
        </Button>
      )}
      {hasToken && (
        <Button
          look={advice.action === "force_expire" ? "primary" : "plain"}
          disabledReason={blocked}
          onClick={() => setVerb("force-expire")}
        >
          Force-expire…
        </Button>
      )}
      <TakeAwayDialog lock={lock} verb={verb} onVerb={setVerb} />
    </div>
  );
}
