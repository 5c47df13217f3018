import type { ReactNode } from "react";
import { escapeGlob, type LockState } from "@/lib/contract";
import { saveRule, useForbiddenReason } from "@/lib/web";
import { LockDialog } from "../locks/actions/lock-dialog";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { CloseButton, Dialog, DialogActions } from "../ui/dialog";
import { openOverlay } from "../ui/overlay";
import { ResourceName } from "../ui/resource-name";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";

type Props = { readonly lock: LockState };

/** Why a key with a plain number cannot be force-expired, and the rule that allows it. */
export function NumberLockOffer({ lock }: Props): ReactNode {
  const isAdmin = useForbiddenReason("admin", lock.resource) === null;
  const blocked = useBlockedReason(lock.resource, "admin");
  return (
    <p className="flex basis-full flex-wrap items-center gap-x-3 gap-y-1 text-[13px] text-mute">
      The value is a number, so this key may be a counter. Force-expire needs a rule that calls it a lock.
      {isAdmin ? (
        <Button size="small" disabledReason={blocked} onClick={() => openOverlay(<MarkDialog lock={lock} />)}>
          Mark as a lock…
        </Button>
      ) : (
        " Ask an admin to mark it as one."
      )}
    </p>
  );
}

function MarkDialog({ lock }: Props): ReactNode {
  const { isBusy, problem, act } = useAct();
  const blocked = useBlockedReason(lock.resource, "admin") ?? (isBusy ? "saving" : null);
  const save = (): void =>
    act(async () => {
      await saveRule({ pattern: escapeGlob(lock.resource), kind: "locks" });
      openOverlay(<LockDialog verb="force-expire" lock={lock} />);
    });
  return (
    <Dialog title="Mark as a lock" description="Saves a rule for exactly this name. No key is changed.">
      <div className="wrap-anywhere grid gap-3">
        <p>
          Check that your application uses <ResourceName name={lock.resource} /> as a lock. Deleting a counter or a
          semaphore corrupts it.
        </p>
        <p>The rule stays, shows the key to viewers, and can raise alerts. To remove it, open Locks &gt; Discovery.</p>
        <Problem text={problem} />
        <DialogActions>
          <CloseButton>Cancel</CloseButton>
          <Button look="primary" disabledReason={blocked} onClick={save}>
            Save and preview force-expire
          </Button>
        </DialogActions>
      </div>
    </Dialog>
  );
}
