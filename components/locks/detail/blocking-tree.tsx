import { CornerDownRight } from "lucide-react";
import type { Blocking } from "@/lib/contract";
import { ClientIdentity, LockLink } from "../../clients/client-identity";
import { StatusBadge } from "../../clients/client-status";
import { Badge } from "../../ui/badge";
import { TimeSince } from "../../ui/time-left";

/** Deeper levels would not fit on a phone. */
const MAX_INDENT = 5;

type Props = { readonly blocking: Blocking; readonly takenAt: number | null };

/** A lock, the locks that its holder waits for, and so on down to the root blockers. */
export function BlockingTree({ blocking: { locks, truncated }, takenAt }: Props) {
  return (
    <>
      <ol aria-label="Blocking tree" className="grid gap-2">
        {locks.map((lock, index) => (
          <li
            // biome-ignore lint/suspicious/noArrayIndexKey: a lock can appear in several branches
            key={`${lock.id} ${index}`}
            style={{ marginLeft: `${Math.min(Math.max(0, lock.depth - 1), MAX_INDENT) * 1.375}rem` }}
            className="flex items-start gap-1.5"
          >
            <span className="sr-only">Level {lock.depth + 1}: </span>
            {lock.depth > 0 && <CornerDownRight aria-hidden className="mt-0.5 size-4 shrink-0 text-mute" />}
            <div className="min-w-0">
              <div className="flex flex-wrap items-baseline gap-x-2">
                {lock.waitingMs !== null && (
                  <span className="text-mute">
                    waiting <TimeSince ageMs={lock.waitingMs} takenAt={takenAt} /> for
                  </span>
                )}
                <LockLink lock={lock} />
                {lock.state === "root" && <Badge tone="risk">root blocker</Badge>}
                {lock.state === "cycle" && <Badge tone="bad">cycle</Badge>}
                {lock.state === "repeated" && <Badge>listed above</Badge>}
              </div>
              <div className="flex flex-wrap items-baseline gap-x-1.5 text-[13px]">
                <span className="text-mute">{lock.client === null ? "holder unknown" : "held by"}</span>
                {lock.client !== null && <ClientIdentity client={lock.client} />}
                {lock.client !== null && lock.client.status !== "responsive" && (
                  <StatusBadge status={lock.client.status} />
                )}
              </div>
            </div>
          </li>
        ))}
      </ol>
      {truncated && <p className="text-[13px] text-mute">The tree is truncated. Open a lock to continue from there.</p>}
    </>
  );
}
