import { BellOff } from "lucide-react";
import type { ReactNode } from "react";
import type { Alert } from "@/lib/contract";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { openOverlay } from "../ui/overlay";
import { SilenceDialog } from "./silence-dialog";

type Props = { readonly alert: Alert; readonly size?: "small" | "medium" };

/** Opens the silence dialog for one alert. */
export function SilenceButton({ alert, size }: Props): ReactNode {
  const resources = alert.resources ?? [];
  const blocked = useBlockedReason(resources.length > 1 ? undefined : (resources[0] ?? null));
  const open = (): void =>
    openOverlay(<SilenceDialog resources={resources} family={alert.family} alertId={alert.id} />);
  return (
    <Button size={size} disabledReason={blocked} onClick={open}>
      <BellOff aria-hidden className="size-4" />
      Silence…
    </Button>
  );
}
