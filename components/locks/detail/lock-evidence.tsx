import { CircleCheck, CircleDashed, TriangleAlert } from "lucide-react";
import { type LockDetail, seenForMs, type Usual } from "@/lib/api/contract";
import { formatDuration, type Timed } from "@/lib/web";
import { TimeSince } from "../../ui/time-left";
import { LastRenewal } from "./holder-facts";

/** Helps to decide whether the lock is stuck or its holder is only busy. */
export function LockEvidence({ lock }: { readonly lock: Timed<LockDetail> }) {
  const { usual, renewals, hints, verdict } = lock;
  return (
    <div className="grid gap-3">
      <EvidenceList lock={lock} />
      <dl className="grid grid-cols-[auto_1fr] gap-x-4 gap-y-1">
        <dt className="text-mute">First seen</dt>
        <dd>
          {lock.firstSeenAt === null || verdict === "free" ? (
            "not now"
          ) : (
            <>
              <TimeSince ageMs={seenForMs(lock)} takenAt={lock.takenAt} /> ago
            </>
          )}
        </dd>
        <dt className="text-mute">Renewals</dt>
        <dd>
          <LastRenewal lock={lock} />
          {renewals > 0 && ` (${renewals.toLocaleString("en-US")} in total)`}
        </dd>
        <UsualTimes name="Usually held" usual={usual.resource} />
        {usual.pattern !== null && <UsualTimes name={usual.pattern.name} usual={usual.pattern} />}
      </dl>
      {hints.length > 0 && (
        <ul className="list-disc space-y-1 pl-5 text-mute">
          {hints.map((hint) => (
            <li key={hint}>{hint}</li>
          ))}
        </ul>
      )}
    </div>
  );
}

function UsualTimes({ name, usual }: { readonly name: string; readonly usual: Usual | null }) {
  return (
    <>
      <dt className="min-w-0 break-all text-mute">{name}</dt>
      <dd>{usual === null ? "not known yet" : usualSentence(usual)}</dd>
    </>
  );
}

function usualSentence({ holds, holdMs, renewals }: Usual): string {
  const times = `${formatDuration(holdMs.p50)} (half of ${holds}), ${formatDuration(holdMs.p99)} (99 %)`;
  const often = renewals.p50 === 1 ? "once" : `${renewals.p50} times`;
  return renewals.p99 === 0 ? `${times}; never renewed` : `${times}; half renewed ${often} or more`;
}

/** What the server found unusual. Finding nothing is an all-clear only with a baseline and no other advice. */
export function EvidenceList({ lock }: { readonly lock: LockDetail }) {
  const { verdict, evidence, hasBaseline, advice } = lock;
  if (verdict === "free") return null;
  if (evidence.length === 0) {
    if (advice.action !== "none") return null;
    if (!hasBaseline) {
      return (
        <p className="flex items-center gap-2 text-mute">
          <CircleDashed aria-hidden className="size-4 shrink-0" />
          No baseline yet
        </p>
      );
    }
    return (
      <p className="flex items-center gap-2">
        <CircleCheck aria-hidden className="size-4 shrink-0 text-ok" />
        No sign that it is stuck.
      </p>
    );
  }
  return (
    <ul aria-label="Evidence" className="grid gap-1.5">
      {evidence.map(({ kind, text }) => (
        <li key={kind} className="grid grid-cols-[1rem_minmax(0,1fr)] items-baseline gap-x-2">
          <TriangleAlert aria-hidden className="size-4 translate-y-0.5 text-risk" />
          <span>{text}</span>
        </li>
      ))}
    </ul>
  );
}
