import type { ReactNode } from "react";
import { type FamilySummary, findUnconfirmedValidity, noteUnextendable } from "@/lib/contract";
import { type Timed, useCluster } from "@/lib/web";
import { LockPips, measurePips } from "../locks/pips";
import { ValidityBar } from "../locks/validity-bar";
import { UnconfirmedValidity } from "../locks/validity-note";
import { TimeLeft } from "../ui/time-left";
import { mayHideLocks } from "./all-clear";

type Props = {
  readonly lock: Timed<NonNullable<FamilySummary["oldest"]>>;
  /** Replaces the countdown. */
  readonly note?: string | null;
};

/** Includes room for a count such as "3/5", so that the bars of all rows start in one column. Pixels. */
function measureVotes(nodeCount: number): number {
  return measurePips(nodeCount) + (nodeCount > 1 ? 24 : 0);
}

/** A lock's votes, and the time for which its holder can rely on it. */
export function VotesAndValidity({ lock, note = null }: Props): ReactNode {
  const { verdict, heldForAtLeastMs: remainingMs, fullMs, takenAt } = lock;
  const unconfirmed = findUnconfirmedValidity(lock);
  const cluster = useCluster().data;
  // The outage's headline already says that no lock can be extended.
  const isExplained = cluster !== undefined && mayHideLocks(cluster) && noteUnextendable(lock) !== null;
  return (
    <span className="flex min-w-0 items-center gap-2.5 whitespace-nowrap tabular-nums">
      <span style={{ width: measureVotes(lock.nodes.length) }} className="flex shrink-0 max-[23rem]:w-auto!">
        <LockPips lock={lock} />
      </span>
      {note !== null ? (
        <span>{note}</span>
      ) : verdict === "held" || verdict === "at_risk" ? (
        <>
          <span className="w-16 min-w-0 *:min-w-0 max-sm:hidden lg:max-xl:hidden">
            <ValidityBar {...{ remainingMs, takenAt, fullMs }} />
          </span>
          <span>
            <TimeLeft remainingMs={remainingMs} takenAt={takenAt} />
            {remainingMs !== null && <span className="text-mute"> left</span>}
          </span>
        </>
      ) : unconfirmed !== null ? (
        <UnconfirmedValidity {...unconfirmed} caption={isExplained ? "" : unconfirmed.caption} takenAt={takenAt} />
      ) : (
        <span className="text-mute">{verdict === "possibly_held" ? "validity unknown" : "not held"}</span>
      )}
    </span>
  );
}
