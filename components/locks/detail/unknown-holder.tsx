import type { ReactNode } from "react";
import type { LockDetail } from "@/lib/contract";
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
  if (lock.unknownHolder === undefined) return null;
  const { text, offers } = lock.unknownHolder;
  return (
    <>
      <TraceButton lock={lock} size="small" />
      {offers.includes("identify") && <IdentifyHoldersButton isOn={false} />}
      <p className="basis-full text-[13px] text-mute">{text}</p>
    </>
  );
}
