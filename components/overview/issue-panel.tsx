import { type ReactNode, useState } from "react";
import {
  type Cluster,
  capitalize,
  countOf,
  describeRenewing,
  getLockPath,
  type Issue,
  type IssueList,
  type LockDetail,
  listOtherConclusions,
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
import { PendingAlertText } from "../locks/work-progress";
import { NodeText } from "../nodes/node-text";
import { ServerFindingText } from "../nodes/server-finding";
import { RunbookLink } from "../rules/runbook-link";
import { Options } from "../ui/field";
import { PanelLink, PanelWaiting } from "../ui/panel";
import { WrappingName } from "../ui/resource-name";
import { TimeLeft } from "../ui/time-left";
import { AdvisedAction } from "./advised-action";
import { AffectedLocks } from "./affected-locks";
import { Age } from "./family-row";
import { FollowedList } from "./followed-list";
import { assessLockIssue, IssueOutcome } from "./issue-outcome";
import {
  describeHeadline,
  describeImpact,
  getAdvisedLock,
  getIssueFamily,
  getSeriesPattern,
  isAboutConnections,
  issueFacts,
} from "./issue-words";
import { NodePanel } from "./node-panel";
import type { Selection } from "./use-chosen";
import { VotesAndValidity } from "./votes-and-validity";

type Item = Issue["items"][number];
type Props = { readonly selection: Selection; readonly list: Timed<IssueList>; readonly cluster: Timed<Cluster> };

/** The selected issue, and its outcome once it is no longer listed. */
export function IssuePanel({ selection, list, cluster }: Props): ReactNode {
  const { issue, isOver, choose } = selection;
  const first = issue?.items[0];
  // The lock on display says nothing about the other names of a family.
  if (isOver && issue !== null && getSeriesPattern(issue) !== null)
    return <IssueOutcome outcome="unlisted" next={list.causes[0]} onChoose={choose} />;
  if (issue?.trouble === null && first !== undefined) {
    return <LockIssue key={issue.id} issue={issue} first={first} selection={selection} list={list} />;
  }
  if (!isOver && issue?.serverFinding)
    return (
      <article aria-label={issue.serverFinding.headline} className="wrap-anywhere grid grid-cols-1 gap-1.5 px-5 py-3.5">
        <ServerFindingText finding={issue.serverFinding} readAt={list.readAt} />
        <PanelLink href={`/nodes#node-${encodeURIComponent(issue.nodes[0] ?? "")}`}>View servers</PanelLink>
      </article>
    );
  if (!isOver) return issue && <NodePanel issue={issue} cluster={cluster} issues={list.causes} />;
  const hasMoved = list.causes.some(({ nodes }) => nodes.some((node) => issue?.nodes.includes(node)));
  return (
    <IssueOutcome
      outcome={issue === null ? "unlisted" : hasMoved ? "changed" : "resolved"}
      next={list.causes[0]}
      onChoose={choose}
    />
  );
}

type LockIssueProps = Omit<Props, "cluster"> & { readonly issue: Issue; readonly first: Item };

function LockIssue({ issue, first, selection, list }: LockIssueProps): ReactNode {
  // The panel keeps its lock while that is in the issue, and no button may switch to another while the user is in it.
  const [item, setItem] = useState(first);
  const [isHovered, setIsHovered] = useState(false);
  const [wasUsed, setWasUsed] = useState(false);
  const isKept = isHovered || wasUsed || selection.lock !== null || issue.items.some(({ id }) => id === item.id);
  const wanted = issue.items.find(({ id }) => id === selection.lock) ?? (isKept ? item : first);
  if (wanted.id !== item.id) setItem(wanted);
  const pin = (): void => {
    setWasUsed(true);
    selection.pin();
  };
  const [openedAt] = useState(list.readAt);
  const issueAction = selection.isOver ? undefined : issue.advice?.action;
  const state = useIssueLock(item.id, issueAction);
  const items = issue.items.some(({ id }) => id === item.id) ? issue.items : [item, ...issue.items];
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
  const isOwnAdvice = issue.locks === 1 || getAdvisedLock(issue) !== undefined;
  // Steps that name a process must name the holder of the lock on display.
  const namesProcess =
    (issue.kind === "stuck" || issue.kind === "no_expiry") && Boolean(lock?.holder?.client ?? lock?.holder?.connection);
  const advice = isOwnAdvice || namesProcess ? (lock?.advice ?? issue.advice) : issue.advice;
  // Lost locks may have no key to remove, or that of an innocent new holder.
  const hasAction = issue.kind !== "lost" && !isAboutSeries(issue);
  // Of several lost locks, none is named beside the figures.
  const isAboutLock = issue.locks === 1 || issue.kind !== "lost";
  const [pattern, family] = [getSeriesPattern(issue), getIssueFamily(issue)];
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
        <WrappingName text={describeHeadline(issue)} />
      </h2>
      <Figures issue={issue} lock={hasAction ? lock : undefined} list={list}>
        {lock?.diagnosis.headline && showsDiagnosis(issue, lock) && (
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
      {issue.kind === "lost" && issue.locks > 1 && <AffectedLocks items={issue.items} locks={issue.locks} />}
      <div className="flex min-h-9 flex-wrap items-center gap-x-5 gap-y-1">
        {lock !== undefined && isAboutLock && (
          <StepButtons lock={lock} action={hasAction && <AdvisedAction issue={issue} lock={lock} />} />
        )}
        {pattern !== null ? (
          <PanelLink href={getInsightsPath({ pattern, by: issue.kind === "expiring" ? "expired" : null })}>
            Open in Insights
          </PanelLink>
        ) : (
          issue.locks > 1 && (
            <PanelLink href={`/locks?${new URLSearchParams({ q: issue.search, ...(family && { family }) })}`}>
              Show {issue.locks.toLocaleString("en-US")} in Locks
            </PanelLink>
          )
        )}
        <PanelLink href={getLockPath(item.id)}>Open lock</PanelLink>
        <RunbookLink url={issue.runbookUrl} />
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
              <Evidence issue={issue} lock={state.data} />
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
function isAboutHolder(issue: Issue): boolean {
  return (issue.kind === "client" && issue.service === undefined) || isAboutConnections(issue);
}

/** The figures of one lock would not be true of a group. */
function usesDiagnosis(issue: Issue): boolean {
  return isAboutSeries(issue) || issue.locks === 1;
}

/** The heading already says that the lock never expires. */
function isEndless({ kind }: Issue, { verdict, heldForAtLeastMs }: LockDetail): boolean {
  return kind === "no_expiry" && (verdict === "held" || verdict === "at_risk") && heldForAtLeastMs === null;
}

/** A diagnosis that only repeats the heading is folded. */
function showsDiagnosis(issue: Issue, lock: LockDetail): boolean {
  return usesDiagnosis(issue) && !(isEndless(issue, lock) && issue.evidence.every((kind) => kind === "no_expiry"));
}

type FiguresProps = {
  readonly children: ReactNode;
  readonly issue: Issue;
  readonly lock: Timed<LockDetail> | undefined;
  readonly list: Timed<IssueList>;
};

function Figures({ issue, lock, list: { takenAt, readAt }, children }: FiguresProps): ReactNode {
  // Issues carry no addresses, so the host is that of the lock on display, unless it has a new holder.
  const isSameHold = issue.items.some(
    ({ id, fingerprint }) => id === lock?.id && fingerprint === lock.holder?.fingerprint,
  );
  const impact = describeImpact(issue);
  const host = isSameHold ? getHost(lock?.holder?.connection) : null;
  return (
    <div className="flex min-h-6 flex-wrap items-center gap-x-5 gap-y-1 text-[13px] empty:hidden">
      {lock !== undefined && lock.verdict !== "free" && (
        <span className="flex min-w-0 flex-wrap items-center gap-x-4">
          {issue.locks > 1 && <code className="max-w-64 truncate">{readableKey(lock.resource)}</code>}
          <VotesAndValidity lock={lock} note={isEndless(issue, lock) ? "" : describeRenewing(lock)} />
          {host !== null && (
            <span>
              Holder on <code>{host}</code>
            </span>
          )}
        </span>
      )}
      {children}
      {!usesDiagnosis(issue) && (
        <>
          {impact !== null && (
            <span>
              {issue.waiting && !isFromTrace(issue.evidence) ? (
                <>
                  {issue.waiting.count.toLocaleString("en-US")} waiting for{" "}
                  <Age isLowerBound since={readAt - issue.waiting.longestMs} />
                </>
              ) : (
                impact
              )}
              , across {countOf(issue.locks, "lock")}
            </span>
          )}
          {!isAboutHolder(issue) && (
            <span className="text-mute">
              <NodeText>{capitalize(issueFacts(issue))}</NodeText>
            </span>
          )}
        </>
      )}
      {issue.pendingAlert && (
        <span className="text-mute">
          <PendingAlertText of={issue.pendingAlert} takenAt={takenAt} />
        </span>
      )}
      {issue.past !== undefined && (
        <span className="text-mute">
          <TimeLeft before="This issue clears in " remainingMs={issue.past.clearsInMs} takenAt={takenAt} /> unless it
          happens again
        </span>
      )}
    </div>
  );
}

function Evidence({ lock, issue }: { readonly lock: Timed<LockDetail>; readonly issue: Issue }): ReactNode {
  const cycle = getCycle(lock);
  return (
    <>
      {!showsDiagnosis(issue, lock) && <p className="font-semibold empty:hidden">{lock.diagnosis.headline}</p>}
      <Conclusions of={listOtherConclusions(lock)} />
      {cycle.length > 0 && <DeadlockCycle cycle={cycle} />}
      <LockEvidence lock={lock} />
      <LockNotes lock={lock} />
    </>
  );
}
