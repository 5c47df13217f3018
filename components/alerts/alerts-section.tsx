"use client";

import type { ReactNode } from "react";
import { type Alert, type AlertCause, describeSuccessor, type HistoryKind, resourceIdOf } from "@/lib/contract";
import { formatDuration, useAlerts, useServerTime, useStableOrder } from "@/lib/web";
import { LockLink } from "../clients/client-identity";
import { rangeAround, withRange } from "../history/use-range";
import { AdviceText } from "../locks/detail/lock-advice";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { RunbookLink } from "../rules/runbook-link";
import { Badge } from "../ui/badge";
import { Button } from "../ui/button";
import { ClockTime } from "../ui/clock-time";
import { openOverlay } from "../ui/overlay";
import { PanelLink } from "../ui/panel";
import { Loaded } from "../ui/states";
import { Hint } from "../ui/tooltip";
import { Messages } from "./messages";
import { PendingAlerts } from "./pending-alerts";
import { Receivers } from "./receivers";
import { SilenceDialog } from "./silence-dialog";
import { Silences } from "./silences";

/** Alerts, silences, notification channels and recent deliveries. */
export function AlertsSection() {
  const state = useAlerts();
  const blocked = useBlockedReason();
  return (
    <div className="grid gap-4">
      <div className="flex flex-wrap items-center gap-1.5">
        <h1 className="font-semibold text-[20px]">Alerts</h1>
        <Hint
          label="About alerts"
          text="Current alerts and those of the last hour: about the quorum, a quarantine, two holders, and critical locks that are stuck or have no TTL."
        />
        <Button
          size="small"
          className="ml-auto"
          disabledReason={blocked}
          onClick={() => openOverlay(<SilenceDialog />)}
        >
          New silence…
        </Button>
      </div>
      <Loaded state={state} what="alerts">
        {(list) => (
          <>
            <AlertRows alerts={list.alerts} />
            <PendingAlerts />
            <Silences list={list} />
            <Receivers webhooks={list.webhooks} />
            <Messages deliveries={list.deliveries} />
          </>
        )}
      </Loaded>
    </div>
  );
}

const CARD = "rounded-xl border border-line bg-panel px-4";
const LOCKS_MAX = 12;

/** A row for each time that an alert fired: those that last first, then the latest. */
function listRows(alerts: readonly Alert[]): Alert[] {
  const rows = alerts.flatMap(({ ending, successor, occurrences = [], ...alert }) => [
    { ...alert, ending, successor, occurrences },
    ...occurrences.map((each) => ({ ...alert, ...each, firstSince: undefined, id: `${alert.id} ${each.since}` })),
  ]);
  return rows.sort((a, b) => (b.endedAt ?? Number.MAX_VALUE) - (a.endedAt ?? Number.MAX_VALUE));
}

function AlertRows({ alerts }: { readonly alerts: readonly Alert[] }): ReactNode {
  const { ordered, listeners } = useStableOrder(listRows(alerts));
  if (alerts.length === 0) return <p className={`${CARD} py-3 font-semibold`}>No alerts</p>;
  return (
    <ul aria-label="Alerts" className={`${CARD} divide-y divide-line`} {...listeners}>
      {ordered.map((alert) => (
        <AlertRow key={alert.id} alert={alert} />
      ))}
    </ul>
  );
}

function Severity({ alert: { cause, endedAt, isUnconfirmed } }: { readonly alert: Alert }): ReactNode {
  if (endedAt !== null) return <Badge>Resolved</Badge>;
  if (isUnconfirmed) return <Badge tone="unk">Unconfirmed</Badge>;
  const isWarning = cause === "one_failure_away" || cause === "quarantined";
  return isWarning ? <Badge tone="risk">Warning</Badge> : <Badge tone="bad">Critical</Badge>;
}

const EVENT_KINDS: Readonly<Record<AlertCause, HistoryKind>> = {
  no_quorum: "outage",
  one_failure_away: "node",
  two_holders: "double_holder",
  stuck: "stuck",
  no_expiry: "ttl",
  quarantined: "node",
};

/** Leads to the occurrences that are too old to have a row. */
function EarlierLink({ alert: { cause, firstSince, since, occurrences } }: { readonly alert: Alert }): ReactNode {
  if (firstSince === undefined || firstSince >= (occurrences?.at(-1)?.since ?? since)) return null;
  const range = { from: rangeAround(firstSince).from, to: rangeAround(since).to };
  const path = withRange(`/history?kind=${EVENT_KINDS[cause]}`, range, firstSince);
  return <PanelLink href={path}>Earlier occurrences</PanelLink>;
}

function AlertRow({ alert }: { readonly alert: Alert }): ReactNode {
  const { id, title, page, since, endedAt, family, resources = [] } = alert;
  const blocked = useBlockedReason(resources.length > 1 ? undefined : (resources[0] ?? null));
  const seconds = useServerTime((now) => Math.max(1, Math.round(((endedAt ?? now ?? since) - since) / 1000)));
  const silence = (): void => openOverlay(<SilenceDialog resources={resources} family={family} alertId={id} />);
  return (
    <li className="grid grid-cols-[auto_minmax(0,1fr)_auto_auto] items-baseline justify-items-start gap-x-3 gap-y-1 py-2 text-[13px] md:grid-cols-[6.5rem_minmax(0,1fr)_auto_auto_5.25rem]">
      <Severity alert={alert} />
      <details className="wrap-anywhere w-full max-md:-order-1 max-md:col-span-4">
        <summary className="cursor-pointer text-[14px] leading-7 marker:text-[11px] marker:text-mute">
          <b className="mr-1 font-semibold">{title}</b> {alert.isSilenced && <Badge isSmall>Silenced</Badge>}
        </summary>
        <AlertDetails alert={alert} />
      </details>
      <span className="text-mute tabular-nums">
        <ClockTime at={since} />,{" "}
        <span className="whitespace-nowrap">
          {(endedAt === null ? "for " : "lasted ") + formatDuration(seconds * 1000)}
        </span>
      </span>
      <PanelLink href={page}>
        Open <span className="sr-only">{title}</span>
      </PanelLink>
      {endedAt === null && (
        <Button size="small" disabledReason={blocked} onClick={silence}>
          Silence…
        </Button>
      )}
    </li>
  );
}

/** The issue of a resolved alert is gone, so only these links lead to its locks. */
function AlertDetails({ alert }: { readonly alert: Alert }): ReactNode {
  const { cause, endedAt, successor, resources = [] } = alert;
  const words = endedAt === null ? alert : alert.ending;
  const isAdvisedOnLock = endedAt === null && (cause === "stuck" || cause === "no_expiry");
  return (
    <div className="flex flex-wrap items-baseline gap-x-4 gap-y-1">
      <p className="w-full text-mute">
        {words?.text ?? "The problem has ended."}{" "}
        {words?.nextStep && !isAdvisedOnLock && <AdviceText text={words.nextStep} />}
      </p>
      <EarlierLink alert={alert} />
      {resources.slice(0, LOCKS_MAX).map((resource) => (
        <LockLink key={resource} lock={{ id: resourceIdOf(resource), resource }} />
      ))}
      {resources.length > LOCKS_MAX && <span className="text-mute">and others</span>}
      {successor && <PanelLink href={successor.page}>{describeSuccessor(successor)}</PanelLink>}
      <RunbookLink url={alert.runbookUrl} />
    </div>
  );
}
