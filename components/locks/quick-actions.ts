import type { LockState } from "@/lib/contract";
import { openOverlay } from "../layout/overlay";
import { toActionItems, whyNotRevocable } from "./actions/targets";

export interface QuickAction {
  readonly kind: "request-release" | "force-expire" | "revoke";
  readonly label: string;
  readonly disabledReason: string | null;
  readonly open: () => void;
}

/** Actions for a row or the palette. Their dialogs are overlays, which still show the result after the row is gone. */
export function listQuickActions(lock: LockState): readonly QuickAction[] {
  const { id, resource, holder } = lock;
  const items = toActionItems(lock);
  const noToken = items.length === 0 ? "no token on any reachable node" : null;
  const forced: readonly QuickAction[] = [
    {
      kind: "force-expire",
      label: "Force-expire",
      disabledReason: noToken,
      open: () => openOverlay({ kind: "action", verb: "force-expire", items }),
    },
    {
      kind: "revoke",
      label: "Revoke",
      disabledReason: noToken ?? (lock.revoked ? "already revoked" : whyNotRevocable(lock)),
      open: () => openOverlay({ kind: "action", verb: "revoke", items }),
    },
  ];
  if (holder?.client == null) return forced;
  const { client, fingerprint } = holder;
  const request: QuickAction = {
    kind: "request-release",
    label: "Request release",
    disabledReason: client.status === "responsive" ? null : "no response from the holder",
    open: () => openOverlay({ kind: "request-release", target: { id, resource, fingerprint, client, label: null } }),
  };
  return [request, ...forced];
}
