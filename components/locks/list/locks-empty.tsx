import { CircleDashed, LockOpen, SearchX, ServerOff } from "lucide-react";
import type { ReactNode } from "react";
import { mayLackLocks, type Preset } from "@/lib/contract";
import { type LockPage, presetCounts } from "@/lib/web";
import { Button } from "../../ui/button";
import { ButtonLink } from "../../ui/link";
import { EmptyState } from "../../ui/states";

type Props = {
  readonly page: LockPage;
  readonly preset: Preset;
  /** The number of keys that are named like data, and not listed. */
  readonly folded: number;
  readonly q: string;
  /** The next step follows below, and must stay on the first screen. */
  readonly isNamed: boolean;
  readonly onClear: () => void;
  /** Shown if there are no locks at all. */
  readonly children: ReactNode;
};

/** Says why the list is empty. */
export function LocksEmpty({ page, folded, preset, q, isNamed, onClear, children }: Props) {
  const { scan } = page;
  const all = presetCounts(page).all - folded;
  const unread = scan.nodes.filter(({ state }) => state === "unread");
  const nodes = <ButtonLink href="/nodes">View nodes</ButtonLink>;
  const Empty = isNamed ? EmptyLine : EmptyState;
  if (all > 0) {
    return (
      <Empty
        icon={<SearchX />}
        title={preset === "possible" && q === "" ? "No possible locks to review" : "No matching locks"}
        actions={<Button onClick={onClear}>Clear filter</Button>}
      >
        The filter hides the others.
      </Empty>
    );
  }
  if (unread.length === scan.n) {
    return (
      <Empty icon={<ServerOff />} title="No node could be scanned" actions={nodes}>
        Locks may exist: {unread[0]?.reason ?? "a node is down"}. Retrying.
      </Empty>
    );
  }
  if (mayLackLocks(scan)) {
    return (
      <Empty icon={<CircleDashed />} title="No locks found so far" actions={nodes}>
        {scan.n === 1 || scan.complete === scan.n
          ? "The scan is incomplete, so there may be locks."
          : `${scan.complete} of ${scan.n} nodes scanned. The others may have locks.`}
        {[...new Set(scan.nodes.flatMap(({ problem, reason }) => (problem === undefined ? [] : [reason])))].map(
          (reason) => (
            <span key={reason} className="mt-1 block">
              {reason}
            </span>
          ),
        )}
      </Empty>
    );
  }
  const key = folded > 0 ? "key outside those below" : "key";
  return (
    <Empty icon={<LockOpen />} title={isNamed ? "No listed locks" : "No locks"} actions={isNamed ? null : children}>
      {scan.n === 1
        ? `The scan is complete, and no ${key} looks like a lock.`
        : `All ${scan.n} nodes scanned. No ${key} looks like a lock.`}
    </Empty>
  );
}

function EmptyLine({ title, children, actions }: Parameters<typeof EmptyState>[0]): ReactNode {
  return (
    <div className="flex flex-wrap items-center gap-x-3 gap-y-1 p-2">
      <p className="font-semibold">{title}</p>
      <div className="grow text-mute">{children}</div>
      {actions}
    </div>
  );
}
