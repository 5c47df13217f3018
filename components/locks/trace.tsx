import { useEffect, useRef, useState } from "react";
import { type LockDetail, TRACE_COST, TRACE_MS_DEFAULT, TRACE_MS_MAX, type Trace } from "@/lib/contract";
import { change, formatDuration } from "@/lib/web";
import { IdentityNote } from "../clients/client-identity";
import { Badge } from "../ui/badge";
import { Button } from "../ui/button";
import { CloseButton, Dialog, DialogActions } from "../ui/dialog";
import { SelectField } from "../ui/field";
import { openOverlay } from "../ui/overlay";
import { Paged } from "../ui/paged";
import { ResourceName } from "../ui/resource-name";
import { Problem } from "../ui/states";
import { Cell, ColumnHead, Table } from "../ui/table";
import { TimeLeft } from "../ui/time-left";
import { useAct } from "../ui/use-act";
import { DatabaseNotice } from "./database-notice";
import { useBlockedReason } from "./use-blocked-reason";

const DURATIONS_MS = [2000, TRACE_MS_DEFAULT, 15_000, TRACE_MS_MAX];
const ROLE_TONES = { holder: "ok", waiter: "risk", other: "plain" } as const;

type Props = { readonly lock: LockDetail };

export function TraceButton({ lock }: Props) {
  const blocked = useBlockedReason(lock.resource, "admin");
  return (
    <Button disabledReason={blocked} onClick={() => openOverlay(<TraceDialog lock={lock} />)}>
      Trace…
    </Button>
  );
}

function TraceDialog({ lock }: Props) {
  const blocked = useBlockedReason(lock.resource, "admin");
  const [durationMs, setDurationMs] = useState(TRACE_MS_DEFAULT);
  const [startedAt, setStartedAt] = useState<number | null>(null);
  const [trace, setTrace] = useState<Trace | null>(null);
  const { isBusy, problem, act } = useAct();
  // Closing the dialog aborts the request, which ends MONITOR.
  const request = useRef<AbortController | null>(null);
  useEffect(() => () => request.current?.abort(), []);
  const start = async () => {
    request.current = new AbortController();
    setStartedAt(performance.now());
    const options = { extraTimeoutMs: durationMs, signal: request.current.signal };
    setTrace(await change("POST /locks/{id}/trace", { params: { id: lock.id }, body: { durationMs }, ...options }));
  };
  return (
    <Dialog
      title={
        <>
          Trace <ResourceName name={lock.resource} />
        </>
      }
      description="Shows which addresses renew this lock and which try to acquire it."
    >
      <div className="grid grid-cols-[minmax(0,1fr)] gap-3">
        {trace === null && (
          <>
            <DatabaseNotice />
            <p className="rounded-lg bg-risk-soft px-3.5 py-2.5">
              <b className="font-semibold">Cost.</b> {TRACE_COST}
            </p>
            <SelectField
              label="Duration"
              hint="A holder appears only if it renews during the trace. Traces are recorded in the audit log."
              value={durationMs}
              disabled={isBusy}
              onChange={(value) => setDurationMs(Number(value))}
              className="max-w-40"
            >
              {DURATIONS_MS.map((ms) => (
                <option key={ms} value={ms}>
                  {formatDuration(ms)}
                </option>
              ))}
            </SelectField>
          </>
        )}
        <p role="status" className="font-semibold">
          {isBusy && (
            <>
              Tracing: <TimeLeft remainingMs={durationMs} takenAt={startedAt} /> left
            </>
          )}
          {trace !== null && `Traced node ${trace.node} for ${formatDuration(trace.durationMs)}.`}
        </p>
        {trace !== null && <Connections clients={trace.clients} />}
        {trace?.notes.map((note) => (
          <IdentityNote key={note} text={note} />
        ))}
        <Problem text={problem} />
      </div>
      <DialogActions>
        <CloseButton>{trace === null ? "Cancel" : "Done"}</CloseButton>
        {trace === null ? (
          <Button look="primary" disabledReason={blocked ?? (isBusy ? "in progress" : null)} onClick={() => act(start)}>
            Start trace
          </Button>
        ) : (
          <Button onClick={() => setTrace(null)}>Trace again…</Button>
        )}
      </DialogActions>
    </Dialog>
  );
}

function Connections({ clients }: Pick<Trace, "clients">) {
  if (clients.length === 0) return <p>No commands observed for this lock</p>;
  return (
    <Paged items={clients} what="connections">
      {(page) => (
        <Table caption="Connections that used the lock">
          <thead>
            <tr>
              <ColumnHead>Role</ColumnHead>
              <ColumnHead>Address and name</ColumnHead>
              <ColumnHead>Commands</ColumnHead>
            </tr>
          </thead>
          <tbody>
            {page.map(({ address, name, role, commands }) => (
              <tr key={`${address} ${role}`} className="border-line border-b last:border-b-0">
                <Cell>
                  <Badge tone={ROLE_TONES[role]}>{role}</Badge>
                </Cell>
                <Cell isWrapping className="wrap-anywhere">
                  <code>{address}</code> <span className="text-mute">{name}</span>
                </Cell>
                <Cell>{commands.toLocaleString("en-US")}</Cell>
              </tr>
            ))}
          </tbody>
        </Table>
      )}
    </Paged>
  );
}
