import type { ComponentProps, ReactNode } from "react";
import { toast } from "sonner";
import { type LockState, readableKey } from "@/lib/contract";
import { describeError, extendLock, type HeldLock, releaseLock } from "@/lib/web";
import { Button } from "../../ui/button";
import { WrappingName } from "../../ui/resource-name";
import { useAct } from "../../ui/use-act";
import { EXTENDED, RELEASED } from "./held-lock-controls";

/** The hold of this tab whose token the lock has. */
export function findOwnHold({ resource, holder }: LockState, held: readonly HeldLock[]): HeldLock | undefined {
  return held.find(
    ({ resources, fingerprint, end }) =>
      end === undefined && fingerprint === holder?.fingerprint && resources.includes(resource),
  );
}

export function announceOutcome({ resources }: HeldLock, outcome: string): void {
  toast(outcome, {
    description: (
      <span className="line-clamp-2 wrap-anywhere text-mute">
        <WrappingName text={resources.map(readableKey).join(", ")} />
      </span>
    ),
  });
}

/** Releases a lock of this tab. A toast has the outcome, because the button goes with the lock. */
export function ReleaseButton({
  held,
  ...props
}: ComponentProps<typeof Button> & { readonly held: HeldLock }): ReactNode {
  const { isBusy, act } = useAct();
  const release = async (): Promise<void> =>
    announceOutcome(held, await releaseLock(held).then(({ outcome }) => RELEASED[outcome], describeError));
  return (
    <Button {...props} disabledReason={isBusy ? "in progress" : null} onClick={() => act(release)}>
      Release
    </Button>
  );
}

/** Extends a lock of this tab by its TTL. A toast has the outcome. */
export function ExtendButton({ held }: { readonly held: HeldLock }): ReactNode {
  const { isBusy, act } = useAct();
  const extend = async (): Promise<void> =>
    announceOutcome(held, await extendLock(held).then(({ outcome }) => EXTENDED[outcome], describeError));
  return (
    <Button disabledReason={isBusy ? "in progress" : null} onClick={() => act(extend)}>
      Extend
    </Button>
  );
}
