import type { ComponentProps, ReactNode } from "react";
import type { Advice, LockDetail, LockState } from "@/lib/contract";
import { Button } from "../ui/button";
import { openOverlay } from "../ui/overlay";
import { LockDialog } from "./actions/lock-dialog";
import { ACTIONS } from "./actions/outcomes";
import { RequestReleaseDialog } from "./request-release";

export interface QuickAction {
  readonly kind: "request-release" | "force-expire" | "revoke";
  readonly label: string;
  readonly disabledReason: string | null;
  readonly open: () => void;
}

/** The advice that an operator carries out in a dialog. */
export const ADVISED_ACTIONS: Readonly<Partial<Record<Advice["action"], QuickAction["kind"]>>> = {
  request_release: "request-release",
  revoke: "revoke",
  force_expire: "force-expire",
};

/** The button that opens an action's dialog. Force-expire looks the same everywhere. */
export function ActionButton({
  action,
  children,
  ...props
}: ComponentProps<typeof Button> & { readonly action: QuickAction }): ReactNode {
  const { kind, label, disabledReason, open } = action;
  return (
    <Button
      {...props}
      look={kind === "force-expire" ? "danger" : "plain"}
      disabledReason={props.disabledReason ?? disabledReason}
      onClick={open}
    >
      {children ?? `${label}…`}
    </Button>
  );
}

/** What can be done about a lock's holder, for a row, the palette or the lock's page. */
export function listQuickActions(lock: LockState & Pick<LockDetail, "holding">): readonly QuickAction[] {
  const { id, resource, holder, holding, actions } = lock;
  const forced = (["force-expire", "revoke"] as const).map((verb) => ({
    kind: verb,
    label: verb === "force-expire" && lock.missedKeys ? "Finish force-expire" : ACTIONS[verb].label,
    disabledReason: actions[verb === "revoke" ? verb : "force_expire"].reason,
    open: () => openOverlay(<LockDialog verb={verb} lock={lock} />),
  }));
  if (holder?.client == null) return forced;
  const target = {
    id,
    resource,
    fingerprint: holder.fingerprint,
    client: holder.client,
    label: holding?.label ?? null,
  };
  const request: QuickAction = {
    kind: "request-release",
    label: "Request release",
    disabledReason: actions.request_release.reason,
    open: () => openOverlay(<RequestReleaseDialog {...target} />),
  };
  return [request, ...forced];
}
