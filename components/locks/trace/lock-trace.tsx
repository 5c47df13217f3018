import { type ReactNode, useState } from "react";
import {
  describeHolderSearch,
  describeRefused,
  hasWaiterCount,
  type LockDetail,
  NO_COMMANDS,
  type Trace,
} from "@/lib/contract";
import { change, formatDuration, useCluster } from "@/lib/web";
import { IdentityNote } from "../../clients/client-identity";
import { Badge } from "../../ui/badge";
import { Choice } from "../../ui/choice";
import { ClockTime } from "../../ui/clock-time";
import { openOverlay } from "../../ui/overlay";
import { Paged } from "../../ui/paged";
import { ResourceName } from "../../ui/resource-name";
import { Cell, ColumnHead, Table } from "../../ui/table";
import type { MenuAction } from "../action-menu";
import { useBlockedReason } from "../use-blocked-reason";
import { CommandTable } from "./command-table";
import { Conclusions } from "./conclusions";
import { TraceDialog } from "./trace-dialog";

const ROLE_TONES = { holder: "ok", waiter: "risk", other: "plain" } as const;

export function useTraceAction(lock: LockDetail): MenuAction {
  const blocked = useBlockedReason(lock.resource, "admin");
  return { label: "Trace", disabledReason: blocked, open: () => openOverlay(<LockTraceDialog lock={lock} />) };
}

function LockTraceDialog({ lock: { id, resource, traceMs } }: { readonly lock: LockDetail }): ReactNode {
  const mayShowValues = useCluster().data?.showsValues === true;
  const [isChosen, setChosen] = useState(false);
  const values = mayShowValues && isChosen && { showValues: true };
  return (
    <TraceDialog
      title={
        <>
          Trace <ResourceName name={resource} />
        </>
      }
      description="Lists the commands that clients send to this lock."
      hint="A holder appears only if it sends a command during the trace."
      resource={resource}
      suggestedMs={traceMs}
      options={
        mayShowValues && (
          <Choice
            label="Show values"
            hint="They appear in this dialog only. Otherwise each value is a letter."
            isChosen={isChosen}
            onChange={setChosen}
          />
        )
      }
      run={({ body, ...request }) =>
        change("POST /locks/{id}/trace", { params: { id }, body: { ...body, ...values }, ...request }, id)
      }
      isEmpty={({ commands }) => commands.length === 0}
    >
      {(trace) => (
        <>
          <Conclusions of={trace.conclusions} />
          {trace.commands.length > 0 && <CommandTable list={trace} startedAt={trace.startedAt} />}
          <Connections clients={trace.clients} />
        </>
      )}
    </TraceDialog>
  );
}

/** Its conclusions stand above, with the advice. */
export function LastTrace({ trace }: { readonly trace: NonNullable<LockDetail["trace"]> }): ReactNode {
  const { at, durationMs, waiters, clients, commands = [], omittedCommands = 0, valueAtStart = null } = trace;
  const holders = clients?.filter(({ role }) => role === "holder") ?? [];
  // For one connection, the advice has the command.
  const search = holders.length > 1 ? describeHolderSearch(holders) : null;
  return (
    <>
      <p>
        <ClockTime at={at} />, for {formatDuration(durationMs)}
        {hasWaiterCount(trace) && `: ${describeRefused(waiters)}`}.
      </p>
      {search !== null && <IdentityNote text={search} />}
      {commands.length > 0 && (
        <CommandTable list={{ commands, omittedCommands, valueAtStart }} startedAt={at - durationMs} />
      )}
      {clients === null ? (
        commands.length === 0 && (
          <p className="text-mute">
            Commands and addresses are shown to operators, by the console that ran the trace, until it restarts.
          </p>
        )
      ) : (
        <Connections clients={clients} />
      )}
    </>
  );
}

function Connections({ clients }: Pick<Trace, "clients">) {
  if (clients.length === 0) return <p>{NO_COMMANDS}</p>;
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
