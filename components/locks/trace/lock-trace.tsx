import type { ReactNode } from "react";
import { describeHolderSearch, describeRefused, hasWaiterCount, type LockDetail, type Trace } from "@/lib/contract";
import { change, formatDuration } from "@/lib/web";
import { IdentityNote } from "../../clients/client-identity";
import { Badge } from "../../ui/badge";
import { ClockTime } from "../../ui/clock-time";
import { openOverlay } from "../../ui/overlay";
import { Paged } from "../../ui/paged";
import { ResourceName } from "../../ui/resource-name";
import { Cell, ColumnHead, Table } from "../../ui/table";
import type { MenuAction } from "../action-menu";
import { useBlockedReason } from "../use-blocked-reason";
import { Conclusions } from "./conclusions";
import { StepLanes } from "./step-lanes";
import { TraceDialog } from "./trace-dialog";

const ROLE_TONES = { holder: "ok", waiter: "risk", other: "plain" } as const;

export function useTraceAction(lock: LockDetail): MenuAction {
  const { id, resource, traceMs } = lock;
  const blocked = useBlockedReason(resource, "admin");
  const open = (): void =>
    openOverlay(
      <TraceDialog
        title={
          <>
            Trace <ResourceName name={resource} />
          </>
        }
        description="Shows which connections acquire, renew and delete this lock, and which are refused."
        hint="A holder appears only if it sends a command during the trace."
        resource={resource}
        suggestedMs={traceMs}
        run={(request) => change("POST /locks/{id}/trace", { params: { id }, ...request }, id)}
      >
        {(trace) => (
          <>
            <Conclusions of={trace.conclusions} />
            <StepLanes {...trace} />
            <Connections clients={trace.clients} />
          </>
        )}
      </TraceDialog>,
    );
  return { label: "Trace", disabledReason: blocked, open };
}

/** Its conclusions stand above, with the advice. */
export function LastTrace({ trace }: { readonly trace: NonNullable<LockDetail["trace"]> }): ReactNode {
  const { at, durationMs, waiters, clients, steps } = trace;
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
      <StepLanes steps={steps} startedAt={at - durationMs} durationMs={durationMs} />
      {clients === null ? (
        steps.length === 0 && (
          <p className="text-mute">
            Addresses are shown to operators, by the console that ran the trace, until it restarts.
          </p>
        )
      ) : (
        <Connections clients={clients} />
      )}
    </>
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
