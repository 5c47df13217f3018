import { type ReactNode, useState } from "react";
import {
  type Cause,
  type CauseList,
  type Cluster,
  capitalize,
  countOf,
  describeRenewing,
  getLockPath,
  type LockDetail,
  offersRemoval,
  readableKey,
} from "@/lib/contract";
import { type Timed, useIssueLock } from "@/lib/web";
import { getInsightsPath } from "../insights/paths";
import { DeadlockCycle } from "../locks/detail/deadlock-cycle";
import { isAboutSeries } from "../locks/detail/evidence-words";
import { Fold } from "../locks/detail/fold";
import { OldHolderWarning } from "../locks/detail/holder-facts";
import { NextStep, NextStepText } from "../locks/detail/lock-advice";
import { getCycle } from "../locks/detail/lock-diagnosis";
import { LockEvidence } from "../locks/detail/lock-evidence";
import { LockNotes } from "../locks/detail/lock-notes";
import { CopyCommand, StepButtons } from "../locks/detail/step-buttons";
import { getHost } from "../locks/holder-connection";
import { isFromTrace } from "../locks/impact";
import { Conclusions } from "../locks/trace/conclusions";
import { NodeText } from "../nodes/node-text";
import { RunbookLink } from "../rules/runbook-link";
import { Options } from "../ui/field";
import { PanelLink, PanelWaiting } from "../ui/panel";
import { WrappingName } from "../ui/resource-name";
import { TimeLeft } from "../ui/time-left";
import { AdvisedAction } from "./advised-action";
import { AffectedLocks } from "./affected-locks";
import {
  causeFacts,
  describeHeadline,
  describeImpact,
  getAdvisedLock,
  getIssueFamily,
  getSeriesPattern,
  isAboutConnections,
} from "./cause-words";
import { Age } from "./family-row";
import { FollowedList } from "./followed-list";
import { assessLockIssue, IssueOutcome } from "./issue-outcome";
import { NodePanel } from "./node-panel";
import type { Selection } from "./use-chosen";
import { VotesAndValidity } from "./votes-and-validity";

type Item = Cause["items"][number];
type Props = { readonly selection: Selection; readonly list: Timed<CauseList>; readonly cluster: Timed<Cluster> };

/** The selected issue, and its outcome once it is no longer listed. */
export function IssuePanel({ selection, list, cluster }: Props): ReactNode {
  const { cause, isOver, choose } = selection;
  const first = cause?.items[0];
  // The lock on display says nothing about the other names of a family.
  if (isOver && cause !== null && getSeriesPattern(cause) !== null)
    return <IssueOutcome outcome="unlisted" next={list.causes[0]} onChoose={choose} />;
  if (cause?.trouble === null && first !== undefined) {
    return <LockIssue key={cause.id} cause={cause} first={first} selection={selection} list={list} />;
  }
  if (!isOver) return cause && <NodePanel cause={cause} cluster={cluster} issues={list.causes} />;
  const hasMoved = list.causes.some(({ nodes }) => nodes.some((node) => cause?.nodes.includes(node)));
  return (
    <IssueOutcome
      outcome={cause === null ? "unlisted" : hasMoved ? "changed" : "resolved"}
      next={list.causes[0]}
      onChoose={choose}
    />
  );
}

type LockIssueProps = Omit<Props, "cluster"> & { readonly cause: Cause; readonly first: Item };

function LockIssue({ cause, first, selection, list }: LockIssueProps): ReactNode {
  // The panel keeps its lock while that is in the issue, and no button may switch to another while the user is in it.
  const [item, setItem] = useState(first);
  const [isHovered, setIsHovered] = useState(false);
  const [wasUsed, setWasUsed] = useState(false);
  const isKept = isHovered || wasUsed || selection.lock !== null || cause.items.some(({ id }) => id === item.id);
  const wanted = cause.items.find(({ id }) => id === selection.lock) ?? (isKept ? item : first);
  if (wanted.id !== item.id) setItem(wanted);
  const pin = (): void => {
    setWasUsed(true);
    selection.pin();
  };
  const [openedAt] = useState(list.readAt);
  const issueAction = selection.isOver ? undefined : cause.advice?.action;
  const state = useIssueLock(item.id, issueAction);
  const items = cause.items.some(({ id }) => id === item.id) ? cause.items : [item, ...cause.items];
  const followed = list.followed.filter(({ resource }) => selection.includes(resource));
  const lock = state.data;
  if (selection.isOver) {
    const events = lock?.timeline.filter(({ at }) => at >= openedAt) ?? [];
    const ending =
      events.findLast(({ kind }) => kind === "forced" || kind === "revoked") ??
      events.find(({ kind }) => kind === "released" || kind === "expired" || kind === "handed_over");
    return (
      <IssueOutcome outcome={assessLockIssue(state, items, list)} next={list.causes[0]} onChoose={selection.choose}>
        {followed.length > 0 ? <FollowedList followed={followed} isInline /> : ending && <p>{ending.text}</p>}
        {lock !== undefined && followed.length === 0 && <OldHolderWarning lock={lock} />}
        <PanelLink href={getLockPath(item.id)}>
          <span>
            Open <WrappingName text={readableKey(item.resource)} />
          </span>
        </PanelLink>
      </IssueOutcome>
    );
  }
  // Advice for one lock of several must be that of the lock beside it.
  const isOwnAdvice = cause.locks === 1 || getAdvisedLock(cause) !== undefined;
  // Steps that name a process must name the holder of the lock on display.
  const namesProcess =
    (cause.kind === "stuck" || cause.kind === "no_expiry") && Boolean(lock?.holder?.client ?? lock?.holder?.connection);
  const advice = isOwnAdvice || namesProcess ? (lock?.advice ?? cause.advice) : cause.advice;
  // Lost locks may have no key to remove, or that of an innocent new holder.
  const hasAction = cause.kind !== "lost" && !isAboutSeries(cause);
  // Of several lost locks, none is named beside the figures.
  const isAboutLock = cause.locks === 1 || cause.kind !== "lost";
  const [pattern, family] = [getSeriesPattern(cause), getIssueFamily(cause)];
  return (
    <article
      aria-label={readableKey(item.resource)}
      className="wrap-anywhere grid grid-cols-1 gap-2 px-5 py-3.5"
      onClickCapture={pin}
      onFocusCapture={pin}
      onPointerEnter={() => setIsHovered(true)}
      onPointerLeave={() => setIsHovered(false)}
    >
      <h2 className="line-clamp-3 font-semibold text-[18px]">
        <WrappingName text={describeHeadline(cause)} />
      </h2>
      <Figures cause={cause} lock={hasAction ? lock : undefined} list={list}>
        {lock?.diagnosis.headline && showsDiagnosis(cause, lock) && (
          <span className="text-mute">
            <NodeText>{lock.diagnosis.headline}</NodeText>
          </span>
        )}
      </Figures>
      {lock !== undefined && isOwnAdvice && <OldHolderWarning lock={lock} />}
      {advice !== null && (
        <NextStep advice={advice}>
          <CopyCommand advice={advice} />
        </NextStep>
      )}
      {/* The button is about the lock on display, even where the issue's advice is not. */}
      {lock !== undefined && hasAction && offersRemoval(lock.advice) && !(advice && offersRemoval(advice)) && (
        <p>
          <NextStepText advice={lock.advice} />
        </p>
      )}
      <FollowedList followed={followed} label="Action result" isInline />
      {cause.kind === "lost" && cause.locks > 1 && <AffectedLocks cause={cause} />}
      <div className="flex min-h-9 flex-wrap items-center gap-x-5 gap-y-1">
        {lock !== undefined && isAboutLock && (
          <StepButtons lock={lock} action={hasAction && <AdvisedAction cause={cause} lock={lock} />} />
        )}
        {pattern !== null ? (
          <PanelLink href={getInsightsPath({ pattern, by: cause.kind === "expiring" ? "expired" : null })}>
            Open in Insights
          </PanelLink>
        ) : (
          cause.locks > 1 && (
            <PanelLink href={`/locks?${new URLSearchParams({ q: cause.search, ...(family && { family }) })}`}>
              Show {cause.locks.toLocaleString("en-US")} in Locks
            </PanelLink>
          )
        )}
        <PanelLink href={getLockPath(item.id)}>Open lock</PanelLink>
        <RunbookLink url={cause.runbookUrl} />
        <Fold label="Evidence">
          <div className="grid basis-full grid-cols-1 gap-3 border-line border-t pt-3">
            {items.length > 1 && (
              <select
                aria-label="Lock in this issue"
                value={item.id}
                onChange={(event) => selection.chooseLock(event.target.value)}
                className="min-h-8 max-w-md truncate font-mono text-[13px]"
              >
                <Options of={items.map(({ id, resource }) => [id, readableKey(resource)])} />
              </select>
            )}
            {state.kind === "ready" ? (
              <Evidence cause={cause} lock={state.data} />
            ) : (
              <PanelWaiting state={state} what="lock" />
            )}
          </div>
        </Fold>
      </div>
    </article>
  );
}

/** Its heading says what happened to the holder. */
function isAboutHolder(cause: Cause): boolean {
  return (cause.kind === "client" && cause.service === undefined) || isAboutConnections(cause);
}

/** The figures of one lock would not be true of a group. */
function usesDiagnosis(cause: Cause): boolean {
  return isAboutSeries(cause) || cause.locks === 1;
}

/** The heading already says that the lock never expires. */
function isEndless({ kind }: Cause, { verdict, heldForAtLeastMs }: LockDetail): boolean {
  return kind === "no_expiry" && (verdict === "held" || verdict === "at_risk") && heldForAtLeastMs === null;
}

/** A diagnosis that only repeats the heading is folded. */
function showsDiagnosis(cause: Cause, lock: LockDetail): boolean {
  return usesDiagnosis(cause) && !(isEndless(cause, lock) && cause.evidence.every((kind) => kind === "no_expiry"));
}

type FiguresProps = {
  readonly children: ReactNode;
  readonly cause: Cause;
  readonly lock: Timed<LockDetail> | undefined;
  readonly list: Timed<CauseList>;
};

function Figures({ cause, lock, list: { takenAt, readAt }, children }: FiguresProps): ReactNode {
  // Issues carry no addresses, so the host is that of the lock on display, unless it has a new holder.
  const isSameHold = cause.items.some(
    ({ id, fingerprint }) => id === lock?.id && fingerprint === lock.holder?.fingerprint,
  );
  const impact = describeImpact(cause);
  const host = isSameHold ? getHost(lock?.holder?.connection) : null;
  return (
    <div className="flex min-h-6 flex-wrap items-center gap-x-5 gap-y-1 text-[13px] empty:hidden">
      {lock !== undefined && lock.verdict !== "free" && (
        <span className="flex min-w-0 flex-wrap items-center gap-x-4">
          {cause.locks > 1 && <code className="max-w-64 truncate">{readableKey(lock.resource)}</code>}
          <VotesAndValidity lock={lock} note={isEndless(cause, lock) ? "" : describeRenewing(lock)} />
          {host !== null && (
            <span>
              Holder on <code>{host}</code>
            </span>
          )}
        </span>
      )}
      {children}
      {!usesDiagnosis(cause) && (
        <>
          {impact !== null && (
            <span>
              {cause.waiting && !isFromTrace(cause.evidence) ? (
                <>
                  {cause.waiting.count.toLocaleString("en-US")} waiting for{" "}
                  <Age isLowerBound since={readAt - cause.waiting.longestMs} />
                </>
              ) : (
                impact
              )}
              , across {countOf(cause.locks, "lock")}
            </span>
          )}
          {!isAboutHolder(cause) && (
            <span className="text-mute">
              <NodeText>{capitalize(causeFacts(cause))}</NodeText>
            </span>
          )}
        </>
      )}
      {cause.past !== undefined && (
        <span className="text-mute">
          <TimeLeft before="Clears in " remainingMs={cause.past.clearsInMs} takenAt={takenAt} /> unless it happens again
        </span>
      )}
    </div>
  );
}

function Evidence({ lock, cause }: { readonly lock: Timed<LockDetail>; readonly cause: Cause }): ReactNode {
  const cycle = getCycle(lock);
  return (
    <>
      {!showsDiagnosis(cause, lock) && <p className="font-semibold empty:hidden">{lock.diagnosis.headline}</p>}
      <Conclusions of={lock.trace?.conclusions} />
      {cycle.length > 0 && <DeadlockCycle cycle={cycle} />}
      <LockEvidence lock={lock} />
      <LockNotes lock={lock} />
    </>
  );
}
