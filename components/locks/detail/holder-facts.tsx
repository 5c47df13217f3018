import type { LockDetail } from "@/lib/api/contract";
import type { Timed } from "@/lib/web";
import { IdentityNote, INTENT_LABELS } from "../../clients/client-identity";
import { StatusBadge, StatusSince } from "../../clients/client-status";
import { ClockTime } from "../../ui/clock-time";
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

/** The holder's status and what it reports about this lock, or why that is missing. */
export function HolderDetails({ lock: { holder, holding, identityNote, readAt, takenAt } }: Props) {
  const client = holder?.client ?? null;
  const formatTime = (at: number | null | undefined) =>
    at == null ? null : (
      <>
        <ClockTime at={at} /> (<TimeSince ageMs={Math.max(0, readAt - at)} takenAt={takenAt} /> ago)
      </>
    );
  const facts = Object.entries({
    Label: holding?.label,
    Acquired: formatTime(holding?.acquiredAt),
    Intent: holding?.intent && INTENT_LABELS[holding.intent],
    "Release requested": formatTime(holding?.releaseRequestedAt),
  }).filter(([, value]) => value != null);
  return (
    <>
      {client !== null && (
        <p className="flex flex-wrap items-center gap-x-2">
          <StatusBadge status={client.status} /> <StatusSince at={client.statusSince} />
        </p>
      )}
      {facts.length > 0 && (
        <dl className="grid grid-cols-[auto_minmax(0,1fr)] gap-x-4 gap-y-0.5">
          {facts.map(([name, value]) => (
            <div key={name} className="contents">
              <dt className="text-mute">{name}</dt>
              <dd className="wrap-anywhere">{value}</dd>
            </div>
          ))}
        </dl>
      )}
      {identityNote != null && <IdentityNote text={identityNote} />}
    </>
  );
}
