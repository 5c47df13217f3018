import type { LockDetail } from "@/lib/api/contract";
import type { Timed } from "@/lib/web";
import { TimeLeft, TimeSince } from "../../ui/time-left";

type Props = { readonly lock: Timed<LockDetail> };

/** The last observed renewal. It does not show that the holder is still running. */
export function LastRenewal({ lock: { lastRenewedAt, readAt, takenAt } }: Props) {
  if (lastRenewedAt === null) return "No renewal observed";
  return (
    <>
      Last renewed <TimeSince ageMs={Math.max(0, readAt - lastRenewedAt)} takenAt={takenAt} /> ago
    </>
  );
}

/** How long the holder of a revoked lock may keep working. Renders nothing for other locks. */
export function OldHolderWarning({ lock: { oldHolderMayActForMs, takenAt } }: Props) {
  if (oldHolderMayActForMs === undefined) return null;
  return (
    <p className="font-semibold text-risk">
      The old holder may keep working{" "}
      <TimeLeft before="for up to " remainingMs={oldHolderMayActForMs} takenAt={takenAt} never="with no known end" />.
    </p>
  );
}
