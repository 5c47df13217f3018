import clsx from "clsx";
import type { ReactNode } from "react";
import { type Blocker, type LockDetail, readableKey } from "@/lib/contract";
import { type Timed, useLock } from "@/lib/web";
import { RunbookLink } from "../../rules/runbook-link";
import { CopyButton, CopyView } from "../../ui/copy-button";
import { PanelLink } from "../../ui/panel";
import { ResourceName } from "../../ui/resource-name";
import { Loaded } from "../../ui/states";
import { KeySearch } from "../key-search";
import { LockStatus } from "../lock-status";
import { LockPips } from "../pips";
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
import { NodeMatrix } from "./node-matrix";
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
            <div className="wrap-anywhere grid gap-2 border-line border-t bg-bg px-4 py-3">
              {lock.revoked && !lock.noExpiry && (
                <p>Revoked: cannot be extended, and blocks other clients until it expires.</p>
              )}
              <OldHolderWarning lock={lock} />
              <UnextendableWarning lock={lock} />
              {isPossibleLock(lock) && <p>{meaningOf(lock, lock.quorum === 1)}</p>}
              <LockEvidence lock={lock} />
              {getCycle(lock).length > 0 && <DeadlockCycle cycle={getCycle(lock)} />}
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
            {/* A name that was never seen may be misspelled or lack its prefix. */}
            {isPage && !isAssessed(lock) && lock.timeline.every(({ fingerprint }) => fingerprint === null) && (
              <KeySearch text={resource} />
            )}
            {children}
            {isPossibleLock(lock) && <LockCertainty lock={lock} />}
            <Details lock={lock} heading={isPage ? "h2" : "h3"} />
            {!isPossibleLock(lock) && <LockCertainty lock={lock} />}
          </>
        )}
      </Loaded>
    </article>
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

type DetailsProps = { readonly lock: Timed<LockDetail>; readonly heading: "h2" | "h3" };

function Details({ lock, heading: Heading }: DetailsProps): ReactNode {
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
  return (
    <div className="flex flex-wrap">
      {renderSection("Validity", <LockValidity lock={lock} />, "basis-full @5xl:basis-1/4")}
      {(!isFree || lock.formerHolder) && renderSection("Holder", <LockHolder lock={lock} />, "basis-80")}
      {(!isFree || (waiters.count ?? 0) > 0) &&
        renderSection("Waiters", <LockWaiters waiters={waiters} takenAt={takenAt} />, "basis-80")}
      {lock.trace != null && renderSection("Last trace", <LastTrace trace={lock.trace} />)}
      {blocking != null &&
        // The cycle above already shows its locks.
        blocking.locks.length > getCycle(lock).length + 1 &&
        renderSection("Blocking tree", <BlockingTree blocking={blocking} takenAt={takenAt} />)}
      {renderSection(
        "Per-node state",
        <>
          <p>
            {!isFree &&
              !lock.forceExpireUnfinished &&
              !lock.revoked &&
              !lock.stuck &&
              !isPossibleLock(lock) &&
              meaningOf(lock, lock.quorum === 1)}{" "}
            <span className="text-mute">{arithmeticOf(lock, lock.quorum === 1)}</span>
          </p>
          <NodeMatrix lock={lock} />
        </>,
      )}
      {renderSection("Hold times", <HoldFacts lock={lock} />, "basis-full @5xl:basis-1/2")}
      {renderSection("Timeline", <Timeline lock={lock} />, "basis-full @5xl:basis-1/2")}
      {renderSection("Notes", <LockNotes lock={lock} />)}
    </div>
  );
}
