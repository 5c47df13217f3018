"use client";

import clsx from "clsx";
import type { ReactNode } from "react";
import { hasWaiterCount, type LockDetail, readableKey } from "@/lib/contract";
import { type Timed, useConnection, useLock } from "@/lib/web";
import { RunbookLink } from "../../rules/runbook-link";
import { Badge } from "../../ui/badge";
import { CopyButton, CopyView } from "../../ui/copy-button";
import { Panel, PanelLink } from "../../ui/panel";
import { ResourceName } from "../../ui/resource-name";
import { Loaded, Problem } from "../../ui/states";
import { HoldFindings, LockHolds } from "../holds/lock-holds";
import { KeySearch } from "../key-search";
import { LockStatus } from "../lock-status";
import { LastTrace } from "../trace/lock-trace";
import { BlockingTree } from "./blocking-tree";
import { LockHolder } from "./holder-facts";
import { isBusyLock, keepHeight } from "./keep-height";
import { ShowValue } from "./key-value";
import { LockActions } from "./lock-actions";
import { LockCertainty } from "./lock-certainty";
import { getCycle, LockDiagnosis } from "./lock-diagnosis";
import { Sentences } from "./lock-evidence";
import { LockNotes } from "./lock-notes";
import { LockValidity } from "./lock-validity";
import { NodeStates } from "./node-states";
import { Timeline } from "./timeline";
import { UnknownHolder } from "./unknown-holder";

/** Its children draw a line above themselves, which the first one does not need. */
const CARD = "min-w-0 overflow-clip rounded-xl border border-line bg-panel *:first:-mt-px";

/** The color of the diagnosis and of the current hold. */
const STATUS_COLORS = {
  healthy: "[--status:var(--ok)]",
  warning: "[--status:var(--risk)]",
  critical: "[--status:var(--bad)]",
  other: "[--status:var(--mute)]",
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
      className={`@container grid grid-cols-1 gap-3 ${STATUS_COLORS[state.data?.severity ?? (state.data?.status === "held" ? "healthy" : "other")]}`}
    >
      <header ref={keepHeight} className="flex flex-wrap content-start items-center gap-x-4 gap-y-1">
        <nav aria-label="Breadcrumb" className="flex basis-full items-baseline gap-1.5 text-mute">
          <PanelLink href="/locks">Locks</PanelLink>
          {family !== resource && (
            <>
              /
              <PanelLink href={`/locks?family=${encodeURIComponent(family)}`}>
                <ResourceName name={family} />
              </PanelLink>
            </>
          )}
        </nav>
        <div className="flex min-w-0 items-center gap-1">
          <h1 title={readableKey(resource)} className="line-clamp-3 font-semibold text-[20px]">
            <ResourceName name={resource} />
          </h1>
          <CopyButton text={resource} what="resource" />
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
  const { id, verdict, severity, timeline, trace, blocking, takenAt } = lock;
  const isFree = verdict === "free";
  // A name that was never seen may be misspelled or lack its prefix.
  const isUnseen = isFree && severity === null && timeline.every(({ fingerprint }) => fingerprint === null);
  return (
    <>
      <LockDiagnosis lock={lock} />
      <div
        ref={isBusyLock(lock) ? keepHeight : null}
        className="grid min-w-0 grid-cols-1 @4xl:grid-cols-[minmax(0,4fr)_minmax(0,3fr)] rounded-xl border border-line bg-panel"
      >
        <section aria-label="Facts" className="grid grid-cols-1 content-start gap-1.5 p-3 sm:px-5">
          <LockHolder
            lock={lock}
            besideValue={<ShowValue lock={lock} />}
            besideHolder={<UnknownHolder lock={lock} />}
          />
        </section>
        <div className="grid grid-cols-1 content-start gap-2 border-line @max-4xl:border-t @4xl:border-l p-3 sm:px-5">
          {lock.looksLikeData ? <h2 className="text-mute">TTL</h2> : <LockValidity lock={lock} />}
          <NodeStates lock={lock} />
        </div>
      </div>
      {isUnseen && (
        <div className={`${CARD} empty:hidden`}>
          <KeySearch text={lock.resource} />
        </div>
      )}
      <div className={CARD}>
        <HoldFindings id={id} />
        <LockHolds id={id}>
          <Sentences of={lock.hints} />
          <Timeline lock={lock} />
        </LockHolds>
      </div>
      {trace != null && (hasWaiterCount(trace) || Boolean(trace.commands?.length)) && (
        <Panel title="Last trace">
          <LastTrace trace={trace} />
        </Panel>
      )}
      {/* The cycle above already shows its locks. */}
      {blocking != null && blocking.locks.length > getCycle(lock).length + 1 && (
        <Panel title="What the holder's process waits for">
          <BlockingTree blocking={blocking} takenAt={takenAt} />
        </Panel>
      )}
      <Panel title="Notes" aside={<CopyView value={lock} />}>
        <LockNotes lock={lock} />
      </Panel>
      <div className={`${CARD} empty:hidden`}>
        <LockCertainty lock={lock} />
      </div>
    </>
  );
}
