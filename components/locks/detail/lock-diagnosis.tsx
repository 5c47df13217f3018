import type { ReactNode } from "react";
import type { Blocker, LockDetail } from "@/lib/contract";
import { type Timed, useCluster, useHeldLocks } from "@/lib/web";
import { findOwnHold } from "../acquire/release-button";
import { Conclusions } from "../trace/conclusions";
import { meaningOf } from "../verdicts";
import { DeadlockCycle, findCycle } from "./deadlock-cycle";
import { Fold } from "./fold";
import { OldHolderWarning } from "./holder-facts";
import { isBusyLock, keepHeight } from "./keep-height";
import { AdviceSteps } from "./lock-advice";
import { LockEvidence, Sentences, splitFacts } from "./lock-evidence";
import { StepButtons } from "./step-buttons";

type Props = { readonly lock: Timed<LockDetail> };

/** What is wrong, if anything, and what to do. */
export function LockDiagnosis({ lock }: Props): ReactNode {
  const { severity, advice, verdict } = lock;
  const isMine = findOwnHold(lock, useHeldLocks()) !== undefined && verdict !== "leftover";
  const canLock = (useCluster().data?.canLose ?? 0) >= 0;
  const hasQuorum = canLock && (verdict === "held" || verdict === "at_risk");
  // The server cannot know that the reader is the holder.
  const hasAdvice = !isMine || severity !== null || advice.action !== "none";
  const cycle = getCycle(lock);
  const { folded } = splitFacts(lock);
  return (
    <div
      ref={isBusyLock(lock) ? keepHeight : null}
      className="wrap-anywhere flex @max-5xl:flex-col gap-x-8 gap-y-3 rounded-xl border border-line border-l-(--status) border-l-4 bg-panel px-3 py-3 sm:px-5"
    >
      <div className="grid min-w-0 flex-1 content-start gap-2">
        {lock.diagnosis.headline === null && <Summary lock={lock} />}
        <LockEvidence lock={lock} headlineLook="text-[18px]" />
        <OldHolderWarning lock={lock} />
        {lock.alsoHeld !== undefined && (
          <p>
            <b className="font-semibold">Hint:</b> {lock.alsoHeld}
          </p>
        )}
        <Conclusions of={lock.trace?.conclusions} />
        {isMine && (
          <p>
            {hasQuorum
              ? "Held by this tab: extend or release it below."
              : "Acquired by this tab. Without a quorum, it cannot be extended."}
          </p>
        )}
        {hasAdvice && <AdviceSteps advice={advice} />}
        <div className="flex not-has-[button]:hidden flex-wrap items-center gap-x-4 gap-y-2">
          {hasAdvice && <StepButtons lock={lock} hasTrace={lock.unknownHolder === undefined} />}
          {folded.length > 0 && (
            <Fold label="Evidence">
              <Sentences of={folded} />
            </Fold>
          )}
        </div>
      </div>
      {cycle.length > 0 && <DeadlockCycle cycle={cycle} />}
    </div>
  );
}

/** What its status means, where the advice and the facts do not say that. */
function Summary({ lock }: Props): ReactNode {
  const { status, quorum, margin, nodes } = lock;
  // One key that holds a lock among several nodes needs its explanation.
  const isPlain = status === "held" && (margin !== null || quorum === 1 || nodes.length === 1);
  if (isPlain || status === "free" || status === "possible" || lock.looksLikeData) return null;
  return <p>{meaningOf(lock, quorum === 1)}</p>;
}

/** Holders that wait for each other only for a moment are no deadlock, so the server's evidence decides. */
export function getCycle({ blocking, evidence }: LockDetail): readonly Blocker[] {
  return blocking != null && evidence.some(({ kind }) => kind === "deadlock") ? findCycle(blocking) : [];
}
