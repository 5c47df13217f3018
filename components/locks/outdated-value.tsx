import type { ReactNode } from "react";
import { type BulkItem, type HoldChange, useHoldChange, useLock, useValueReads, type ValueRead } from "@/lib/web";
import { ClockTime } from "../ui/clock-time";
import { ResourceName } from "../ui/resource-name";

export const HOLD_CHANGES: Readonly<Record<HoldChange, string>> = {
  ended: "The hold ended",
  deleted: "The key expired or was deleted",
  holder_changed: "The holder changed",
  holder_may_have_changed: "The holder may have changed",
  value_changed: "The key was rewritten",
};

/** Says that the value which the operator saw no longer describes the lock. */
export function OutdatedValue({ change, read }: { readonly change: HoldChange; readonly read: ValueRead }): ReactNode {
  return (
    <>
      <b className="font-semibold text-risk">
        {HOLD_CHANGES[change]} after you read the value at <ClockTime at={read.readAt} />.
      </b>
      {(change === "holder_changed" || change === "holder_may_have_changed") &&
        " Do not rely on that value to identify the current holder."}
    </>
  );
}

/** For a dialog: a warning for each of its locks that has changed since this tab showed its value. */
export function OutdatedValueWarnings({ items }: { readonly items: readonly BulkItem[] }): ReactNode {
  return useValueReads().map((read) => {
    const item = items.find(({ id }) => id === read.id);
    return item && <Warning key={read.id} read={read} item={item} showsName={items.length > 1} />;
  });
}

type WarningProps = { readonly read: ValueRead; readonly item: BulkItem; readonly showsName: boolean };

function Warning({ read, item, showsName }: WarningProps): ReactNode {
  // The dialog's token can be newer than the lock's last reading.
  const isOtherToken = read.hold.nodes.every(({ fingerprint }) => fingerprint !== item.fingerprint);
  const change = useHoldChange(read, useLock(read.id).data) ?? (isOtherToken ? "holder_may_have_changed" : null);
  if (change === null) return null;
  return (
    <p role="alert" className="wrap-anywhere rounded-lg bg-risk-soft px-3.5 py-3">
      {showsName && (
        <>
          <ResourceName name={item.resource} />:{" "}
        </>
      )}
      <OutdatedValue change={change} read={read} />
    </p>
  );
}
