"use client";

import clsx from "clsx";
import { type ReactNode, useState } from "react";
import { advisesOnlyFix, type LockDetail, listRising, readableKey, selectRising } from "@/lib/contract";
import { type Timed, useCluster, useConnection, useHeldLocks, useLock } from "@/lib/web";
import { RisingCounters } from "../../nodes/rising-counters";
import { RunbookLink } from "../../rules/runbook-link";
import { Badge } from "../../ui/badge";
import { CopyButton, CopyView } from "../../ui/copy-button";
import { Panel, PanelLink } from "../../ui/panel";
import { ResourceName } from "../../ui/resource-name";
import { Loaded, Problem } from "../../ui/states";
import { findOwnHold } from "../acquire/release-button";
import { KeySearch } from "../key-search";
import { LockStatus } from "../lock-status";
import { useOwnTrace } from "../trace/lock-trace";
import { LastProgress } from "../work-progress";
import { BlockingTree } from "./blocking-tree";
import { Fold } from "./fold";
import { keepHeight } from "./keep-height";
import { LockActions } from "./lock-actions";
import { AdviceSteps } from "./lock-advice";
import { LockCertainty } from "./lock-certainty";
import { getCycle, LockDiagnosis, LockWarnings } from "./lock-diagnosis";
import { LockEvidence } from "./lock-evidence";
import { LockOnServers, LockServerFindings } from "./lock-servers";
import { LockTabs } from "./lock-tabs";
import { LockTiles } from "./lock-tiles";
import { ValidityWarnings } from "./lock-validity";
import { NodeStates } from "./node-states";
import { RelatedKeys } from "./related-keys";
import { CopyCommand, StepButtons } from "./step-buttons";
import { TraceWarningCard } from "./trace-warning";

const CARD = "min-w-0 overflow-clip rounded-xl border border-line bg-panel";
const OPENED = "order-last grid min-w-0 basis-full grid-cols-1 gap-3 py-2";

/** The color of the diagnosis and of the current hold. */
const STATUS_COLORS = {
  healthy: "[--status:var(--bar)]",
  warning: "[--status:var(--risk-fill)]",
  critical: "[--status:var(--bad)]",
} as const;

/** The page of one lock, also if it is free. */
export function LockSection({ id, resource }: { readonly id: string; readonly resource: string }): ReactNode {
  const state = useLock(id);
  const hasStaleBanner = useConnection().staleBecause !== null;
  const family = state.data?.family ?? resource;
  return (
    <article
      key={id}
      aria-label={readableKey(resource)}
      className={`@container grid grid-cols-1 gap-3 ${STATUS_COLORS[state.data?.severity ?? "healthy"]}`}
    >
      <header ref={keepHeight} className="flex flex-wrap content-start items-center gap-x-2.5 gap-y-1">
        <nav aria-label="Breadcrumb" className="flex min-w-0 items-baseline gap-1.5 text-mute">
          <PanelLink href="/locks">Locks</PanelLink>
          {family !== resource && (
            <>
              /
              <PanelLink href={`/locks?family=${encodeURIComponent(family)}`}>
                <ResourceName name={family} />
              </PanelLink>
            </>
          )}
          <span aria-hidden>/</span>
        </nav>
        <div className="flex min-w-0 items-center gap-1">
          <h1 title={readableKey(resource)} className="line-clamp-3 font-semibold text-[20px]">
            <ResourceName name={resource} />
          </h1>
          <CopyButton text={resource} what="name" />
        </div>
        {state.kind === "ready" && (
          <>
            <section aria-label="Status" className={clsx("mr-auto", state.staleBecause !== null && "stale-look")}>
              {state.data.looksLikeData && state.data.severity === null ? (
                <Badge>looks like data</Badge>
              ) : (
                <LockStatus lock={state.data} />
              )}
            </section>
            <RunbookLink url={state.data.rule?.runbookUrl} />
            <LockActions lock={state.data} />
          </>
        )}
      </header>
      {state.kind === "ready" && state.staleBecause !== null && !hasStaleBanner && (
        <Problem text={`Stale data: ${state.staleBecause}`} />
      )}
      <Loaded state={state} what="lock" className="grid grid-cols-1 gap-3">
        {(lock) => <Details lock={lock} />}
      </Loaded>
    </article>
  );
}

function Details({ lock }: { readonly lock: Timed<LockDetail> }): ReactNode {
  const { verdict, severity, timeline, nodes, advice, blocking, takenAt } = lock;
  const isFree = verdict === "free";
  const cluster = useCluster().data;
  // The tiles stay once the page has shown a key, since they say when a value that was read is outdated.
  const [hadKey, setHadKey] = useState(false);
  if (!isFree && !hadKey) setHadKey(true);
  // A name that was never seen may be misspelled or lack its prefix.
  const isUnseen = !hadKey && severity === null && timeline.every(({ fingerprint }) => fingerprint === null);
  // The server cannot know that the reader is the holder.
  const isMine = findOwnHold(lock, useHeldLocks()) !== undefined;
  const hasNodeList = (nodes.length > 1 && !isUnseen) || nodes.some(({ reading }) => reading === "unknown");
  // A trace leads the page if it was started here, or in place of its warning. The key makes each new one open its tab.
  const ownTrace = useOwnTrace(lock);
  const shownTraceEnd = ownTrace ? ownTrace.startedAt + ownTrace.durationMs : lock.trace?.answer && lock.trace.at;
  const replacesWarning = lock.traceWarning !== undefined && lock.traceWarning.at === shownTraceEnd;
  const traceLeads = ownTrace !== null || replacesWarning;
  const tabs = (
    <div key={ownTrace?.startedAt ?? "tabs"} className={CARD}>
      <LockTabs lock={lock} ownTrace={ownTrace} />
    </div>
  );
  return (
    <>
      {traceLeads && tabs}
      <LockServerFindings lock={lock} />
      {lock.traceWarning && !replacesWarning && <TraceWarningCard of={lock.traceWarning} />}
      {lock.progress && lock.evidence.every(({ kind }) => kind !== "no_progress") && (
        <p className="wrap-anywhere font-semibold">
          <LastProgress lock={lock} />
        </p>
      )}
      {severity !== null && <LockDiagnosis lock={lock} />}
      <section aria-label="Facts" className={CARD}>
        {" "}
        {isUnseen ? <KeySearch text={lock.resource} /> : <LockTiles lock={lock} />}
        <div className="wrap-anywhere grid grid-cols-1 gap-1.5 px-3 py-2 sm:px-5">
          <RisingCounters rising={selectRising(listRising(cluster?.nodes ?? []), lock)} />
          {hasNodeList && <NodeStates lock={lock} />}
          <LockOnServers lock={lock} />
          <ValidityWarnings lock={lock} />
          <RelatedKeys lock={lock} />
          {severity === null && <LockWarnings lock={lock} />}
          <div className="flex flex-wrap gap-x-5">
            {severity === null && !advisesOnlyFix(lock) && !(isMine && advice.action === "none") && (
              // Steps against one holder must not stay open for its successor.
              <Fold
                key={advice.steps && lock.holder?.fingerprint}
                label={isFree && !isUnseen ? "Did a job run twice?" : "Is it blocking something?"}
              >
                <div className={OPENED}>
                  <AdviceSteps advice={advice} />
                  <CopyCommand advice={advice} />
                  <StepButtons lock={lock} />
                </div>
              </Fold>
            )}
            <Fold label="Evidence">
              <div className={OPENED}>
                <LockEvidence lock={lock} />
                {!hasNodeList && <NodeStates lock={lock} />}
                <LockCertainty lock={lock} />
                <CopyView value={lock} />
              </div>
            </Fold>
          </div>
        </div>
      </section>{" "}
      {/* The cycle above already shows its locks. */}
      {blocking != null && blocking.locks.length > getCycle(lock).length + 1 && (
        <Panel title="What the holder's process waits for">
          <BlockingTree blocking={blocking} takenAt={takenAt} />
        </Panel>
      )}
      {!traceLeads && tabs}
    </>
  );
}
