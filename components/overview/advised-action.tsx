import type { ReactNode } from "react";
import { ADVICE_LABELS, type Cause, readableKey } from "@/lib/contract";
import { readCause, readLock, type TakeAwayVerb } from "@/lib/web";
import { ActionDialog } from "../locks/actions/action-dialog";
import { ADVISED_ACTIONS, listQuickActions } from "../locks/quick-actions";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { openOverlay } from "../ui/overlay";
import { ResourceName } from "../ui/resource-name";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";
import { getAdvisedLock, nameSubject } from "./cause-words";

/** Opens the dialog for all locks of an issue; the list names only the first few. */
export async function openBulkAction({ id }: Cause, verb: TakeAwayVerb): Promise<void> {
  const { items } = await readCause(id);
  const held = items.flatMap(({ fingerprint, ...lock }) => (fingerprint === null ? [] : [{ ...lock, fingerprint }]));
  openOverlay(<ActionDialog verb={verb} items={held} />);
}

type Props = { readonly cause: Cause; readonly onOpen: () => void };

/** A button for an issue's advice, if that is an action. It also opens the issue, which shows the outcome. */
export function AdvisedAction({ cause, onOpen }: Props): ReactNode {
  const { advice, locks, items } = cause;
  const advised = getAdvisedLock(cause);
  const item = locks === 1 ? items[0] : advised;
  const blocked = useBlockedReason(item?.resource);
  const { isBusy, problem, act } = useAct();
  if (advice === null) return null;
  const label = ADVICE_LABELS[advice.action];
  const kind = ADVISED_ACTIONS[advice.action];
  if (kind === undefined || (item === undefined && kind === "request-release")) return null;
  const open = async (): Promise<void> => {
    onOpen();
    if (item === undefined) return kind === "request-release" ? undefined : openBulkAction(cause, kind);
    const lock = await readLock(item.id);
    // The advice was about the holder on the card, not about its successor.
    if (item.fingerprint !== null && lock.holder?.fingerprint !== item.fingerprint) return;
    const action = listQuickActions(lock).find((each) => each.kind === kind);
    if (action?.disabledReason === null) action.open();
  };
  const text = item === undefined ? `${label} all ${locks.toLocaleString("en-US")}` : label;
  return (
    <>
      <Button
        size="small"
        className="relative"
        aria-label={`${text}, advised for ${item === undefined ? nameSubject(cause) : readableKey(item.resource)}`}
        disabledReason={blocked ?? (isBusy ? "in progress" : null)}
        onClick={() => act(open)}
      >
        {text}…
      </Button>
      {advised !== undefined && (
        <span className="min-w-0 truncate">
          <ResourceName name={advised.resource} />
        </span>
      )}
      {advice.check !== null && <span className="text-mute">check first</span>}
      <Problem text={problem} />
    </>
  );
}
