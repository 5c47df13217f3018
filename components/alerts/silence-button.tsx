import { BellOff } from "lucide-react";
import type { ReactNode } from "react";
import { type Alert, matchSilencedLocks } from "@/lib/contract";
import { useAlerts } from "@/lib/web";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { openOverlay } from "../ui/overlay";
import { SilenceDialog } from "./silence-dialog";

type Props = { readonly size?: "small" | "medium" } & (
  | { readonly resource: string; readonly alert?: undefined }
  | { readonly alert: Alert; readonly resource?: undefined }
);

/** Opens the silence dialog for one lock or one alert. */
export function SilenceButton({ resource, alert, size }: Props): ReactNode {
  const resources = resource === undefined ? (alert.resources ?? []) : [resource];
  const blocked = useBlockedReason(resources.length > 1 ? undefined : (resources[0] ?? null));
  const silences = useAlerts().data?.mutes ?? [];
  const isSilenced = resource !== undefined && matchSilencedLocks(silences)(resource);
  const open = (): void => openOverlay(<SilenceDialog resources={resources} alertId={alert?.id} />);
  return (
    <Button size={size} disabledReason={blocked} onClick={open}>
      <BellOff aria-hidden className="size-4" />
      {isSilenced ? "Silenced…" : "Silence…"}
    </Button>
  );
}
