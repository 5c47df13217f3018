import type { ReactNode } from "react";
import type { LockDetail } from "@/lib/contract";
import { useCluster } from "@/lib/web";
import { IdentifyHoldersButton } from "../../clusters/identify-holders";
import { Button } from "../../ui/button";
import { useTraceAction } from "../trace/lock-trace";

type Props = { readonly lock: LockDetail };

export function TraceButton({ lock, size }: Props & { readonly size?: "small" }): ReactNode {
  const { disabledReason, open } = useTraceAction(lock);
  return (
    <Button size={size} disabledReason={disabledReason} onClick={open}>
      Trace…
    </Button>
  );
}

/** The ways to find an unknown holder. */
export function UnknownHolder({ lock }: Props): ReactNode {
  const nodes = useCluster().data?.nodes.map(({ identification }) => identification) ?? [];
  if (lock.unknownHolder === undefined) return null;
  const isOn = nodes.some((node) => node?.state === "on");
  const stopped = nodes.find((node) => node?.state === "paused" || node?.state === "refused");
  return (
    <>
      <TraceButton lock={lock} size="small" />
      {lock.unknownHolder.offers.includes("identify") && <IdentifyHoldersButton isOn={false} />}
      {!isOn && stopped && (
        <p className="basis-full text-[13px] text-mute">
          Identify holders is {stopped.state === "paused" ? "paused" : "unavailable"}: {stopped.reason}.
        </p>
      )}
    </>
  );
}
