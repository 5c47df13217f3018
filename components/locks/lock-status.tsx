import clsx from "clsx";
import { memo, type ReactNode } from "react";
import type { LockState } from "@/lib/contract";
import { useLockPage, useWatchedLock } from "@/lib/web";
import { useVerdictTooltip } from "./verdict-tooltip";
import { getLockLook } from "./verdicts";

type Props = { readonly lock: LockState; readonly isLarge?: boolean };

/** A lock's status, with an explanation on hover and focus. */
export function LockStatus(props: Props): ReactNode {
  const { listeners, tooltip } = useVerdictTooltip(() => props.lock);
  return (
    <span {...listeners} className="inline-flex">
      <StatusLabel {...props} />
      {tooltip}
    </span>
  );
}

/** The same without a tooltip: in a long list, one tooltip serves all rows. */
export const StatusLabel = memo(function StatusLabel({ lock, isLarge = false }: Props): ReactNode {
  const { icon: Icon, text, word } = getLockLook(lock);
  return (
    <button
      type="button"
      data-verdict={lock.verdict}
      className={clsx(
        "flex min-h-6 cursor-help items-center gap-1.5 whitespace-nowrap font-semibold",
        text,
        isLarge && "text-[18px]",
      )}
    >
      <Icon aria-hidden strokeWidth={2.2} className={clsx("shrink-0", isLarge ? "size-5" : "size-4")} />
      {word}
    </button>
  );
});

/** The live status of a lock that is known only by its ID. Empty while the lock is not listed. */
export function WatchedLockStatus({ id }: { readonly id: string }): ReactNode {
  useWatchedLock(id);
  const lock = useLockPage()?.known.get(id);
  return lock === undefined ? null : <LockStatus lock={lock} />;
}
