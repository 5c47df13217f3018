import { memo, type ReactNode } from "react";
import { type LockState, readableKey } from "@/lib/contract";
import { Button } from "../../ui/button";
import { ActionMenu } from "../action-menu";
import { listQuickActions } from "../quick-actions";
import { useBlockedReason } from "../use-blocked-reason";

/** Force-expire, and a menu with the rest. For a possible lock, the dialog warns that it may be other data. */
export const RowActions = memo(function RowActions({ lock }: { readonly lock: LockState }): ReactNode {
  const blocked = useBlockedReason(lock.resource);
  const name = readableKey(lock.resource);
  const actions = listQuickActions(lock).map((action) => ({
    ...action,
    disabledReason: blocked ?? action.disabledReason,
  }));
  const main = actions.find(({ kind }) => kind === "force-expire");
  return (
    <span className="flex shrink-0 items-center justify-end gap-1">
      {main !== undefined && (
        <Button
          size="small"
          aria-label={`${main.label} ${name}`}
          disabledReason={main.disabledReason}
          onClick={main.open}
        >
          {main.label}…
        </Button>
      )}
      <ActionMenu label={`More actions for ${name}`} actions={actions.filter((action) => action !== main)} />
    </span>
  );
});
