import type { ReactNode } from "react";
import type { Blocker, LockDetail } from "@/lib/contract";
import { advisesOnlyFix, describeOwners } from "@/lib/contract";
import type { Timed } from "@/lib/web";
import { NodeText } from "../../nodes/node-text";
import { Conclusions, selectOtherConclusions } from "../trace/conclusions";
import { meaningOf } from "../verdicts";
import { PendingAlertText } from "../work-progress";
import { DeadlockCycle, findCycle } from "./deadlock-cycle";
import { OldHolderWarning } from "./holder-facts";
import { isBusyLock, keepHeight } from "./keep-height";
import { NextStep } from "./lock-advice";
import { CopyCommand, StepButtons } from "./step-buttons";

type Props = { readonly lock: Timed<LockDetail> };

/** A lock's issue: its headline, and the next thing to do. */
export function LockDiagnosis({ lock }: Props): ReactNode {
  const cycle = getCycle(lock);
  return (
    <section
      aria-label="Issue"
      ref={isBusyLock(lock) ? keepHeight : null}
      className="wrap-anywhere flex @max-5xl:flex-col gap-x-8 gap-y-3 rounded-xl border border-line border-l-(--status) border-l-4 bg-panel px-3 py-3 sm:px-5"
    >
      <div className="grid min-w-0 flex-1 content-start gap-1.5">
        <h2 className="font-semibold text-[18px]">
          <NodeText>{lock.diagnosis.headline || meaningOf(lock, lock.quorum === 1)}</NodeText>
        </h2>
        {lock.pendingAlert && (
          <p className="text-mute">
            <PendingAlertText of={lock.pendingAlert} takenAt={lock.takenAt} />
          </p>
        )}
        <LockWarnings lock={lock} />
        {!advisesOnlyFix(lock) && (
          <NextStep key={isBusyLock(lock) ? undefined : lock.holder?.fingerprint} advice={lock.advice}>
            <CopyCommand advice={lock.advice} />
          </NextStep>
        )}
        <StepButtons lock={lock} />
      </div>
      {cycle.length > 0 && <DeadlockCycle cycle={cycle} />}
    </section>
  );
}

/** Signs that two clients could work at once. They never fold, with or without an issue. */
export function LockWarnings({ lock }: Props): ReactNode {
  return (
    <>
      <OldHolderWarning lock={lock} />
      {lock.owners !== undefined && <p>These keys may belong to several holders. {describeOwners(lock.owners)}</p>}
      {lock.alsoHeld !== undefined && <p>{lock.alsoHeld}</p>}
      <Conclusions of={selectOtherConclusions(lock)} />
    </>
  );
}

/** Holders that wait for each other only for a moment are no deadlock, so the server's evidence decides. */
export function getCycle({ blocking, evidence }: LockDetail): readonly Blocker[] {
  return blocking != null && evidence.some(({ kind }) => kind === "deadlock") ? findCycle(blocking) : [];
}
