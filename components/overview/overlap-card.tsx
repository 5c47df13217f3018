import type { ReactNode } from "react";
import type { Alert } from "@/lib/contract";
import { TimeAgo } from "../ui/clock-time";
import { PanelLink } from "../ui/panel";

/** A firing alert about overlaps. It lasts while the first holder may rely on the lock, even if the lock has no issue. */
export function OverlapCard({ alert }: { readonly alert: Alert }): ReactNode {
  return (
    <section
      aria-label="Overlap"
      className="wrap-anywhere grid grid-cols-1 gap-1 rounded-xl border border-line border-l-4 border-l-bad bg-panel px-3 py-3 sm:px-5"
    >
      <p className="text-[13px] text-mute">
        <b className="font-semibold text-bad">Critical</b> <TimeAgo at={alert.since} /> ·{" "}
        <PanelLink href={alert.page}>View details</PanelLink>
      </p>
      <h2 className="font-semibold text-[18px]">{alert.title}</h2>
      <p className="max-w-4xl">{alert.nextStep}</p>
    </section>
  );
}
