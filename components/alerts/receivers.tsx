import { useState } from "react";
import { ALERT_CAUSES, type AlertList, CAUSE_WORDS } from "@/lib/contract";
import { notificationChoice, sendTest, useCluster, useNotifications } from "@/lib/web";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { Panel } from "../ui/panel";
import { Duration } from "../ui/time-left";
import { useAct } from "../ui/use-act";

type Webhook = AlertList["webhooks"][number];

/** Who is told: the webhooks of the settings, and this browser. */
export function Receivers({ webhooks }: { readonly webhooks: readonly Webhook[] }) {
  const outage = useCluster().data?.databaseOutage;
  return (
    <Panel title="Notifications">
      {outage && webhooks.length > 0 && (
        <p role="note" className="mb-1 rounded-lg bg-risk-soft px-3.5 py-2.5">
          <b>Alerts are still sent while the database is unavailable.</b> Test messages and changes to silences are
          refused, because they cannot be audited.
        </p>
      )}
      <ul className="divide-y divide-line">
        {webhooks.map((webhook) => (
          <WebhookRow key={webhook.id} webhook={webhook} />
        ))}
        <BrowserRow />
      </ul>
      {webhooks.length === 0 && (
        <p className="mt-2 text-mute">
          No webhooks. Configure Slack, Teams, Alertmanager or JSON webhooks in <code>REDLOCK_ALERTS</code>.
        </p>
      )}
    </Panel>
  );
}

function WebhookRow({ webhook: { id, name, causes, afterMs } }: { readonly webhook: Webhook }) {
  const { isBusy, problem, act } = useAct();
  const [isSent, setIsSent] = useState(false);
  const blocked = useBlockedReason(null);
  const send = async () => {
    setIsSent(false);
    const failure = await sendTest(id);
    setIsSent(failure === null);
    return failure;
  };
  const about =
    causes.length === ALERT_CAUSES.length ? "All alerts" : causes.map((cause) => CAUSE_WORDS[cause]).join(", ");
  return (
    <li className="flex flex-wrap items-center gap-x-3 gap-y-1 py-2">
      <div className="min-w-0 flex-1">
        <p className="wrap-anywhere font-semibold">{name}</p>
        <p className="text-[13px] text-mute">
          {about} · Delay <Duration ms={afterMs} />
        </p>
        <p role="status" className="text-[13px]">
          {isSent && "Test delivered"}
          {problem !== null && <span className="text-bad">{problem}</span>}
        </p>
      </div>
      <Button size="small" disabled={isBusy} disabledReason={blocked} onClick={() => act(send)}>
        Send test
      </Button>
    </li>
  );
}

const BROWSER_WORDS = {
  on: "On while a console tab is open",
  off: "Off. Requires an open console tab.",
  denied: "Blocked. Allow notifications in the browser's site settings.",
  unsupported: "Unavailable. Requires browser support and HTTPS or localhost.",
} as const;

function BrowserRow() {
  const state = useNotifications();
  const canChoose = state === "on" || state === "off";
  return (
    <li className="flex flex-wrap items-center gap-x-3 gap-y-1 py-2">
      <p className="font-semibold">This browser</p>
      <p className="min-w-0 flex-1 text-[13px] text-mute">{BROWSER_WORDS[state]}</p>
      {canChoose && (
        <Button size="small" onClick={() => void notificationChoice.choose(state === "off")}>
          {state === "off" ? "Enable" : "Disable"}
        </Button>
      )}
    </li>
  );
}
