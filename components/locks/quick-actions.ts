import type { LockState } from "@/lib/contract";
import { openOverlay } from "../layout/overlay";
import { toActionItems } from "./actions/targets";

export interface QuickAction {
  readonly kind: "request-release" | "force-expire" | "revoke";
  readonly label: string;
  readonly disabledReason: string | null;
  readonly open: () => void;
}

/** Actions for a row or the palette. Their dialogs are overlays, which still show the result after the row is gone. */
export function listQuickActions(lock: LockState): readonly QuickAction[] {
  const { id, resource, holder, actions } = lock;
  const items = toActionItems(lock);
  const forced: readonly QuickAction[] = [
    {
      kind: "force-expire",
      label: "Force-expire",
      disabledReason: actions.force_expire.reason,
      open: () => openOverlay({ kind: "action", verb: "force-expire", items }),
    },
    {
      kind: "revoke",
      label: "Revoke",
      disabledReason: actions.revoke.reason,
      open: () => openOverlay({ kind: "action", verb: "revoke", items }),
    },
  ];
  if (holder?.client == null) return forced;
  const { client, fingerprint } = holder;
  const request: QuickAction = {
    kind: "request-release",
    label: "Request release",
    disabledReason: actions.request_release.reason,
    open: () => openOverlay({ kind: "request-release", target: { id, resource, fingerprint, client, label: null } }),
  };
  return [request, ...forced];
}
