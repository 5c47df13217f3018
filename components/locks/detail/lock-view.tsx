import clsx from "clsx";
import type { ReactNode } from "react";
import { type Blocker, hasWaiterCount, type LockDetail, readableKey } from "@/lib/contract";
import { type Timed, useLock } from "@/lib/web";
import { RunbookLink } from "../../rules/runbook-link";
import { CopyButton, CopyView } from "../../ui/copy-button";
import { PanelLink } from "../../ui/panel";
import { ResourceName } from "../../ui/resource-name";
import { Loaded } from "../../ui/states";
import { HoldFindings, LockHolds } from "../holds/lock-holds";
import { KeySearch } from "../key-search";
import { LockStatus } from "../lock-status";
import { LockPips } from "../pips";
import { Conclusions } from "../trace/conclusions";
import { LastTrace } from "../trace/lock-trace";
import { arithmeticOf, isPossibleLock, meaningOf } from "../verdicts";
import { BlockingTree } from "./blocking-tree";
import { DeadlockCycle, findCycle } from "./deadlock-cycle";
import { LockHolder, OldHolderWarning } from "./holder-facts";
import { LockActions } from "./lock-actions";
import { LockAdvice } from "./lock-advice";
import { LockCertainty } from "./lock-certainty";
import { HoldFacts, LockEvidence } from "./lock-evidence";
import { LockNotes } from "./lock-notes";
import { LockValidity, UnextendableWarning } from "./lock-validity";
import { LockWaiters } from "./lock-waiters";
import { NodeStates } from "./node-states";
import { Timeline } from "./timeline";
import { WarningAnswer } from "./warning-answer";

type Props = {
  readonly id: string;
  readonly resource: string;
  readonly variant: "panel" | "page";
  /** Shown below the actions. */
  readonly children?: ReactNode;
};

/** One lock, on the Overview and on its own page. */
export function LockView({ id, resource, variant, children }: Props): ReactNode {
  const state = useLock(id);
  const isPage = variant === "page";
  const Heading = isPage ? "h1" : "h2";
  const name = readableKey(resource);
  return (
    <article aria-label={name} className="@container min-w-0 rounded-xl border border-line bg-panel shadow-card">
      <header className="flex flex-wrap items-center gap-x-4 gap-y-1 px-4 py-2.5">
        <div className="flex min-w-0 items-center gap-1">
          <Heading
            title={name}
            className={clsx("line-clamp-3 break-all font-mono font-semibold", isPage ? "text-[20px]" : "text-[16px]")}
          >
            <ResourceName name={resource} />
          </Heading>
          <CopyButton text={resource} what="resource" />
        </div>
        {state.kind === "ready" && (
          <section
            aria-label="Status"
            className={clsx("flex flex-wrap items-center gap-x-4", state.staleBecause !== null && "stale-look")}
          >
            <LockStatus isLarge={isPage} lock={state.data} />
            <LockPips lock={state.data} />
          </section>
        )}
        <div className="flex flex-wrap items-center gap-x-4 sm:ml-auto">
          <RunbookLink url={state.data?.rule?.runbookUrl} />
          {isPage ? (
            state.data && <CopyView value={state.data} />
          ) : (
            <PanelLink href={`/locks/${id}`}>Open lock</PanelLink>
          )}
        </div>
      </header>
      <Loaded state={state} what="lock" className="block">
        {(lock) => (
          <>
            <Diagnosis lock={lock} />
            {/* A name that was never seen may be misspelled or lack its prefix. */}
            {isPage && !isAssessed(lock) && lock.timeline.every(({ fingerprint }) => fingerprint === null) && (
              <KeySearch text={resource} />
            )}
            {children}
            {isPossibleLock(lock) && <LockCertainty lock={lock} />}
            <Details lock={lock} isPage={isPage} />
            {!isPossibleLock(lock) && <LockCertainty lock={lock} />}
          </>
        )}
      </Loaded>
    </article>
  );
}

/** What is wrong and what to do. A deadlock's ring stands beside the text, so that the nodes stay on the first screen. */
function Diagnosis({ lock }: { readonly lock: Timed<LockDetail> }): ReactNode {
  const cycle = getCycle(lock);
  return (
    <div className="wrap-anywhere flex @max-5xl:flex-col gap-x-8 gap-y-3 border-line border-t bg-bg px-4 py-3">
      <div className="grid min-w-0 flex-1 content-start gap-2">
        {lock.revoked && !lock.noExpiry && (
          <p>Revoked: cannot be extended, and blocks other clients until it expires.</p>
        )}
        <OldHolderWarning lock={lock} />
        <UnextendableWarning lock={lock} />
        {isPossibleLock(lock) && <p>{meaningOf(lock, lock.quorum === 1)}</p>}
        <LockEvidence lock={lock} />
        {lock.alsoHeld !== undefined && (
          <p>
            <b className="font-semibold">Hint:</b> {lock.alsoHeld}
          </p>
        )}
        <Conclusions of={lock.trace?.conclusions} />
        {isAssessed(lock) && (
          <div className="flex flex-wrap items-center gap-x-4 gap-y-2">
            <div className="grow basis-80">
              <LockAdvice lock={lock} />
            </div>
            {/* Apart from the actions, which change each time the lock is acquired or expires. */}
            <WarningAnswer lock={lock} />
          </div>
        )}
        <LockActions lock={lock} />
      </div>
      {cycle.length > 0 && (
        <div>
          <DeadlockCycle cycle={cycle} />
        </div>
      )}
    </div>
  );
}

/** A free lock has advice only while it has an issue, or cannot be acquired. */
function isAssessed({ verdict, severity, advice }: LockDetail): boolean {
  return verdict !== "free" || severity !== null || advice.action !== "none";
}

/** Holders that wait for each other only for a moment are no deadlock, so the server's evidence decides. */
function getCycle({ blocking, evidence }: LockDetail): readonly Blocker[] {
  return blocking != null && evidence.some(({ kind }) => kind === "deadlock") ? findCycle(blocking) : [];
}

type DetailsProps = { readonly lock: Timed<LockDetail>; readonly isPage: boolean };

function Details({ lock, isPage }: DetailsProps): ReactNode {
  const Heading = isPage ? "h2" : "h3";
  const { verdict, waiters, blocking, takenAt } = lock;
  const isFree = verdict === "free";
  const renderSection = (title: string, content: ReactNode, basis = "basis-full"): ReactNode => (
    <section
      aria-label={title}
      className={`flex min-w-0 grow flex-col gap-1.5 border-line border-t px-4 py-3 ${basis}`}
    >
      <Heading className="font-semibold text-[13px] text-mute">{title}</Heading>
      {content}
    </section>
  );
  const record = (
    <>
      <HoldFacts lock={lock} />
      <Timeline lock={lock} />
    </>
  );
  return (
    <div className="flex flex-wrap">
      {renderSection(
        "Per-node state",
        <>
          <NodeStates lock={lock} />
          <p className="text-[13px] text-mute">
            {!isFree &&
              !lock.forceExpireUnfinished &&
              !lock.revoked &&
              !lock.stuck &&
              !isPossibleLock(lock) &&
              meaningOf(lock, lock.quorum === 1)}{" "}
            {lock.nodes.length > 1 && `${arithmeticOf(lock, lock.quorum === 1)}.`}
          </p>
        </>,
        "basis-full @5xl:basis-3/5",
      )}
      {renderSection("Validity", <LockValidity lock={lock} />, "basis-full @5xl:basis-2/5")}
      {isPage && <HoldFindings id={lock.id} />}
      {(!isFree || lock.formerHolder) && renderSection("Holder", <LockHolder lock={lock} />, "basis-80 @5xl:basis-3/5")}
      {(!isFree || (waiters.count ?? 0) > 0) &&
        renderSection("Waiters", <LockWaiters waiters={waiters} takenAt={takenAt} />, "basis-80 @5xl:basis-2/5")}
      {lock.trace != null &&
        (hasWaiterCount(lock.trace) || lock.trace.steps.length > 0) &&
        renderSection("Last trace", <LastTrace trace={lock.trace} />)}
      {blocking != null &&
        // The cycle above already shows its locks.
        blocking.locks.length > getCycle(lock).length + 1 &&
        renderSection("Blocking tree", <BlockingTree blocking={blocking} takenAt={takenAt} />)}
      {isPage ? <LockHolds id={lock.id}>{record}</LockHolds> : renderSection("Holds", record)}
      {renderSection("Notes", <LockNotes lock={lock} />)}
    </div>
  );
}
