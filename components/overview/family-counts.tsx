import type { ReactNode } from "react";
import type { FamilySummary, StatusCount } from "@/lib/contract";
import { getLockLook } from "../locks/verdicts";
import { Badge } from "../ui/badge";
import { Hint, Unknown } from "../ui/tooltip";

const WITHOUT_HOLDER: readonly StatusCount["status"][] = ["revoked", "leftover"];

type Props = { readonly family: FamilySummary; readonly missesLocks: boolean; readonly isOneName: boolean };

/** The cell that counts a family's held locks, and its other statuses. Only the worst of those has room for a badge. */
export function FamilyCounts({ family, missesLocks, isOneName }: Props): ReactNode {
  const { unconfirmed = 0, statuses = [], severity, purpose } = family;
  const held = missesLocks ? (family.heldBeforeOutage ?? family.held) : family.held - unconfirmed;
  // In an outage, `possibly_held` is the status of nearly every lock, and the column's header says so.
  const [worst, ...others] = statuses.filter(
    (each) =>
      (each.severity !== null || WITHOUT_HOLDER.includes(each.status)) &&
      !(missesLocks && each.status === "possibly_held"),
  );
  const listed = statuses.reduce((sum, { locks }) => sum + locks, 0);
  const isAll = isOneName || (worst?.locks === held && listed === held);
  // "1 split" beside a bare "1" would read as one lock.
  const hasUnit = worst !== undefined && listed > held;
  return (
    <td className="flex flex-wrap items-center gap-x-2 tabular-nums">
      <span className={held === 0 ? "text-mute" : "whitespace-nowrap"}>
        {(held === 0 && describeNoneHeld(family, missesLocks, isOneName)) || (
          <>
            {held.toLocaleString("en-US")}
            <span className={hasUnit ? "text-mute" : "text-mute lg:hidden"}> held{missesLocks && " before"}</span>
          </>
        )}
      </span>{" "}
      {worst && (
        <Badge
          isSmall
          tone={worst.status === "leftover" && worst.severity === null ? "plain" : (getLockLook(worst).tone ?? "unk")}
        >
          {isAll ? getLockLook(worst).word : describeCount(worst)}
        </Badge>
      )}
      {others.length > 0 && (
        <span className="relative text-[11.5px] text-mute leading-4">
          {others.length === 1 ? (
            others.map(describeCount)
          ) : (
            <Hint text={others.map(describeCount).join(", ")}>
              {others.reduce((sum, { locks }) => sum + locks, 0).toLocaleString("en-US")} more
            </Hint>
          )}
        </span>
      )}
      {severity === null && worst === undefined && purpose === "leader" && <Badge isSmall>leader</Badge>}
    </td>
  );
}

function describeNoneHeld(family: FamilySummary, missesLocks: boolean, isOneName: boolean): ReactNode {
  const verdict = family.worstLock?.verdict ?? "free";
  if (missesLocks || family.unconfirmed || verdict === "possibly_held")
    return <Unknown reason="The nodes that are down may have its locks." />;
  if (family.status === "lost") return <Unknown reason="The holder that lost its keys may still rely on the lock." />;
  return isOneName && (verdict === "free" ? "free" : "not held");
}

function describeCount(count: StatusCount): string {
  return `${count.locks.toLocaleString("en-US")} ${getLockLook(count).word}`;
}
