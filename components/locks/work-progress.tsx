import type { ReactNode } from "react";
import { describePendingAlert, describeProgress, type LockState, type PendingAlert } from "@/lib/contract";
import { ageOf, type Timed, useTicking } from "@/lib/web";

/** The holder's last report of progress, with an age that counts up. Empty without one. */
export function LastProgress({ lock }: { readonly lock: Timed<LockState> }): ReactNode {
  const { progress, readAt } = lock;
  return useTicking((now) => (progress ? describeProgress(progress, readAt - progress.at + ageOf(lock, now)) : ""));
}

/** When a warning will alert, or why it never will. @param of as it was at `takenAt` */
export function PendingAlertText({ of, takenAt }: Timed<{ readonly of: PendingAlert }>): ReactNode {
  return useTicking((now) => describePendingAlert({ ...of, inMs: of.inMs && of.inMs - ageOf({ takenAt }, now) }));
}
