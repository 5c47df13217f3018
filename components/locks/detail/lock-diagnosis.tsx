import type { ReactNode } from "react";
import { type Blocker, countOf, type LockDetail, PURPOSES, seenForMs } from "@/lib/contract";
import type { Timed } from "@/lib/web";
import { Button } from "../../ui/button";
import { TimeSince } from "../../ui/time-left";
import { Conclusions } from "../trace/conclusions";
import { useTraceAction } from "../trace/lock-trace";
import { isPossibleLock, meaningOf } from "../verdicts";
import { DeadlockCycle, findCycle } from "./deadlock-cycle";
import { Fold } from "./fold";
import { OldHolderWarning } from "./holder-facts";
import { AdviceSteps } from "./lock-advice";
import { LockEvidence, Sentences, splitFacts } from "./lock-evidence";
import { StepButtons } from "./step-buttons";

type Props = { readonly lock: Timed<LockDetail> };

/** One sentence for a healthy lock; for another one, also what is wrong and what to do. */
export function LockDiagnosis({ lock }: Props): ReactNode {
  const { severity, advice, verdict } = lock;
  const trace = useTraceAction(lock);
  const isHealthy = severity === null && advice.action === "none";
  const cycle = getCycle(lock);
  const { folded } = splitFacts(lock);
  const findings = (
    <>
      <LockEvidence lock={lock} headlineLook="text-[18px]" />
      <OldHolderWarning lock={lock} />
      {lock.alsoHeld !== undefined && (
        <p>
          <b className="font-semibold">Hint:</b> {lock.alsoHeld}
        </p>
      )}
      <Conclusions of={lock.trace?.conclusions} />
    </>
  );
  if (isHealthy)
    return (
      <div className="wrap-anywhere grid gap-1.5">
        <Summary lock={lock} />
        {findings}
        <Fold label={verdict === "free" ? "Is a client still blocked?" : "Is it blocking something?"}>
          <div className="grid justify-items-start gap-2 py-1 pl-5">
            <AdviceSteps advice={advice} />
            <Button size="small" disabledReason={trace.disabledReason} onClick={trace.open}>
              Trace this lock…
            </Button>
          </div>
        </Fold>
      </div>
    );
  return (
    <>
      {lock.diagnosis.headline === null && <Summary lock={lock} />}
      <div className="wrap-anywhere flex @max-5xl:flex-col gap-x-8 gap-y-3 rounded-xl border border-line border-l-(--status) border-l-4 bg-panel px-5 py-4">
        <div className="grid min-w-0 flex-1 content-start gap-2">
          {findings}
          <AdviceSteps advice={advice} />
          <div className="flex flex-wrap items-center gap-x-4 gap-y-2">
            <StepButtons lock={lock} />
            {folded.length > 0 && (
              <Fold label="Evidence">
                <Sentences of={folded} />
              </Fold>
            )}
          </div>
        </div>
        {cycle.length > 0 && <DeadlockCycle cycle={cycle} />}
      </div>
    </>
  );
}

/** What the lock is, and how it is doing. */
function Summary({ lock }: Props): ReactNode {
  const { status, purpose, renewals, firstSeenAt, sharers = [], quorum, margin, nodes, takenAt } = lock;
  if (lock.rule?.kind === "not_locks") return <p>A rule marks this key as not a lock.</p>;
  if (status === "free") return null;
  // One key that holds a lock among several nodes needs its explanation.
  const isPlain = status === "held" && firstSeenAt !== null && (margin !== null || quorum === 1 || nodes.length === 1);
  if (!isPlain || isPossibleLock(lock)) return <p>{meaningOf(lock, quorum === 1)}</p>;
  return (
    <p>
      <span title={PURPOSES[purpose].meaning}>{KINDS[purpose]}</span>, held{" "}
      {sharers.length > 1 && `by ${countOf(sharers.length, "client")} `}for{" "}
      <TimeSince ageMs={seenForMs(lock)} takenAt={takenAt} isLowerBound={lock.isAgeLowerBound === true} />
      {renewals > 0 && ` and renewed at least ${renewals === 1 ? "once" : countOf(renewals, "time")}`}.
    </p>
  );
}

const KINDS: Readonly<Record<LockDetail["purpose"], string>> = {
  mutex: "A mutex",
  job: "The lock of a queue job",
  schedule: "The lock of a scheduled task",
  unique: "The lock of a unique job",
  leader: "A leader lock",
  expire: "A lock that is left to expire",
  shared: "A shared lock",
};

/** Holders that wait for each other only for a moment are no deadlock, so the server's evidence decides. */
export function getCycle({ blocking, evidence }: LockDetail): readonly Blocker[] {
  return blocking != null && evidence.some(({ kind }) => kind === "deadlock") ? findCycle(blocking) : [];
}
