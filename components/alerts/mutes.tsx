import { type FormEvent, useState } from "react";
import { ALERT_CAUSES, type AlertList } from "@/lib/api/contract";
import { muteAlerts, unmuteAlerts, useCluster } from "@/lib/web";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { ClockTime } from "../ui/clock-time";
import { SelectField, TextField } from "../ui/field";
import { Panel } from "../ui/panel";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";
import { CAUSE_WORDS } from "./cause-words";

const HOUR_MS = 3_600_000;
const TIMES = [
  { label: "30 minutes", ms: HOUR_MS / 2 },
  { label: "2 hours", ms: 2 * HOUR_MS },
  { label: "8 hours", ms: 8 * HOUR_MS },
  { label: "3 days", ms: 72 * HOUR_MS },
] as const;

/** Times without messages, and the form for a new one. */
export function Mutes({ list }: { readonly list: AlertList }) {
  const { isBusy, problem, act } = useAct();
  const blocked = useBlockedReason(null);
  return (
    <Panel title="Muted for a maintenance">
      {list.mutes.length > 0 && (
        <ul className="mb-3 divide-y divide-line">
          {list.mutes.map((mute) => (
            <li key={mute.id} className="flex flex-wrap items-center gap-x-3 gap-y-1 py-1.5">
              <span className="min-w-0 flex-1">
                <b className="font-semibold">{subjectOf(mute, list)}</b> until <ClockTime at={mute.until} />, by{" "}
                {mute.person}
                {mute.reason !== null && <span className="text-mute">: {mute.reason}</span>}
              </span>
              <Button
                size="small"
                disabled={isBusy}
                disabledReason={blocked}
                onClick={() => act(() => unmuteAlerts(mute.id))}
              >
                End now
              </Button>
            </li>
          ))}
        </ul>
      )}
      <MuteForm readAt={list.readAt} isBusy={isBusy} blocked={blocked} onMute={act} />
      <Problem text={problem} className="mt-2" />
    </Panel>
  );
}

function subjectOf({ cause, node }: AlertList["mutes"][number], { alerts }: AlertList): string {
  if (node !== null) return `Node ${node}`;
  if (cause === null) return "Everything";
  const known = ALERT_CAUSES.find((each) => each === cause);
  return known === undefined ? (alerts.find(({ id }) => id === cause)?.title ?? cause) : CAUSE_WORDS[known];
}

interface FormProps {
  readonly readAt: number;
  readonly isBusy: boolean;
  /** Why nothing can be muted; null when it can. */
  readonly blocked: string | null;
  readonly onMute: (work: () => Promise<void>) => void;
}

function MuteForm({ readAt, isBusy, blocked, onMute }: FormProps) {
  const [subject, setSubject] = useState("");
  const [ms, setMs] = useState<number>(TIMES[0].ms);
  const [reason, setReason] = useState("");
  const nodes = useCluster().data?.nodes ?? [];
  const submit = (event: FormEvent) => {
    event.preventDefault();
    // The Enter key submits the form without its button.
    if (blocked !== null) return;
    const [kind, name] = subject.split(" ");
    const about = kind === "cause" ? { cause: name } : kind === "node" ? { node: name } : {};
    onMute(async () => {
      await muteAlerts(readAt + ms, { ...about, ...(reason.trim() === "" ? {} : { reason }) });
      setReason("");
    });
  };
  return (
    <form onSubmit={submit} className="grid gap-3 sm:grid-cols-2">
      <SelectField label="Send no messages about" value={subject} onChange={setSubject}>
        <option value="">everything</option>
        {ALERT_CAUSES.map((cause) => (
          <option key={cause} value={`cause ${cause}`}>
            {CAUSE_WORDS[cause]}
          </option>
        ))}
        {nodes.map(({ id }) => (
          <option key={id} value={`node ${id}`}>
            node {id}
          </option>
        ))}
      </SelectField>
      <SelectField label="For" value={ms} onChange={(value) => setMs(Number(value))}>
        {TIMES.map((time) => (
          <option key={time.ms} value={time.ms}>
            {time.label}
          </option>
        ))}
      </SelectField>
      <TextField label="Reason" value={reason} onChange={setReason} maxLength={500} />
      <div className="self-start sm:pt-6">
        <Button type="submit" disabled={isBusy} disabledReason={blocked}>
          Mute
        </Button>
      </div>
    </form>
  );
}
