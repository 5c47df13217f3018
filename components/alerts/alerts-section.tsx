"use client";

import { CircleCheck } from "lucide-react";
import type { ReactNode } from "react";
import { type Alert, type AlertCause, describeSuccessor, type HistoryKind, resourceIdOf } from "@/lib/contract";
import { useAlerts } from "@/lib/web";
import { LockLink } from "../clients/client-identity";
import { rangeAround, withRange } from "../history/use-range";
import { AdviceText } from "../locks/detail/lock-advice";
import { RunbookLink } from "../rules/runbook-link";
import { Badge } from "../ui/badge";
import { ClockTime, TimeAgo } from "../ui/clock-time";
import { Link } from "../ui/link";
import { Panel, PanelLink } from "../ui/panel";
import { EmptyState, Loaded } from "../ui/states";
import { Duration, TextWithDurations } from "../ui/time-left";
import { Messages } from "./messages";
import { Receivers } from "./receivers";
import { SilenceButton } from "./silence-button";
import { Silences } from "./silences";

/** Alerts, silences, notification channels and recent deliveries. */
export function AlertsSection() {
  const state = useAlerts();
  return (
    <div className="grid gap-4">
      <h1 className="font-semibold text-[20px]">Alerts</h1>
      <Loaded state={state} what="alerts">
        {(list) => (
          <>
            <Panel title="Current and recent">
              <AlertRows alerts={list.alerts} />
            </Panel>
            <div className="grid items-start gap-4 lg:grid-cols-2">
              <Silences list={list} />
              <Receivers webhooks={list.webhooks} />
            </div>
            <Messages deliveries={list.deliveries} />
          </>
        )}
      </Loaded>
    </div>
  );
}

function AlertRows({ alerts }: { readonly alerts: readonly Alert[] }) {
  if (alerts.length === 0) {
    return (
      <EmptyState icon={<CircleCheck />} title="No alerts">
        Minor issues appear only on the Overview.
      </EmptyState>
    );
  }
  return (
    <ul className="divide-y divide-line">
      {alerts.map((alert) => (
        <AlertRow key={alert.id} alert={alert} />
      ))}
    </ul>
  );
}

function AlertState({ alert: { endedAt, isUnconfirmed, isSilenced } }: { readonly alert: Alert }): ReactNode {
  if (endedAt !== null) return <Badge tone="ok">Resolved</Badge>;
  return (
    <>
      {isUnconfirmed ? (
        <Badge tone="unk">Unconfirmed</Badge>
      ) : (
        <Badge tone={isSilenced ? "bad" : "alarm"}>Firing</Badge>
      )}
      {isSilenced && <Badge>Silenced</Badge>}
    </>
  );
}

const LOCKS_MAX = 12;

/** The issue of a resolved alert is gone, so only these links lead to its locks. */
function AlertLocks({ resources }: { readonly resources: readonly string[] }): ReactNode {
  return (
    <div className="flex flex-wrap items-baseline gap-x-4 empty:hidden">
      {resources.slice(0, LOCKS_MAX).map((resource) => (
        <LockLink key={resource} lock={{ id: resourceIdOf(resource), resource }} />
      ))}
      {resources.length > LOCKS_MAX && <span className="text-mute">and others</span>}
    </div>
  );
}

const EVENT_KINDS: Readonly<Record<AlertCause, HistoryKind>> = {
  no_quorum: "outage",
  one_failure_away: "node",
  two_holders: "double_holder",
  stuck: "stuck",
  no_expiry: "ttl",
  quarantined: "node",
};

function EarlierLink({ alert: { cause, firstSince, since } }: { readonly alert: Alert }): ReactNode {
  if (firstSince === undefined) return null;
  const range = { from: rangeAround(firstSince).from, to: rangeAround(since).to };
  const path = withRange(`/history?kind=${EVENT_KINDS[cause]}`, range, firstSince);
  return <PanelLink href={path}>Earlier occurrences</PanelLink>;
}

function AlertRow({ alert }: { readonly alert: Alert }): ReactNode {
  const { title, text, nextStep, page, since, endedAt, runbookUrl, successor, ending } = alert;
  return (
    <li className="grid grid-cols-[minmax(0,1fr)_auto] items-start gap-x-3 gap-y-1 py-2 text-[13px] md:grid-cols-[6.25rem_minmax(0,1fr)_auto_6.5rem]">
      <p className="flex flex-wrap gap-1">
        <AlertState alert={alert} />
      </p>
      <div className="wrap-anywhere grid gap-0.5 max-md:order-1 max-md:col-span-2">
        <p className="flex flex-wrap items-center gap-x-2.5">
          <Link href={page} className="min-w-0 font-semibold text-[14px] leading-6 underline-offset-4 hover:underline">
            {title}
          </Link>
          <RunbookLink url={runbookUrl} />
          <EarlierLink alert={alert} />
        </p>
        {successor && (
          <Link href={successor.page} className="underline-offset-4 hover:underline">
            {describeSuccessor(successor)}
          </Link>
        )}
        {endedAt !== null ? (
          <>
            {ending && <p className="text-mute">{[ending.text, ending.nextStep ?? []].flat().join(" ")}</p>}
            <AlertLocks resources={alert.resources ?? []} />
          </>
        ) : (
          <>
            <p className="text-mute">
              <TextWithDurations>{text}</TextWithDurations>
            </p>
            <p>
              <AdviceText text={nextStep} />
            </p>
          </>
        )}
      </div>
      <p className="text-mute leading-6">
        {endedAt === null ? (
          <>
            since <ClockTime at={since} />
          </>
        ) : (
          <>
            lasted <Duration ms={Math.max(0, endedAt - since)} />, ended <TimeAgo at={endedAt} />
          </>
        )}
      </p>
      {endedAt === null && (
        <div className="order-2">
          <SilenceButton alert={alert} size="small" />
        </div>
      )}
    </li>
  );
}
