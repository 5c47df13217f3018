import { type ReactNode, useState } from "react";
import {
  type CommandList,
  describeEmptyTrace,
  describeHolderSearch,
  describeNodeCommands,
  describeRefused,
  getLockPath,
  hasInvalidCommands,
  hasWaiterCount,
  type LockDetail,
  NO_COMMANDS,
  resourceIdOf,
  type Trace,
} from "@/lib/contract";
import { change, formatDuration, useCluster, useRunningTrace } from "@/lib/web";
import { IdentityNote } from "../../clients/client-identity";
import { Badge } from "../../ui/badge";
import { Choice } from "../../ui/choice";
import { ClockTime } from "../../ui/clock-time";
import { Link } from "../../ui/link";
import { closeOverlay, openOverlay } from "../../ui/overlay";
import { Paged } from "../../ui/paged";
import { ResourceName } from "../../ui/resource-name";
import { Cell, ColumnHead, Table } from "../../ui/table";
import type { MenuAction } from "../action-menu";
import { useBlockedReason } from "../use-blocked-reason";
import { CommandTable } from "./command-table";
import { Conclusions } from "./conclusions";
import { JoinedTable } from "./joined-table";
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
      description="Shows which clients ask which nodes for this lock, and who gets it."
      hint="A holder appears only if it sends a command during the trace."
      resource={resource}
      suggestedMs={traceMs}
      options={
        mayShowValues && (
          <Choice
            label="Show values"
            hint="They appear in this dialog only, once the trace ends. Otherwise each value is a letter."
            isChosen={isChosen}
            onChange={setChosen}
          />
        )
      }
      run={({ body, ...request }) =>
        change("POST /locks/{id}/trace", { params: { id }, body: { ...body, ...values }, ...request }, id)
      }
      progress={<RunningCommands />}
      isEmpty={({ commands, otherTraffic, joined }) =>
        commands.length === 0 && !joined?.clients.length && !otherTraffic?.similarKeys.length
      }
    >
      {(trace) => (
        <>
          <Conclusions of={trace.conclusions} />
          <TracedCommands trace={trace} startedAt={trace.startedAt}>
            {trace.clients.length > 0 && <Connections clients={trace.clients} />}
          </TracedCommands>
          {trace.clients.length === 0 && !trace.joined?.clients.length && <OtherTraffic trace={trace} />}
        </>
      )}
    </TraceDialog>
  );
}

function RunningCommands(): ReactNode {
  const trace = useRunningTrace();
  if (!trace?.commands.length && !trace?.joined?.clients.length)
    return <p className="text-mute">Commands appear here as they arrive.</p>;
  return <TracedCommands trace={trace} startedAt={trace.startedAt} />;
}

type CommandsProps = {
  readonly trace: CommandList & Pick<Trace, "joined" | "server"> & { readonly node?: string };
  readonly startedAt: number;
  readonly children?: ReactNode;
};

/** The table of clients. The commands and connections of one node follow, folded if several nodes were traced. */
function TracedCommands({ trace, startedAt, children }: CommandsProps): ReactNode {
  const { joined, commands } = trace;
  const hasTable = joined !== undefined && joined.clients.length > 0;
  const isOneNode = (joined?.nodes.filter(({ traced }) => traced !== "no").length ?? 1) === 1;
  const [isToggledOpen, setToggledOpen] = useState<boolean | null>(null);
  const isOpen = isToggledOpen ?? hasInvalidCommands(trace);
  const ofNode = (
    <>
      {commands.length > 0 && (
        <CommandTable list={trace} startedAt={startedAt} isOneOfSeveral={(joined?.nodes.length ?? 1) > 1} />
      )}
      {children}
    </>
  );
  return (
    <>
      {hasTable ? (
        <JoinedTable trace={joined} startedAt={startedAt} />
      ) : (
        joined?.notes.map((note) => <IdentityNote key={note} text={note} />)
      )}
      {(isOneNode || !hasTable) && ofNode}
      {!isOneNode && hasTable && commands.length > 0 && (
        <details open={isOpen} onToggle={({ currentTarget }) => setToggledOpen(currentTarget.open)}>
          <summary className="min-h-6 cursor-pointer text-mute">
            {describeNodeCommands(trace.server ?? trace.node)}
          </summary>
          {isOpen && <div className="mt-3 grid grid-cols-[minmax(0,1fr)] gap-3">{ofNode}</div>}
        </details>
      )}
    </>
  );
}

function OtherTraffic({ trace }: { readonly trace: Trace }): ReactNode {
  return (
    <>
      <p>{describeEmptyTrace(trace)}</p>
      {trace.otherTraffic?.similarKeys.map((name) => (
        <Link
          key={name}
          href={getLockPath(resourceIdOf(name))}
          prefetch={false}
          onClick={closeOverlay}
          className="wrap-anywhere font-semibold underline underline-offset-4"
        >
          <ResourceName name={name} />
        </Link>
      ))}
    </>
  );
}

/** Its conclusions stand above, with the advice. */
export function LastTrace({ trace }: { readonly trace: NonNullable<LockDetail["trace"]> }): ReactNode {
  const { at, durationMs, waiters, clients, commands = [], omittedCommands = 0, valueAtStart = null, joined } = trace;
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
      <TracedCommands trace={{ commands, omittedCommands, valueAtStart, joined }} startedAt={at - durationMs}>
        {clients === null
          ? commands.length === 0 && (
              <p className="text-mute">
                Commands and addresses are shown to operators, by the console that ran the trace, until it restarts.
              </p>
            )
          : (clients.length > 0 || commands.length === 0) && <Connections clients={clients} />}
      </TracedCommands>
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
