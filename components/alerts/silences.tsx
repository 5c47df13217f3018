import type { ReactNode } from "react";
import { ALERT_CAUSES, type AlertList, CAUSE_WORDS } from "@/lib/contract";
import { endSilence } from "@/lib/web";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { ClockTime } from "../ui/clock-time";
import { Panel } from "../ui/panel";
import { ResourceName } from "../ui/resource-name";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";

type RowProps = { readonly silence: AlertList["mutes"][number]; readonly alerts: AlertList["alerts"] };

export function Silences({ list: { mutes: silences, alerts } }: { readonly list: AlertList }): ReactNode {
  if (silences.length === 0) return null;
  return (
    <Panel title="Silences">
      <ul className="divide-y divide-line">
        {silences.map((silence) => (
          <SilenceRow key={silence.id} silence={silence} alerts={alerts} />
        ))}
      </ul>
    </Panel>
  );
}

function SilenceRow({ silence, alerts }: RowProps): ReactNode {
  const { isBusy, problem, act } = useAct();
  // Only the server can tell whether a pattern lies within the user's own.
  const blocked = useBlockedReason(silence.pattern === undefined ? (silence.resource ?? null) : undefined);
  return (
    <li className="flex items-center gap-3 py-2">
      <div className="wrap-anywhere min-w-0 flex-1">
        <p className="line-clamp-3 font-semibold" title={silence.resource ?? silence.pattern}>
          <Scope silence={silence} alerts={alerts} />
        </p>
        <p className="text-[13px] text-mute">
          Until <ClockTime at={silence.until} /> · {silence.person}
          {silence.reason && ` · ${silence.reason}`}
        </p>
        <Problem text={problem} />
      </div>
      <Button size="small" disabled={isBusy} disabledReason={blocked} onClick={() => act(() => endSilence(silence.id))}>
        End silence
      </Button>
    </li>
  );
}

function Scope({ silence: { cause, node, resource, pattern }, alerts }: RowProps): ReactNode {
  const name = resource ?? pattern;
  if (name !== undefined) {
    return (
      <>
        {resource === undefined ? "Pattern" : "Lock"} <ResourceName name={name} />
      </>
    );
  }
  if (node !== null) return `Node ${node}`;
  if (cause === null) return "All alerts";
  const type = ALERT_CAUSES.find((each) => each === cause);
  return type === undefined ? (alerts.find(({ id }) => id === cause)?.title ?? cause) : CAUSE_WORDS[type];
}
